package execution

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"k8s.io/utils/ptr"

	"github.com/sluice-kafka/sluice/internal/cruisecontrol"
	"github.com/sluice-kafka/sluice/internal/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// RatesBefore returns the throttles to restore after an execution. Those of brokers whose replicas are
// listed one by one are left from an earlier one.
func RatesBefore(s *proposal.Snapshot) map[int32]observed.ThrottleRates {
	listed := listedBrokers(s.Throttles.Replicas)
	rates := map[int32]observed.ThrottleRates{}
	maps.Copy(rates, s.Throttles.Rates)
	maps.DeleteFunc(rates, func(id int32, _ observed.ThrottleRates) bool { return listed[id] })
	return rates
}

// restoreThrottles undoes Cruise Control's throttles while no reassignment is in flight. If it is killed it
// leaves them behind; otherwise it deletes the rates that were set before, too.
func (e *Execution) restoreThrottles(ctx context.Context, o Order, c Cluster) error {
	topics := c.topics
	if o.Endpoint == cruisecontrol.TopicConfiguration {
		topics = slices.Sorted(maps.Keys(o.Factors))
	}
	lists, err := e.leftLists(ctx, topics)
	if err != nil {
		return err
	}
	// Rates come first: after a crash, the lists show which of them are left.
	if err := e.restoreRates(ctx, o, c, listedBrokers(lists)); err != nil || len(lists) == 0 {
		return err
	}
	answers, err := e.Kafka.RemoveThrottledReplicas(ctx, lists)
	for _, topic := range slices.Sorted(maps.Keys(answers)) {
		if answers[topic] != nil {
			return fmt.Errorf("topic %s: %w", topic, answers[topic])
		}
	}
	return err
}

// leftLists returns the replicas that are listed one by one. A "*" is an administrator's.
func (e *Execution) leftLists(ctx context.Context, topics []string) (map[string]observed.ThrottledReplicas, error) {
	if len(topics) == 0 {
		return nil, nil
	}
	answers, err := e.Kafka.ThrottledReplicas(ctx, topics)
	single := func(entries []string) []string {
		return slices.DeleteFunc(slices.Clone(entries), func(entry string) bool { return entry == "*" })
	}
	left := map[string]observed.ThrottledReplicas{}
	for _, topic := range slices.Sorted(maps.Keys(answers)) {
		list, known := answers[topic].Get()
		if !known {
			return nil, fmt.Errorf("topic %s: %w", topic, answers[topic].Err())
		}
		if list.Leaders, list.Followers = single(list.Leaders), single(list.Followers); len(list.Leaders)+len(list.Followers) > 0 {
			left[topic] = list
		}
	}
	return left, err
}

// listedBrokers returns the brokers in entries of the form partition:broker.
func listedBrokers(lists map[string]observed.ThrottledReplicas) map[int32]bool {
	listed := map[int32]bool{}
	for _, list := range lists {
		for _, entry := range slices.Concat(list.Leaders, list.Followers) {
			_, broker, _ := strings.Cut(entry, ":")
			if id, err := strconv.ParseInt(broker, 10, 32); err == nil {
				listed[int32(id)] = true
			}
		}
	}
	return listed
}

func (e *Execution) restoreRates(ctx context.Context, o Order, c Cluster, listed map[int32]bool) error {
	for _, b := range c.brokers {
		before, had := e.Rates[b.ID]
		switch {
		case b.Fenced && listed[b.ID]:
			// This works only where the controllers are known. Without the lists a rate limits nothing.
			_ = e.Kafka.SetThrottleRates(ctx, b.ID, before)
		case b.Fenced:
		case listed[b.ID] || e.Begun && (had || o.Throttle > 0):
			if err := e.restoreRate(ctx, b.ID, o.Throttle, listed[b.ID]); err != nil {
				return err
			}
		}
	}
	return nil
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
