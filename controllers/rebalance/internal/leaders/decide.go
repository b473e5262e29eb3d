package leaders

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/records"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/leadership"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/rebalance/strimziscaling"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/internal/words"
)

// situation is what Kubernetes says about the leaders of a Kafka. The functions in this file only compute: they call neither
// Kubernetes nor Kafka.
type situation struct {
	kafka  *apiv1.Kafka
	policy moves.Policy
	// record is the state that this reconciler has stored in the ConfigMap <kafka>-sluice-leaders.
	record leadership.Record
	// demoted are the brokers in the Kafka's annotation sluice.dev/demote.
	demoted map[int32]bool

	// rebalances are the KafkaRebalances of the cluster, if Sluice runs it. offer is the KafkaRebalance that this reconciler
	// has created to propose a remedy for uneven traffic, or nil.
	rebalances []*apiv1.KafkaRebalance
	offer      *apiv1.KafkaRebalance
	// scaling is the stored state of replica moves in a cluster that Strimzi runs. scalingErr is set if it could not be read.
	scaling    strimziscaling.Record
	scalingErr error
}

// hasDemotions reports whether brokers have to be demoted or promoted.
func (s *situation) hasDemotions() bool {
	return s.kafka.Annotations[apiv1.AnnotationDemote] != "" || len(s.record.Demoted) > 0
}

// whyNothingChanges returns why the policy forbids all changes of leaders, or "" if it allows them.
func (s *situation) whyNothingChanges() string {
	return s.policy.Blocker(moves.Demotion).Explain("no leader is changed")
}

// misconfiguration returns the message of whyNothingChanges if the user has to correct something. It returns "" if the cause
// is a deliberate pause, or a cluster that has not started yet.
func (s *situation) misconfiguration() string {
	switch s.policy.Blocker(moves.Demotion).Cause {
	case moves.MovesPaused, moves.ReconciliationPaused, moves.NotStarted:
		return ""
	}
	return s.whyNothingChanges()
}

// whyBalanceWaits returns why leaders must not be balanced now, or "" if the cluster is at rest. Only then does the measured
// traffic predict the future. It looks at the stored state of other rebalances instead of the cluster's lock, because after a
// restart of the operator they may not have taken the lock again yet.
func (s *situation) whyBalanceWaits() string {
	pools := s.policy.StrimziScaling(s.scaling.Known)
	switch moving := slices.IndexFunc(s.rebalances, isMoving); {
	case s.scalingErr != nil:
		return fmt.Sprintf("ConfigMap %s does not say whether replicas are being moved: %s", records.OfScaling(s.kafka).Key, driver.Cause(s.scalingErr))
	case moving >= 0:
		return kafkarebalance.Holder(s.rebalances[moving]).Name + " is running"
	case s.scaling.Running() || s.requestIsApproved():
		return strimziscaling.HolderName(driver.ClusterOf(s.kafka).Name) + " is running"
	case !pools.Settled() || len(pools.Unconfirmed) > 0:
		return "brokers are being added, changed or removed"
	case !conditions.Ready(s.kafka.Status.Conditions) || s.kafka.Status.ObservedGeneration < s.kafka.Generation:
		return "the Kafka is not ready, or a change of it is being rolled out"
	case s.scaling.Request.Text != s.record.Request() && awaitsApproval(s.scaling.Request.State) && s.kafka.Annotations[apiv1.AnnotationRebalanceRequest] != "":
		return "other leaders would outdate the requested proposal: approve it, or remove the annotation " + apiv1.AnnotationRebalanceRequest
	}
	for _, r := range s.rebalances {
		if r != s.offer && awaitsApproval(r.State()) {
			return "other leaders would outdate the proposal of " + kafkarebalance.Holder(r).Name + ": approve or delete it"
		}
	}
	return ""
}

// offerMayBeRunning reports whether the offered rebalance must not be withdrawn, because it was approved and has not ended.
func (s *situation) offerMayBeRunning() bool {
	return s.scalingErr != nil || s.offer != nil && isMoving(s.offer) || s.scaling.Request.Text == s.record.Request() && s.requestIsApproved()
}

