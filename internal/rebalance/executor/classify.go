package executor

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// A step is the planned change of one partition, from the assignment From to the assignment To. This file compares each step
// with what Kafka shows, to find its phase: finished, copying, ready to start, and so on. Every iteration of the executor (a
// call of Executor.Turn) does that anew, in a new decisionState, which holds the input and the results of that iteration.

// classify builds d.steps: it pairs each step of the proposal with its observed partition, and finds the step's phase. Steps
// and partitions are both sorted by topic and partition, so one pass is enough.
func (d *decisionState) classify() {
	d.steps = make([]step, len(d.proposal.Steps))
	next := 0
	for i := range d.steps {
		s := &d.steps[i]
		s.Step = &d.proposal.Steps[i]
		s.previousIteration = d.history.steps[i]
		for next < len(d.observation.partitions) && observed.Compare(d.observation.partitions[next].Key(), s.key()) < 0 {
			next++
		}
		if next < len(d.observation.partitions) && d.observation.partitions[next].Key() == s.key() {
			s.current = &d.observation.partitions[next]
		}
		d.classifyStep(s)
	}
}

func (d *decisionState) classifyStep(s *step) {
	switch {
	case s.current == nil || s.current.MissingFromMetadata:
		if d.shouldWaitForMetadata(s) || s.current != nil {
			s.markWaiting(NotShown, "Kafka does not show the partition at the moment")
		} else {
			s.markSkipped("Kafka no longer shows the partition: it was deleted, or the user may no longer describe the topic")
		}
	case s.current.TopicID != s.TopicID:
		s.markSkipped("the topic was deleted and created again after the proposal was made")
	case d.history.onlyChangesLeaders && skipIfReassigned(s):
	case s.current.Reassigning():
		d.classifyInFlight(s)
	default:
		planned := s.Step
		d.adaptTargetOrder(s, planned)
		if closest := d.partitionClosestToTarget(s); closest != s.current {
			s.current = closest
			d.adaptTargetOrder(s, planned)
		}
		d.classifyNotReassigning(s)
	}
}

// phase is the progress of a step, as observed in Kafka.
type phase int8

const (
	// finished steps have their target assignment.
	finished phase = iota
	// skipped steps no longer apply.
	skipped
	// waiting steps can go on once something else has happened.
	waiting
	// ready steps can begin, as far as limits allow.
	ready
	// copying steps have a reassignment in flight, or one whose result the brokers do not show yet.
	copying
	// electing steps have their target assignment, but the preferred leader does not lead yet.
	electing
	// movingDirs steps have their target assignment, but a replica is in the wrong log directory.
	movingDirs
	// failed steps were refused by Kafka with an error that retrying cannot fix.
	failed
	// abandoned steps were still unfinished when the time for stopping the rebalance ran out.
	abandoned
)

// step is the planned change of one partition, together with what the current call of Turn has found out about it.
type step struct {
	*proposal.Step
	// current is the partition as Kafka shows it, or nil if it is missing from the metadata.
	current *observed.Partition
	phase   phase
	// previousIteration is what the previous call of Turn has found out.
	previousIteration stepHistory
	// hasExternalLeaderChange reports that To was adapted to a preferred leader that somebody else has chosen.
	hasExternalLeaderChange bool
	// copiedBytes is what the step contributes to Progress.Copied.
	copiedBytes int64
	// existingReplicas are the replicas without those that are being added.
	existingReplicas []int32
	// addingReplicas are the replicas that are being copied, or that nextAssignment would add.
	addingReplicas []int32
	// nextAssignment is what a ready step sends to Kafka.
	nextAssignment []int32
	// reason and message say why the step waits, or why it is skipped.
	reason, message string
	// copies are the replicas in flight.
	copies []replicaCopy
	// dirMoves are the replicas that have to move to another log directory of their broker.
	dirMoves []dirMove
	// isStartingNow and cancelled report that the current call of Turn starts or cancels a reassignment of the partition.
	isStartingNow, cancelled bool
	// mayBeMovingDirs reports that a move between log directories is running, or that it may be running because the broker
	// does not report the replica.
	mayBeMovingDirs bool
}

// maxMetadataLag is how long a broker's metadata may be behind the controller's. It has a wide margin: after the creation of
// 5,000 topics, the lag was more than half a second.
const maxMetadataLag = 30 * time.Second

