package placement_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

func TestEmptyBrokerGetsItsShareOfEachTopic(t *testing.T) {
	add := placement.Operation{Mode: placement.AddBrokers, Brokers: []int32{4}}
	for name, sizes := range map[string][]int64{
		"empty topics":         {0, 0, 0, 0},
		"topics of one size":   {gigabyte / 10, gigabyte / 10, gigabyte / 10, gigabyte / 10},
		"topics of many sizes": {gigabyte / 2, gigabyte / 3, gigabyte / 100, 0},
	} {
		for _, op := range []placement.Operation{add, {Mode: placement.Full}} {
			for factor := 1; factor <= 3; factor++ {
				t.Run(fmt.Sprintf("%s, %s, factor %d", name, op.Mode, factor), func(t *testing.T) {
					w := world{brokers: inRacks("", "", "", ""), op: op}
					for i, bytes := range sizes {
						w.partitions = append(w.partitions, inTurn(fmt.Sprint("t", i), 200, factor, bytes, 1, 2, 3)...)
					}
					_, after := w.planned(t)
					replicas, _ := after.held()
					for topic, held := range replicas {
						if share := 50 * factor; held[4] < share*3/4 || held[4] > share*5/4 {
							t.Errorf("the brokers hold %v of %s, and their share is %d", held, topic, share)
						}
					}
				})
			}
		}
	}
}

// The deviation of so many brokers is small, even if one of them is empty.
func TestBrokerAddedToAClusterOf300GetsItsShareOfData(t *testing.T) {
	w := world{brokers: inRacks(make([]string, 301)...), op: placement.Operation{Mode: placement.AddBrokers, Brokers: []int32{301}}}
	for id := range int32(300) {
		w.partitions = slices.Concat(w.partitions, inTurn(fmt.Sprint("large", id), 1, 1, 10*gigabyte, id+1), inTurn(fmt.Sprint("other", id), 1, 1, 10*gigabyte, id+1))
		for i := range 18 {
			w.partitions = append(w.partitions, inTurn(fmt.Sprint("small", id, "-", i), 1, 1, gigabyte*int64(i%2)*10, id+1)...)
		}
	}
	if _, after := w.planned(t); after.bytes(301) < 90*gigabyte {
		t.Errorf("it gets %d GB, and the others hold 110", after.bytes(301)/gigabyte)
	}
}

func TestPlanBalancesReplicaCountsWhenDisksAreEquallyFull(t *testing.T) {
	w := world{inRacks("", "", "", ""), inTurn("rest", 2024, 1, gigabyte/10, 1, 2, 3, 4), placement.Operation{Mode: placement.Full}}
	for i := range 1500 {
		w.partitions = append(w.partitions, inTurn(fmt.Sprint("idle", i), 1, 1, 0, 1)...)
	}
	_, after := w.planned(t)
	held := map[int32]int{}
	for _, p := range after.partitions {
		held[p.Replicas[0]]++
	}
	for id, n := range held {
		if n < 840 || n > 920 || after.bytes(id) != w.bytes(id) {
			t.Errorf("broker %d holds %d replicas with %d bytes; the mean is 881, and it had %d bytes", id, n, after.bytes(id), w.bytes(id))
		}
	}
}

func TestBrokerWithoutARackIsNotPreferredForReplicas(t *testing.T) {
	w := world{inRacks("a", "b", "a", "b", ""), inTurn("a", 40, 3, 10*gigabyte, 1, 2, 3, 4), placement.Operation{Mode: placement.Full}}
	made, after := w.planned(t)
	if replicas, _ := after.held(); replicas["a"][5] < 20 || replicas["a"][5] > 24 || len(made.LeftOut) > 0 {
		t.Errorf("the brokers hold %v, and their share is 24; left out: %v", replicas["a"], made.LeftOut)
	}
}

func TestPlanExplainsWhyAnAddedBrokerGetsTooFewReplicas(t *testing.T) {
	const frozen = "it does not get its share: Kafka refuses any change of 30 of the partitions, such as those with a replica on broker 2, which is "
	everywhere := inTurn("a", 30, 2, gigabyte, 1, 2)
	for name, tc := range map[string]struct {
		change     func([]placement.Broker)
		partitions []placement.Partition
		want       []placement.UnmetGoal
	}{
		"a cordon freezes all but a new topic": {
			func(b []placement.Broker) { b[1].Cordoned = true }, slices.Concat(everywhere, inTurn("new", 1, 2, 1000, 3, 1)),
			[]placement.UnmetGoal{{Broker: 3, Why: frozen + "cordoned; end the cordon, or remove that broker first"}},
		},
		"the cordon has a remedy of its own": {
			func(b []placement.Broker) {
				b[1].Cordoned, b[1].Why, b[1].Remedy = true, "cordoned by annotation", "remove it"
			}, everywhere,
			[]placement.UnmetGoal{{Broker: 3, Why: frozen + "cordoned by annotation; remove it"}},
		},
		"a cordon freezes little": {
			func(b []placement.Broker) { b[1].Cordoned = true }, slices.Concat(inTurn("a", 30, 1, gigabyte, 1), inTurn("b", 1, 1, gigabyte, 2)), nil,
		},
		"it lacks the rack that the others have": {
			func(b []placement.Broker) { b[0].Rack, b[1].Rack = "a", "b" }, everywhere,
			[]placement.UnmetGoal{{Broker: 3, Why: "it gets no replicas, as it has no rack, and moving replicas to it would reduce rack awareness; set its broker.rack"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := world{inRacks("", "", ""), tc.partitions, placement.Operation{Mode: placement.AddBrokers, Brokers: []int32{3}}}
			tc.change(w.brokers)
			made, _ := w.planned(t)
			if diff := cmp.Diff(tc.want, made.Unmet); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
