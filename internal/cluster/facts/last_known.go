package facts

import (
	"cmp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// This file keeps what was known about the parts of a cluster that can no longer be observed. Admission refuses changes
// because of these facts, and only a newer observation of the same part may lift such a refusal.

// At returns the facts as they count at a time. Facts that have expired count as unobserved since their last renewal.
func (c *Cluster) At(now time.Time) *Cluster {
	if c.UnobservedSince != nil || c.ExpiresAt == nil || now.Before(*c.ExpiresAt) {
		return c
	}
	expired := *c
	expired.UnobservedSince = &expired.ObservedAt
	return &expired
}

// LastKnownVolumes returns both the reported and the unobserved volumes of the broker. The caller must not change the result.
func (b Broker) LastKnownVolumes() []Volume {
	return append(slices.Clip(b.Volumes), b.UnobservedVolumes...)
}

// lastKnown returns the stored facts with UnobservedSince set, or nil if there are no readable facts.
func lastKnown(stored *corev1.ConfigMap, now time.Time) *Cluster {
	if stored == nil {
		return nil
	}
	last, err := Decode(stored)
	if err != nil {
		return nil
	}
	last.UnobservedSince = cmp.Or(last.At(now).UnobservedSince, truncateToSeconds(&now))
	return &last
}

// KeepLastKnown fills the gaps of the observation from which c was made with the stored facts. hidden has the topics that the
// Kafka user may not describe. An entry that ends with "*" stands for topics whose names are not known.
func (c *Cluster) KeepLastKnown(stored *corev1.ConfigMap, observation observed.Cluster, hidden []string) {
	last := lastKnown(stored, observation.At)
	if last == nil {
		return
	}
	if f := last.HighestFactor; f != nil && (c.HighestFactor == nil || c.HighestFactor.Factor < f.Factor) {
		mayBeHidden := slices.ContainsFunc(hidden, func(name string) bool { return name == f.Topic || strings.HasSuffix(name, "*") })
		if mayBeHidden || !observation.Partitions.Known() {
			f.UnobservedSince = cmp.Or(f.UnobservedSince, last.UnobservedSince)
			c.HighestFactor = f
		}
	}
	seesAllReplicas := observation.Partitions.Known() && len(hidden) == 0
	for _, before := range last.Brokers {
		i := slices.IndexFunc(c.Brokers, func(b Broker) bool { return b.ID == before.ID })
		if i < 0 {
			// Before Kafka 4.0, only its replicas show that a stopped broker exists.
			if registration, _ := observation.Registration.Get(); seesAllReplicas || !registration.OnlyRunning {
				continue
			}
			i, c.Brokers = len(c.Brokers), append(c.Brokers, Broker{ID: before.ID, Rack: before.Rack})
		}
		b := &c.Brokers[i]
		if seesAllReplicas && *b.Replicas == 0 {
			continue // the replicas have been reassigned to other brokers
		}
		dirs, _ := observation.LogDirs[b.ID].Get()
		for _, v := range before.LastKnownVolumes() {
			if b.Volumes == nil && v.Replicas > 0 || isOffline(dirs, b.ID, v.ID) {
				b.UnobservedVolumes = append(b.UnobservedVolumes, Volume{ID: v.ID, Replicas: v.Replicas, UnobservedSince: cmp.Or(v.UnobservedSince, last.UnobservedSince)})
			}
		}
	}
}

func isOffline(dirs []observed.LogDir, broker int32, volume int64) bool {
	return slices.ContainsFunc(dirs, func(d observed.LogDir) bool {
		id, isVolume := brokerconfig.VolumeOfLogDir(d.Path, broker)
		return d.Offline && isVolume && id == volume
	})
}
