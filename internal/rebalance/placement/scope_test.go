package placement_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// addScope chooses or excludes some topics and brokers.
func (w *world) addScope(r *rand.Rand) {
	if w.op.Mode == placement.ChangeReplicationFactor {
		w.op = placement.Operation{Mode: placement.MoveTopics}
	}
	all := w.op.Mode == placement.MoveTopics
	some := func(n int) (ids []int32) {
		for _, i := range r.Perm(len(w.brokers))[:1+r.IntN(n)] {
			ids = append(ids, int32(i))
		}
		return ids
	}
	if all || r.IntN(3) == 0 {
		w.op.Scope.Topics = []string{"t0", fmt.Sprintf("t[%d-7]", r.IntN(8))}
	}
	if r.IntN(3) == 0 {
		w.op.Scope.ExcludedTopics = []string{fmt.Sprintf("t%d", r.IntN(4))}
	}
	if all || r.IntN(3) == 0 {
		w.op.Scope.Brokers = some(len(w.brokers))
	}
	if r.IntN(3) == 0 {
		w.op.Scope.ExcludedBrokers = some((len(w.brokers) + 2) / 3)
	}
	if r.IntN(3) == 0 { // one that was just emptied
		id := int32(len(w.brokers))
		w.brokers = append(w.brokers, placement.Broker{ID: id, Rack: fmt.Sprint(r.IntN(3)), Capacity: disk})
		w.op.Scope.ExcludedBrokers = append(w.op.Scope.ExcludedBrokers, id)
	}
}

func TestRandomPlansRespectExcludedTopicsAndBrokers(t *testing.T) {
	moved, left := 0, 0
	forWorldsFrom(t, firstScoped, func(t *testing.T, w world, made placement.Plan) {
		includes, err := w.op.Scope.TopicFilter()
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range made.Assignments {
			if !includes(a.Topic) {
				t.Errorf("%s-%d changes", a.Topic, a.Partition)
			}
		}
		for i, p := range w.apply(made).partitions {
			before := w.partitions[i].Replicas
			for j, id := range p.Replicas {
				if w.op.Scope.ExcludesBroker(id) && (!slices.Contains(before, id) || j == 0 && before[0] != id) {
					t.Errorf("%s-%d went from %v to %v", p.Topic, p.ID, before, p.Replicas)
				}
			}
			if w.op.Mode != placement.MoveTopics || !includes(p.Topic) {
				continue
			}
			isLeftOut := slices.ContainsFunc(made.LeftOut, func(l placement.LeftOut) bool { return l.Topic == p.Topic && l.Partition == p.ID })
			if slices.ContainsFunc(p.Replicas, w.leaves) != isLeftOut {
				t.Errorf("%s-%d is on %v; left out: %t", p.Topic, p.ID, p.Replicas, isLeftOut)
			}
			if isLeftOut {
				left++
			} else if slices.ContainsFunc(before, w.leaves) {
				moved++
			}
		}
	})
	if moved == 0 || left == 0 {
		t.Errorf("the worlds have %d partitions that move to the chosen brokers, and %d that cannot", moved, left)
	}
}

// onFirstThree has six large brokers, and the topics a and b with 12 partitions of two replicas on the first three.
func onFirstThree(op placement.Operation) world {
	w := world{op: op, brokers: brokers(6, func(b []placement.Broker) {
		for i := range b {
			b[i].Capacity = 100 * disk
		}
	})}
	for topic, bytes := range map[string]int64{"a": 10, "b": 1000} {
		for id := range int32(12) {
			w.partitions = append(w.partitions, placement.Partition{Topic: topic, ID: id, Bytes: bytes, Replicas: []int32{id % 3, (id + 1) % 3}})
		}
	}
	return w
}

