package rulesdoc

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/words"
)

func TestExplainDescribesEveryRuleWithoutMarkdown(t *testing.T) {
	t.Parallel()
	index := read(t, "docs/reference/rules.md")
	for _, d := range allRules() {
		text, err := Explain(t.Context(), d.Name)
		if err != nil || !strings.HasPrefix(text, d.Name+"\n") || !strings.Contains(index, "(rules/"+sectionLink(d)+")") {
			t.Errorf("%s is not in the index, or is explained as %q, %v", d.Name, text, err)
		}
		body, links, _ := strings.Cut(text, "\nDocumentation:\n")
		for line := range strings.SplitSeq(body, "\n") {
			tooLong := len([]rune(line)) > words.PageWidth && !strings.Contains(d.Example, strings.TrimSpace(line))
			if tooLong || strings.Contains(line, "```") || strings.Contains(line, "](") || strings.Contains(line, "facts.json") {
				t.Errorf("%s: %q", d.Name, line)
			}
		}
		for link := range strings.FieldsSeq(links) {
			if file, _, _ := strings.Cut(link, "#"); !strings.HasPrefix(file, "https://") {
				read(t, file)
			}
		}
	}
}

func TestEveryRuleSpecificToTheValidateCommandHasAnExplanation(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("../cli/validate/*.go")
	if err != nil || len(files) == 0 {
		t.Fatalf("found %v, %v", files, err)
	}
	for _, file := range files {
		for _, name := range submatches(`\brule[A-Z]\w* += "([a-z-]+)"`, read(t, "internal/cli/validate/"+filepath.Base(file))) {
			if !slices.Contains(Names(), name) {
				t.Errorf("%s: add %s to validate.OwnRules", file, name)
			}
		}
	}
}
