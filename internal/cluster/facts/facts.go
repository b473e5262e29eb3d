// Package facts publishes the "facts" of a Kafka cluster, a summary of its brokers and of what they store, in a ConfigMap
// beside the Kafka resource. Webhooks and other controllers read it there, and do not ask Kafka.
//
// An unknown value is left out of the facts, and is never reported as zero.
package facts

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Key of the facts, as JSON, in the ConfigMap's data.
const Key = "facts.json"

// ErrUnreadable means that a ConfigMap has no valid facts, so that nothing is known about the cluster.
var ErrUnreadable = errors.New("the published summary of the cluster's brokers cannot be read")

// Cluster is the observed state of one Kafka cluster.
type Cluster struct {
	// ObservedAt is when this state was first observed. Unchanged facts are not written again.
	ObservedAt time.Time `json:"observedAt"`
	// UnobservedSince is when Kafka stopped answering, or nil while it answers. If it is set, all other fields date from
	// before that time, and may be outdated.
	UnobservedSince *time.Time `json:"unobservedSince,omitempty"`
	// ExpiresAt is when the facts stop being current (see At). It is set only for clusters that Strimzi runs, and the operator's health
	// monitor keeps extending it for as long as it can observe Kafka.
	ExpiresAt *time.Time `json:"expiresAt,omitempty"`
	// Brokers that are registered, fenced ones included.
	Brokers []Broker `json:"brokers"`
	// HighestFactor is the highest replication factor of any topic. It is nil if it is not known, or if there are no topics.
	HighestFactor *TopicFactor `json:"highestReplicationFactor,omitempty"`
	// MetadataVolumes has, by node pool name, the IDs of the JBOD volumes on which the pool's nodes keep their metadata
	// logs.
	MetadataVolumes map[string][]int64 `json:"metadataVolumes,omitempty"`
}

// Broker is the observed state of one broker.
type Broker struct {
	// ID of the node.
	ID int32 `json:"id"`
	// Rack is empty if the broker has none.
	Rack string `json:"rack,omitempty"`
	// Replicas is the number of replicas that the broker holds or is about to receive, according to the cluster's metadata.
	// It is nil if that is not known.
	Replicas *int64 `json:"replicas,omitempty"`
	// RackBoundReplicas is how many of Replicas can move only within the broker's rack. A replica is bound to its rack if
	// its partition has replicas in all racks, and it is the partition's only replica in this rack.
	RackBoundReplicas int64 `json:"rackBoundReplicas,omitempty"`
	// Volumes lists the log directories that the broker reports. It is nil if the broker did not answer.
	Volumes []Volume `json:"volumes,omitempty"`
	// UnobservedVolumes has the last known replica counts of the volumes that are missing from Volumes, because the broker did not
	// answer or the log directory is offline.
	UnobservedVolumes []Volume `json:"unobservedVolumes,omitempty"`
	// Cordoned reports whether the broker accepts no new replicas (KIP-1066). It is nil if the broker was not asked.
	Cordoned *bool `json:"cordoned,omitempty"`
	// Draining reports whether the broker's replicas are being moved away.
	Draining bool `json:"draining,omitempty"`
}

// Volume is the observed state of one volume of a broker.
type Volume struct {
	// ID is the ID of a JBOD volume, or 0 if the broker has a single volume.
	ID int64 `json:"id"`
	// Replicas is the number of replicas on the volume.
	Replicas int64 `json:"replicas"`
	// Bytes is the total size of these replicas. All sizes are rounded to three significant digits.
	Bytes int64 `json:"bytes"`
	// Capacity and Used are the total and the used bytes of the volume's file system. Capacity is zero if they are not known.
	Capacity int64 `json:"capacity,omitempty"`
	Used     int64 `json:"used,omitempty"`
	// UnobservedSince is set only in Broker.UnobservedVolumes.
	UnobservedSince *time.Time `json:"unobservedSince,omitempty"`
}

// TopicFactor is a topic with its replication factor.
type TopicFactor struct {
	// Topic is the name of the topic in Kafka.
	Topic string `json:"topic"`
	// Factor is the largest number of replicas of any of its partitions.
	Factor int64 `json:"replicationFactor"`
	// UnobservedSince is set if the topic is known only from earlier facts.
	UnobservedSince *time.Time `json:"unobservedSince,omitempty"`
}

// Name returns the name of the ConfigMap with a cluster's facts, which is in the Kafka's namespace.
func Name(cluster string) string { return cluster + "-sluice-facts" }

