package health

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestEveryKindOfHealthProblemHasASeverityARemedyAndDocumentation(t *testing.T) {
	manual, err := os.ReadFile("../../../docs/reference/health.md")
	if err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob("*.go")
	declared := 0
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(`\bKind\s*(?:=\s*|\()"(\w+)"`).FindAllSubmatch(source, -1) {
			declared++
			kind := Kind(match[1])
			if m := kindInfos[kind]; !slices.Contains(statesWorstFirst, m.state) || !strings.HasSuffix(m.remedy, ".") {
				t.Errorf("%s lacks a state or a remedy", kind)
			}
			if kind != NotObserved && !strings.Contains(string(manual), "| `"+string(kind)+"` |") {
				t.Errorf("the manual does not explain %s", kind)
			}
		}
	}
	if declared != len(kindInfos) {
		t.Errorf("found %d declarations for %d kinds", declared, len(kindInfos))
	}
}
