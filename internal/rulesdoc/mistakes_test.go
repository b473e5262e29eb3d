package rulesdoc

import "testing"

func TestEveryDocumentedMistakeCausesARefusalOrAWarning(t *testing.T) {
	t.Parallel()
	all, err := readMistakes()
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range all {
		t.Run(m.ruleName, func(t *testing.T) {
			t.Parallel()
			said, err := m.refusalsAndWarnings(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if len(said) == 0 {
				t.Error("Sluice says nothing about this mistake")
			}
		})
	}
}
