package executor

import (
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Adopt lets the executor cancel reassignments that somebody else has started. It returns a proposal whose steps are
// p.Replaces, the reassignments in flight that p is going to replace. An Executor of that proposal treats them as its own, so
// running it with Settings.Stop cancels them.
//
// A stop restores the throttles that the proposal lists as the original ones. Adopt therefore leaves the throttled replicas
// of the adopted partitions out of that list, so that they are removed. It also leaves out the rates between brokers, unless
// other throttled replicas remain, which the rates may be meant for.
func Adopt(s *proposal.Snapshot, p *proposal.Proposal) *proposal.Proposal {
	out := &proposal.Proposal{
		MadeAt: p.MadeAt, ClusterID: p.ClusterID, Operation: p.Operation, Brokers: p.Brokers, Steps: slices.Clone(p.Replaces),
		Throttles: proposal.Throttles{Rates: maps.Clone(s.Throttles.Rates), Replicas: map[string]observed.ThrottledReplicas{}},
	}
	adopted := map[observed.TopicPartition]bool{}
	for i := range out.Steps {
		step := &out.Steps[i]
		adopted[observed.TopicPartition{Topic: step.Topic, Partition: step.Partition}] = true
		// After an attempt to overwrite a reassignment, Kafka may list a replica as both being added and being removed.
		// isOwnReassignment accepts that only if the replica is in From.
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
