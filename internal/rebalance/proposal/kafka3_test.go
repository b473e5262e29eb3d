package proposal_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	testingclock "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func TestBrokerRemovalWorksOnKafka3WhenABrokerIsDown(t *testing.T) {
	for name, test := range map[string]struct {
		removed int32
		want    []int32
	}{
		"it keeps its replica while another broker is emptied": {removed: 1, want: []int32{0, 2, 3}},
		"it is emptied": {removed: 3, want: []int32{0, 1, 2}},
	} {
		for mode, release := range simulated.Kafka3 {
			t.Run(name+", with "+mode, func(t *testing.T) {
				kafka := simulated.New(testingclock.NewFakeClock(time.Unix(0, 0)), simulated.Options{
					Release: release, Brokers: []simulated.Broker{{ID: 0, Rack: "a"}, {ID: 1, Rack: "b"}, {ID: 2, Rack: "b"}, {ID: 3, Rack: "c"}},
				})
				kafka.Create("orders", [][]int32{{0, 1, 3}}, 1000)
				kafka.Kill(3)
				kafka.Step(time.Minute)
				s, err := proposal.Observe(t.Context(), kafka, proposal.ObserveOptions{})
				if err != nil {
					t.Fatal(err)
				}
				p, err := proposal.Make(s, placement.Operation{Mode: placement.RemoveBrokers, Brokers: []int32{test.removed}})
				if err != nil || len(p.Steps) != 1 || !slices.Equal(slices.Sorted(slices.Values(p.Steps[0].To)), test.want) {
					t.Fatalf("got %+v, %v", p, err)
				}
				if b := p.Brokers[3]; b.WhyNoNewReplicas != "it is down" || b.Before.Replicas != 1 || b.Rack != "" {
					t.Errorf("broker 3 is %+v", b)
				}
				if warnings := strings.Join(p.Warnings(), "\n"); !strings.Contains(warnings, "No rack is known for broker 3") {
					t.Errorf("the warnings are %q", warnings)
				}
			})
		}
	}
}
