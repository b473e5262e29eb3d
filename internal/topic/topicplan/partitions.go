package topicplan

import (
	"fmt"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

func decidePartitions(p *Plan, w Desired, observed *Observed, recent RecentWrites) {
	switch {
	case w.Partitions == BrokerDefault || w.Partitions == observed.Partitions:
	case w.Partitions < observed.Partitions:
		p.Problems = append(p.Problems, Problem{apiv1.ReasonNotSupported, fmt.Sprintf(
			"spec.partitions: partitions cannot be decreased: the topic has %d. Set it to %d or more, not %d",
			observed.Partitions, observed.Partitions, w.Partitions)})
	case w.Internal:
		p.Problems = append(p.Problems, internalGrowth(observed.Partitions, w.Partitions))
	case int64(w.Partitions)-int64(observed.Partitions) > maxGrowth:
		p.Problems = append(p.Problems, Problem{apiv1.ReasonNotSupported, fmt.Sprintf(
			"spec.partitions: at most %d partitions can be added at a time: the topic has %d. Set it to %d or less first, not %d",
			maxGrowth, observed.Partitions, int64(observed.Partitions)+maxGrowth, w.Partitions)})
	case recent.GrowthRefused == observed.Partitions && recent.GrowthError != "":
		p.Problems = append(p.Problems, Problem{apiv1.ReasonKafkaError, recent.GrowthError})
	default:
		p.GrowTo = w.Partitions
	}
}

// maxGrowth is the most partitions that Kafka adds to a topic in one request (MAX_RECORDS_PER_USER_OP in its QuorumController).
// Kafka does not refuse a larger request. It places all partitions in memory, adds as many as fit, and answers
// UNKNOWN_SERVER_ERROR (observed on 4.3.1). With a mistyped number, each retry would add that many partitions or crash the
// controllers.
const maxGrowth = 10_000
