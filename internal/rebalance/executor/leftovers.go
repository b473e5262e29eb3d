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
// removes them only on request, because only the user knows that nobody wants them.
type Leftovers struct {
	// Replicas are the entries in the throttled replicas configs, by topic.
	Replicas map[string]observed.ThrottledReplicas
	// Rates are the throttle rates that were probably set together with those entries, by broker.
	Rates map[int32]observed.ThrottleRates
}

// FindLeftovers returns the throttled replicas of partitions that are not being reassigned. If no reassignment at all is in
// flight, it also returns the rates that were set with them.
func FindLeftovers(s *proposal.Snapshot) Leftovers {
	moving := map[observed.TopicPartition]bool{}
	for i := range s.Partitions {
		if p := &s.Partitions[i]; p.Reassigning() {
			moving[observed.TopicPartition{Topic: p.Topic, Partition: p.ID}] = true
		}
	}
	out := Leftovers{Replicas: map[string]observed.ThrottledReplicas{}, Rates: map[int32]observed.ThrottleRates{}}
	named := map[int32]bool{}
	for topic, lists := range s.Throttles.Replicas {
		left := lists.OfCopies().OfPartitions(func(id int32) bool { return !moving[observed.TopicPartition{Topic: topic, Partition: id}] })
		for _, entry := range slices.Concat(left.Leaders, left.Followers) {
			_, broker, _ := observed.ParseThrottledReplica(entry)
			out.Replicas[topic] = left
			named[broker] = true
		}
	}
	if len(moving) == 0 {
		out.findRates(s.Throttles.Rates, named)
	}
	return out
}

// findRates collects the rates of the named brokers, which have leftover throttled replicas, and of other brokers with the
// same rates. A rebalance sets its rate also on brokers whose copies have not started. It always sets both the leader and the
// follower rate, so a broker with only one of them does not count.
func (l *Leftovers) findRates(rates map[int32]observed.ThrottleRates, named map[int32]bool) {
	values := map[int64]bool{}
	for id, r := range rates {
		if named[id] && r.Leader != nil && r.Follower != nil {
			values[*r.Leader], values[*r.Follower] = true, true
		}
	}
	for id, r := range rates {
		if r.Leader != nil && r.Follower != nil && (values[*r.Leader] || values[*r.Follower]) {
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
		return "the throttled replicas of " + words.Named("topic", topics, maxNamed)
	case len(topics) == 0:
		return "the rates of " + words.Brokers(brokers, maxNamed)
	}
	return "the throttled replicas of " + words.Named("topic", topics, maxNamed) + ", and the rates of " + words.Brokers(brokers, maxNamed)
}

// Remove removes the leftovers from Kafka. The parameter set has the current rates of all brokers, so that rates that are no
// leftovers can be kept. The rates are removed first, because FindLeftovers could not find them again without the throttled
// replicas.
func (l *Leftovers) Remove(ctx context.Context, kafka Kafka, set map[int32]observed.ThrottleRates) error {
	for _, id := range slices.Sorted(maps.Keys(l.Rates)) {
		rest := set[id]
		if l.Rates[id].Leader != nil {
			rest.Leader = nil
			rest.Follower = nil
		}
		if l.Rates[id].WithinBroker != nil {
			rest.WithinBroker = nil
		}
		if err := kafka.SetThrottleRates(ctx, id, rest); err != nil {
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
