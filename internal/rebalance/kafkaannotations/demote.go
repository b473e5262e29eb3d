package kafkaannotations

import (
	"fmt"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

// maxDemoted bounds what a range of IDs expands to.
const maxDemoted = 1000

// Demoted returns the brokers that the annotation of a Kafka demotes, whoever runs it.
func Demoted(k *apiv1.Kafka) (map[int32]bool, error) {
	demoted, err := ParseDemoted(k.Annotations[apiv1.AnnotationDemote])
	if err != nil {
		return nil, fmt.Errorf("annotation %s of Kafka %s: %w", apiv1.AnnotationDemote, k.Name, err)
	}
	return demoted, nil
}

// ParseDemoted reads IDs and ranges as they are written for a cordon.
func ParseDemoted(text string) (map[int32]bool, error) {
	ids, err := nodepool.ParseCordon(text)
	if err != nil {
		return nil, err
	}
	demoted := map[int32]bool{}
	for id := range ids.All() {
		if len(demoted) == maxDemoted {
			return nil, fmt.Errorf("it lists more than %d brokers", maxDemoted)
		}
		demoted[id] = true
	}
	return demoted, nil
}
