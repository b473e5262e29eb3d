package kafkaannotations

import (
	"fmt"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

// maxDemotedBrokers limits the number of demoted brokers, so that a huge range of IDs cannot use up the memory.
const maxDemotedBrokers = 1000

// Demoted returns the brokers that the annotation sluice.dev/demote of a Kafka lists. These brokers should lead no
// partitions. The annotation applies whether Sluice or Strimzi runs the cluster.
func Demoted(k *apiv1.Kafka) (map[int32]bool, error) {
	demoted, err := ParseDemoted(k.Annotations[apiv1.AnnotationDemote])
	if err != nil {
		return nil, fmt.Errorf("annotation %s of Kafka %s: %w", apiv1.AnnotationDemote, k.Name, err)
	}
	return demoted, nil
}

// ParseDemoted parses the value of sluice.dev/demote: broker IDs and ranges of IDs, in the same syntax as sluice.dev/cordon.
func ParseDemoted(text string) (map[int32]bool, error) {
	ids, err := nodepool.ParseBrokerList(text)
	if err != nil {
		return nil, err
	}
	demoted := map[int32]bool{}
	for id := range ids.All() {
		if len(demoted) == maxDemotedBrokers {
			return nil, fmt.Errorf("it lists more than %d brokers", maxDemotedBrokers)
		}
		demoted[id] = true
	}
	return demoted, nil
}
