package placement_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

const gigabyte = 1_000_000_000

// inRacks are brokers 1, 2, ... with a terabyte each.
func inRacks(racks ...string) (out []placement.Broker) {
	for i, rack := range racks {
		out = append(out, placement.Broker{ID: int32(i + 1), Rack: rack, Capacity: 1000 * gigabyte})
	}
	return out
}

// inTurn places a topic evenly on some brokers.
func inTurn(topic string, partitions, factor int, bytes int64, on ...int32) (out []placement.Partition) {
	for i := range partitions {
		p := placement.Partition{Topic: topic, ID: int32(i), Bytes: bytes}
		for j := range factor {
			p.Replicas = append(p.Replicas, on[(i+j)%len(on)])
		}
		out = append(out, p)
	}
	return out
}

// ledBy has a topic on brokers 1 to 4, all led by one of them.
func ledBy(topic string, leader int32) []placement.Partition {
	out := inTurn(topic, 12, 2, gigabyte, slices.DeleteFunc([]int32{1, 2, 3, 4}, func(id int32) bool { return id == leader })...)
	for i := range out {
		out[i].Replicas = append([]int32{leader}, out[i].Replicas...)
	}
	return out
}

// planned returns the plan and its result, on which another plan has to be empty.
func (w world) planned(t *testing.T) (placement.Plan, world) {
	t.Helper()
	made, err := placement.Make(w.brokers, w.partitions, w.op)
	if err != nil {
		t.Fatal(err)
	}
	after := w.apply(made)
	if again, err := placement.Make(after.brokers, after.partitions, after.op); err != nil || len(again.Assignments) > 0 {
		t.Errorf("planned again: %+v, %v", again.Assignments, err)
	}
	return made, after
}

// held counts the replicas and leaders of each topic by broker.
func (w world) held() (replicas, leaders map[string]map[int32]int) {
	replicas, leaders = map[string]map[int32]int{}, map[string]map[int32]int{}
	for _, p := range w.partitions {
		if replicas[p.Topic] == nil {
			replicas[p.Topic], leaders[p.Topic] = map[int32]int{}, map[int32]int{}
		}
		leaders[p.Topic][p.Replicas[0]]++
		for _, id := range p.Replicas {
			replicas[p.Topic][id]++
		}
	}
	return replicas, leaders
}

// copies counts the replicas that are new in another world.
func (w world) copies(after world) (n int) {
	for i, p := range after.partitions {
		for _, id := range p.Replicas {
			if !slices.Contains(w.partitions[i].Replicas, id) {
				n++
			}
		}
	}
	return n
}

