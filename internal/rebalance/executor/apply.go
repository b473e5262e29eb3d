package executor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

var errNotAnswered = errors.New("kafka did not answer for it")

// apply sends the writes of a decision to Kafka. It is safe to fail after any of them, because the next call of Turn decides
// again from the state that it observes.
func (e *Executor) apply(ctx context.Context, d *decision) error {
	for _, write := range []func(context.Context, *decision) error{e.cancel, e.addThrottledReplicas, e.setRates, e.assignDirs, e.dropChangedPartitions, e.reassign, e.elect, e.removeThrottledReplicas} {
		if err := write(ctx, d); err != nil {
			return err
		}
	}
	return nil
}

func (e *Executor) cancel(ctx context.Context, d *decision) error {
	if len(d.cancels) == 0 {
		return nil
	}
	answers, err := e.kafka.CancelReassignments(ctx, d.cancels)
	if err != nil {
		return err
	}
	for _, tp := range d.cancels {
		if err := answers[tp]; err != nil {
			e.history.refusedCancels[tp] = e.history.refusedCancels[tp].repeated(d.now.at, err)
			continue
		}
		delete(e.history.refusedCancels, tp)
		e.history.accepted[tp] = acceptedAssignment{acceptedAt: d.now.at, lastSeenAt: d.now.at, replicas: d.step(tp.Topic, tp.Partition).existing, cancelled: true}
	}
	return nil
}

// addThrottledReplicas adds entries to the throttled replicas configs of topics. If Kafka refuses that for a topic, the new
// copies of that topic are postponed.
func (e *Executor) addThrottledReplicas(ctx context.Context, d *decision) error {
	if len(d.throttle) == 0 {
		return nil
	}
	answers, err := e.kafka.AddThrottledReplicas(ctx, d.throttle)
	for _, topic := range slices.Sorted(maps.Keys(d.throttle)) {
		refused, answered := answers[topic]
		if !isPermanent(err) && !isPermanent(refused) { // after a permanent error, the write surely had no effect
			e.history.recordThrottleEntries(topic, d.throttle[topic], true)
		}
		if !answered {
			refused = errNotAnswered
		}
		switch {
		case err != nil:
		case refused != nil:
			e.history.recordRefusal(topicKey(topic), d.now.at, fmt.Errorf("throttle topic %s: %w", topic, refused))
			d.postponeCopies(func(s *step) bool { return s.Topic == topic })
		default:
			delete(e.history.refusals, topicKey(topic))
		}
	}
	return err
}

func (e *Executor) removeThrottledReplicas(ctx context.Context, d *decision) error {
	if len(d.unthrottle) == 0 {
		return nil
	}
	answers, err := e.kafka.RemoveThrottledReplicas(ctx, d.unthrottle)
	if err != nil {
		return err
	}
	for topic, entries := range d.unthrottle {
		err := answers[topic]
		before := e.history.refusedRemovals[topic]
		if !isPermanent(err) {
			// After an error such as a timeout the entries may be gone. The next observation shows whether they are.
			before = refusal{}
			e.history.recordThrottleEntries(topic, entries, false)
		}
		delete(e.history.refusedRemovals, topic)
		if err != nil {
			before.backoff = min(before.backoff, restoreTimeout/12) // so that several retries fit into restoreTimeout
			e.history.refusedRemovals[topic] = before.repeated(d.now.at, err)
		}
	}
	return nil
}

// setRates sets the replication throttle rates of brokers. If that fails for a broker, the new copies to, from and within
// that broker are postponed.
func (e *Executor) setRates(ctx context.Context, d *decision) error {
	for _, id := range slices.Sorted(maps.Keys(d.rates)) {
		err := e.kafka.SetThrottleRates(ctx, id, d.rates[id])
		if !isPermanent(err) { // after a permanent error, the write surely had no effect
			e.history.brokers.rates[id] = observed.From(d.rates[id], err)
			e.history.writtenRates[id] = e.history.brokers.rates[id]
			e.history.throttledBrokers[id] = e.history.throttledBrokers[id] || !sameRates(d.rates[id], d.originalRates(id))
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			e.postponeUnthrottledMoves(d, id, err)
		}
	}
	return nil
}

