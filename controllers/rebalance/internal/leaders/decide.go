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

// kubernetesState is what was read from Kubernetes to decide whether the partition leaders of a Kafka may change. The
// functions in this file only compute: they call neither Kubernetes nor Kafka.
type kubernetesState struct {
	kafka *apiv1.Kafka
	// policy says which kinds of changes the Kafka's annotations and related resources allow.
	policy moves.Policy
	// record is the state that this reconciler has stored in the ConfigMap <kafka>-sluice-leaders.
	record leadership.Record
	// brokersToDemote are the brokers in the Kafka's annotation sluice.dev/demote.
	brokersToDemote map[int32]bool

	// rebalances are the KafkaRebalances of the cluster, if Sluice runs it. offeredRebalance is the KafkaRebalance that this
	// reconciler has created to propose a remedy for uneven traffic, or nil.
	rebalances       []*apiv1.KafkaRebalance
	offeredRebalance *apiv1.KafkaRebalance
	// strimziState is the stored state of replica moves in a cluster that Strimzi runs. strimziStateErr is set if that state
	// could not be read.
	strimziState    strimziscaling.Record
	strimziStateErr error
}

// hasDemotions reports whether brokers have to be demoted or promoted.
func (s *kubernetesState) hasDemotions() bool {
	return s.kafka.Annotations[apiv1.AnnotationDemote] != "" || len(s.record.Demoted) > 0
}

// whyChangesAreBlocked returns why the policy forbids all changes of leaders, or "" if it allows them.
func (s *kubernetesState) whyChangesAreBlocked() string {
	return s.policy.Blocker(moves.Demotion).MessageWithEffect("no leader is changed")
}

// describeMisconfiguration returns the message of whyChangesAreBlocked if the user has to correct something. It returns "" if
// the cause is a deliberate pause, or a cluster that has not started yet.
func (s *kubernetesState) describeMisconfiguration() string {
	switch s.policy.Blocker(moves.Demotion).Cause {
	case moves.MovesPaused, moves.ReconciliationPaused, moves.ClusterNotStarted:
		return ""
	}
	return s.whyChangesAreBlocked()
}

// whyBalanceWaits returns why leaders must not be balanced now, or "" if nothing else is changing the cluster. Only in such a
// cluster does the measured traffic predict the future traffic.
//
// It finds other rebalances by their stored state instead of by the cluster's lock, because after a restart of the operator
// they may not have taken the lock again yet.
func (s *kubernetesState) whyBalanceWaits() string {
	// brokerChanges lists the brokers that Strimzi is adding or removing. Brokers that are not in s.strimziState.KnownBrokers
	// count as new. InUnreconciledPools are the brokers in a node pool whose latest change Strimzi has not processed yet.
	brokerChanges := s.policy.StrimziScaling(s.strimziState.KnownBrokers)
	switch runningIndex := slices.IndexFunc(s.rebalances, isMoving); {
	case s.strimziStateErr != nil:
		return fmt.Sprintf("ConfigMap %s does not say whether replicas are being moved: %s",
			records.StrimziStateConfigMap(s.kafka).Key, driver.ShortErrorText(s.strimziStateErr))
	case runningIndex >= 0:
		return kafkarebalance.LockHolder(s.rebalances[runningIndex]).Name + " is running"
	case s.strimziState.Running() || s.isRequestApproved():
		return strimziscaling.HolderName(driver.ClusterOf(s.kafka).Name) + " is running"
	case !brokerChanges.Settled() || len(brokerChanges.InUnreconciledPools) > 0:
		return "brokers are being added, changed or removed"
	case !conditions.Ready(s.kafka.Status.Conditions) || s.kafka.Status.ObservedGeneration < s.kafka.Generation:
		return "the Kafka is not ready, or a change of it is being rolled out"
	// A user's request awaits approval. s.record.OfferedRequest() is the request that this reconciler has made itself, which does not
	// count.
	case s.strimziState.Request.Text != s.record.OfferedRequest() && awaitsApproval(s.strimziState.Request.State) &&
		s.kafka.Annotations[apiv1.AnnotationRebalanceRequest] != "":
		return "changing leaders would invalidate the requested proposal: approve it, or remove the annotation " + apiv1.AnnotationRebalanceRequest
	}
	for _, r := range s.rebalances {
		if r != s.offeredRebalance && awaitsApproval(r.State()) {
			return "changing leaders would invalidate the proposal of " + kafkarebalance.LockHolder(r).Name + ": approve or delete it"
		}
	}
	return ""
}

