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
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// RatesBefore returns the brokers' throttle rates from a snapshot taken before a rebalance, so that they can be restored
// afterward. It leaves out brokers with replicas that are throttled for a reassignment, because their rates are left over
// from an earlier rebalance.
func RatesBefore(s *proposal.Snapshot) map[int32]observed.ThrottleRates {
	throttled := throttledBrokers(s.Throttles.Replicas)
	rates := map[int32]observed.ThrottleRates{}
	maps.Copy(rates, s.Throttles.Rates)
	maps.DeleteFunc(rates, func(id int32, _ observed.ThrottleRates) bool { return throttled[id] })
	return rates
}

// restoreTimeout limits the attempts to restore throttles, which never succeed if an ACL is missing or a policy forbids
// the change.
const restoreTimeout = 2 * time.Minute

// tryRestoreThrottles returns an error as long as another attempt should follow. After restoreTimeout it records a
// warning instead, and the execution continues.
func (e *Execution) tryRestoreThrottles(ctx context.Context, o RebalanceSpec, c Cluster) error {
	if e.restoreStartedAt.IsZero() {
		e.restoreStartedAt = e.Clock.Now()
	}
	isLastAttempt := e.Clock.Since(e.restoreStartedAt) >= restoreTimeout
	err := e.restoreThrottles(ctx, o, c, isLastAttempt)
	if err != nil && !isLastAttempt {
		return fmt.Errorf("a throttle cannot be restored: %w", err)
	}
	e.throttlesRestored = true
	e.restoreStartedAt = time.Time{}
	e.throttleWarnings = nil
	if err != nil {
		e.throttleWarnings = []string{fmt.Sprintf("a throttle could not be restored: %v; correct it with kafka-configs.sh", err)}
	}
	return nil
}

// restoreThrottles undoes Cruise Control's changes to the replication throttles. It restores as much as it can, and returns
// the first error. Call it only while no reassignment is in progress.
//
// There are two things to repair. If Cruise Control is killed, it leaves its throttles behind. If it ends a task normally, it
// also deletes the rates that were set before the task.
func (e *Execution) restoreThrottles(ctx context.Context, o RebalanceSpec, c Cluster, isLastAttempt bool) error {
	topics := c.topics
	// Endpoint is the kind of request. Cruise Control's topic_configuration request changes replication factors, and affects
	// only the topics in o.Factors.
	if o.Endpoint == cruisecontrol.TopicConfiguration {
		topics = slices.Sorted(maps.Keys(o.Factors))
	}
	replicas, readErr := e.leftoverThrottledReplicas(ctx, topics)
	// The rates are restored first: after a crash, only the throttled replicas show which brokers still have a rate.
	ratesErr := e.restoreRates(ctx, o, c, throttledBrokers(replicas))
	if ratesErr != nil && !isLastAttempt || len(replicas) == 0 {
		return cmp.Or(readErr, ratesErr)
	}
	answers, err := e.Kafka.RemoveThrottledReplicas(ctx, replicas)
	for _, topic := range slices.Sorted(maps.Keys(answers)) {
		if err == nil && answers[topic] != nil {
			err = fmt.Errorf("topic %s: %w", topic, answers[topic])
		}
	}
	return cmp.Or(readErr, ratesErr, err)
}

// leftoverThrottledReplicas returns the replicas that are still throttled for a reassignment, for all topics whose
// configs can be read.
func (e *Execution) leftoverThrottledReplicas(ctx context.Context, topics []string) (map[string]observed.ThrottledReplicas, error) {
	if len(topics) == 0 {
		return nil, nil
	}
	answers, err := e.Kafka.ThrottledReplicas(ctx, topics)
	leftovers := map[string]observed.ThrottledReplicas{}
	for _, topic := range slices.Sorted(maps.Keys(answers)) {
		list, known := answers[topic].Get()
		if !known && err == nil {
			err = fmt.Errorf("topic %s: %w", topic, answers[topic].Err())
		}
		// OfCopies keeps only the entries that a reassignment has set to throttle the copying of replicas. It drops wildcards
		// and other permanent throttles.
		list = list.OfCopies()
		if len(list.Followers) > 0 {
			leftovers[topic] = list
		}
	}
	return leftovers, err
}

// throttledBrokers returns the brokers with a replica that is throttled for a reassignment.
func throttledBrokers(replicas map[string]observed.ThrottledReplicas) map[int32]bool {
	throttled := map[int32]bool{}
	for _, list := range replicas {
		list = list.OfCopies() // keep only the entries that a reassignment has set
		for _, entry := range slices.Concat(list.Leaders, list.Followers) {
			_, broker, _ := strings.Cut(entry, ":")
			if id, err := strconv.ParseInt(broker, 10, 32); err == nil {
				throttled[int32(id)] = true
			}
		}
	}
	return throttled
}

func (e *Execution) restoreRates(ctx context.Context, o RebalanceSpec, c Cluster, throttled map[int32]bool) (firstErr error) {
	for _, b := range c.brokers {
		originalRates, wasRecorded := e.OriginalRates[b.ID]
		switch {
		case b.Fenced && throttled[b.ID]:
			// For a fenced broker, this works only if the addresses of the controllers are known. A failure is
			// harmless, because a rate limits nothing without throttled replicas.
			_ = e.Kafka.SetThrottleRates(ctx, b.ID, originalRates)
		case b.Fenced:
		case throttled[b.ID] || e.MayHaveStartedTask && (wasRecorded || o.Throttle > 0):
			if err := e.restoreBrokerRates(ctx, b.ID, o.Throttle, throttled[b.ID]); err != nil {
				firstErr = cmp.Or(firstErr, fmt.Errorf("broker %d: %w", b.ID, err))
			}
		}
	}
	return firstErr
}

// restoreBrokerRates restores the throttle rates of one broker, unless somebody else has changed them in the meantime.
// throttle is the rate that Cruise Control was told to set. hasLeftovers reports that the broker has leftover throttled
// replicas, in which case its rates are taken to be Cruise Control's.
func (e *Execution) restoreBrokerRates(ctx context.Context, broker int32, throttle int64, hasLeftovers bool) error {
	current, err := e.Kafka.ThrottleRates(ctx, broker)
	if err != nil {
		return err
	}
	originalRates := e.OriginalRates[broker]
	setByOthers := !hasLeftovers &&
		(ptr.Deref(current.Leader, throttle) != throttle || ptr.Deref(current.Follower, throttle) != throttle)
	if setByOthers || ptr.Equal(current.Leader, originalRates.Leader) && ptr.Equal(current.Follower, originalRates.Follower) {
		return nil
	}
	originalRates.WithinBroker = current.WithinBroker
	return e.Kafka.SetThrottleRates(ctx, broker, originalRates)
}
