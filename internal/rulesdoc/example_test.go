package rulesdoc

import (
	"slices"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// TestDocumentedExampleOfEachValidationRuleViolatesItAndTheFixedExamplePasses validates the example of each rule, and its fix.
func TestDocumentedExampleOfEachValidationRuleViolatesItAndTheFixedExamplePasses(t *testing.T) {
	t.Parallel()
	for _, d := range validation.Rules() {
		t.Run(d.Name, func(t *testing.T) {
			t.Parallel()
			e, err := parse(d)
			if err != nil {
				t.Fatal(err)
			}
			got, err := e.validate(t.Context(), e.wrong, rule.Options{})
			if err != nil {
				t.Fatal(err)
			}
			want := validate.Warning
			if e.refused {
				want = validate.Error
			}
			if !slices.ContainsFunc(got, func(m validate.Message) bool {
				return m.Rule == d.Name && m.Severity == want && slices.Contains(d.Kinds, m.Kind)
			}) {
				t.Errorf("the example does not give this %s for one of %v, but %v", want, d.Kinds, got)
			}
			got, err = e.validate(t.Context(), e.fixed, rule.Options{})
			if err != nil || slices.ContainsFunc(got, func(m validate.Message) bool { return m.Rule == d.Name || m.Severity == validate.Error }) {
				t.Errorf("the fixed example gives %v, %v", got, err)
			}
		})
	}
}
