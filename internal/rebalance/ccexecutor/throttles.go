package ccexecutor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// RatesBefore returns the throttles to restore after an execution. Those of brokers that are listed
// for a copy are left from an earlier one.
func RatesBefore(s *proposal.Snapshot) map[int32]observed.ThrottleRates {
	listed := listedBrokers(s.Throttles.Replicas)
	rates := map[int32]observed.ThrottleRates{}
	maps.Copy(rates, s.Throttles.Rates)
	maps.DeleteFunc(rates, func(id int32, _ observed.ThrottleRates) bool { return listed[id] })
	return rates
}

// restoreLimit is how long it is tried to restore throttles: a permission may be missing, or a policy forbid it.
const restoreLimit = 2 * time.Minute

// restore returns an error while it is worth trying again. After that the execution goes on with a warning.
func (e *Execution) restore(ctx context.Context, o Order, c Cluster) error {
	if e.unrestored.IsZero() {
		e.unrestored = e.Clock.Now()
	}
	last := e.Clock.Since(e.unrestored) >= restoreLimit
	err := e.restoreThrottles(ctx, o, c, last)
	if err != nil && !last {
		return fmt.Errorf("a throttle cannot be restored: %w", err)
	}
	e.restored, e.unrestored, e.leftovers = true, time.Time{}, nil
	if err != nil {
		e.leftovers = []string{fmt.Sprintf("a throttle could not be restored: %v; correct it with kafka-configs.sh", err)}
	}
	return nil
}

// restoreThrottles undoes Cruise Control's throttles while no reassignment is in flight. If it is killed it
// leaves them behind; otherwise it deletes the rates that were set before, too. It restores what it can, and
// returns the first error.
func (e *Execution) restoreThrottles(ctx context.Context, o Order, c Cluster, last bool) error {
	topics := c.topics
	if o.Endpoint == cruisecontrol.TopicConfiguration {
		topics = slices.Sorted(maps.Keys(o.Factors))
	}
	lists, unread := e.leftLists(ctx, topics)
	// Rates come first: after a crash, the lists show which of them are left.
	unset := e.restoreRates(ctx, o, c, listedBrokers(lists))
	if unset != nil && !last || len(lists) == 0 {
		return cmp.Or(unread, unset)
	}
	answers, err := e.Kafka.RemoveThrottledReplicas(ctx, lists)
	for _, topic := range slices.Sorted(maps.Keys(answers)) {
		if err == nil && answers[topic] != nil {
			err = fmt.Errorf("topic %s: %w", topic, answers[topic])
		}
	}
	return cmp.Or(unread, unset, err)
}

// leftLists returns the entries of copies, as far as they can be read.
func (e *Execution) leftLists(ctx context.Context, topics []string) (map[string]observed.ThrottledReplicas, error) {
	if len(topics) == 0 {
		return nil, nil
	}
	answers, err := e.Kafka.ThrottledReplicas(ctx, topics)
	left := map[string]observed.ThrottledReplicas{}
	for _, topic := range slices.Sorted(maps.Keys(answers)) {
		list, known := answers[topic].Get()
		if !known && err == nil {
			err = fmt.Errorf("topic %s: %w", topic, answers[topic].Err())
		}
		if list = executor.OfCopies(list); len(list.Followers) > 0 {
			left[topic] = list
		}
	}
	return left, err
}

// listedBrokers returns the brokers in the entries of copies.
func listedBrokers(lists map[string]observed.ThrottledReplicas) map[int32]bool {
	listed := map[int32]bool{}
	for _, list := range lists {
		list = executor.OfCopies(list)
		for _, entry := range slices.Concat(list.Leaders, list.Followers) {
			_, broker, _ := strings.Cut(entry, ":")
			if id, err := strconv.ParseInt(broker, 10, 32); err == nil {
				listed[int32(id)] = true
			}
		}
	}
	return listed
}

func (e *Execution) restoreRates(ctx context.Context, o Order, c Cluster, listed map[int32]bool) (first error) {
	for _, b := range c.brokers {
		before, had := e.Rates[b.ID]
		switch {
		case b.Fenced && listed[b.ID]:
			// This works only where the controllers are known. Without the lists a rate limits nothing.
			_ = e.Kafka.SetThrottleRates(ctx, b.ID, before)
		case b.Fenced:
		case listed[b.ID] || e.Begun && (had || o.Throttle > 0):
			if err := e.restoreRate(ctx, b.ID, o.Throttle, listed[b.ID]); err != nil {
				first = cmp.Or(first, fmt.Errorf("broker %d: %w", b.ID, err))
			}
		}
	}
	return first
}

// restoreRate keeps a rate that somebody else has set meanwhile.
func (e *Execution) restoreRate(ctx context.Context, broker int32, throttle int64, listed bool) error {
	present, err := e.Kafka.ThrottleRates(ctx, broker)
	if err != nil {
		return err
	}
	before := e.Rates[broker]
	others := !listed && (ptr.Deref(present.Leader, throttle) != throttle || ptr.Deref(present.Follower, throttle) != throttle)
	if others || ptr.Equal(present.Leader, before.Leader) && ptr.Equal(present.Follower, before.Follower) {
		return nil
	}
	before.WithinBroker = present.WithinBroker
	return e.Kafka.SetThrottleRates(ctx, broker, before)
}
