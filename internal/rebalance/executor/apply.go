package executor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/observed"
)

var errNotAnswered = errors.New("kafka did not answer for it")

// apply carries out a decision. It may fail after any of its writes: the next turn continues from the
// observed state.
func (e *Executor) apply(ctx context.Context, d *decision) error {
	if err := e.cancel(ctx, d); err != nil {
		return err
	}
	if err := e.setThrottle(ctx, d); err != nil {
		return err
	}
	if err := e.assignDirs(ctx, d); err != nil {
		return err
	}
	if err := e.reassign(ctx, d); err != nil {
		return err
	}
	if len(d.elect) > 0 {
		if _, err := e.kafka.ElectLeaders(ctx, d.elect); err != nil {
			return err
		}
		for _, of := range d.elect {
			e.memory.elections[of]++
			if coordinates(of.Topic) {
				e.memory.reloadedAt = d.now.at
			}
		}
	}
	if len(d.unthrottle) > 0 {
		// What fails shows in the next turn, which asks for these topics again.
		if _, err := e.kafka.RemoveThrottledReplicas(ctx, d.unthrottle); err != nil {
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
			s := d.step(of.Topic, of.Partition)
			s.reason, s.why = Refused, fmt.Sprintf("Kafka did not cancel its reassignment: %v; trying again", err)
			continue
		}
		e.memory.sent[of] = sent{begun: d.now.at, at: d.now.at, replicas: d.step(of.Topic, of.Partition).held, cancelled: true}
	}
	return nil
}

// setThrottle sets throttles. Steps that cannot be throttled do not begin.
func (e *Executor) setThrottle(ctx context.Context, d *decision) error {
	if len(d.throttle) > 0 {
		for topic := range d.throttle {
			e.memory.topics[topic] = true
		}
		answers, err := e.kafka.AddThrottledReplicas(ctx, d.throttle)
		if err != nil {
			return err
		}
		for _, topic := range slices.Sorted(maps.Keys(d.throttle)) {
			err, answered := answers[topic]
			if !answered {
				err = errNotAnswered
			}
			if err != nil {
				e.holdBack(d, fmt.Errorf("throttle topic %s: %w", topic, err), func(s *step) bool { return s.Topic == topic })
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(d.rates)) {
		if err := e.kafka.SetThrottleRates(ctx, id, d.rates[id]); err != nil {
			if ctx.Err() != nil {
				return err
			}
			e.brokerNotThrottled(d, id, err)
			continue
		}
		e.memory.brokers.rates[id] = observed.Known(d.rates[id])
	}
	return nil
}

func (e *Executor) brokerNotThrottled(d *decision, id int32, err error) {
	e.memory.brokers.rates[id] = observed.Unknown[observed.ThrottleRates](err)
	if b := d.brokers[id]; b != nil && b.Fenced {
		e.memory.unrestored[id]++
	}
	e.holdBack(d, fmt.Errorf("throttle broker %d: %w", id, err), func(s *step) bool {
		return slices.Contains(s.held, id) || slices.Contains(s.next, id)
	})
}

// holdBack removes steps from the decision that copy replicas and cannot be throttled.
func (e *Executor) holdBack(d *decision, err error, which func(*step) bool) {
	for topic, partitions := range d.reassign {
		for id := range partitions {
			if s := d.step(topic, id); len(s.adding) > 0 && which(s) {
				delete(partitions, id)
				e.memory.refuse(s.key(), d.now.at, err)
			}
		}
		if len(partitions) == 0 {
			delete(d.reassign, topic)
		}
	}
}

func (e *Executor) assignDirs(ctx context.Context, d *decision) error {
	for _, id := range slices.Sorted(maps.Keys(d.dirs)) {
		answers, err := e.kafka.AlterReplicaLogDirs(ctx, id, d.dirs[id])
		if ctx.Err() != nil {
			return err
		}
		for of := range d.dirs[id] {
			refused := answers[of]
			if err != nil {
				refused = err
			}
			if refused == nil {
				continue
			}
			refused = fmt.Errorf("choose log directory %s of broker %d: %w", d.dirs[id][of], id, refused)
			e.holdBack(d, refused, func(s *step) bool { return s.key() == of })
		}
	}
	return nil
}

func (e *Executor) reassign(ctx context.Context, d *decision) error {
	if len(d.reassign) == 0 {
		return nil
	}
	answers, err := e.kafka.Reassign(ctx, d.reassign)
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
				e.memory.refuse(of, d.now.at, err)
				continue
			}
			delete(e.memory.refusals, of)
			e.memory.sent[of] = sent{begun: d.now.at, at: d.now.at, replicas: replicas}
			s := d.step(topic, id)
			if d.reloads(s) {
				e.memory.reloadedAt = d.now.at
			}
			for _, broker := range s.adding {
				e.memory.arrivals[arrival{of, broker}] = arriving{bytes: s.Bytes}
			}
		}
	}
	return nil
}

// firstRetry and lastRetry are the delays before a step is tried again that Kafka refused.
const (
	firstRetry = 5 * time.Second
	lastRetry  = 5 * time.Minute
)

// refuse records that Kafka refused to change a partition. Retries have an increasing delay.
func (m *memory) refuse(of observed.TopicPartition, at time.Time, err error) {
	wait := min(max(firstRetry, 2*m.refusals[of].wait), lastRetry)
	m.refusals[of] = refusal{until: at.Add(wait), wait: wait, why: err.Error()}
}

type refusal struct {
	until time.Time
	wait  time.Duration
	why   string
}

func (d *decision) refusedJustNow(s *step) bool {
	refusal, refused := d.memory.refusals[s.key()]
	return refused && d.now.at.Before(refusal.until)
}
