package placement_test

import (
	stdcmp "cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// world is a cluster with an operation.
type world struct {
	brokers    []placement.Broker
	partitions []placement.Partition
	op         placement.Operation
}

const disk = 1000

// randomWorld has a small cluster with some of everything that can be wrong with one.
func randomWorld(r *rand.Rand) world {
	var w world
	count, racks := 1+r.IntN(12), 1+r.IntN(4)
	for id := range int32(count) {
		b := placement.Broker{ID: id, Rack: fmt.Sprint(r.IntN(racks)), Capacity: disk * (1 + r.Int64N(2)), Other: r.Int64N(50)}
		switch r.IntN(20) {
		case 0:
			b.Fenced = true
		case 1:
			b.Cordoned = true
		case 2:
			b.Capacity = 0
		case 3:
			b.Reassigned = r.Int64N(200)
		case 4, 5:
			b.Other = r.Int64N(b.Capacity) // something else has its data there
		}
		addLogDirs(r, &b)
		w.brokers = append(w.brokers, b)
	}
	size := 1 + r.Int64N(250)
	for t := range 1 + r.IntN(8) {
		factor := min(count, 1+r.IntN(4))
		for id := range int32(1 + r.IntN(20)) {
			p := placement.Partition{Topic: fmt.Sprintf("t%d", t), ID: id, Bytes: r.Int64N(size)}
			for _, b := range r.Perm(count)[:factor] {
				p.Replicas = append(p.Replicas, int32(b))
			}
			if r.IntN(50) == 0 {
				p.Replicas[0] = 99 // not registered
			}
			w.putInLogDirs(r, &p)
			w.partitions = append(w.partitions, p)
		}
		if r.IntN(8) == 0 {
			w.op.ExcludedTopics = append(w.op.ExcludedTopics, fmt.Sprintf("t%d", t))
		}
	}
	w.op.Mode = []placement.Mode{placement.Full, placement.RelieveDisks, placement.AddBrokers, placement.RemoveBrokers, placement.RemoveDisks, placement.ChangeReplicationFactor}[r.IntN(6)]
	w.forgetRack("3")
	if w.op.Mode == placement.RemoveDisks {
		w.op.Disks = randomDisks(r, w.brokers)
	}
	if w.op.Mode == placement.ChangeReplicationFactor {
		w.addFactors(r)
	}
	if w.op.Mode == placement.AddBrokers || w.op.Mode == placement.RemoveBrokers {
		for _, b := range r.Perm(count)[:1+r.IntN((count+1)/2)] {
			w.op.Brokers = append(w.op.Brokers, int32(b))
		}
	}
	return w
}

// forgetRack leaves some brokers without a rack. A lower replication factor takes those for a rack of their own.
func (w world) forgetRack(rack string) {
	for i := range w.brokers {
		if w.brokers[i].Rack == rack && w.op.Mode != placement.ChangeReplicationFactor {
			w.brokers[i].Rack = ""
		}
	}
}

func (w world) broker(id int32) placement.Broker {
	for _, b := range w.brokers {
		if b.ID == id {
			return b
		}
	}
	return placement.Broker{ID: id, Cordoned: true}
}

func (w world) leaves(id int32) bool {
	return w.op.Mode == placement.RemoveBrokers && slices.Contains(w.op.Brokers, id) || w.op.Mode == placement.MoveTopics && w.op.Scope.ExcludesBroker(id)
}

// apply returns the cluster as the plan leaves it.
func (w world) apply(p placement.Plan) world {
	w.partitions = slices.Clone(w.partitions)
	for _, a := range p.Assignments {
		i := slices.IndexFunc(w.partitions, func(p placement.Partition) bool { return p.Topic == a.Topic && p.ID == a.Partition })
		p := &w.partitions[i]
		before := *p
		p.Replicas, p.LogDirs = a.Replicas, make([]string, len(a.Replicas))
		for j, id := range a.Replicas {
			p.LogDirs[j] = stdcmp.Or(a.LogDirs[id], logDir(&before, id))
		}
		if w.op.Mode == placement.ChangeReplicationFactor {
			p.InSync = a.Replicas
		} else if before.InSync != nil {
			p.InSync = slices.DeleteFunc(slices.Clone(a.Replicas), func(id int32) bool { return isOutOfSync(&before, id) })
		}
	}
	return w
}

// racks counts those on which a partition is. A broker without one adds none.
func (w world) racks(replicas []int32) int {
	racks := map[string]bool{}
	for _, id := range replicas {
		racks[w.broker(id).Rack] = true
	}
	delete(racks, "")
	return max(1, len(racks))
}

// possibleRacks are those that have a broker in scope after the operation.
func (w world) possibleRacks() int {
	var ids []int32
	for _, b := range w.brokers {
		if !w.leaves(b.ID) && !w.op.Scope.ExcludesBroker(b.ID) {
			ids = append(ids, b.ID)
		}
	}
	return w.racks(ids)
}

func (w world) bytes(id int32) int64 {
	sum := w.broker(id).Other + w.broker(id).Reassigned
	for _, p := range w.partitions {
		if slices.Contains(p.Replicas, id) {
			sum += p.Bytes
		}
	}
	return sum
}

// The worlds from the seed firstScoped on have a scope, and those from firstBusy on traffic or demoted brokers.
const firstScoped, firstBusy, seeds = 3000, 3500, 3900

func forRandomWorlds(t *testing.T, check func(t *testing.T, w world, made placement.Plan)) {
	forWorldsFrom(t, 0, check)
}

func forWorldsFrom(t *testing.T, first uint64, check func(t *testing.T, w world, made placement.Plan)) {
	for seed := first; seed < seeds; seed++ {
		r := rand.New(rand.NewPCG(seed, 1))
		w := randomWorld(r)
		if seed >= firstScoped && (seed < firstBusy || r.IntN(4) == 0) {
			w.addScope(r)
		}
		if seed >= firstBusy {
			w.addTraffic(r)
			w.addDemotions(r)
		}
		made, err := placement.Make(w.brokers, w.partitions, w.op)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		check(t, w, made)
		if t.Failed() {
			t.Fatalf("seed %d: %+v\nbrokers %+v", seed, w.op, w.brokers)
		}
	}
}

func TestRandomPlansObeyThePlacementRules(t *testing.T) {
	forRandomWorlds(t, func(t *testing.T, w world, made placement.Plan) {
		after := w.apply(made)
		for i, p := range after.partitions {
			before := w.partitions[i].Replicas
			if slices.Equal(before, p.Replicas) || w.op.Mode == placement.ChangeReplicationFactor {
				continue
			}
			w.checkAssignment(t, before, p)
			if possible := min(len(before), w.possibleRacks()); w.racks(p.Replicas) < min(w.racks(before), possible) {
				t.Errorf("%s-%d went from %v to %v, on fewer racks", p.Topic, p.ID, before, p.Replicas)
			}
		}
		for _, b := range w.brokers {
			if is := after.bytes(b.ID); is > max(w.bytes(b.ID), b.Capacity*8/10) {
				t.Errorf("broker %d holds %d of %d bytes, more than its limit", b.ID, is, b.Capacity)
			}
		}
	})
}

// checkAssignment checks a changed assignment.
func (w world) checkAssignment(t *testing.T, before []int32, p placement.Partition) {
	if len(p.Replicas) != len(before) {
		t.Errorf("%s-%d went from %v to %v, another replication factor", p.Topic, p.ID, before, p.Replicas)
	}
	for i, id := range p.Replicas {
		b := w.broker(id)
		if slices.Contains(p.Replicas[:i], id) || b.Cordoned || w.leaves(id) {
			t.Errorf("%s-%d went from %v to %v, which Kafka refuses", p.Topic, p.ID, before, p.Replicas)
		}
		if slices.Contains(before, id) {
			continue
		}
		if b.Fenced || b.Capacity == 0 || w.op.Mode == placement.AddBrokers && !slices.Contains(w.op.Brokers, id) {
			t.Errorf("%s-%d got a replica on broker %+v", p.Topic, p.ID, b)
		}
	}
	for _, id := range before {
		if slices.Contains(w.op.ExcludedTopics, p.Topic) && !w.leaves(id) && !slices.Contains(p.Replicas, id) {
			t.Errorf("%s-%d of an excluded topic went from %v to %v", p.Topic, p.ID, before, p.Replicas)
		}
	}
}

func TestSecondPlanIsEmptyWhenTheFirstWasApplied(t *testing.T) {
	forRandomWorlds(t, func(t *testing.T, w world, made placement.Plan) {
		after := w.apply(made)
		again, err := placement.Make(after.brokers, after.partitions, after.op)
		if err != nil || len(again.Assignments) > 0 {
			t.Errorf("planned again: %+v, %v", again.Assignments, err)
		}
		if diff := cmp.Diff(made.Unmet, again.Unmet); diff != "" || len(made.LeftOut) != len(again.LeftOut) {
			t.Errorf("left out %d, then %d; unmet (-first +again):\n%s", len(made.LeftOut), len(again.LeftOut), diff)
		}
	})
}

func TestRemovingBrokersMovesTheirReplicasAndNoOthers(t *testing.T) {
	forRandomWorlds(t, func(t *testing.T, w world, made placement.Plan) {
		if w.op.Mode != placement.RemoveBrokers {
			return
		}
		for i, p := range w.apply(made).partitions {
			isLeftOut := slices.ContainsFunc(made.LeftOut, func(l placement.LeftOut) bool { return l.Topic == p.Topic && l.Partition == p.ID })
			remains := slices.ContainsFunc(p.Replicas, w.leaves)
			if remains != isLeftOut {
				t.Errorf("%s-%d is on %v; left out: %v", p.Topic, p.ID, p.Replicas, isLeftOut)
			}
			for _, id := range w.partitions[i].Replicas {
				if !w.leaves(id) && !slices.Contains(p.Replicas, id) {
					t.Errorf("%s-%d went from %v to %v, and broker %d stays", p.Topic, p.ID, w.partitions[i].Replicas, p.Replicas, id)
				}
			}
		}
	})
}

func TestPlanDoesNotDependOnTheOrderOfItsInput(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	forRandomWorlds(t, func(t *testing.T, w world, made placement.Plan) {
		r.Shuffle(len(w.brokers), func(i, j int) { w.brokers[i], w.brokers[j] = w.brokers[j], w.brokers[i] })
		r.Shuffle(len(w.partitions), func(i, j int) { w.partitions[i], w.partitions[j] = w.partitions[j], w.partitions[i] })
		shuffled, err := placement.Make(w.brokers, w.partitions, w.op)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(made, shuffled); diff != "" {
			t.Errorf("(-as given +shuffled):\n%s", diff)
		}
	})
}
