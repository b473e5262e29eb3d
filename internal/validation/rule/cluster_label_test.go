package rule

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

func TestMistypedClusterLabelSuggestsASimilarName(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		label    string
		clusters []string
		want     string // what is suggested; empty for no warning
	}{
		"a typo":                              {"my-clutser", []string{"other", "my-cluster"}, "my-cluster"},
		"a name in another case":              {"My-Cluster", []string{"my-cluster"}, "my-cluster"},
		"two letters swapped in a short name": {"kafak", []string{"kafka"}, "kafka"},
		"at the end of one":                   {"evenst", []string{"events"}, "events"},
		"a letter too few":                    {"my-cluter", []string{"my-cluster"}, "my-cluster"},
		"a letter twice":                      {"kafka-euu", []string{"kafka-us", "kafka-eu"}, "kafka-eu"},
		"a wrong letter in a long part":       {"my-clyster", []string{"my-cluster"}, "my-cluster"},
		"an underscore":                       {"my_cluster", []string{"my-cluster"}, "my-cluster"},
		"the next of a row with letters":      {"cluster-b", []string{"cluster-a"}, ""},
		"another region":                      {"kafka-us", []string{"kafka-eu"}, ""},
		"another short word":                  {"kafka.test.a", []string{"kafka.best.a"}, ""},
		"another short name":                  {"dev", []string{"den"}, ""},
		"a Kafka that exists":                 {"my-cluster", []string{"my-cluster", "my-cluster2"}, ""},
		"one that may be applied later":       {"orders", []string{"my-cluster"}, ""},
		"the next of a numbered row":          {"kafka-2", []string{"kafka-1"}, ""},
		"a typo beside the next of a row":     {"kafak-2x", []string{"kafka-2x", "kafak-3x"}, "kafka-2x"},
		"no label, which is another fault":    {"", []string{"a"}, ""},
		"where nothing is known":              {"my-clutser", nil, ""},
		"a label of any length":               {strings.Repeat("x", 10_000), []string{"my-cluster"}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			object := &apiv1.KafkaTopic{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{apiv1.LabelCluster: tc.label}}}
			found := CheckClusterLabel(object, Related{Clusters: tc.clusters})
			if tc.want == "" {
				if len(found) > 0 {
					t.Errorf("unexpected findings: %+v", found)
				}
				return
			}
			if len(found) != 1 || found[0].Severity != Warn || !strings.HasSuffix(found[0].Message, `did you mean "`+tc.want+`"?`) {
				t.Errorf("got %+v, want a warning that suggests %s", found, tc.want)
			}
		})
	}
}
