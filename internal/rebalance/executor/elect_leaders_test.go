package executor_test

import (
	"reflect"
	"testing"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func TestBrokerDemotedAfterTheProposalIsNotElectedLeader(t *testing.T) {
	w := newWorld(t, simulated.Options{Brokers: brokers(3, 100*gb)})
	w.Create("orders", [][]int32{{0, 1}, {0, 1}}, 1000)
	// Broker 1 is preferred for partition 1 already, and does not lead it.
	if _, err := w.Reassign(t.Context(), map[string]lists{"orders": {1: {1, 0}}}); err != nil {
		t.Fatal(err)
	}
	p := w.propose(map[string]lists{"orders": {0: {1, 0}, 1: {1, 0, 2}}})
	if err := w.MarkDemoted(t.Context(), []int32{1}, true); err != nil {
		t.Fatal(err)
	}
	got := w.turns(w.executor(p), settings{}, 50)
	if got.State != executor.Done || got.Finished != 2 || !reflect.DeepEqual(w.replicas("orders"), lists{0: {0, 1}, 1: {0, 2, 1}}) || w.Calls()["ElectLeaders"] > 0 {
		t.Errorf("%+v, %v", got, w.Calls())
	}
}