func (s *situation) requestIsApproved() bool {
	return s.scaling.Request.Starts(s.scaling.Plan, s.kafka.Annotations[apiv1.AnnotationRebalanceApprove])
}

func isMoving(r *apiv1.KafkaRebalance) bool {
	verb := kafkarebalance.Decide(kafkarebalance.Input{Rebalance: r}).Verb
	return verb == kafkarebalance.Move || verb == kafkarebalance.Halt
}

func awaitsApproval(state apiv1.RebalanceState) bool {
	return state == apiv1.RebalancePendingProposal || state == apiv1.RebalanceProposalReady
}

// whyChangeStops returns why a running change of leaders has to stop, or "" if it can continue. interruptedBy names the more
// urgent operation that has asked for the cluster's lock, if any.
func (s *situation) whyChangeStops(c *change, interruptedBy string) string {
	balances := c.mover == moves.KeepBalanced
	switch {
	case interruptedBy != "":
		return interruptedBy + " goes first"
	case !maps.Equal(c.demoted, s.demoted), balances && !s.kafka.KeepsBalanced():
		return "the annotations have changed"
	case balances:
		return cmp.Or(s.whyNothingChanges(), s.whyBalanceWaits())
	}
	return s.whyNothingChanges()
}

// waitsForReassignments reports whether a plan that misses its goal needs no warning, because it leaves out only partitions
// that are being reassigned or that a scale-down will reassign. Kafka refuses to reorder the replicas of a partition while
// one of them is on a broker that a scale-down has cordoned. The plan is made again until all these reassignments have
// finished.
func waitsForReassignments(p *proposal.Proposal, s *proposal.Snapshot, closed moves.Closed) bool {
	isDraining := func(id int32) bool { return closed[id] == moves.Draining }
	moving := map[observed.TopicPartition]bool{}
	for i := range s.Partitions {
		if partition := &s.Partitions[i]; partition.Reassigning() || slices.ContainsFunc(partition.Replicas, isDraining) {
			moving[observed.TopicPartition{Topic: partition.Topic, Partition: partition.ID}] = true
		}
	}
	return len(moving) > 0 && !slices.ContainsFunc(p.LeftOut, func(l placement.LeftOut) bool {
		return !moving[observed.TopicPartition{Topic: l.Topic, Partition: l.Partition}]
	})
}

// describeWait names the partitions that a change waits for. It is preferred to verdict.Why, which may ask the user to act
// although waiting is enough.
func describeWait(leftOut []placement.LeftOut, verdict goal.Verdict) string {
	if len(leftOut) == 0 {
		return verdict.Why
	}
	var names []string
	for _, l := range leftOut {
		names = append(names, fmt.Sprintf("%s-%d", words.Printable(l.Topic), l.Partition))
	}
	return "the leadership of " + words.Named("partition", names, words.Few) + " changes after the reassignment that is running or queued"
}

// describeLeftOut continues a message with the first partitions that a change has left out.
func describeLeftOut(all []placement.LeftOut) (text string) {
	var reasons []string
	for _, left := range all {
		reasons = append(reasons, fmt.Sprintf("%s-%d: %s", words.Printable(left.Topic), left.Partition, left.Why))
	}
	for _, reason := range words.AtMost(reasons, 3) {
		text += "; " + reason
	}
	return text
}

// describeHiddenTraffic returns a suffix for a message that says which traffic is not measured for lack of permissions. A
// busy broker can look quiet because of that. The text names no consumer groups, so that the ConfigMap is not rewritten as
// they come and go.
func describeHiddenTraffic(m *traffic.Measurement) (text string) {
	if m == nil {
		return ""
	}
	for _, spot := range m.BlindSpots {
		switch spot.Reason {
		case traffic.HiddenGroups:
			text += "; bytes out lack some consumer groups (" + spot.Reason + "): grant DESCRIBE on all groups"
		case traffic.HiddenTopics:
			text += "; some topics are not measured (" + spot.Reason + "): grant DESCRIBE on all topics"
		}
	}
	return text
}