func (s *step) key() observed.TopicPartition {
	return observed.TopicPartition{Topic: s.Topic, Partition: s.Partition}
}

func (s *step) markSkipped(format string, args ...any) {
	s.phase = skipped
	s.reason = ""
	s.message = fmt.Sprintf(format, args...)
}

func (s *step) markWaiting(reason Reason, format string, args ...any) {
	s.phase = waiting
	s.setReason(reason, format, args...)
}

// setReason records why a step does not advance, without changing its phase.
func (s *step) setReason(reason Reason, format string, args ...any) {
	s.reason = reason
	s.message = fmt.Sprintf(format, args...)
}

// shouldWaitForMetadata records that the metadata of a partition looks stale, and reports whether to keep waiting for newer
// metadata. It returns false once the metadata has looked stale for maxMetadataLag.
func (d *decisionState) shouldWaitForMetadata(s *step) bool {
	d.possiblyStalePartitions = append(d.possiblyStalePartitions, s.key())
	since, known := d.history.staleSince[s.key()]
	return !known || d.observation.at.Sub(since) < maxMetadataLag
}

// classifyInFlight sets the phase of a step whose partition is being reassigned, by this step or by somebody else.
func (d *decisionState) classifyInFlight(s *step) {
	if !isOwnReassignment(s.Step, s.current) {
		s.markWaiting(OtherReassignment, "another reassignment is in flight; the partition is moved after that reassignment has ended or is cancelled")
		return
	}
	s.phase = copying
	s.existingReplicas = brokerids.Without(s.current.Replicas, s.current.Adding)
	s.addingReplicas = s.current.Adding
	for _, id := range s.addingReplicas {
		if !d.isUp(id) {
			s.reason = BrokerDown
			s.message = fmt.Sprintf("broker %d is down, and a replica is being copied to it; the copy continues when it runs again", id)
		}
	}
	switch {
	case s.current.Leader < 0:
		s.reason = NoLeader
		s.message = noLeaderMessage
	case s.reason == "" && containsAll(s.current.InSync, s.addingReplicas):
		// Before Kafka 4.3 a reassignment completes only when all target replicas are in the ISR. Later versions still require
		// that if the replication factor shrinks.
		for _, id := range s.To {
			if !slices.Contains(s.current.InSync, id) && slices.Contains(s.existingReplicas, id) {
				s.reason = OutOfSync
				s.message = fmt.Sprintf("the reassignment ends when the replica on broker %d is in sync, for which that broker has to run", id)
			}
		}
	}
}

const replicasChangedMessage = "its replicas are %v now: they were changed after the proposal was made"

const noLeaderMessage = "the partition has no leader to copy from; start a broker that has a replica in sync"

// classifyNotReassigning sets the phase of a step whose partition Kafka does not show as being reassigned.
func (d *decisionState) classifyNotReassigning(s *step) {
	replicas := s.current.Replicas
	s.existingReplicas = replicas
	sent, hasSentAssignment := d.history.acceptedAssignments[s.key()]
	if hasSentAssignment && d.awaitsMetadata(s, sent) {
		s.phase = copying
		s.addingReplicas = brokerids.Without(sent.replicas, replicas)
		if d.observation.at.Sub(sent.lastSeenAt) > 2*maxIterationInterval {
			s.setReason(NotShown, "Kafka has accepted the new assignment, but the broker that answers does not show it yet; look for a broker whose metadata is behind")
		}
		return
	}
	switch {
	case slices.Equal(replicas, s.To):
		d.classifyAtTarget(s)
	case (mayBeStale(s.Step, replicas, hasSentAssignment) || !isAssignmentOfStep(s.Step, replicas)) && d.shouldWaitForMetadata(s):
		s.markWaiting(NotShown, "Kafka does not show yet how a reassignment ended")
	case isAssignmentOfStep(s.Step, replicas):
		d.classifyBeforeTarget(s)
	default:
		s.markSkipped(replicasChangedMessage, replicas)
	}
}

// awaitsMetadata reports whether the brokers may not yet show the result of an assignment that Kafka has accepted.
func (d *decisionState) awaitsMetadata(s *step, sent acceptedAssignment) bool {
	return !sent.isVisible && !slices.Equal(sent.replicas, s.current.Replicas) &&
		isBetweenFromAndTo(s.Step, s.current.Replicas) && d.observation.at.Sub(sent.lastSeenAt) < maxMetadataLag
}

