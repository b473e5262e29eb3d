package validate_test

import (
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

func asItem(object, indent string) string {
	return indent + "- " + strings.ReplaceAll(strings.TrimSpace(object), "\n", "\n  "+indent) + "\n"
}

func TestObjectsOfAnOpenShiftTemplateAreChecked(t *testing.T) {
	t.Parallel()
	report := repository{"f.yaml": "apiVersion: template.openshift.io/v1\nkind: Template\nobjects:\n" +
		asItem(zeroPartitions+"  replicas: ${{REPLICAS}}\n", "") + "parameters:\n- name: REPLICAS\n"}.check(t)
	wantProblems(t, report, "f.yaml:11 error topic-partitions-range")
}

// TestMessagesForLongListsHaveCorrectLineNumbers uses lists that are parsed item by item, and one whose anchor prevents that.
func TestMessagesForLongListsHaveCorrectLineNumbers(t *testing.T) {
	t.Parallel()
	const n = 1100
	items := func(indent string) string {
		var b strings.Builder
		for i := range n {
			b.WriteString(asItem(strings.Replace(topicHead, "orders", fmt.Sprint("t", i), 1)+"spec:\n  config:\n    cleanup.policy:\n    - compact\n", indent))
		}
		return b.String() + "# the last one\n" + asItem(zeroPartitions, indent)
	}
	export := "apiVersion: v1\nitems:\n" + items("") + "kind: List\nmetadata: {}\n"
	asJSON, err := yaml.YAMLToJSON([]byte(export))
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"an export":      export,
		"indented items": "items:\n" + items("  ") + "apiVersion: v1\nkind: List\n",
		"an anchor":      strings.Replace(strings.ReplaceAll(export, "- compact", "- *a"), "- *a", "- &a compact", 1),
		"JSON":           strings.NewReplacer(`":`, `": `, ",", ",\n").Replace(string(asJSON)),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			report := repository{"f.yaml": text}.check(t)
			before, _, _ := strings.Cut(text, "partitions")
			line := 1 + strings.Count(before, "\n")
			wantProblems(t, report, fmt.Sprintf("f.yaml:%d error topic-partitions-range", line))
			if len(report.Objects) != n+1 {
				t.Errorf("checked %d objects", len(report.Objects))
			}
		})
	}
}
