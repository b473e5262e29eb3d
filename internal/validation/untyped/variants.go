package untyped

import (
	"fmt"

	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Variants describes an object whose field "type" decides which other fields it has. The key is the type. Strimzi's CRDs allow
// the fields of all types, and require none of them.
type Variants map[string]Variant

// Variant has the fields of one type.
type Variant struct {
	// Needs are the required fields, in the syntax of Get. Strimzi's operator rejects a resource that lacks one.
	Needs []string
	// NeedsText are the required fields that also must not be empty.
	NeedsText []string
	// Ignores are fields of other types. The operator reports them as unknown (ValidationVisitor in
	// Strimzi's operator-common).
	Ignores []string
}

// Check returns the findings for an object, which need not exist.
func (all Variants) Check(v Value) []rule.Finding {
	if !v.Exists() {
		return nil
	}
	name := v.Get("type").Text()
	variant := all[name]
	var found []rule.Finding
	need := func(field Value) {
		found = append(found, field.Refuse(fmt.Sprintf("Strimzi rejects the type %s without it: set it", words.Quote(name))))
	}
	for _, path := range variant.Needs {
		if field := v.Get(path); !field.Exists() {
			need(field)
		}
	}
	for _, path := range variant.NeedsText {
		if field := v.Get(path); field.IsEmpty() {
			need(field)
		}
	}
	for _, field := range variant.Ignores {
		if v.Has(field) {
			found = append(found, v.Get(field).Warn(fmt.Sprintf("Strimzi ignores it with the type %s: remove it, or change the type", words.Quote(name))))
		}
	}
	return found
}
