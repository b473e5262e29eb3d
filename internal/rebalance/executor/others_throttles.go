package executor

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// side selects leader.replication.throttled.replicas or follower.replication.throttled.replicas.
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

// throttleEntry is a "partition:broker" in one of these configs of a topic.
type throttleEntry struct {
	topic string
	side  side
	entry string
}

// ownership tells the throttle entries that this rebalance has added from those of others, which it leaves alone.
type ownership struct {
	// preexisting are the entries that the proposal lists as being there before the rebalance.
	preexisting map[throttleEntry]bool
	steps       map[observed.TopicPartition]*proposal.Step
	// inherits is set for a change of replication factors, whose proposal is replaced while it is being executed. The new
	// proposal has to clean up after steps that only the old one had, and lists their topics and brokers in its Throttles. So
	// it also owns the entries of partitions for which it has no step.
	inherits bool
}

func newOwnership(p *proposal.Proposal) ownership {
	o := ownership{preexisting: map[throttleEntry]bool{}, steps: make(map[observed.TopicPartition]*proposal.Step, len(p.Steps)), inherits: p.Operation.Mode == placement.ChangeReplicas}
	for topic, lists := range p.Throttles.Replicas {
		for _, side := range []side{leaders, followers} {
			for _, entry := range side.of(lists) {
				o.preexisting[throttleEntry{topic, side, entry}] = true
			}
		}
	}
	for i := range p.Steps {
		o.steps[observed.TopicPartition{Topic: p.Steps[i].Topic, Partition: p.Steps[i].Partition}] = &p.Steps[i]
	}
	return o
}

// owns reports whether an entry counts as added by this rebalance, which then has to remove it.
func (o ownership) owns(l throttleEntry) bool {
	partition, _, ok := observed.ParseThrottledReplica(l.entry)
	return ok && !o.preexisting[l] && (o.inherits || o.steps[observed.TopicPartition{Topic: l.topic, Partition: partition}] != nil)
}

// throttledByOthers is a replica that somebody else has throttled. A broker has one rate for each direction, so the rate that
// this rebalance sets applies to that replica, too.
type throttledByOthers struct {
	partition *observed.Partition
	broker    int32
}

// findThrottledByOthers returns the replicas to which a throttle entry of somebody else applies. An entry in the leaders'
// config applies only while its replica leads, and an entry in the followers' config only while it follows.
func (v *observation) findThrottledByOthers(o ownership) (out []throttledByOthers) {
	for topic, answer := range v.throttledReplicas {
		lists, _ := answer.Get()
		foreign := map[throttleEntry]bool{}
		for _, side := range []side{leaders, followers} {
			for _, entry := range side.of(lists) {
				if l := (throttleEntry{topic, side, entry}); !o.owns(l) {
					foreign[l] = true
				}
			}
		}
		first, _ := observed.SearchPartition(v.partitions, observed.TopicPartition{Topic: topic})
		for i := first; len(foreign) > 0 && i < len(v.partitions) && v.partitions[i].Topic == topic; i++ {
			p := &v.partitions[i]
			for _, id := range p.Replicas {
				if side := side(id == p.Leader); foreign[throttleEntry{topic, side, allReplicas}] || foreign[throttleEntry{topic, side, formatEntry(p.ID, id)}] {
					out = append(out, throttledByOthers{p, id})
				}
			}
		}
	}
	return out
}

// addThrottledByOthers makes room in the throttle rates for the replicas that somebody else has throttled
// (ReplicaManager.shouldLeaderThrottle):
//
//   - A replica in the ISR is never slowed down, but its traffic uses up the rate. So that traffic is added to the produce
//     rate of its broker.
//   - A replica outside the ISR is slowed down. So hasForeignCatchUp is set, which keeps the broker's rate from being
//     lowered.
func (d *decision) addThrottledByOthers() {
	for _, other := range d.now.foreignThrottled {
		p := other.partition
		b := d.brokers[other.broker]
		if b == nil {
			continue
		}
		catchesUp := func(id int32) bool {
			return d.isUp(id) && !slices.Contains(p.InSync, id) && !slices.Contains(p.Adding, id)
		}
		rate := d.produceRate(p, b.ID)
		s := d.step(p.Topic, p.ID)
		counted := s != nil && s.phase == copying
		switch {
		case b.ID == p.Leader:
			b.out.hasForeignCatchUp = b.out.hasForeignCatchUp || slices.ContainsFunc(p.Replicas, catchesUp)
			if !counted {
				b.out.produceRate += rate * float64(len(p.InSync)-1)
			}
		case catchesUp(b.ID):
			b.in.hasForeignCatchUp = true
		case slices.Contains(p.InSync, b.ID):
			b.in.produceRate += rate
		}
	}
}
