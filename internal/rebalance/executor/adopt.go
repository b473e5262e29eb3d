package executor

import (
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Adopt builds a proposal with which an Executor can cancel reassignments that somebody else has started. The argument
// replacement is the proposal that is going to replace these reassignments, and lists them in ReassignmentsToCancel. The
// result is a separate proposal with one step (the planned change of one partition) for each of them. An Executor of the
// result treats the reassignments as its own, so running it with Settings.Stop cancels them.
//
// A stop also resets the throttles to the Throttles field of the result. Adopt fills that field with the current throttles,
// except for those that should be removed together with the reassignments:
//
//   - the throttled replicas of the adopted partitions;
//   - the leader and follower rates, unless other throttled replicas remain, which may need these rates.
func Adopt(s *proposal.Snapshot, replacement *proposal.Proposal) *proposal.Proposal {
	out := &proposal.Proposal{
		MadeAt: replacement.MadeAt, ClusterID: replacement.ClusterID, Operation: replacement.Operation,
		Brokers: replacement.Brokers, Steps: slices.Clone(replacement.ReassignmentsToCancel),
		Throttles: proposal.Throttles{Rates: maps.Clone(s.Throttles.Rates), Replicas: map[string]observed.ThrottledReplicas{}},
	}
	adopted := map[observed.TopicPartition]bool{}
	for i := range out.Steps {
		step := &out.Steps[i]
		adopted[observed.TopicPartition{Topic: step.Topic, Partition: step.Partition}] = true
		// After an attempt to overwrite a reassignment, Kafka may list a replica as both being added and being removed.
		// isOwnReassignment recognizes such a reassignment only if that replica is in the step's original assignment, From.
		if current := s.Partition(step.Topic, step.Partition); current != nil {
			step.From = slices.Concat(step.From, brokerids.Intersection(current.Adding, current.Removing))
		}
	}
	for topic, lists := range s.Throttles.Replicas {
		isAdopted := func(entry string) bool {
			id, _, ok := observed.ParseThrottledReplica(entry)
			return ok && adopted[observed.TopicPartition{Topic: topic, Partition: id}]
		}
		remaining := observed.ThrottledReplicas{
			Leaders:   slices.DeleteFunc(slices.Clone(lists.Leaders), isAdopted),
			Followers: slices.DeleteFunc(slices.Clone(lists.Followers), isAdopted),
		}
		if len(remaining.Leaders)+len(remaining.Followers) > 0 {
			out.Throttles.Replicas[topic] = remaining
		}
	}
	if len(out.Throttles.Replicas) == 0 && len(s.Throttles.Replicas) > 0 {
		for id, rates := range out.Throttles.Rates {
			out.Throttles.Rates[id] = observed.ThrottleRates{WithinBroker: rates.WithinBroker}
		}
	}
	return out
}
