package plan

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// PublishedFacts builds the desired ConfigMap with the cluster's "facts", which the caller then writes. It returns nil if there
// is nothing to write. The facts are the observed state of Kafka, such as its brokers and their replicas. The admission webhooks
// and the other controllers read the facts instead of asking Kafka.
//
// Values that could not be observed are left out, or marked as last known. If Kafka did not answer at all, the previous facts stay, and are marked with
// the time from which they may be outdated.
func (p *Plan) PublishedFacts(s *State, observation observed.Cluster) (*corev1.ConfigMap, error) {
	current := facts.Of(observation)
	if current != nil {
		current.KeepLastKnown(s.Facts, observation, nil)
		current.MetadataVolumes = p.metadataVolumes()
		for i := range current.Brokers {
			b := &current.Brokers[i]
			b.Draining = slices.Contains(p.ScaleDown.Drain, b.ID)
			// Whether a broker is cordoned is unknown if it has no usable log directory.
			if cordoned, known := observation.Cordoned(b.ID); known {
				b.Cordoned = &cordoned
			}
		}
	}
	return facts.DesiredConfigMap(s.Kafka, s.Facts, current, observation.At)
}

// HasNewFacts reports whether the desired ConfigMap differs enough from the stored ConfigMap to be written.
func (s *State) HasNewFacts(desired *corev1.ConfigMap) bool {
	return facts.WorthWriting(desired, s.Facts)
}
