package topicplan

import (
	"fmt"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// decidePartitions plans to add partitions if the topic has fewer than desired. If the desired count cannot be reached, it adds
// a problem to the plan instead.
func decidePartitions(p *Plan, desired Desired, observed *Observed, recent RecentWrites) {
	switch {
	case desired.Partitions == BrokerDefault || desired.Partitions == observed.Partitions:
	case desired.Partitions < observed.Partitions:
		p.Problems = append(p.Problems, Problem{apiv1.ReasonNotSupported, fmt.Sprintf(
			"spec.partitions: partitions cannot be decreased: the topic has %d. Set it to %d or more, not %d",
			observed.Partitions, observed.Partitions, desired.Partitions)})
	case desired.Internal:
		p.Problems = append(p.Problems, internalTopicResizeProblem(observed.Partitions, desired.Partitions))
	case int64(desired.Partitions)-int64(observed.Partitions) > maxPartitionsPerRequest:
		p.Problems = append(p.Problems, Problem{apiv1.ReasonNotSupported, fmt.Sprintf(
			"spec.partitions: at most %d partitions can be added at a time: the topic has %d. Set it to %d or less first, not %d",
			maxPartitionsPerRequest, observed.Partitions, int64(observed.Partitions)+maxPartitionsPerRequest, desired.Partitions)})
	case recent.PartitionCountAtRefusal == observed.Partitions && recent.AddPartitionsError != "":
		// Kafka has just refused to add partitions, and the count is unchanged, so the refusal was not due to stale metadata.
		p.Problems = append(p.Problems, Problem{apiv1.ReasonKafkaError, recent.AddPartitionsError})
	default:
		p.GrowTo = desired.Partitions
	}
}

// maxPartitionsPerRequest is the most partitions that Kafka adds to a topic in one request (MAX_RECORDS_PER_USER_OP in its
// QuorumController). Kafka does not refuse a larger request. It computes the assignment of all partitions in memory, adds as
// many as fit, and answers UNKNOWN_SERVER_ERROR (observed on 4.3.1). With a mistyped partition count, each retry would add more
// partitions or crash the controllers.
const maxPartitionsPerRequest = 10_000
