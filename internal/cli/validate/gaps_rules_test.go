package validate

import (
	"slices"
	"testing"

	"github.com/sluice-kafka/sluice/internal/validation"
)

func TestRulesThatApplyBesideGapsExist(t *testing.T) {
	t.Parallel()
	known := []string{ruleKind, ruleType, ruleMetadata, ruleDoubled}
	for _, d := range validation.Rules() {
		known = append(known, d.Name)
	}
	for _, name := range slices.Concat(standAlone, local) {
		if !slices.Contains(known, name) {
			t.Errorf("there is no rule %s", name)
		}
	}
}
