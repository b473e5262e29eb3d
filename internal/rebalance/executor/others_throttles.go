package executor

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// The user or another tool may have throttled replicas, too. This file distinguishes their entries in the topic configs from
// the entries of this rebalance, and keeps the two throttles from slowing each other down.

// side selects leader.replication.throttled.replicas or follower.replication.throttled.replicas.
type side bool

const (
	leaderSide   side = true
	followerSide side = false
)

func (s side) entriesIn(lists observed.ThrottledReplicas) []string {
	if s == leaderSide {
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

// throttleOwnership decides which throttle entries this rebalance has added, and so has to remove. Normally these are the new
// entries of the partitions for which the proposal has a step (a planned change). All other entries are left alone.
type throttleOwnership struct {
	// preexisting are the entries that the proposal lists as being there before the rebalance.
	preexisting map[throttleEntry]bool
	steps       map[observed.TopicPartition]*proposal.Step
	// mayReplaceEarlierProposal is set for a change of replication factors, whose proposal can be replaced during the
	// execution. The old proposal may have throttled partitions for which the new proposal has no step. So if this field is
	// set, every "partition:broker" entry not in preexisting belongs to the rebalance, even without a step. The executor finds the
	// topics and brokers of the old proposal in the new proposal's Throttles, which lists them even if they had no throttle
	// before the rebalance.
	mayReplaceEarlierProposal bool
}

func newThrottleOwnership(p *proposal.Proposal) throttleOwnership {
	o := throttleOwnership{preexisting: map[throttleEntry]bool{}, steps: make(map[observed.TopicPartition]*proposal.Step, len(p.Steps)),
		mayReplaceEarlierProposal: p.Operation.Mode == placement.ChangeReplicationFactor}
	for topic, lists := range p.Throttles.Replicas {
		for _, side := range []side{leaderSide, followerSide} {
			for _, entry := range side.entriesIn(lists) {
				o.preexisting[throttleEntry{topic, side, entry}] = true
			}
		}
	}
	for i := range p.Steps {
		o.steps[observed.TopicPartition{Topic: p.Steps[i].Topic, Partition: p.Steps[i].Partition}] = &p.Steps[i]
	}
	return o
}

// belongsToRebalance reports whether an entry counts as added by this rebalance, which then has to remove it.
func (o throttleOwnership) belongsToRebalance(key throttleEntry) bool {
	partition, _, ok := observed.ParseThrottledReplica(key.entry)
	return ok && !o.preexisting[key] &&
		(o.mayReplaceEarlierProposal || o.steps[observed.TopicPartition{Topic: key.topic, Partition: partition}] != nil)
}

// foreignThrottledReplica is a replica that somebody else has throttled. A broker has one rate for each direction, so the
// rate that this rebalance sets applies to that replica, too.
type foreignThrottledReplica struct {
	partition *observed.Partition
	broker    int32
}

// findThrottledByOthers returns the replicas to which a throttle entry of somebody else applies. An entry in the leaders'
// config applies only while its replica leads, and an entry in the followers' config only while it follows.
func (v *observation) findThrottledByOthers(o throttleOwnership) (out []foreignThrottledReplica) {
	for topic, answer := range v.throttledReplicas {
		lists, _ := answer.Get()
		foreign := map[throttleEntry]bool{}
		for _, side := range []side{leaderSide, followerSide} {
			for _, entry := range side.entriesIn(lists) {
				if key := (throttleEntry{topic, side, entry}); !o.belongsToRebalance(key) {
					foreign[key] = true
				}
			}
		}
		first, _ := observed.SearchPartition(v.partitions, observed.TopicPartition{Topic: topic})
		for i := first; len(foreign) > 0 && i < len(v.partitions) && v.partitions[i].Topic == topic; i++ {
			p := &v.partitions[i]
			for _, id := range p.Replicas {
				if side := side(id == p.Leader); foreign[throttleEntry{topic, side, allReplicas}] ||
					foreign[throttleEntry{topic, side, formatEntry(p.ID, id)}] {
					out = append(out, foreignThrottledReplica{p, id})
				}
			}
		}
	}
	return out
}

// addThrottledByOthers accounts for the replicas that somebody else has throttled. They share their broker's throttle rate with
// this rebalance, which matters in two ways (ReplicaManager.shouldLeaderThrottle):
//
//   - Kafka never slows down a replica in the ISR, but counts its traffic against the rate. That traffic is added to the
//     broker's produceRate, by which the throttle rate is raised.
//   - Kafka does slow down a replica outside the ISR. So hasExternallyThrottledLaggingFollower is set, which keeps the
//     broker's rate from being lowered.
func (d *decisionState) addThrottledByOthers() {
	for _, other := range d.observation.foreignThrottledReplicas {
		p := other.partition
		b := d.brokers[other.broker]
		if b == nil {
			continue
		}
		isCatchingUp := func(id int32) bool {
			return d.isUp(id) && !slices.Contains(p.InSync, id) && !slices.Contains(p.Adding, id)
		}
		rate := d.produceRate(p, b.ID)
		s := d.findStep(p.Topic, p.ID)
		// addProduceRates has already counted the leader's traffic for a partition that this rebalance is copying.
		isAlreadyCounted := s != nil && s.phase == copying
		switch {
		case b.ID == p.Leader:
			b.outbound.hasExternallyThrottledLaggingFollower = b.outbound.hasExternallyThrottledLaggingFollower ||
				slices.ContainsFunc(p.Replicas, isCatchingUp)
			if !isAlreadyCounted {
				b.outbound.produceRate += rate * float64(len(p.InSync)-1)
			}
		case isCatchingUp(b.ID):
			b.inbound.hasExternallyThrottledLaggingFollower = true
		case slices.Contains(p.InSync, b.ID):
			b.inbound.produceRate += rate
		}
	}
}
