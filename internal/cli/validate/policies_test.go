package validate_test

import (
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/internal/topic/policy"
	"github.com/sluice-kafka/sluice/test/cases"
)

func TestNoteSaysThatPoliciesMayRefuseATopicIfItsClusterIsExternal(t *testing.T) {
	t.Parallel()
	policies, err := policy.Parse("f", strings.NewReader("policies: [{name: p, config: {retention.ms: {max: 30d}}}]"))
	if err != nil {
		t.Fatal(err)
	}
	_, live := fakeKafka(t, 10*time.Minute, "orders")
	inherits := cases.Short("").Topic("orders")
	for name, tc := range map[string]struct {
		documents, external []string
		errors, notes       int
	}{
		"the kind of cluster is unknown": {documents: []string{inherits}, notes: 1},
		"the cluster is external":        {documents: []string{inherits}, external: []string{"my-cluster"}, errors: 1},
		"the cluster has a Kafka":        {documents: []string{inherits, cases.Short("").Kafka()}},
		"the value is stated":            {documents: []string{cases.Short("retention.ms: 604800000").Topic("orders")}},
		"the topic is refused anyway":    {documents: []string{cases.Short("retention.ms: -1").Topic("orders")}, errors: 1},
	} {
		report, err := validate.Run(t.Context(), validate.Request{Files: filesOf(tc.documents...), Kafka: live, Policies: policies, ExternalClusters: tc.external})
		if err != nil {
			t.Fatal(err)
		}
		notes := 0
		for _, m := range report.Messages {
			if m.Severity == validate.Note && strings.Contains(m.Text, "KafkaTopic orders: in that case, add --external-cluster=my-cluster") {
				notes++
			}
		}
		if report.Count(validate.Error) != tc.errors || notes != tc.notes {
			t.Errorf("%s: got %v", name, report.Messages)
		}
	}
}
