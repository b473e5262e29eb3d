package placement_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// addDemotions demotes some brokers, has some replicas fall behind, and replaces the modes that choose no leaders.
func (w *world) addDemotions(r *rand.Rand) {
	for i := range w.brokers {
		w.brokers[i].Demoted = r.IntN(6) == 0
	}
	for i := range w.partitions {
		p := &w.partitions[i]
		p.Leader, p.InSync = p.Replicas[0], p.Replicas
		if r.IntN(10) == 0 {
			p.InSync = p.Replicas[:1+r.IntN(len(p.Replicas))]
		}
	}
	if w.op.Mode == placement.RemoveDisks || w.op.Mode == placement.ChangeReplicationFactor {
		w.op.Disks, w.op.Factors = nil, nil
		w.op.Mode = []placement.Mode{placement.BalanceLeaders, placement.DemoteBrokers, placement.PromoteBrokers}[r.IntN(3)]
		if w.op.Mode != placement.BalanceLeaders {
			w.op.Brokers = []int32{r.Int32N(int32(len(w.brokers)))}
		}
	}
}

func (w world) demoted(id int32) bool {
	if w.op.Mode.OnlyReorders() && slices.Contains(w.op.Brokers, id) {
		return w.op.Mode == placement.DemoteBrokers
	}
	return w.broker(id).Demoted
}

func isOutOfSync(p *placement.Partition, id int32) bool {
	return slices.Contains(p.Replicas, id) && !slices.Contains(p.InSync, id)
}

func TestNoPlanMakesADemotedBrokerALeader(t *testing.T) {
	forWorldsFrom(t, firstBusy, func(t *testing.T, w world, made placement.Plan) {
		for i, p := range w.apply(made).partitions {
			if before := w.partitions[i].Replicas; p.Replicas[0] != before[0] && w.demoted(p.Replicas[0]) {
				t.Errorf("%s-%d went from %v to %v", p.Topic, p.ID, before, p.Replicas)
			}
		}
	})
}

func TestLeaderOnlyModesCopyNothingAndChooseInSyncReplicas(t *testing.T) {
	forWorldsFrom(t, firstBusy, func(t *testing.T, w world, made placement.Plan) {
		if !w.op.Mode.OnlyReorders() {
			return
		}
		if w.copies(w.apply(made)) > 0 || slices.ContainsFunc(made.Assignments, func(a placement.Assignment) bool { return len(a.LogDirs) > 0 }) {
			t.Errorf("it copies: %v", made.Assignments)
		}
		for i, p := range w.apply(made).partitions {
			from, to := w.partitions[i].Replicas[0], p.Replicas[0]
			named := slices.ContainsFunc(made.LeftOut, func(l placement.LeftOut) bool { return l.Topic == p.Topic && l.Partition == p.ID })
			if w.op.Mode == placement.DemoteBrokers && named != (to == w.op.Brokers[0]) {
				t.Errorf("%s-%d is led by %d; left out: %v", p.Topic, p.ID, to, named)
			}
			if from != to && (isOutOfSync(&p, to) || w.broker(to).Fenced ||
				w.op.Mode == placement.DemoteBrokers && from != w.op.Brokers[0] || w.op.Mode == placement.PromoteBrokers && to != w.op.Brokers[0]) {
				t.Errorf("%s-%d went from %d to %d", p.Topic, p.ID, from, to)
			}
		}
	})
}

func TestDemotedBrokerLeadsNothingUntilItIsPromoted(t *testing.T) {
	for _, rate := range []float64{0, mb} {
		w := busyWorld(3, 3, 12, placement.DemoteBrokers)
		for i := range w.partitions {
			w.partitions[i].BytesIn, w.partitions[i].BytesOut = rate, 0
		}
		run := func(mode placement.Mode, brokers []int32, want [3]int) {
			w.op = placement.Operation{Mode: mode, Brokers: brokers}
			_, w = w.planned(t)
			var leads [3]int
			for _, p := range w.partitions {
				leads[p.Replicas[0]]++
				if want[1] == 0 && p.Replicas[2] != 1 {
					t.Errorf("after %s, the demoted broker is not the last of %v", mode, p.Replicas)
				}
			}
			if leads != want {
				t.Errorf("after %s at %g B/s, the brokers lead %v, want %v", mode, rate, leads, want)
			}
		}
		run(placement.DemoteBrokers, []int32{1}, [3]int{18, 0, 18})
		w.brokers[1].Demoted = true
		run(placement.Full, nil, [3]int{18, 0, 18})
		run(placement.PromoteBrokers, []int32{1}, [3]int{12, 12, 12})
	}
}