func TestPlanLimitsHowManyPartitionsOfATopicOneBrokerLeads(t *testing.T) {
	six, four, full := inRacks("a", "b", "c", "a", "b", "c"), inRacks("", "", "", ""), placement.Operation{Mode: placement.Full}
	for name, tc := range map[string]struct {
		world
		// most are the partitions of each topic that a broker may lead.
		most      map[string]int
		maxCopies int
	}{
		"a pool is replaced": {world{six,
			slices.Concat(inTurn("archive", 30, 3, gigabyte, 1, 2, 3), inTurn("clicks", 12, 3, gigabyte/100, 1, 2, 3)),
			placement.Operation{Mode: placement.RemoveBrokers, Brokers: []int32{1, 2, 3}}}, map[string]int{"archive": 10, "clicks": 4}, 126},
		"each topic is led by one broker": {world{four,
			slices.Concat(ledBy("a", 1), ledBy("b", 2), ledBy("c", 3), ledBy("d", 4)), full}, map[string]int{"a": 3, "b": 3, "c": 3, "d": 3}, 0},
		"each topic is on one broker": {world{four,
			slices.Concat(inTurn("a", 12, 1, gigabyte, 1), inTurn("b", 12, 1, gigabyte, 2), inTurn("c", 12, 1, gigabyte, 3), inTurn("d", 12, 1, gigabyte, 4)),
			full}, map[string]int{"a": 4, "b": 4, "c": 4, "d": 4}, 36},
		"a small topic is on two of four even brokers": {world{four,
			slices.Concat(inTurn("busy", 12, 2, 1000, 1, 2), inTurn("rest", 400, 2, gigabyte, 1, 2, 3, 4)), full}, map[string]int{"busy": 4, "rest": 101}, 6},
		"1500 empty partitions are on one broker": {world{four,
			slices.Concat(inTurn("idle", 1500, 1, 0, 1), inTurn("rest", 2000, 1, gigabyte/10, 1, 2, 3, 4)), full}, map[string]int{"idle": 376, "rest": 500}, 1125},
		"five kilobytes on disks of a terabyte": {world{four,
			slices.Concat(inTurn("first", 1, 2, 5000, 1, 2), inTurn("new", 400, 2, 10, 1, 2, 3, 4)), full}, map[string]int{"first": 1, "new": 100}, 0},
		"a broker is added beside a small topic": {world{four,
			slices.Concat(inTurn("busy", 12, 2, 1000, 1, 2, 3), inTurn("rest", 300, 2, gigabyte, 1, 2, 3)),
			placement.Operation{Mode: placement.AddBrokers, Brokers: []int32{4}}}, map[string]int{"busy": 3, "rest": 76}, 156},
	} {
		t.Run(name, func(t *testing.T) {
			_, after := tc.planned(t)
			_, leaders := after.held()
			for topic, led := range leaders {
				for id, n := range led {
					if n > tc.most[topic] {
						t.Errorf("broker %d leads %d partitions of %s, want at most %d: %v", id, n, topic, tc.most[topic], led)
					}
				}
			}
			if n := tc.copies(after); n > tc.maxCopies {
				t.Errorf("%d replicas are copied, want at most %d", n, tc.maxCopies)
			}
		})
	}
}

// skewedWorld has topics on a few of its brokers each, and room on all disks but those to relieve.
func skewedWorld(r *rand.Rand) world {
	var w world
	count, racks := 2+r.IntN(9), 1+r.IntN(4)
	for id := range int32(count) {
		w.brokers = append(w.brokers, placement.Broker{
			ID: id, Rack: fmt.Sprint(r.IntN(racks)), Capacity: 100 * disk * (1 + r.Int64N(3)), Cordoned: r.IntN(25) == 0, Fenced: r.IntN(25) == 0,
		})
	}
	for t := range 1 + r.IntN(4) {
		factor, size := min(count, 1+r.IntN(3)), r.Int64N(3)*r.Int64N(100)
		on := r.Perm(count)[:factor+r.IntN(count-factor+1)]
		for id := range int32(1 + r.IntN(30)) {
			p := placement.Partition{Topic: fmt.Sprint("t", t), ID: id, Bytes: r.Int64N(1 + size)}
			for _, i := range r.Perm(len(on))[:factor] {
				p.Replicas = append(p.Replicas, int32(on[i]))
			}
			if t%2 == 0 {
				slices.Sort(p.Replicas)
			}
			w.partitions = append(w.partitions, p)
		}
		if r.IntN(8) == 0 {
			w.op.ExcludedTopics = append(w.op.ExcludedTopics, fmt.Sprint("t", t))
		}
	}
	switch w.op.Mode = []placement.Mode{placement.Full, placement.RelieveDisks, placement.AddBrokers, placement.RemoveBrokers}[r.IntN(4)]; w.op.Mode {
	case placement.AddBrokers, placement.RemoveBrokers:
		for _, b := range r.Perm(count)[:1+r.IntN(count/2)] {
			w.op.Brokers = append(w.op.Brokers, int32(b))
		}
	case placement.RelieveDisks:
		w.brokers[0].Other = w.brokers[0].Capacity
	default:
	}
	return w
}

