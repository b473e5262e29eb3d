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

// apply carries out a decision. It may fail after any of its writes: the next turn continues from the
// observed state.
func (e *Executor) apply(ctx context.Context, d *decision) error {
	for _, write := range []func(context.Context, *decision) error{e.cancel, e.list, e.setRates, e.assignDirs, e.dropChangedPartitions, e.reassign, e.elect, e.unlist} {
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
	for _, of := range d.cancels {
		if err := answers[of]; err != nil {
			e.history.refusedCancels[of] = e.history.refusedCancels[of].repeated(d.now.at, err)
			continue
		}
		delete(e.history.refusedCancels, of)
		e.history.sent[of] = sent{begun: d.now.at, at: d.now.at, replicas: d.step(of.Topic, of.Partition).held, cancelled: true}
	}
	return nil
}

// list adds throttled replicas. Steps that cannot be throttled do not begin.
func (e *Executor) list(ctx context.Context, d *decision) error {
	if len(d.throttle) == 0 {
		return nil
	}
	answers, err := e.kafka.AddThrottledReplicas(ctx, d.throttle)
	for _, topic := range slices.Sorted(maps.Keys(d.throttle)) {
		refused, answered := answers[topic]
		if !hopeless(err) && !hopeless(refused) { // else it surely had no effect
			e.history.list(topic, d.throttle[topic], true)
		}
		if !answered {
			refused = errNotAnswered
		}
		switch {
		case err != nil:
		case refused != nil:
			e.history.refuse(topicKey(topic), d.now.at, fmt.Errorf("throttle topic %s: %w", topic, refused))
			d.holdBack(func(s *step) bool { return s.Topic == topic })
		default:
			delete(e.history.refusals, topicKey(topic))
		}
	}
	return err
}

func (e *Executor) unlist(ctx context.Context, d *decision) error {
	if len(d.unthrottle) == 0 {
		return nil
	}
	answers, err := e.kafka.RemoveThrottledReplicas(ctx, d.unthrottle)
	if err != nil {
		return err
	}
	for topic, entries := range d.unthrottle {
		err, before := answers[topic], e.history.refusedRemovals[topic]
		if !hopeless(err) {
			// Such as a timeout, after which the entries may be gone: the brokers will show it.
			before = refusal{}
			e.history.list(topic, entries, false)
		}
		if delete(e.history.refusedRemovals, topic); err != nil {
			before.wait = min(before.wait, restoreBound/12) // several attempts have to fit
			e.history.refusedRemovals[topic] = before.repeated(d.now.at, err)
		}
	}
	return nil
}

// setRates sets those of brokers. Copies to, from or within one that cannot be throttled do not begin.
func (e *Executor) setRates(ctx context.Context, d *decision) error {
	for _, id := range slices.Sorted(maps.Keys(d.rates)) {
		err := e.kafka.SetThrottleRates(ctx, id, d.rates[id])
		if !hopeless(err) { // else it surely had no effect
			e.history.brokers.rates[id] = observed.From(d.rates[id], err)
			e.history.written[id] = e.history.brokers.rates[id]
			e.history.throttled[id] = e.history.throttled[id] || !sameRates(d.rates[id], d.original(id))
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			e.brokerNotThrottled(d, id, err)
		}
	}
	return nil
}

func (e *Executor) brokerNotThrottled(d *decision, id int32, err error) {
	if !d.up(id) {
		e.history.unrestored[id]++
	}
	e.history.deny(d.now.at, err)
	held := d.holdBack(func(s *step) bool { return slices.Contains(s.held, id) || slices.Contains(s.next, id) })
	for of := range d.dirs[id] {
		begins := func(p place) bool { return p.broker.ID == id && p.changed && p.arrived < 0 }
		if slices.ContainsFunc(d.step(of.Topic, of.Partition).places, begins) {
			delete(d.dirs[id], of)
			held = append(held, of)
		}
	}
	for _, of := range held {
		e.history.refuse(of, d.now.at, err)
	}
}

// holdBack removes steps from the decision that would begin to copy replicas, and returns them.
func (d *decision) holdBack(which func(*step) bool) (held []observed.TopicPartition) {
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

func (e *Executor) assignDirs(ctx context.Context, d *decision) error {
	for _, id := range slices.Sorted(maps.Keys(d.dirs)) {
		answers, err := e.kafka.AlterReplicaLogDirs(ctx, id, d.dirs[id])
		if ctx.Err() != nil {
			return ctx.Err()
		}
		for of, path := range d.dirs[id] {
			refused, s := answers[of], d.step(of.Topic, of.Partition)
			if err != nil {
				refused = err
			}
			switch {
			case refused == nil && s.phase == placing:
				delete(e.history.refusals, of)
			// The name of a future log would be too long (ReplicaManager.alterReplicaLogDirs). Kafka chooses
			// the directory of such a new replica.
			case refused == nil, s.phase != placing && errors.Is(refused, observed.ErrInvalidTopic):
			case s.phase == placing || len(d.holdBack(func(other *step) bool { return other == s })) > 0:
				e.history.refuse(of, d.now.at, fmt.Errorf("choose log directory %s of broker %d: %w", path, id, refused))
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
			of := observed.TopicPartition{Topic: topic, Partition: id}
			err, answered := answers[topic][id]
			if !answered {
				err = errNotAnswered
			}
			if err != nil {
				e.history.refuse(of, d.now.at, err)
				continue
			}
			delete(e.history.refusals, of)
			delete(e.history.refusedCancels, of)
			e.history.sent[of] = sent{begun: d.now.at, at: d.now.at, replicas: replicas}
			s := d.step(topic, id)
			if d.reloads(s) {
				e.history.reloadedAt = d.now.at
			}
			for _, broker := range s.adding {
				e.history.arrivals[replica{of, broker}] = arriving{bytes: s.Bytes}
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
	for _, of := range d.elect {
		e.history.elections[of]++
		e.history.deny(d.now.at, answers[of])
		if coordinates(of.Topic) {
			e.history.reloadedAt = d.now.at
		}
	}
	return nil
}