// Labels returns the labels of the ConfigMap with a cluster's facts. Readers select these ConfigMaps by LabelFacts.
func Labels(cluster string) map[string]string {
	return map[string]string{apiv1.LabelFacts: "true", apiv1.LabelCluster: cluster}
}

// Encode returns the ConfigMap with a cluster's facts. Lists are sorted and sizes are rounded, so that equal facts give
// equal text.
func Encode(namespace, cluster string, f Cluster) (*corev1.ConfigMap, error) {
	f = normalize(f)
	if err := f.validate(); err != nil {
		return nil, fmt.Errorf("encoding the broker summary of Kafka %s/%s: %w", namespace, cluster, err)
	}
	text, err := json.Marshal(f)
	if err != nil {
		return nil, fmt.Errorf("encoding the broker summary of Kafka %s/%s: %w", namespace, cluster, err)
	}
	return &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: Name(cluster), Labels: Labels(cluster)},
		Data:       map[string]string{Key: string(text)},
	}, nil
}

// Decode reads a ConfigMap that Encode made, in this or another version of the operator. Any error wraps ErrUnreadable.
func Decode(cm *corev1.ConfigMap) (Cluster, error) {
	text, ok := cm.Data[Key]
	if !ok {
		return Cluster{}, fmt.Errorf("%w: ConfigMap %s/%s has no key %s", ErrUnreadable, cm.Namespace, cm.Name, Key)
	}
	var f Cluster
	err := json.Unmarshal([]byte(text), &f)
	if err == nil {
		err = f.validate()
	}
	if err != nil {
		return Cluster{}, fmt.Errorf("%w: %s in ConfigMap %s/%s: %w", ErrUnreadable, Key, cm.Namespace, cm.Name, err)
	}
	return f, nil
}

// Limits on the facts that Decode accepts. Anyone who may write ConfigMaps in a namespace can forge the facts of its
// clusters, and must not be able to slow down the operator for everyone else.
const (
	maxBrokers      = 5000
	maxVolumes      = 100     // per broker
	maxTopicLength  = 249     // characters of a topic's name
	maxCountOrBytes = 1 << 50 // for replica counts and bytes, so that sums over all brokers fit into 63 bits
)

// validate returns an error for impossible values, and for values above the limits.
func (c Cluster) validate() error {
	if c.Brokers == nil {
		return errors.New("brokers are not given")
	}
	if c.ObservedAt.IsZero() {
		return errors.New("observedAt is not given")
	}
	if err := c.HighestFactor.validate(); err != nil {
		return err
	}
	if len(c.MetadataVolumes) > maxBrokers {
		return fmt.Errorf("%d node pools are more than %d", len(c.MetadataVolumes), maxBrokers)
	}
	for pool, volumes := range c.MetadataVolumes {
		if len(volumes) > maxVolumes {
			return fmt.Errorf("node pool %.*q: %d volumes are more than %d", maxTopicLength, pool, len(volumes), maxVolumes)
		}
	}
	if len(c.Brokers) > maxBrokers {
		return fmt.Errorf("%d brokers are more than %d", len(c.Brokers), maxBrokers)
	}
	seen := map[int32]bool{}
	for _, b := range c.Brokers {
		if b.ID < 0 || seen[b.ID] {
			return fmt.Errorf("broker %d is negative or given twice", b.ID)
		}
		seen[b.ID] = true
		if err := b.validate(); err != nil {
			return fmt.Errorf("broker %d: %w", b.ID, err)
		}
	}
	return nil
}

func (t *TopicFactor) validate() error {
	if t != nil && (t.Factor < 1 || t.Factor > math.MaxInt16 || t.Topic == "" || len(t.Topic) > maxTopicLength) {
		return fmt.Errorf("highestReplicationFactor has an invalid factor (%d) or topic name (%.*q)", t.Factor, maxTopicLength, t.Topic)
	}
	return nil
}

func (b Broker) validate() error {
	if b.Replicas != nil && !isValidCountOrBytes(*b.Replicas) {
		return fmt.Errorf("the replica count %d is negative or too large", *b.Replicas)
	}
	if !isValidCountOrBytes(b.RackBoundReplicas) {
		return fmt.Errorf("the count %d of rack-bound replicas is negative or too large", b.RackBoundReplicas)
	}
	volumes := b.LastKnownVolumes()
	if len(volumes) > maxVolumes {
		return fmt.Errorf("%d volumes are more than %d", len(volumes), maxVolumes)
	}
	seen := map[int64]bool{}
	for _, v := range volumes {
		if v.ID < 0 || !isValidCountOrBytes(v.Replicas) || !isValidCountOrBytes(v.Bytes) || !isValidCountOrBytes(v.Capacity) || !isValidCountOrBytes(v.Used) || seen[v.ID] {
			return fmt.Errorf("volume %d is given twice, or its ID, its replica count or one of its sizes is negative or too large", v.ID)
		}
		seen[v.ID] = true
	}
	return nil
}

