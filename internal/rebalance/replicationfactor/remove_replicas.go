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

// This file lowers replication factors. Removing a replica copies nothing but destroys data, so the Engine checks each
// removal against Kafka right before it sends the new assignment. A request is the desired change of one topic.

// maxRemovalRetry is the longest time between two checks of a removal that is held back.
const maxRemovalRetry = time.Minute

// removal is the state of the part of a request that only deletes replicas. Unlike copies, removals are neither stored nor
// given to the executor. Each target assignment is chosen and sent within one call of Engine.Turn, so no old choice is sent
// after the user has reverted the change or a broker has died.
type removal struct {
	// dueAt is the time of the next check, and waitMessage says what the last one found.
	dueAt       time.Time
	waitMessage string
	// sent are the partitions whose new assignment Kafka has accepted. A broker with stale metadata may still report the
	// old assignment, which must not cause a second change.
	sent map[int32]bool
	// suspectedMoveEnds are the partitions whose extra replicas may only be stale metadata from a reassignment that has
	// just ended. Their removal waits until the assignment has been the same for maxMetadataLag.
	suspectedMoveEnds map[int32]stableAssignment
}

// stableAssignment is an assignment, with the time since which Kafka has reported it unchanged.
type stableAssignment struct {
	replicas []int32
	since    time.Time
}

func newRemoval() *removal {
	return &removal{sent: map[int32]bool{}, suspectedMoveEnds: map[int32]stableAssignment{}}
}

// whyPostponed says why a step must not be sent now; empty if it can be.
func (r *removal) whyPostponed(l *recheck, s *proposal.Step, now time.Time) string {
	seen := r.suspectedMoveEnds[s.Partition]
	delete(r.suspectedMoveEnds, s.Partition)
	if why := l.whyUnsafeToRemove(s); why != "" || !l.mayBeMoveEnding(s) {
		return why
	}
	if !slices.Equal(seen.replicas, s.From) {
		seen = stableAssignment{replicas: s.From, since: now}
	}
	if now.Sub(seen.since) >= maxMetadataLag {
		return ""
	}
	r.suspectedMoveEnds[s.Partition] = seen
	return fmt.Sprintf("a replica is out of sync, as when a reassignment has just ended; this continues when Kafka has shown the same replicas for %s", maxMetadataLag)
}

func onlyRemoves(s proposal.Step) bool { return len(brokerids.Without(s.To, s.From)) == 0 }

// removalBatch is one check of the removals that are due.
type removalBatch struct {
	requests    map[string]*request
	assignments map[string]map[int32][]int32
	// postponed are the partitions that are checked again, and leftOut those that the request gives up, by topic.
	postponed, leftOut map[string][]reason
}

// removeReplicas sends the removals that are due. The caller holds the cluster's lock for moving replicas. An error is
// recorded in the affected requests instead of being returned, because the copies of other topics have to go on.
func (e *Engine) removeReplicas(ctx context.Context) {
	o := &removalBatch{requests: e.dueRemovals(), assignments: map[string]map[int32][]int32{}, postponed: map[string][]reason{}, leftOut: map[string][]reason{}}
	if len(o.requests) == 0 {
		return
	}
	err := e.chooseRemovals(ctx, o)
	if err == nil {
		err = e.sendRemovals(ctx, o)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.opts.Clock.Now()
	for name, r := range o.requests {
		waits := describeReasons(o.postponed[name])
		if err != nil {
			waits = retryMessage(err)
		}
		switch {
		case r.removal == nil:
		case waits != "":
			r.removal.waitMessage = waits
			r.removal.dueAt = now.Add(min(max(now.Sub(r.requestedAt), time.Second), maxRemovalRetry))
		default:
			r.endRemoval(describeReasons(o.leftOut[name]), now)
		}
	}
}

func (e *Engine) dueRemovals() map[string]*request {
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.opts.Clock.Now()
	due := map[string]*request{}
	for name, r := range e.requests {
		if r.isOpen(now) && r.removal != nil && !now.Before(r.removal.dueAt) {
			due[name] = r
		}
	}
	return due
}

// chooseRemovals plans which replicas to remove, and then reads Kafka again to check that the replicas that stay are
// healthy. It records the result in the batch.
func (e *Engine) chooseRemovals(ctx context.Context, o *removalBatch) error {
	partitions, err := e.kafka.Partitions(ctx)
	if err != nil {
		return err
	}
	v, err := e.observe(ctx, topicSubset{e.kafka, partitions})
	if err != nil {
		return err
	}
	if e.selectEngine(v.ClusterID, v.limits) {
		return errDelegated
	}
	factors := map[string]int16{}
	for name, r := range o.requests {
		factors[name] = r.factor
	}
	result := planFactors(ctx, onlyTopics(v.Snapshot, slices.Sorted(maps.Keys(factors))), factors, v.limits.DiskLimit)
	check, err := e.recheck(ctx, v.Snapshot)
	if err != nil {
		return err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	// Skip the requests that were withdrawn, replaced or completed while Kafka was being read.
	maps.DeleteFunc(o.requests, func(name string, r *request) bool { return e.requests[name] != r || r.removal == nil })
	o.decide(result, check, check.foreignReassignment(e.current), e.opts.Clock.Now())
	return nil
}

func (o *removalBatch) decide(result factorsPlan, check *recheck, otherMover string, now time.Time) {
	for _, l := range result.leftOut {
		o.leftOut[l.Topic] = addReason(o.leftOut[l.Topic], l.Partition, l.Why)
	}
	for name, err := range result.failed {
		if r := o.requests[name]; r != nil {
			r.end(err.Error(), now)
		}
	}
	for i := range result.steps {
		s := &result.steps[i]
		r := o.requests[s.Topic]
		if r == nil || r.topicID != s.TopicID || !onlyRemoves(*s) || r.removal.sent[s.Partition] {
			continue
		}
		if why := cmp.Or(otherMover, r.removal.whyPostponed(check, s, now)); why != "" {
			o.postponed[s.Topic] = addReason(o.postponed[s.Topic], s.Partition, why)
			continue
		}
		if o.assignments[s.Topic] == nil {
			o.assignments[s.Topic] = map[int32][]int32{}
		}
		o.assignments[s.Topic][s.Partition] = s.To
	}
}

// sendRemovals sends all target assignments with one call.
func (e *Engine) sendRemovals(ctx context.Context, o *removalBatch) error {
	if len(o.assignments) == 0 {
		return nil
	}
	answers, err := e.kafka.Reassign(ctx, o.assignments)
	if err != nil {
		return err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for topic, lists := range o.assignments {
		for _, id := range slices.Sorted(maps.Keys(lists)) {
			switch err, answered := answers[topic][id]; {
			case !answered:
				o.leftOut[topic] = addReason(o.leftOut[topic], id, "Kafka did not answer for it")
			case err != nil:
				o.leftOut[topic] = addReason(o.leftOut[topic], id, err.Error())
			case o.requests[topic].removal != nil:
				o.requests[topic].removal.sent[id] = true
			}
		}
	}
	return nil
}