// couldLead are the brokers that could lead a partition which was planned to be on some.
func (w world) couldLead(p placement.Partition, planned []int32) []int32 {
	excluded := slices.Contains(w.op.ExcludedTopics, p.Topic)
	refused := func(id int32) bool { return w.leaves(id) || w.broker(id).Cordoned }
	if slices.ContainsFunc(planned, refused) || excluded && !slices.ContainsFunc(p.Replicas, w.leaves) {
		return planned[:1]
	}
	var out []int32
	for _, b := range w.brokers {
		if (!b.Fenced || b.ID == p.Replicas[0]) && (slices.Contains(planned, b.ID) || w.couldGet(b, p, planned)) {
			out = append(out, b.ID)
		}
	}
	return out
}

// couldGet reports whether a broker could take the place of a planned replica.
func (w world) couldGet(b placement.Broker, p placement.Partition, planned []int32) bool {
	closed := b.Fenced || w.op.Mode == placement.AddBrokers && !slices.Contains(w.op.Brokers, b.ID)
	if b.Cordoned || w.leaves(b.ID) || b.Other > 0 || closed && !slices.Contains(p.Replicas, b.ID) {
		return false
	}
	for i, id := range planned {
		if (w.op.Mode == placement.RemoveBrokers || w.op.Mode == placement.RelieveDisks) && slices.Contains(p.Replicas, id) {
			continue
		}
		other := slices.Clone(planned)
		other[i] = b.ID
		if w.racks(other) >= w.racks(planned) {
			return true
		}
	}
	return false
}

// unmatched is how many partitions get no leader where each broker leads at most so many: Kuhn's algorithm.
func unmatched(candidates [][]int32, most int) (n int) {
	leads := map[int32][]int{}
	var place func(p int, seen map[int32]bool) bool
	place = func(p int, seen map[int32]bool) bool {
		for _, id := range candidates[p] {
			if seen[id] {
				continue
			}
			seen[id] = true
			if len(leads[id]) < most {
				leads[id] = append(leads[id], p)
				return true
			}
			if i := slices.IndexFunc(leads[id], func(other int) bool { return place(other, seen) }); i >= 0 {
				leads[id][i] = p
				return true
			}
		}
		return false
	}
	for p := range candidates {
		if !place(p, map[int32]bool{}) {
			n++
		}
	}
	return n
}

func TestLeadersOfEachTopicAreSpreadWhereverThatIsPossible(t *testing.T) {
	possible, impossible := 0, 0
	for seed := range uint64(1500) {
		w := skewedWorld(rand.New(rand.NewPCG(seed, 3)))
		made, after := w.planned(t)
		candidates := map[string][][]int32{}
		for i, p := range w.partitions {
			candidates[p.Topic] = append(candidates[p.Topic], w.couldLead(p, after.partitions[i].Replicas))
		}
		staying := len(slices.DeleteFunc(slices.Clone(w.brokers), func(b placement.Broker) bool { return w.leaves(b.ID) }))
		_, leaders := after.held()
		for topic, led := range leaders {
			if w.op.Mode == placement.RelieveDisks && !slices.ContainsFunc(made.Assignments, func(a placement.Assignment) bool { return a.Topic == topic }) {
				continue
			}
			most, excess := (len(candidates[topic])+staying-1)/staying+1, 0
			for _, n := range led {
				excess += max(0, n-most)
			}
			least := unmatched(candidates[topic], most)
			if excess > least {
				t.Errorf("the brokers lead %v of %s: %d beyond %d each, where %d are possible", led, topic, excess, most, least)
			}
			possible, impossible = possible+1-min(1, least), impossible+min(1, least)
		}
		if t.Failed() {
			t.Fatalf("seed %d: %+v\nbrokers %+v", seed, w.op, w.brokers)
		}
	}
	if possible < 1000 || impossible < 100 {
		t.Errorf("only %d topics could be spread, and %d could not", possible, impossible)
	}
}