func isValidCountOrBytes(amount int64) bool { return amount >= 0 && amount <= maxCountOrBytes }

// normalize returns a copy of the facts with sorted lists, rounded sizes, and times in whole seconds of UTC.
func normalize(f Cluster) Cluster {
	f.ObservedAt = f.ObservedAt.UTC().Truncate(time.Second)
	f.UnobservedSince, f.ExpiresAt = truncateToSeconds(f.UnobservedSince), truncateToSeconds(f.ExpiresAt)
	if f.Brokers != nil {
		f.Brokers = append([]Broker{}, f.Brokers...)
	}
	f.MetadataVolumes = maps.Clone(f.MetadataVolumes)
	for pool, volumes := range f.MetadataVolumes {
		f.MetadataVolumes[pool] = slices.Sorted(slices.Values(volumes))
	}
	slices.SortFunc(f.Brokers, func(a, b Broker) int { return cmp.Compare(a.ID, b.ID) })
	for i := range f.Brokers {
		volumes := slices.Clone(f.Brokers[i].Volumes)
		slices.SortFunc(volumes, func(a, b Volume) int { return cmp.Compare(a.ID, b.ID) })
		for j := range volumes {
			v := &volumes[j]
			v.Bytes, v.Capacity, v.Used = roundToThreeDigits(v.Bytes), roundToThreeDigits(v.Capacity), roundToThreeDigits(v.Used)
		}
		f.Brokers[i].Volumes = volumes
	}
	return f
}

func truncateToSeconds(t *time.Time) *time.Time {
	if t == nil {
		return nil
	}
	return new(t.UTC().Truncate(time.Second))
}

// roundToThreeDigits keeps three significant digits, because sizes change all the time and are used only for estimates. It
// never rounds a valid size up beyond maxCountOrBytes.
func roundToThreeDigits(bytes int64) int64 {
	unit := int64(1)
	for bytes/unit >= 1000 {
		unit *= 10
	}
	digits := bytes / unit
	if bytes%unit*2 >= unit && unit > 1 {
		digits++
	}
	return min(digits*unit, max(bytes, maxCountOrBytes))
}

// Broker returns what is known of a broker.
func (c Cluster) Broker(id int32) (Broker, bool) {
	i := slices.IndexFunc(c.Brokers, func(b Broker) bool { return b.ID == id })
	if i < 0 {
		return Broker{}, false
	}
	return c.Brokers[i], true
}

// IDs returns the set of the broker IDs.
func (c Cluster) IDs() map[int32]bool {
	ids := make(map[int32]bool, len(c.Brokers))
	for _, b := range c.Brokers {
		ids[b.ID] = true
	}
	return ids
}

// Bytes returns the total size of the broker's replicas, and false if the broker did not report its volumes.
func (b Broker) Bytes() (int64, bool) {
	if b.Volumes == nil {
		return 0, false
	}
	var sum int64
	for _, v := range b.Volumes {
		sum = cappedSum(sum, v.Bytes)
	}
	return sum, true
}

// ReplicaCount returns how many replicas the broker holds, according to the cluster's metadata or to the broker's log
// directories, whichever number is higher. Without the metadata, unobserved volumes count too. It returns false
// if neither the metadata nor any volume is known.
func (b Broker) ReplicaCount() (int64, bool) {
	if b.Replicas == nil && b.Volumes == nil {
		return 0, false
	}
	var onVolumes int64
	for _, v := range b.LastKnownVolumes() {
		if v.UnobservedSince == nil || b.Replicas == nil {
			onVolumes = cappedSum(onVolumes, v.Replicas)
		}
	}
	if b.Replicas == nil {
		return onVolumes, true
	}
	return max(onVolumes, *b.Replicas), true
}

// cappedSum returns a+b, capped at maxCountOrBytes, so that sums over a broker's volumes cannot overflow.
func cappedSum(a, b int64) int64 { return min(a+b, maxCountOrBytes) }