// mayBeStale reports whether an assignment may come from a broker that has not yet learned of the end of a reassignment. Such
// a broker shows the old and the new replicas together, for example [1,2,3] for a step from [1,2] to [1,3]. So the sign is
// that there are too many replicas.
//
// If the step raises the replication factor, a real intermediate assignment also has more replicas than From. It is trusted
// only if this process has itself sent an assignment for the partition (hasSentAssignment).
func mayBeStale(s *proposal.Step, replicas []int32, hasSentAssignment bool) bool {
	return len(replicas) > min(len(s.From), len(s.To)) && isBetweenFromAndTo(s, replicas) &&
		(!isAssignmentOfStep(s, replicas) || !hasSentAssignment && len(replicas) > len(s.From))
}

// classifyAtTarget sets the phase of a step whose partition has its target assignment. Moves between log directories or a leader
// election may be left.
func (d *decisionState) classifyAtTarget(s *step) {
	preferred := s.To[0]
	switch {
	case len(s.LogDirs) > 0 && d.setPhaseIfDirMovesRemain(s): // the call has set the phase
	// s.Elects reports that the step was planned to change the leader. That purpose is lost if the new leader has been
	// demoted.
	case s.current.Leader != preferred && s.Elects() && d.isDemotedSinceProposal(preferred):
		s.markSkipped(leaderWasDemotedMessage, preferred)
	// shouldElect reports that an election can be requested now, whether or not the step was planned to change the leader.
	case s.current.Leader >= 0 && s.current.Leader != preferred && d.shouldElect(s):
		s.phase = electing
	default:
		s.phase = finished
	}
}

// classifyBeforeTarget sets the phase of a step whose partition does not have its target assignment yet.
func (d *decisionState) classifyBeforeTarget(s *step) {
	if why := d.explainObsoleteStep(s); why != "" {
		s.markSkipped("%s", why)
		return
	}
	s.phase = ready
	if d.blockStepIfKafkaRefused(s, s.key()) {
		return
	}
	s.nextAssignment, s.addingReplicas = d.nextAssignment(s)
	switch leaving := brokerids.Without(s.existingReplicas, s.nextAssignment); {
	case d.history.onlyChangesLeaders && d.mayHaveJustBeenReassigned(s) && d.shouldWaitForMetadata(s):
		s.markWaiting(NotShown, "it may just have been reassigned; its leader changes when Kafka has shown the same replicas for %s", maxMetadataLag)
	case len(s.addingReplicas) > 0:
		d.classifyCopy(s)
	case len(leaving) > 0 && !d.settings.Stop && !d.canDeleteReplicas(s, s.nextAssignment, leaving):
		s.phase = waiting
	}
}

// explainObsoleteStep says why a step has to be skipped because one of its target brokers has been demoted, unregistered or
// cordoned. It returns "" if the step still applies.
func (d *decisionState) explainObsoleteStep(s *step) string {
	if slices.Index(s.existingReplicas, s.To[0]) != 0 && d.isDemotedSinceProposal(s.To[0]) {
		return fmt.Sprintf(leaderWasDemotedMessage, s.To[0])
	}
	for _, id := range s.To {
		switch b := d.brokers[id]; {
		case b == nil:
			return fmt.Sprintf("broker %d, which would have a replica, is no longer registered", id)
		case d.settings.Cordons[id] && !slices.Contains(s.existingReplicas, id):
			return fmt.Sprintf("broker %d, which would get a replica, is being removed or cordoned", id)
		case b.cordoned:
			// From 4.3.2 on, Kafka refuses every assignment that names a cordoned broker.
			return fmt.Sprintf("broker %d, which would have a replica, is cordoned", id)
		}
	}
	return ""
}

// classifyCopy finds out whether a step whose next assignment adds replicas has to wait.
func (d *decisionState) classifyCopy(s *step) {
	if d.blockStepIfKafkaRefused(s, wholeTopicKey(s.Topic)) {
		return
	}
	if s.current.Leader < 0 {
		s.markWaiting(NoLeader, noLeaderMessage)
		return
	}
	for _, id := range s.addingReplicas {
		if !d.isUp(id) {
			s.markWaiting(BrokerDown, "broker %d, which gets a replica, is down; the copy begins when it runs again", id)
			return
		}
	}
}