// offerMayBeRunning reports whether the rebalance that this reconciler has offered may have been approved and not have ended
// yet. It must not be withdrawn then.
func (s *kubernetesState) offerMayBeRunning() bool {
	return s.strimziStateErr != nil || s.offeredRebalance != nil && isMoving(s.offeredRebalance) ||
		s.strimziState.Request.Text == s.record.OfferedRequest() && s.isRequestApproved()
}

func (s *kubernetesState) isRequestApproved() bool {
	return s.strimziState.Request.ShouldStart(s.strimziState.PlanLocation, s.kafka.Annotations[apiv1.AnnotationRebalanceApprove])
}

func isMoving(r *apiv1.KafkaRebalance) bool {
	verb := kafkarebalance.Decide(kafkarebalance.Input{Rebalance: r}).Verb
	return verb == kafkarebalance.Move || verb == kafkarebalance.StopMoves
}

func awaitsApproval(state apiv1.RebalanceState) bool {
	return state == apiv1.RebalancePendingProposal || state == apiv1.RebalanceProposalReady
}

// whyChangeStops returns why a running change of leaders has to stop, or "" if it can continue. interruptedBy names the more
// urgent operation that has asked for the cluster's lock, if any.
func (s *kubernetesState) whyChangeStops(c *leaderChange, interruptedBy string) string {
	isBalancing := c.kind == moves.AutoLeaderBalancing
	switch {
	case interruptedBy != "":
		return interruptedBy + " goes first"
	case !maps.Equal(c.brokersToDemote, s.brokersToDemote), isBalancing && !s.kafka.KeepsBalanced():
		return "the annotations have changed"
	case isBalancing:
		return cmp.Or(s.whyChangesAreBlocked(), s.whyBalanceWaits())
	}
	return s.whyChangesAreBlocked()
}

// waitsForReassignments reports whether waiting is enough for every partition that the plan p skips. Such a plan needs no
// warning, because it is made again later. Waiting is enough for a partition in two cases:
//
//   - It is being reassigned.
//   - It has a replica on a broker that a scale-down is emptying. That broker is cordoned, so Kafka refuses to reorder the
//     partition's replicas until the replica has been moved.
//
// noNewReplicas maps each broker that must get no new replicas to the reason, such as moves.Draining for a scale-down.
func waitsForReassignments(p *proposal.Proposal, snapshot *proposal.Snapshot, noNewReplicas moves.ClosedBrokers) bool {
	isDraining := func(id int32) bool { return noNewReplicas[id] == moves.Draining }
	moving := map[observed.TopicPartition]bool{}
	for i := range snapshot.Partitions {
		if partition := &snapshot.Partitions[i]; partition.Reassigning() || slices.ContainsFunc(partition.Replicas, isDraining) {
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
	return "the leadership of " + words.NounWithNames("partition", names, words.DefaultListLimit) + " changes after the reassignment that is running or queued"
}

// describeLeftOut returns a suffix for a message. It names the first few partitions that a change has left out, and why.
func describeLeftOut(leftOut []placement.LeftOut) (text string) {
	var reasons []string
	for _, partition := range leftOut {
		reasons = append(reasons, fmt.Sprintf("%s-%d: %s", words.Printable(partition.Topic), partition.Partition, partition.Why))
	}
	for _, reason := range words.AtMost(reasons, 3) {
		text += "; " + reason
	}
	return text
}

// describeMissingACLs returns a suffix for a message. It says which traffic is not measured for lack of permissions, which
// can make a busy broker look quiet. The text names no consumer groups, so that the ConfigMap is not rewritten as they come
// and go.
func describeMissingACLs(m *traffic.Measurement) (text string) {
	if m == nil {
		return ""
	}
	for _, spot := range m.BlindSpots {
		switch spot.Reason {
		case traffic.HiddenGroups:
			text += "; the outgoing traffic of some consumer groups is not measured (" + spot.Reason + "): grant DESCRIBE on all groups"
		case traffic.HiddenTopics:
			text += "; some topics are not measured (" + spot.Reason + "): grant DESCRIBE on all topics"
		}
	}
	return text
}
