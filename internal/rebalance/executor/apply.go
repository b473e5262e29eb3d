package executor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// This file sends the writes that one iteration of the executor (a call of Executor.Turn) has decided on, and records Kafka's
// answers in the executor's history. A step is the planned change of one partition. A permanent error is one that retrying
// cannot fix, such as a missing ACL.

var errNotAnswered = errors.New("the response from Kafka has no result for this topic or partition")

// apply sends the writes of a decision to Kafka. It is safe to fail after any of them, because the next call of Turn decides
// again from the state that it observes.
func (e *Executor) apply(ctx context.Context, d *decisionState) error {
	for _, write := range []func(context.Context, *decisionState) error{e.sendCancellations, e.addThrottledReplicas,
		e.setRates, e.assignDirs, e.discardOutdatedLeaderChanges, e.sendReassignments, e.sendElections, e.removeThrottledReplicas} {
		if err := write(ctx, d); err != nil {
			return err
		}
	}
	return nil
}

func (e *Executor) sendCancellations(ctx context.Context, d *decisionState) error {
	if len(d.cancellations) == 0 {
		return nil
	}
	answers, err := e.kafka.CancelReassignments(ctx, d.cancellations)
	if err != nil {
		return err
	}
	for _, tp := range d.cancellations {
		if err := answers[tp]; err != nil {
			e.history.refusedCancels[tp] = e.history.refusedCancels[tp].withError(d.observation.at, err)
			continue
		}
		delete(e.history.refusedCancels, tp)
		e.history.acceptedAssignments[tp] = acceptedAssignment{acceptedAt: d.observation.at,
			lastSeenAt: d.observation.at, replicas: d.findStep(tp.Topic, tp.Partition).existingReplicas, cancelled: true}
	}
	return nil
}

// addThrottledReplicas adds entries to the throttled replicas configs of topics. If Kafka refuses that for a topic, the new
// copies of that topic are postponed.
func (e *Executor) addThrottledReplicas(ctx context.Context, d *decisionState) error {
	if len(d.throttledReplicasToAdd) == 0 {
		return nil
	}
	answers, err := e.kafka.AddThrottledReplicas(ctx, d.throttledReplicasToAdd)
	for _, topic := range slices.Sorted(maps.Keys(d.throttledReplicasToAdd)) {
		topicErr, answered := answers[topic]
		if !isPermanent(err) && !isPermanent(topicErr) { // after a permanent error, the write surely had no effect
			e.history.recordThrottleEntries(topic, d.throttledReplicasToAdd[topic], entriesAdded)
		}
		if !answered {
			topicErr = errNotAnswered
		}
		switch {
		case err != nil:
		case topicErr != nil:
			e.history.recordRefusal(wholeTopicKey(topic), d.observation.at, fmt.Errorf("throttle topic %s: %w", topic, topicErr))
			d.postponeCopies(func(s *step) bool { return s.Topic == topic })
		default:
			delete(e.history.refusals, wholeTopicKey(topic))
		}
	}
	return err
}

func (e *Executor) removeThrottledReplicas(ctx context.Context, d *decisionState) error {
	if len(d.throttledReplicasToRemove) == 0 {
		return nil
	}
	answers, err := e.kafka.RemoveThrottledReplicas(ctx, d.throttledReplicasToRemove)
	if err != nil {
		return err
	}
	for topic, entries := range d.throttledReplicasToRemove {
		err := answers[topic]
		previousRefusal := e.history.refusedRemovals[topic]
		if !isPermanent(err) {
			// After an error such as a timeout the entries may be gone. The next observation shows whether they are.
			previousRefusal = refusal{}
			e.history.recordThrottleEntries(topic, entries, entriesRemoved)
		}
		delete(e.history.refusedRemovals, topic)
		if err != nil {
			// Several retries have to fit into the time that the executor has for undoing its throttles at the end.
			previousRefusal.backoff = min(previousRefusal.backoff, throttleRestoreTimeout/12)
			e.history.refusedRemovals[topic] = previousRefusal.withError(d.observation.at, err)
		}
	}
	return nil
}

// setRates sets the replication throttle rates of brokers. If that fails for a broker, the new copies to, from and within
// that broker are postponed.
func (e *Executor) setRates(ctx context.Context, d *decisionState) error {
	for _, id := range slices.Sorted(maps.Keys(d.rates)) {
		err := e.kafka.SetThrottleRates(ctx, id, d.rates[id])
		if !isPermanent(err) { // after a permanent error, the write surely had no effect
			e.history.brokers.throttleRates[id] = observed.From(d.rates[id], err)
			e.history.writtenRates[id] = e.history.brokers.throttleRates[id]
			e.history.throttledBrokers[id] = e.history.throttledBrokers[id] || !sameRates(d.rates[id], d.originalRates(id))
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			e.handleFailedRateWrite(d, id, err)
		}
	}
	return nil
}

