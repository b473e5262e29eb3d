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
	// refreshInterval is how often facts are written if sizes have changed only a little, or if the facts would expire.
	// Every write causes an event for all watchers.
	refreshInterval = 10 * time.Minute
	// Lifetime is how long the facts of a cluster that Strimzi runs are valid.
	Lifetime = refreshInterval + 5*time.Minute

	// A size is written at once if the replicas of a volume have changed by more than both minBytesChange and
	// bytesTolerance of their size, or its file system by more than diskTolerance of its capacity.
	minBytesChange = 20_000_000
	bytesTolerance = 0.05
	diskTolerance  = 0.01
)

// Next returns the ConfigMap that should follow the stored one, which may be nil. If Kafka did not answer at the given time,
// current is nil, and the stored facts stay and say since when they may be outdated. The result is nil if there is nothing
// to say.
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
	// Without blockOwnerDeletion, which would need permission to change the finalizers of Kafkas if the
	// admission plugin OwnerReferencesPermissionEnforcement is on.
	cm.OwnerReferences = []metav1.OwnerReference{{
		APIVersion: apiv1.GroupVersion.String(), Kind: apiv1.KindKafka, Name: kafka.Name, UID: kafka.UID, Controller: new(true),
	}}
	return cm, nil
}

// markedUnobserved returns nil if there are no readable facts, or if they are marked already.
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

// WorthWriting reports whether the next ConfigMap differs enough from the stored one.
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

// structureOf leaves out the sizes and the times that change with every observation.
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
