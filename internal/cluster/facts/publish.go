package facts

import (
	"reflect"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// This file decides when to rewrite the ConfigMap with a cluster's "facts": the summary of its brokers and their disks,
// which webhooks and other controllers read instead of asking Kafka.

const (
	// refreshInterval is how often the facts are rewritten if only small size changes have occurred, or to keep them from
	// expiring. Writes are kept rare because each causes an event for all watchers.
	refreshInterval = 10 * time.Minute
	// LifetimeWithStrimzi is how long the facts of a cluster that Strimzi runs are current (see Cluster.ExpiresAt). The operator's health
	// monitor renews them only while it can observe Kafka. The facts of a cluster that Sluice runs do not expire.
	LifetimeWithStrimzi = refreshInterval + 5*time.Minute

	// A size change is written immediately in two cases:
	//
	//   - The size of a volume's replicas has changed by more than minBytesChangeToPublish, and also by more than
	//     bytesTolerance (5%).
	//   - The usage or capacity of a volume's file system has changed by more than diskTolerance (1%) of its capacity.
	minBytesChangeToPublish = 20_000_000
	bytesTolerance          = 0.05
	diskTolerance           = 0.01
)

// DesiredConfigMap returns the ConfigMap that should replace stored, or nil if there is nothing to write. stored is nil if no ConfigMap
// exists yet. Normally the result holds the current facts. If Kafka did not answer, current is nil, and the result holds the
// stored facts with UnobservedSince set.
func DesiredConfigMap(kafka *apiv1.Kafka, stored *corev1.ConfigMap, current *Cluster, now time.Time) (*corev1.ConfigMap, error) {
	if current == nil {
		if current = lastKnown(stored, now); current == nil {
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

// WorthWriting reports whether the next ConfigMap should replace the stored ConfigMap. A large size change is written at
// once, and so is a change to anything other than sizes and times. Small size changes and a later ExpiresAt are written only
// after refreshInterval.
func WorthWriting(next, stored *corev1.ConfigMap) bool {
	storedFacts, err := Decode(stored)
	if err != nil {
		return true
	}
	nextFacts, err := Decode(next)
	if err != nil {
		return true
	}
	storedFacts, nextFacts = normalize(storedFacts), normalize(nextFacts)
	isRefreshDue := nextFacts.ObservedAt.Sub(storedFacts.ObservedAt) >= refreshInterval
	if isRefreshDue && nextFacts.ExpiresAt != nil || !reflect.DeepEqual(withoutSizesAndTimes(nextFacts), withoutSizesAndTimes(storedFacts)) {
		return true
	}
	for i, b := range nextFacts.Brokers {
		for j, volume := range b.Volumes {
			if before := storedFacts.Brokers[i].Volumes[j]; volume.differsMuchFrom(before) || isRefreshDue && volume.Bytes != before.Bytes {
				return true
			}
		}
	}
	return false
}

// withoutSizesAndTimes returns the facts without the sizes and times that change with every observation.
func withoutSizesAndTimes(c Cluster) Cluster {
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
	return change(v.Bytes, before.Bytes) > max(minBytesChangeToPublish, bytesTolerance*float64(before.Bytes)) ||
		max(change(v.Used, before.Used), change(v.Capacity, before.Capacity)) > diskTolerance*float64(before.Capacity)
}
