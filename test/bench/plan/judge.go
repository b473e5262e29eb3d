package main

import (
	"math"
	"slices"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// figures are what a plan is judged by, over the brokers that stay.
type figures struct {
	// moved is in bytes; fullest and fill are shares of a disk.
	moved, fullest, fill, replicas, leaders, crowded float64
	// skewed counts the partitions of a topic that a broker leads beyond the limit, which is the topic's mean, rounded up, plus
	// 1.
	skewed float64
	// newLeaders counts the partitions whose first replica changes.
	newLeaders float64
	peaks      peaks
	// broken counts breaches of the rules that hold for every plan.
	broken int
}

// tally is what a cluster holds.
type tally struct {
	bytes, replicas, leaders map[int32]float64
	topics                   map[string]map[int32]float64
}

func (m *model) tally(lists [][]int32) tally {
	t := tally{map[int32]float64{}, map[int32]float64{}, map[int32]float64{}, map[string]map[int32]float64{}}
	for i := range m.Partitions {
		p := &m.Partitions[i]
		if t.topics[p.Topic] == nil {
			t.topics[p.Topic] = map[int32]float64{}
		}
		t.leaders[lists[i][0]]++
		for _, b := range lists[i] {
			t.bytes[b] += float64(p.Bytes)
			t.replicas[b]++
			t.topics[p.Topic][b]++
		}
	}
	return t
}

// judge checks the plan's result without any of the planner's own code.
func (m *model) judge(made placement.Plan) figures {
	before, after := make([][]int32, len(m.Partitions)), make([][]int32, len(m.Partitions))
	var f figures
	result := m.apply(made)
	if m.hasTraffic() {
		f.peaks = m.peaks(result)
	}
	for i, p := range result {
		if before[i], after[i] = m.Partitions[i].Replicas, p.Replicas; before[i][0] != after[i][0] {
			f.newLeaders++
		}
		for _, b := range after[i] {
			if !slices.Contains(before[i], b) {
				f.moved += float64(p.Bytes)
			}
		}
	}
	f.broken = m.broken(before, after)
	m.spread(m.tally(after), &f)
	f.skewed = m.skewed(after)
	return f
}

// apply returns the partitions as the plan leaves them.
func (m *model) apply(made placement.Plan) []placement.Partition {
	type key struct {
		topic string
		id    int32
	}
	changed := make(map[key][]int32, len(made.Assignments))
	for _, a := range made.Assignments {
		changed[key{a.Topic, a.Partition}] = a.Replicas
	}
	after := slices.Clone(m.Partitions)
	for i := range after {
		if list, ok := changed[key{after[i].Topic, after[i].ID}]; ok {
			after[i].Replicas = list
		}
	}
	return after
}

// spread fills in how even the brokers are that stay.
func (m *model) spread(t tally, f *figures) {
	var fill, replicas, leaders []float64
	for _, b := range m.Brokers {
		if m.leaves(b.ID) {
			continue
		}
		fill = append(fill, t.bytes[b.ID]/float64(b.Capacity))
		replicas = append(replicas, t.replicas[b.ID])
		leaders = append(leaders, t.leaders[b.ID])
	}
	f.fullest, f.fill, f.replicas, f.leaders = slices.Max(fill), deviation(fill), deviation(replicas), deviation(leaders)
	for _, on := range t.topics {
		total := 0.0
		for _, n := range on {
			total += n
		}
		allowed := math.Ceil(total/float64(len(fill))) + 2
		for _, n := range on {
			f.crowded += max(0, n-allowed)
		}
	}
}

// skewed adds up the excess leaderships of all brokers, over all topics that are not excluded.
func (m *model) skewed(lists [][]int32) float64 {
	type led struct {
		topic  string
		broker int32
	}
	partitions, leads := map[string]float64{}, map[led]float64{}
	for i := range m.Partitions {
		partitions[m.Partitions[i].Topic]++
		leads[led{m.Partitions[i].Topic, lists[i][0]}]++
	}
	staying, sum := float64(len(m.staying())), 0.0
	for of, n := range leads {
		if !slices.Contains(m.Exclude.Topics, of.topic) {
			sum += max(0, n-math.Ceil(partitions[of.topic]/staying)-1)
		}
	}
	return sum
}

func (m *model) leaves(id int32) bool {
	return m.Operation.Kind == placement.RemoveBrokers && slices.Contains(m.Operation.Brokers, id)
}

func deviation(values []float64) float64 {
	sum, squares := 0.0, 0.0
	for _, v := range values {
		sum += v
	}
	mean := sum / float64(len(values))
	for _, v := range values {
		squares += (v - mean) * (v - mean)
	}
	return math.Sqrt(squares / float64(len(values)))
}

// broken counts the rules that the target assignments break.
func (m *model) broken(before, after [][]int32) int {
	racks, staying := map[int32]string{}, map[string]bool{}
	for _, b := range m.Brokers {
		racks[b.ID] = b.Rack
		if !m.leaves(b.ID) {
			staying[b.Rack] = true
		}
	}
	broken := 0
	for i := range after {
		if !m.allowed(&m.Partitions[i], before[i], after[i]) {
			broken++
		}
		possible := min(len(after[i]), len(staying))
		if m.Operation.Kind != placement.Full {
			possible = min(possible, count(racks, before[i]))
		}
		if count(racks, after[i]) < possible {
			broken++
		}
	}
	was, is := m.tally(before), m.tally(after)
	for _, b := range m.Brokers {
		if is.bytes[b.ID] > max(was.bytes[b.ID], placement.DefaultDiskLimit*float64(b.Capacity)) {
			broken++
		}
	}
	return broken
}

// count returns the number of racks that the replicas are on.
func count(racks map[int32]string, replicas []int32) int {
	n := 0
	for i, b := range replicas {
		if !slices.ContainsFunc(replicas[:i], func(other int32) bool { return racks[other] == racks[b] }) {
			n++
		}
	}
	return n
}

// allowed reports whether a partition keeps its replication factor, is on distinct
// brokers that stay, and moves only as the operation says.
func (m *model) allowed(p *placement.Partition, before, after []int32) bool {
	if len(after) != len(before) {
		return false
	}
	for i, b := range after {
		isNew := !slices.Contains(before, b)
		if m.leaves(b) || slices.Contains(after[:i], b) || isNew && !m.takes(b) {
			return false
		}
	}
	if m.Operation.Kind != placement.RemoveBrokers && !slices.Contains(m.Exclude.Topics, p.Topic) {
		return true
	}
	return !slices.ContainsFunc(before, func(b int32) bool { return !m.leaves(b) && !slices.Contains(after, b) })
}

// takes reports whether a broker may receive replicas.
func (m *model) takes(id int32) bool {
	return m.Operation.Kind != placement.AddBrokers || slices.Contains(m.Operation.Brokers, id)
}
