package replicationfactor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// This file lowers replication factors. Removing a replica copies nothing but destroys data, so the Engine checks each removal
// against Kafka right before it sends the new assignment. A request is the desired replication factor of one topic, and is open
// until it has ended or expired. A step is the planned change of one partition. Each call of Engine.Turn is one iteration of
// the Engine's work.

// maxRemovalRetryInterval is the longest time between two checks of a removal that is held back.
const maxRemovalRetryInterval = time.Minute

// replicaRemoval tracks the deletion of replicas for one request. Unlike a plan that adds replicas, a removal is neither stored
// nor given to package executor. Each target assignment is chosen and sent within one call of Engine.Turn. So an outdated
// assignment is never sent after the user has reverted the change or a broker has died.
type replicaRemoval struct {
	// dueAt is the time of the next check. waitMessage says why the last check held the removal back.
	dueAt       time.Time
	waitMessage string
	// sentPartitions are the partitions whose new assignment Kafka has accepted. A broker with stale metadata may still report the
	// old assignment, which must not cause a second change.
	sentPartitions map[int32]bool
	// possiblyStale are the partitions whose extra replicas may only be stale metadata from a reassignment that has just
	// ended. Their removal waits until the assignment has been the same for maxMetadataLag.
	possiblyStale map[int32]stableAssignment
}

// stableAssignment is an assignment, with the time since which Kafka has reported it unchanged.
type stableAssignment struct {
	replicas []int32
	since    time.Time
}

func newReplicaRemoval() *replicaRemoval {
	return &replicaRemoval{sentPartitions: map[int32]bool{}, possiblyStale: map[int32]stableAssignment{}}
}

// whyPostponed says why a step must not be sent now; empty if it can be.
func (r *replicaRemoval) whyPostponed(check *secondReading, s *proposal.Step, now time.Time) string {
	lastSeen := r.possiblyStale[s.Partition]
	delete(r.possiblyStale, s.Partition)
	if why := check.whyUnsafeToRemove(s); why != "" || !check.reassignmentMayHaveJustEnded(s) {
		return why
	}
	if !slices.Equal(lastSeen.replicas, s.From) {
		lastSeen = stableAssignment{replicas: s.From, since: now}
	}
	if now.Sub(lastSeen.since) >= maxMetadataLag {
		return ""
	}
	r.possiblyStale[s.Partition] = lastSeen
	return fmt.Sprintf("a replica is out of sync, as when a reassignment has just ended; replicas are removed once Kafka has shown the same assignment for %s", maxMetadataLag)
}

func onlyRemovesReplicas(s proposal.Step) bool { return len(brokerids.Without(s.To, s.From)) == 0 }

// removalBatch holds the requests whose removals are due in one call of Engine.Turn, and what is decided for their partitions.
// All its maps are keyed by topic.
type removalBatch struct {
	requests map[string]*request
	// assignments are the new replica lists to send to Kafka, by partition.
	assignments map[string]map[int32][]int32
	// postponed are the partitions that will be checked again later. leftOut are the partitions that are not tried again for
	// this request.
	postponed, leftOut map[string][]partitionsReason
}

