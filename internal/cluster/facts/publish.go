package facts

import (
	"reflect"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

const (
	// refreshInterval is how often the facts are rewritten if only small size changes have occurred, or to keep them from
	// expiring. Writes are kept rare because each causes an event for all watchers.
	refreshInterval = 10 * time.Minute
	// Lifetime is how long the facts of a cluster that Strimzi runs are valid.
	Lifetime = refreshInterval + 5*time.Minute

	// A size change is written immediately in two cases: the bytes of a volume's replicas have changed by more than both
	// minBytesChange and the fraction bytesTolerance, or the usage or capacity of its file system has changed by more than
	// the fraction diskTolerance of its capacity.
	minBytesChange = 20_000_000
	bytesTolerance = 0.05
	diskTolerance  = 0.01
)

// Next returns the ConfigMap that should replace stored, which may be nil. current is nil if Kafka did not answer at the
// given time. The stored facts are then kept, and marked with the time since which they may be outdated. Next returns nil if
// there is nothing to write.
func Next(kafka *apiv1.Kafka, stored *corev1.ConfigMap, current *Cluster, at time.Time) (*corev1.ConfigMap, error) {
	if current == nil {
		if current = markedUnobserved(stored, at); current == nil {
			return nil, nil
		}
	}
	cm, err := Encode(kafka.Namespace, kafka.Name, *current)
	if err != nil {
		return nil, err
	}
	// blockOwnerDeletion is not set, because it would require permission to change the finalizers of Kafkas if the admission
	// plugin OwnerReferencesPermissionEnforcement is enabled.
	cm.OwnerReferences = []metav1.OwnerReference{{
		APIVersion: apiv1.GroupVersion.String(), Kind: apiv1.KindKafka, Name: kafka.Name, UID: kafka.UID, Controller: new(true),
	}}
	return cm, nil
}

// markedUnobserved returns the stored facts with UnobservedSince set. It returns nil if there are no readable facts, or if
// the field is already set.
func markedUnobserved(stored *corev1.ConfigMap, since time.Time) *Cluster {
	if stored == nil {
		return nil
	}
	last, err := Decode(stored)
	if err != nil || last.UnobservedSince != nil {
		return nil
	}
	last.UnobservedSince = &since
	return &last
}

// WorthWriting reports whether the next ConfigMap should replace the stored one. That is so at once if anything but sizes and
// times has changed, or if a size has changed much. Small size changes and a later ExpiresAt are written only after
// refreshInterval.
func WorthWriting(next, stored *corev1.ConfigMap) bool {
	was, err := Decode(stored)
	if err != nil {
		return true
	}
	is, err := Decode(next)
	if err != nil {
		return true
	}
	was, is = normalized(was), normalized(is)
	isDue := is.ObservedAt.Sub(was.ObservedAt) >= refreshInterval
	if isDue && is.ExpiresAt != nil || !reflect.DeepEqual(structureOf(is), structureOf(was)) {
		return true
	}
	for i, b := range is.Brokers {
		for j, now := range b.Volumes {
			if before := was.Brokers[i].Volumes[j]; now.differsMuchFrom(before) || isDue && now.Bytes != before.Bytes {
				return true
			}
		}
	}
	return false
}

// structureOf returns the facts without the sizes and times that change with every observation.
func structureOf(c Cluster) Cluster {
	c.ObservedAt = time.Time{}
	if c.ExpiresAt != nil {
		c.ExpiresAt = &time.Time{}
	}
	c.Brokers = slices.Clone(c.Brokers)
	for i := range c.Brokers {
		volumes := slices.Clone(c.Brokers[i].Volumes)
		for j, v := range volumes {
			volumes[j] = Volume{ID: v.ID, Replicas: v.Replicas}
		}
		c.Brokers[i].Volumes = volumes
	}
	return c
}

func (v Volume) differsMuchFrom(before Volume) bool {
	change := func(a, b int64) float64 { return float64(max(a-b, b-a)) }
	return change(v.Bytes, before.Bytes) > max(minBytesChange, bytesTolerance*float64(before.Bytes)) ||
		max(change(v.Used, before.Used), change(v.Capacity, before.Capacity)) > diskTolerance*float64(before.Capacity)
}
