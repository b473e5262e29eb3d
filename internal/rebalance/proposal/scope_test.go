package proposal_test

import (
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

func TestPrintedPlanShowsTopicFiltersAndExcludedBrokers(t *testing.T) {
	s := &proposal.Snapshot{
		Brokers: []proposal.BrokerSnapshot{
			{ID: 0, Rack: "a", LogDirs: disk(1000, 900)}, {ID: 1, Rack: "b", LogDirs: disk(1000, 900)},
			{ID: 2, Rack: "a", LogDirs: disk(1000, 1000)}, {ID: 3, Rack: "b", LogDirs: disk(1000, 1000)},
		},
		Partitions: []proposal.PartitionSnapshot{{Topic: "t", Replicas: []int32{0, 1}, Bytes: 100}},
	}
	p, err := proposal.Make(s, placement.Operation{
		Mode: placement.RemoveBrokers, Brokers: []int32{0}, Scope: placement.Scope{Topics: []string{"t|\x1b"}, ExcludedTopics: []string{"u"}, ExcludedBrokers: []int32{2}},
	})
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := p.Write(&out, 1); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		`move all replicas off broker 0; only topics t|\x1b; not topic u; not to broker 2`,
		"2 a 0% 0 0 excluded", "in fewer racks: t-0 goes from 2 to 1", "To prevent that, allow moves to a broker in rack a.",
	} {
		if !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
			t.Errorf("%q is missing in\n%s", want, &out)
		}
	}
}

func TestNoLeaderIsElectedForAnExcludedTopicOrBroker(t *testing.T) {
	s := &proposal.Snapshot{
		Brokers:    []proposal.BrokerSnapshot{{ID: 0, LogDirs: disk(1000, 900)}, {ID: 1, LogDirs: disk(1000, 900)}},
		Partitions: []proposal.PartitionSnapshot{{Topic: "t", Replicas: []int32{0, 1}, Leader: 1, Bytes: 100}},
	}
	for _, c := range []struct {
		scope placement.Scope
		steps int
	}{{placement.Scope{Topics: []string{"t"}}, 1}, {placement.Scope{ExcludedTopics: []string{"t"}}, 0}, {placement.Scope{ExcludedBrokers: []int32{0}}, 0}} {
		if p, err := proposal.Make(s, placement.Operation{Mode: placement.Full, Scope: c.scope}); err != nil || len(p.Steps) != c.steps {
			t.Errorf("%+v: %+v, %v; want %d steps", c.scope, p, err, c.steps)
		}
	}
}
