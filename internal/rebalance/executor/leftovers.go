package executor

import (
	"context"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Leftovers are replication throttles that seem to be left from an aborted rebalance, by Sluice or by another tool. Sluice
// removes them only on request, because only the user knows whether they are still needed.
type Leftovers struct {
	// Replicas are the entries in the throttled replicas configs, by topic.
	Replicas map[string]observed.ThrottledReplicas
	// Rates are the throttle rates that were probably set together with those entries, by broker.
	Rates map[int32]observed.ThrottleRates
}

// FindLeftoverThrottles returns the throttled replicas of partitions that are not being reassigned. If no reassignment at all is in
// flight, it also returns the rates that were set with them.
func FindLeftoverThrottles(s *proposal.Snapshot) Leftovers {
	reassigning := map[observed.TopicPartition]bool{}
	for i := range s.Partitions {
		if p := &s.Partitions[i]; p.Reassigning() {
			reassigning[observed.TopicPartition{Topic: p.Topic, Partition: p.ID}] = true
		}
	}
	out := Leftovers{Replicas: map[string]observed.ThrottledReplicas{}, Rates: map[int32]observed.ThrottleRates{}}
	throttledBrokers := map[int32]bool{}
	for topic, lists := range s.Throttles.Replicas {
		// OfCopies keeps only the entries that a reassignment has set to throttle the copying of replicas. It drops wildcards
		// and other permanent throttles.
		leftover := lists.OfCopies().OfPartitions(func(id int32) bool {
			return !reassigning[observed.TopicPartition{Topic: topic, Partition: id}]
		})
		for _, entry := range slices.Concat(leftover.Leaders, leftover.Followers) {
			_, broker, _ := observed.ParseThrottledReplica(entry)
			out.Replicas[topic] = leftover
			throttledBrokers[broker] = true
		}
	}
	if len(reassigning) == 0 {
		out.findRates(s.Throttles.Rates, throttledBrokers)
	}
	return out
}

// findRates collects the rates of throttledBrokers, which have leftover throttled replicas. It also collects the rates of
// other brokers with the same values, because a rebalance sets its rate on brokers whose copies have not started yet, too. A
// rebalance always sets both the leader and the follower rate, so a broker with only one of them does not count.
func (l *Leftovers) findRates(rates map[int32]observed.ThrottleRates, throttledBrokers map[int32]bool) {
	leftoverRates := map[int64]bool{}
	for id, r := range rates {
		if throttledBrokers[id] && r.Leader != nil && r.Follower != nil {
			leftoverRates[*r.Leader], leftoverRates[*r.Follower] = true, true
		}
	}
	for id, r := range rates {
		if r.Leader != nil && r.Follower != nil && (leftoverRates[*r.Leader] || leftoverRates[*r.Follower]) {
			l.Rates[id] = observed.ThrottleRates{Leader: r.Leader, Follower: r.Follower}
		}
	}
}

// None reports whether nothing is left over.
func (l *Leftovers) None() bool { return len(l.Replicas)+len(l.Rates) == 0 }

// String names the topics and the brokers.
func (l *Leftovers) String() string {
	topics := slices.Sorted(maps.Keys(l.Replicas))
	brokers := slices.Sorted(maps.Keys(l.Rates))
	switch {
	case len(brokers) == 0:
		return "the throttled replicas of " + words.NounWithNames("topic", topics, maxListedItems)
	case len(topics) == 0:
		return "the rates of " + words.Brokers(brokers, maxListedItems)
	}
	return "the throttled replicas of " + words.NounWithNames("topic", topics, maxListedItems) + ", and the rates of " + words.Brokers(brokers, maxListedItems)
}

// Remove removes the leftovers from Kafka. currentRates has the rates of all brokers, so that their other rates can be kept.
// The rates are removed before the throttled replicas, because FindLeftoverThrottles could not find them again without the throttled
// replicas.
func (l *Leftovers) Remove(ctx context.Context, kafka Kafka, currentRates map[int32]observed.ThrottleRates) error {
	for _, id := range slices.Sorted(maps.Keys(l.Rates)) {
		keptRates := currentRates[id]
		if l.Rates[id].Leader != nil {
			keptRates.Leader = nil
			keptRates.Follower = nil
		}
		if l.Rates[id].WithinBroker != nil {
			keptRates.WithinBroker = nil
		}
		if err := kafka.SetThrottleRates(ctx, id, keptRates); err != nil {
			return err
		}
	}
	if len(l.Replicas) == 0 {
		return nil
	}
	answers, err := kafka.RemoveThrottledReplicas(ctx, l.Replicas)
	if err != nil {
		return err
	}
	for _, topic := range slices.Sorted(maps.Keys(answers)) {
		if answers[topic] != nil {
			return answers[topic]
		}
	}
	return nil
}
