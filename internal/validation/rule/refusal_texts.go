package rule

import (
	"fmt"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/sluice-kafka/sluice/internal/words"
)

// maxRefusals limits how many refusals Errors lists. It bounds the size of the response for an object with very many faults.
const maxRefusals = 100

// The maximum lengths of a refusal's field path, value and message, in characters.
const (
	maxFieldLength  = 400
	maxValueLength  = 300
	maxDetailLength = 1000
)

// Errors returns the refusals as field errors, formatted by AsError. The list is empty if nothing is refused.
func (r Result) Errors() field.ErrorList {
	var list field.ErrorList
	for i, f := range r.Refusals {
		if i == maxRefusals {
			summary := f.AsError()
			summary.Detail = fmt.Sprintf("and %d more faults that are not shown", len(r.Refusals)-i)
			return append(list, summary)
		}
		list = append(list, f.AsError())
	}
	return list
}

// AsError formats a finding of any severity as a field error with its path, value, message and rule name. Very long parts are
// shortened.
func (f Finding) AsError() *field.Error {
	e := &field.Error{
		Type: field.ErrorTypeInvalid, Field: words.CutMiddle(words.Printable(f.Path.String()), maxFieldLength),
		BadValue: words.CutEnd(words.Printable(f.Value), maxValueLength),
		Detail:   words.CutEnd(words.Printable(f.Message), maxDetailLength) + f.ruleNameSuffix(),
	}
	switch {
	case f.ShowAsForbiddenField:
		e.Type = field.ErrorTypeForbidden
	case f.Value == "":
		e.Type = field.ErrorTypeRequired
	}
	return e
}
