package export

import (
	"context"
	"errors"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// listing is a fake Kafka that has the given partitions, and refuses to describe the configs of the topic "secret".
type listing struct {
	partitions []observed.Partition
	// reassignmentsErr keeps the reassignments from being listed.
	reassignmentsErr error
}

func (l listing) Partitions(context.Context) ([]observed.Partition, error) {
	return l.partitions, l.reassignmentsErr
}
func (l listing) ListedPartitions(context.Context) ([]observed.Partition, error) {
	return l.partitions, nil
}
func (listing) HiddenPattern(context.Context) (string, error) { return "", nil }
func (listing) DescribeCluster(context.Context) (observed.Registration, error) {
	return observed.Registration{Brokers: []observed.Broker{{ID: 0}, {ID: 1}}}, nil
}
func (listing) BrokerConfig(context.Context, int32) (observed.Config, error) {
	return nil, observed.ErrAuthorization
}

func (listing) TopicConfigs(context.Context, []string, ...string) (map[string]observed.Value[observed.TopicConfigs], error) {
	return map[string]observed.Value[observed.TopicConfigs]{
		"a": observed.Known(observed.TopicConfigs{}), "secret": observed.Unknown[observed.TopicConfigs](observed.ErrAuthorization),
	}, nil
}

func TestExportOmitsTheReplicationFactorIfItIsUncertainOrDiffersBetweenPartitions(t *testing.T) {
	t.Parallel()
	two, three := []int32{0, 1}, []int32{0, 1, 2}
	for name, tc := range map[string]struct {
		kafka listing
		want  string
	}{
		"a reassignment":          {listing{partitions: []observed.Partition{{Topic: "a", Replicas: three, InSync: two, Removing: two[:1]}}}, "replicas: 2"},
		"a hidden reassignment":   {listing{[]observed.Partition{{Topic: "a", Replicas: three, InSync: two}}, observed.ErrAuthorization}, ""},
		"in sync without listing": {listing{[]observed.Partition{{Topic: "a", Replicas: two, InSync: two}}, observed.ErrAuthorization}, "replicas: 2"},
		"uneven":                  {listing{partitions: []observed.Partition{{Topic: "a", Replicas: two}, {Topic: "a", ID: 1, Replicas: three}}}, ""},
	} {
		var out strings.Builder
		err := Run(t.Context(), tc.kafka, Options{}, &out, io.Discard)
		if got := regexp.MustCompile(`replicas: .*`).FindString(out.String()); err != nil || got != tc.want || out.Len() == 0 {
			t.Errorf("%s: got %q, %v", name, &out, err)
		}
	}
}

func TestExportSkipsATopicIfItsConfigsCannotBeRead(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	err := Run(t.Context(), listing{partitions: []observed.Partition{{Topic: "a"}, {Topic: "secret"}}}, Options{}, &out, io.Discard)
	if !errors.Is(err, ErrIncomplete) || strings.Contains(out.String(), "secret") || !strings.Contains(out.String(), "name: a") {
		t.Errorf("got %v:\n%s", err, &out)
	}
}