// Without one of 25 brokers, the others are within the aim.
func TestPromotedBrokerGetsItsShareOfLeadersInALargeCluster(t *testing.T) {
	for _, rate := range []float64{0, mb} {
		w := world{brokers: brokers(25), op: placement.Operation{Mode: placement.PromoteBrokers, Brokers: []int32{24}}}
		for i := range int32(75) {
			p := partition(i, 0, i%24, 24)
			p.BytesIn = rate
			w.partitions = append(w.partitions, p)
		}
		made, _ := w.planned(t)
		if got := len(made.Assignments); got < 2 || got > 3 {
			t.Errorf("at %g B/s it leads %d partitions, and its share is 3", rate, got)
		}
	}
}

func TestDemotionReportsPartitionsWhoseLeaderCannotChange(t *testing.T) {
	w := world{
		brokers: brokers(4, func(b []placement.Broker) { b[3].Cordoned = true }),
		op:      placement.Operation{Mode: placement.DemoteBrokers, Brokers: []int32{0}},
		partitions: []placement.Partition{
			partition(0, 1, 0),
			{Topic: "t", ID: 1, Replicas: []int32{0, 1}, InSync: []int32{0}},
			partition(2, 1, 0, 3),
			// It leads in place of the preferred leader.
			{Topic: "t", ID: 3, Replicas: []int32{1, 0, 2}, InSync: []int32{0, 2}},
		},
	}
	made, _ := w.planned(t)
	if diff := cmp.Diff([]placement.Assignment{assigned(3, 2, 1, 0)}, made.Assignments); diff != "" || len(made.LeftOut) != 3 {
		t.Fatalf("left out %v; (-want +got):\n%s", made.LeftOut, diff)
	}
	for i, want := range []string{"it has no other replica", "no other replica is in sync", "broker 3, which is cordoned"} {
		if !strings.Contains(made.LeftOut[i].Why, want) {
			t.Errorf("got %q, want %q", made.LeftOut[i].Why, want)
		}
	}
}

func TestDemotedBrokerGetsAReplicaOnlyIfAnotherBrokerCanLeadThePartition(t *testing.T) {
	w := world{
		brokers:    brokers(3, func(b []placement.Broker) { b[2].Demoted = true }),
		partitions: []placement.Partition{partition(0, 1, 0, 1), partition(1, 1, 1)},
		op:         placement.Operation{Mode: placement.RemoveBrokers, Brokers: []int32{1}, Scope: placement.Scope{Brokers: []int32{2}}},
	}
	made, _ := w.planned(t)
	if diff := cmp.Diff([]placement.Assignment{assigned(0, 0, 2)}, made.Assignments); diff != "" || len(made.LeftOut) != 1 || !strings.Contains(made.LeftOut[0].Why, "no other replica could lead") {
		t.Errorf("left out %v; (-want +got):\n%s", made.LeftOut, diff)
	}
}

func TestLowerReplicationFactorDoesNotLeaveAPartitionOnlyOnADemotedBroker(t *testing.T) {
	w := world{
		brokers: brokers(3, func(b []placement.Broker) { b[0].Excluded, b[1].Reassigned, b[2].Demoted = true, 100, true }),
		// By the disks alone, the fuller broker 1 would lose its replica, too.
		partitions: []placement.Partition{{Topic: "t", Bytes: 10, Replicas: []int32{0, 1, 2}, InSync: []int32{0, 1, 2}}},
		op:         placement.Operation{Mode: placement.ChangeReplicationFactor, Factors: map[string]int16{"t": 1}},
	}
	made, _ := w.planned(t)
	if diff := cmp.Diff([]placement.Assignment{assigned(0, 1)}, made.Assignments); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