// handleFailedRateWrite handles a broker whose throttle rates could not be set. It removes from the decision the new copies
// to, from and within that broker, so that they do not run unthrottled. They are tried again after a backoff.
func (e *Executor) handleFailedRateWrite(d *decisionState, id int32, err error) {
	// If the broker is down, the failed write may have been an attempt to restore its original rates. Count the failure,
	// because the executor gives up restoring them after maxRestoreAttempts.
	if !d.isUp(id) {
		e.history.failedRateRestores[id]++
	}
	e.history.recordIfFatal(d.observation.at, err) // fails the whole rebalance if the error is permanent and keeps coming
	postponed := d.postponeCopies(func(s *step) bool {
		return slices.Contains(s.existingReplicas, id) || slices.Contains(s.nextAssignment, id)
	})
	for tp := range d.targetLogDirs[id] {
		// A move between log directories has a negative copiedBytes until it has started. Cancellations are not postponed.
		isStarting := func(p dirMove) bool { return p.broker.ID == id && p.hasNewRequest && p.copiedBytes < 0 }
		if slices.ContainsFunc(d.findStep(tp.Topic, tp.Partition).dirMoves, isStarting) {
			delete(d.targetLogDirs[id], tp)
			postponed = append(postponed, tp)
		}
	}
	// Each postponed partition gets its own backoff.
	for _, tp := range postponed {
		e.history.recordRefusal(tp, d.observation.at, err)
	}
}

// postponeCopies removes from the decision the reassignments that would start to copy replicas, if shouldPostpone returns
// true for their step. It returns their partitions.
func (d *decisionState) postponeCopies(shouldPostpone func(*step) bool) (postponed []observed.TopicPartition) {
	for topic, partitions := range d.reassignments {
		for id := range partitions {
			if s := d.findStep(topic, id); len(s.addingReplicas) > 0 && shouldPostpone(s) {
				delete(partitions, id)
				postponed = append(postponed, s.key())
			}
		}
		if len(partitions) == 0 {
			delete(d.reassignments, topic)
		}
	}
	return postponed
}

// assignDirs tells brokers which log directories replicas have to go to. If a broker refuses, the step is tried again later.
func (e *Executor) assignDirs(ctx context.Context, d *decisionState) error {
	for _, id := range slices.Sorted(maps.Keys(d.targetLogDirs)) {
		answers, err := e.kafka.AlterReplicaLogDirs(ctx, id, d.targetLogDirs[id])
		if ctx.Err() != nil {
			return ctx.Err()
		}
		for tp, path := range d.targetLogDirs[id] {
			partitionErr := answers[tp]
			s := d.findStep(tp.Topic, tp.Partition)
			if err != nil {
				partitionErr = err
			}
			switch {
			case partitionErr == nil && s.phase == movingDirs:
				delete(e.history.refusals, tp)
			// For a new replica, ErrInvalidTopic is ignored. It means that the topic's name is too long for the directory
			// name of a future log (ReplicaManager.alterReplicaLogDirs). The copy starts anyway, and Kafka chooses the log
			// directory.
			case partitionErr == nil, s.phase != movingDirs && errors.Is(partitionErr, observed.ErrInvalidTopic):
			case s.phase == movingDirs || len(d.postponeCopies(func(other *step) bool { return other == s })) > 0:
				e.history.recordRefusal(tp, d.observation.at, fmt.Errorf("choose log directory %s of broker %d: %w", path, id, partitionErr))
			}
		}
	}
	return nil
}

func (e *Executor) sendReassignments(ctx context.Context, d *decisionState) error {
	if len(d.reassignments) == 0 {
		return nil
	}
	send := e.kafka.Reassign
	if e.history.onlyChangesLeaders {
		send = e.kafka.Reorder
	}
	answers, err := send(ctx, d.reassignments)
	if err != nil {
		return err
	}
	for topic, partitions := range d.reassignments {
		for id, replicas := range partitions {
			tp := observed.TopicPartition{Topic: topic, Partition: id}
			err, answered := answers[topic][id]
			if !answered {
				err = errNotAnswered
			}
			if err != nil {
				e.history.recordRefusal(tp, d.observation.at, err)
				continue
			}
			delete(e.history.refusals, tp)
			delete(e.history.refusedCancels, tp)
			e.history.acceptedAssignments[tp] = acceptedAssignment{acceptedAt: d.observation.at,
				lastSeenAt: d.observation.at, replicas: replicas}
			s := d.findStep(topic, id)
			if d.movesCoordinator(s) {
				e.history.coordinatorMovedAt = d.observation.at
			}
			for _, broker := range s.addingReplicas {
				e.history.recentCopies[replica{tp, broker}] = recentCopy{bytes: s.Bytes}
			}
		}
	}
	return nil
}

func (e *Executor) sendElections(ctx context.Context, d *decisionState) error {
	if len(d.elections) == 0 {
		return nil
	}
	answers, err := e.kafka.ElectLeaders(ctx, d.elections)
	if err != nil {
		return err
	}
	for _, tp := range d.elections {
		e.history.electionAttempts[tp]++
		e.history.recordIfFatal(d.observation.at, answers[tp])
		if isCoordinatorTopic(tp.Topic) {
			e.history.coordinatorMovedAt = d.observation.at
		}
	}
	return nil
}
