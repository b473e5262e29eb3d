package rulesdoc

import (
	"slices"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// TestExampleOfEachRuleFailsValidationUntilItsFixIsApplied validates the example of each rule, and its fix.
func TestExampleOfEachRuleFailsValidationUntilItsFixIsApplied(t *testing.T) {
	t.Parallel()
	for _, d := range validation.Rules() {
		t.Run(d.Name, func(t *testing.T) {
			t.Parallel()
			e, err := parseExample(d)
			if err != nil {
				t.Fatal(err)
			}
			got, err := e.validate(t.Context(), e.faultyYAML, rule.Options{})
			if err != nil {
				t.Fatal(err)
			}
			want := validate.Warning
			if e.isRefused {
				want = validate.Error
			}
			if !slices.ContainsFunc(got, func(m validate.Message) bool {
				return m.Rule == d.Name && m.Severity == want && slices.Contains(d.Kinds, m.Kind)
			}) {
				t.Errorf("the example does not give this %s for one of %v, but %v", want, d.Kinds, got)
			}
			got, err = e.validate(t.Context(), e.fixedYAML, rule.Options{})
			if err != nil || slices.ContainsFunc(got, func(m validate.Message) bool { return m.Rule == d.Name || m.Severity == validate.Error }) {
				t.Errorf("the fixed example gives %v, %v", got, err)
			}
		})
	}
}
