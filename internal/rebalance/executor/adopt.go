package executor

import (
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Adopt returns a proposal whose own steps are the reassignments that p replaces. Stopping it cancels them, and removes
// the throttled replicas of their partitions. It also removes the throttle rates of their brokers, unless other
// throttled replicas remain, which the rates may be meant for.
func Adopt(s *proposal.Snapshot, p *proposal.Proposal) *proposal.Proposal {
	out := &proposal.Proposal{
		MadeAt: p.MadeAt, ClusterID: p.ClusterID, Operation: p.Operation, Brokers: p.Brokers, Steps: slices.Clone(p.Replaces),
		Throttles: proposal.Throttles{Rates: maps.Clone(s.Throttles.Rates), Replicas: map[string]observed.ThrottledReplicas{}},
	}
	adopted := map[observed.TopicPartition]bool{}
	for i := range out.Steps {
		step := &out.Steps[i]
		adopted[observed.TopicPartition{Topic: step.Topic, Partition: step.Partition}] = true
		// After an attempt to overwrite a reassignment, Kafka both adds and removes a replica: see isOwnReassignment.
		if current := s.Partition(step.Topic, step.Partition); current != nil {
			step.From = slices.Concat(step.From, brokerids.Both(current.Adding, current.Removing))
		}
	}
	for topic, lists := range s.Throttles.Replicas {
		isAdopted := func(entry string) bool {
			id, _, ok := observed.ParseThrottledReplica(entry)
			return ok && adopted[observed.TopicPartition{Topic: topic, Partition: id}]
		}
		rest := observed.ThrottledReplicas{
			Leaders: slices.DeleteFunc(slices.Clone(lists.Leaders), isAdopted), Followers: slices.DeleteFunc(slices.Clone(lists.Followers), isAdopted),
		}
		if len(rest.Leaders)+len(rest.Followers) > 0 {
			out.Throttles.Replicas[topic] = rest
		}
	}
	if len(out.Throttles.Replicas) == 0 && len(s.Throttles.Replicas) > 0 {
		for id, rates := range out.Throttles.Rates {
			out.Throttles.Rates[id] = observed.ThrottleRates{WithinBroker: rates.WithinBroker}
		}
	}
	return out
}
