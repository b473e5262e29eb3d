package executor

import (
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// side is one of the two lists of throttled replicas.
type side bool

const (
	leaders   side = true
	followers side = false
)

func (s side) of(lists observed.ThrottledReplicas) []string {
	if s == leaders {
		return lists.Leaders
	}
	return lists.Followers
}

// listed is an entry of a topic's list.
type listed struct {
	topic string
	side  side
	entry string
}

// parseEntry is the reverse of entry.
func parseEntry(entry string) (partition, broker int32, ok bool) {
	first, second, _ := strings.Cut(entry, ":")
	p, errP := strconv.ParseInt(first, 10, 32)
	b, errB := strconv.ParseInt(second, 10, 32)
	return int32(p), int32(b), errP == nil && errB == nil
}

// ownership tells the entries that a run has added from those of others, which it leaves alone.
type ownership struct {
	before map[listed]bool
	steps  map[observed.TopicPartition]*proposal.Step
	// inherits is set for a change of replication factors: its proposal is replaced while it runs, and
	// names the topics and brokers of steps that it no longer has in its Throttles.
	inherits bool
}

func newOwnership(p *proposal.Proposal) ownership {
	o := ownership{before: map[listed]bool{}, steps: make(map[observed.TopicPartition]*proposal.Step, len(p.Steps)), inherits: p.Operation.Mode == placement.ChangeReplicas}
	for topic, lists := range p.Throttles.Replicas {
		for _, side := range []side{leaders, followers} {
			for _, entry := range side.of(lists) {
				o.before[listed{topic, side, entry}] = true
			}
		}
	}
	for i := range p.Steps {
		o.steps[observed.TopicPartition{Topic: p.Steps[i].Topic, Partition: p.Steps[i].Partition}] = &p.Steps[i]
	}
	return o
}

func (o ownership) owns(l listed) bool {
	partition, _, ok := parseEntry(l.entry)
	return ok && !o.before[l] && (o.inherits || o.steps[observed.TopicPartition{Topic: l.topic, Partition: partition}] != nil)
}

// throttledByOthers is a replica that somebody else has listed. A broker has one rate for each direction, so
// that of the run applies to it, too.
type throttledByOthers struct {
	partition *observed.Partition
	broker    int32
}

// findThrottledByOthers returns the leaders that are listed as leaders, and the followers that are listed as
// followers.
func (v *observation) findThrottledByOthers(o ownership) (out []throttledByOthers) {
	for topic, answer := range v.lists {
		lists, _ := answer.Get()
		foreign := map[listed]bool{}
		for _, side := range []side{leaders, followers} {
			for _, entry := range side.of(lists) {
				if l := (listed{topic, side, entry}); !o.owns(l) {
					foreign[l] = true
				}
			}
		}
		first, _ := observed.SearchPartition(v.partitions, observed.TopicPartition{Topic: topic})
		for i := first; len(foreign) > 0 && i < len(v.partitions) && v.partitions[i].Topic == topic; i++ {
			p := &v.partitions[i]
			for _, id := range p.Replicas {
				if side := side(id == p.Leader); foreign[listed{topic, side, all}] || foreign[listed{topic, side, entry(p.ID, id)}] {
					out = append(out, throttledByOthers{p, id})
				}
			}
		}
	}
	return out
}

// addThrottledByOthers makes room for these replicas. Those in sync use up the rate without being held back,
// and one that is out of sync is held back by it (ReplicaManager.shouldLeaderThrottle).
func (d *decision) addThrottledByOthers() {
	for _, other := range d.now.others {
		p, b := other.partition, d.brokers[other.broker]
		if b == nil {
			continue
		}
		catchesUp := func(id int32) bool {
			return d.up(id) && !slices.Contains(p.InSync, id) && !slices.Contains(p.Adding, id)
		}
		rate := d.written(p, b.ID)
		s := d.step(p.Topic, p.ID)
		counted := s != nil && s.phase == copying
		switch {
		case b.ID == p.Leader:
			b.out.yields = b.out.yields || slices.ContainsFunc(p.Replicas, catchesUp)
			if !counted {
				b.out.written += rate * float64(len(p.InSync)-1)
			}
		case catchesUp(b.ID):
			b.in.yields = true
		case slices.Contains(p.InSync, b.ID):
			b.in.written += rate
		}
	}
}
