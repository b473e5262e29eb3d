package untyped

import (
	"fmt"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// FieldRulesByType describes an object whose field "type" decides which other fields it has. The key is the type. Strimzi's CRDs allow
// the fields of all types, and require none of them.
type FieldRulesByType map[string]FieldRules

// FieldRules lists the fields that one value of "type" requires or ignores.
type FieldRules struct {
	// RequiredFields are the required fields, as dot-separated paths. Strimzi's operator rejects a resource that lacks one.
	RequiredFields []string
	// RequiredNonEmptyFields are the required fields that also must not be empty.
	RequiredNonEmptyFields []string
	// FieldsWithoutEffect are the fields that belong to other types, and have no effect with this type. Strimzi's operator reports them as
	// unknown (ValidationVisitor in Strimzi's operator-common).
	FieldsWithoutEffect []string
}

// Check returns a refusal for each required field that the object lacks, and a warning for each field that is set although the
// object's type ignores it. It returns nil if the object does not exist.
func (all FieldRulesByType) Check(v Value) []rule.Finding {
	if !v.Exists() {
		return nil
	}
	typeName := v.Get("type").Text()
	variant := all[typeName]
	var found []rule.Finding
	// The message is shown after the path of the missing field, so "it" is that field.
	refuseMissing := func(field Value) {
		found = append(found, field.Refuse(fmt.Sprintf("Strimzi rejects the type %s without it: set it", words.Quote(typeName))))
	}
	for _, path := range variant.RequiredFields {
		if field := v.Get(path); !field.Exists() {
			refuseMissing(field)
		}
	}
	for _, path := range variant.RequiredNonEmptyFields {
		if field := v.Get(path); field.IsEmpty() {
			refuseMissing(field)
		}
	}
	for _, field := range variant.FieldsWithoutEffect {
		if v.Has(field) {
			found = append(found, v.Get(field).Warn(fmt.Sprintf("Strimzi ignores it with the type %s: remove it, or change the type",
				words.Quote(typeName))))
		}
	}
	return found
}