func (e *Executor) postponeUnthrottledMoves(d *decision, id int32, err error) {
	if !d.isUp(id) {
		e.history.failedRestores[id]++
	}
	e.history.recordDenial(d.now.at, err)
	held := d.postponeCopies(func(s *step) bool { return slices.Contains(s.existing, id) || slices.Contains(s.nextAssignment, id) })
	for tp := range d.dirs[id] {
		begins := func(p dirMove) bool { return p.broker.ID == id && p.isAltered && p.copiedBytes < 0 }
		if slices.ContainsFunc(d.step(tp.Topic, tp.Partition).dirMoves, begins) {
			delete(d.dirs[id], tp)
			held = append(held, tp)
		}
	}
	for _, tp := range held {
		e.history.recordRefusal(tp, d.now.at, err)
	}
}

// postponeCopies takes back the reassignments of this decision that would start to copy replicas, for the steps that the
// function which selects. It returns their partitions.
func (d *decision) postponeCopies(which func(*step) bool) (held []observed.TopicPartition) {
	for topic, partitions := range d.reassign {
		for id := range partitions {
			if s := d.step(topic, id); len(s.adding) > 0 && which(s) {
				delete(partitions, id)
				held = append(held, s.key())
			}
		}
		if len(partitions) == 0 {
			delete(d.reassign, topic)
		}
	}
	return held
}

// assignDirs tells brokers which log directories replicas have to go to. If a broker refuses, the step is tried again later.
func (e *Executor) assignDirs(ctx context.Context, d *decision) error {
	for _, id := range slices.Sorted(maps.Keys(d.dirs)) {
		answers, err := e.kafka.AlterReplicaLogDirs(ctx, id, d.dirs[id])
		if ctx.Err() != nil {
			return ctx.Err()
		}
		for tp, path := range d.dirs[id] {
			refused := answers[tp]
			s := d.step(tp.Topic, tp.Partition)
			if err != nil {
				refused = err
			}
			switch {
			case refused == nil && s.phase == movingDirs:
				delete(e.history.refusals, tp)
			// For a new replica, ErrInvalidTopic is ignored. It means that the topic's name is too long for the directory
			// name of a future log (ReplicaManager.alterReplicaLogDirs). The copy starts anyway, and Kafka chooses the log
			// directory.
			case refused == nil, s.phase != movingDirs && errors.Is(refused, observed.ErrInvalidTopic):
			case s.phase == movingDirs || len(d.postponeCopies(func(other *step) bool { return other == s })) > 0:
				e.history.recordRefusal(tp, d.now.at, fmt.Errorf("choose log directory %s of broker %d: %w", path, id, refused))
			}
		}
	}
	return nil
}

func (e *Executor) reassign(ctx context.Context, d *decision) error {
	if len(d.reassign) == 0 {
		return nil
	}
	send := e.kafka.Reassign
	if e.history.onlyLeaders {
		send = e.kafka.Reorder
	}
	answers, err := send(ctx, d.reassign)
	if err != nil {
		return err
	}
	for topic, partitions := range d.reassign {
		for id, replicas := range partitions {
			tp := observed.TopicPartition{Topic: topic, Partition: id}
			err, answered := answers[topic][id]
			if !answered {
				err = errNotAnswered
			}
			if err != nil {
				e.history.recordRefusal(tp, d.now.at, err)
				continue
			}
			delete(e.history.refusals, tp)
			delete(e.history.refusedCancels, tp)
			e.history.accepted[tp] = acceptedAssignment{acceptedAt: d.now.at, lastSeenAt: d.now.at, replicas: replicas}
			s := d.step(topic, id)
			if d.movesCoordinator(s) {
				e.history.coordinatorMovedAt = d.now.at
			}
			for _, broker := range s.adding {
				e.history.arrivals[replica{tp, broker}] = pendingArrival{bytes: s.Bytes}
			}
		}
	}
	return nil
}

func (e *Executor) elect(ctx context.Context, d *decision) error {
	if len(d.elect) == 0 {
		return nil
	}
	answers, err := e.kafka.ElectLeaders(ctx, d.elect)
	if err != nil {
		return err
	}
	for _, tp := range d.elect {
		e.history.elections[tp]++
		e.history.recordDenial(d.now.at, answers[tp])
		if isCoordinatorTopic(tp.Topic) {
			e.history.coordinatorMovedAt = d.now.at
		}
	}
	return nil
}