// removeReplicas sends the removals that are due. The caller holds the cluster's lock for moving replicas. An error is
// recorded in the affected requests instead of being returned, because the Engine has to go on adding replicas to other topics.
func (e *Engine) removeReplicas(ctx context.Context) {
	batch := &removalBatch{requests: e.dueRemovals(), assignments: map[string]map[int32][]int32{},
		postponed: map[string][]partitionsReason{}, leftOut: map[string][]partitionsReason{}}
	if len(batch.requests) == 0 {
		return
	}
	err := e.chooseRemovals(ctx, batch)
	if err == nil {
		err = e.sendRemovals(ctx, batch)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.opts.Clock.Now()
	for name, r := range batch.requests {
		waitMessage := describeReasons(batch.postponed[name])
		if err != nil {
			waitMessage = describeRetry(err)
		}
		switch {
		case r.replicaRemoval == nil:
		case waitMessage != "":
			r.replicaRemoval.waitMessage = waitMessage
			// Back off: wait as long as the request has existed, at least a second and at most maxRemovalRetryInterval.
			r.replicaRemoval.dueAt = now.Add(min(max(now.Sub(r.requestedAt), time.Second), maxRemovalRetryInterval))
		default:
			r.endRemovingReplicas(describeReasons(batch.leftOut[name]), now)
		}
	}
}

func (e *Engine) dueRemovals() map[string]*request {
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.opts.Clock.Now()
	due := map[string]*request{}
	for name, r := range e.requests {
		if r.isOpen(now) && r.replicaRemoval != nil && !now.Before(r.replicaRemoval.dueAt) {
			due[name] = r
		}
	}
	return due
}

// chooseRemovals plans which replicas to remove, and then reads Kafka again to check that the replicas that stay are
// healthy. It records the result in the batch.
func (e *Engine) chooseRemovals(ctx context.Context, batch *removalBatch) error {
	partitions, err := e.kafka.Partitions(ctx)
	if err != nil {
		return err
	}
	input, err := e.readPlanInput(ctx, topicSubset{e.kafka, partitions})
	if err != nil {
		return err
	}
	if e.selectBackend(input.ClusterID, input.settings) { // true if the backend is Cruise Control
		return errSwitchedToCruiseControl
	}
	factors := map[string]int16{}
	for name, r := range batch.requests {
		factors[name] = r.factor
	}
	result := planFactors(ctx, snapshotOfTopics(input.Snapshot, slices.Sorted(maps.Keys(factors))), factors, input.settings.DiskLimit)
	check, err := e.readClusterAgain(ctx, input.Snapshot)
	if err != nil {
		return err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	// Skip the requests that were withdrawn, replaced or completed while Kafka was being read.
	maps.DeleteFunc(batch.requests, func(name string, r *request) bool { return e.requests[name] != r || r.replicaRemoval == nil })
	batch.classifySteps(result, check, check.describeForeignReassignment(e.runningPlan), e.opts.Clock.Now())
	return nil
}

// classifySteps sorts the partitions of a plan into assignments, postponed and leftOut. If foreignReassignmentMessage is set,
// another tool is reassigning partitions, and all removals are postponed.
func (b *removalBatch) classifySteps(result plannerResult, check *secondReading, foreignReassignmentMessage string, now time.Time) {
	for _, l := range result.leftOut {
		b.leftOut[l.Topic] = addReason(b.leftOut[l.Topic], l.Partition, l.Why)
	}
	for name, err := range result.topicErrors {
		if r := b.requests[name]; r != nil {
			r.end(err.Error(), now)
		}
	}
	for i := range result.steps {
		s := &result.steps[i]
		r := b.requests[s.Topic]
		if r == nil || r.topicID != s.TopicID || !onlyRemovesReplicas(*s) || r.replicaRemoval.sentPartitions[s.Partition] {
			continue
		}
		if why := cmp.Or(foreignReassignmentMessage, r.replicaRemoval.whyPostponed(check, s, now)); why != "" {
			b.postponed[s.Topic] = addReason(b.postponed[s.Topic], s.Partition, why)
			continue
		}
		if b.assignments[s.Topic] == nil {
			b.assignments[s.Topic] = map[int32][]int32{}
		}
		b.assignments[s.Topic][s.Partition] = s.To
	}
}

// sendRemovals sends all target assignments with one call.
func (e *Engine) sendRemovals(ctx context.Context, batch *removalBatch) error {
	if len(batch.assignments) == 0 {
		return nil
	}
	answers, err := e.kafka.Reassign(ctx, batch.assignments)
	if err != nil {
		return err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for topic, assignments := range batch.assignments {
		for _, id := range slices.Sorted(maps.Keys(assignments)) {
			switch err, answered := answers[topic][id]; {
			case !answered:
				batch.leftOut[topic] = addReason(batch.leftOut[topic], id, "the response from Kafka has no result for the partition")
			case err != nil:
				batch.leftOut[topic] = addReason(batch.leftOut[topic], id, err.Error())
			case batch.requests[topic].replicaRemoval != nil:
				batch.requests[topic].replicaRemoval.sentPartitions[id] = true
			}
		}
	}
	return nil
}