func TestTopicsInScopeAreSpreadOverTheBrokersInScope(t *testing.T) {
	type scope = placement.Scope
	a := []string{"a"}
	for name, c := range map[string]struct {
		op placement.Operation
		// want are the replicas of topic a on each broker.
		want [6]int
	}{
		"to other brokers":                                {placement.Operation{Mode: placement.MoveTopics, Scope: scope{Topics: a, Brokers: []int32{3, 4, 5}}}, [6]int{0, 0, 0, 8, 8, 8}},
		"to some of its own":                              {placement.Operation{Mode: placement.MoveTopics, Scope: scope{Topics: a, Brokers: []int32{1, 2, 3, 4}}}, [6]int{0, 6, 6, 6, 6, 0}},
		"to its own and new ones":                         {placement.Operation{Mode: placement.MoveTopics, Scope: scope{Topics: a, Brokers: []int32{0, 1, 2, 3, 4, 5}}}, [6]int{4, 4, 4, 4, 4, 4}},
		"a balance does not make up for the other topics": {placement.Operation{Mode: placement.Full, Scope: scope{Topics: a}}, [6]int{4, 4, 4, 4, 4, 4}},
		"empty brokers that are excluded have no share": {
			placement.Operation{Mode: placement.AddBrokers, Brokers: []int32{3}, Scope: scope{Topics: a, ExcludedBrokers: []int32{4, 5}}}, [6]int{6, 6, 6, 6, 0, 0},
		},
		"one broker replaces another": {
			placement.Operation{Mode: placement.RemoveBrokers, Brokers: []int32{0}, Scope: scope{Brokers: []int32{5}}}, [6]int{0, 8, 8, 0, 0, 8},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := onFirstThree(c.op)
			made, err := placement.Make(w.brokers, w.partitions, w.op)
			if err != nil || len(made.LeftOut)+len(made.Unmet) > 0 {
				t.Fatal(made.LeftOut, made.Unmet, err)
			}
			var held, led [6]int
			for _, p := range w.apply(made).partitions {
				if p.Topic == "a" {
					led[p.Replicas[0]]++
					held[p.Replicas[0]]++
					held[p.Replicas[1]]++
				}
			}
			if held != c.want {
				t.Errorf("replicas: %v, want %v", held, c.want)
			}
			for id := range led {
				if led[id] > held[id]/2+1 {
					t.Errorf("leaders: %v", led)
				}
			}
		})
	}
}

func TestPlanRespectsExcludedTopicsAndBrokers(t *testing.T) {
	without := func(scope placement.Scope) placement.Operation {
		return placement.Operation{Mode: placement.RemoveBrokers, Brokers: []int32{0}, Scope: scope}
	}
	stays := func(why string) placement.Plan {
		return placement.Plan{LeftOut: []placement.LeftOut{{Topic: "t", Why: "its replica on broker 0 cannot move: " + why}}}
	}
	moves := func(to ...int32) placement.Plan {
		return placement.Plan{Assignments: []placement.Assignment{assigned(0, to...)}}
	}
	racks := func(names ...string) []placement.Broker {
		b := brokers(len(names))
		for i := range b {
			b[i].Rack = names[i]
		}
		return b
	}
	for name, c := range map[string]struct {
		brokers  []placement.Broker
		replicas []int32
		op       placement.Operation
		want     placement.Plan
	}{
		"an excluded topic stays on a removed broker": {
			brokers(3), []int32{0, 1}, without(placement.Scope{ExcludedTopics: []string{"t"}}), stays("its topic is excluded from this rebalance"),
		},
		"too few destinations": {
			brokers(3), []int32{0, 1}, without(placement.Scope{ExcludedBrokers: []int32{2}}), stays("brokers in suitable racks: 1 excluded"),
		},
		"an excluded broker keeps its replica, and does not take over as the leader": {
			brokers(3), []int32{0, 1}, without(placement.Scope{ExcludedBrokers: []int32{1}}), moves(2, 1),
		},
		"a rack that has only excluded brokers holds nothing up": {
			racks("a", "a", "b", "a"), []int32{0, 1}, without(placement.Scope{ExcludedBrokers: []int32{2}}), moves(1, 3),
		},
		"a replica on an excluded broker leaves room in its rack": {
			racks("a", "a", "a", "a", "b", "b"), []int32{1, 0, 2, 4}, without(placement.Scope{ExcludedBrokers: []int32{4}}), moves(1, 5, 2, 4),
		},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := placement.Make(c.brokers, []placement.Partition{partition(0, 10, c.replicas...)}, c.op)
			if diff := cmp.Diff(c.want, got); err != nil || diff != "" {
				t.Errorf("%v (-want +got):\n%s", err, diff)
			}
		})
	}
}

func TestTopicFilterAppliesIncludedAndExcludedPatterns(t *testing.T) {
	includes, err := placement.Scope{Topics: []string{"shop.orders", "logs-.*"}, ExcludedTopics: []string{".*-old"}}.TopicFilter()
	if err != nil {
		t.Fatal(err)
	}
	for topic, want := range map[string]bool{"shop.orders": true, "shop-orders": false, "logs-a": true, "my-logs-a": false, "logs-old": false} {
		if includes(topic) != want {
			t.Errorf("%s: want %t", topic, want)
		}
	}
}
