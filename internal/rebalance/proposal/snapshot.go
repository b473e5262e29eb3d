package proposal

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Snapshot is the observed state of a cluster that a rebalance is planned from.
type Snapshot struct {
	// At is when the observation began.
	At time.Time `json:"at"`
	// ClusterID is Kafka's own ID of the cluster.
	ClusterID string `json:"clusterID"`
	// MetadataVersion is the finalized metadata.version, such as "4.3-IV0". It is empty with ZooKeeper.
	MetadataVersion string `json:"metadataVersion"`
	// ListsOnlyRunningBrokers reports that Kafka does not list stopped brokers, which is the case before 4.0. Stopped brokers that hold
	// replicas are still included in Brokers, but their racks are unknown.
	ListsOnlyRunningBrokers bool `json:"onlyRunning,omitempty"`
	// Brokers are the registered brokers, sorted by ID.
	Brokers []BrokerSnapshot `json:"brokers"`
	// Partitions are the partitions of all topics, sorted by topic and ID.
	Partitions []PartitionSnapshot `json:"partitions,omitempty"`
	// Throttles are the replication throttles that are set.
	Throttles Throttles `json:"throttles"`
	// Traffic describes the measurement that the partitions' BytesIn and BytesOut come from. It is nil if nothing was
	// measured. The partitions may still have rates then, if a user has added them to a snapshot file, and plans use these
	// rates too.
	Traffic *Measured `json:"traffic,omitempty"`
	// HasPartitionCount reports that the snapshot was read from a file whose first line has "partitionCount". ReadSnapshot has checked
	// that count, so the file has not lost a partition.
	HasPartitionCount bool `json:"-"`
}

// BrokerSnapshot is a registered broker.
type BrokerSnapshot struct {
	ID   int32  `json:"id"`
	Rack string `json:"rack,omitempty"`
	// Fenced brokers are stopped, starting or cut off.
	Fenced bool `json:"fenced,omitempty"`
	// Cordoned and Excluded brokers get no new replicas. Cordoned means that the broker itself reports a cordon in Kafka.
	// Excluded means that the caller listed the broker in ObserveOptions.Excluded.
	Cordoned bool `json:"cordoned,omitempty"`
	Excluded bool `json:"excluded,omitempty"`
	// CordonReason explains the cordon or the exclusion, and CordonRemedy says how to end it. Both may be empty.
	CordonReason string `json:"why,omitempty"`
	CordonRemedy string `json:"remedy,omitempty"`
	// Demoted brokers keep their replicas, and get no leadership.
	Demoted bool `json:"demoted,omitempty"`
	// DiskReadError says why the broker's disks could not be read, and is empty if they could. A broker whose disks could not be
	// read gets no replicas.
	DiskReadError string `json:"unread,omitempty"`
	// LogDirs are the broker's log directories, sorted by path. The list is empty if the broker did not answer.
	LogDirs []LogDir `json:"logDirs,omitempty"`
}

// LogDir is a log directory of a broker.
type LogDir struct {
	Path string `json:"path"`
	// Total is the size of the directory's file system, and Usable is its free space, in bytes. Each is -1 if it is
	// unknown.
	Total  int64 `json:"total"`
	Usable int64 `json:"usable"`
	// Cordoned directories take no new replicas.
	Cordoned bool `json:"cordoned,omitempty"`
	// Offline directories cannot be used, and nothing else is known of them.
	Offline bool `json:"offline,omitempty"`
}

// PartitionSnapshot is a partition of a topic.
type PartitionSnapshot struct {
	Topic   string `json:"topic"`
	TopicID string `json:"topicID,omitempty"`
	ID      int32  `json:"id"`
	// Replicas is the current assignment, with the preferred leader first. During a reassignment, it includes the
	// replicas that are being added and removed.
	Replicas []int32 `json:"replicas"`
	// Leader is the ID of the current leader, or -1 if the partition has no leader.
	Leader int32 `json:"leader"`
	// Bytes is the size of the leader's log, or of the largest log if the leader did not answer. It is -1 if no replica
	// answered.
	Bytes int64 `json:"bytes"`
	// BytesIn is the traffic from producers and BytesOut the traffic to consumers, in bytes per second.
	BytesIn  float64 `json:"bytesIn,omitempty"`
	BytesOut float64 `json:"bytesOut,omitempty"`
	// Adding and Removing are replicas that a reassignment in flight adds and removes.
	Adding   []int32 `json:"adding,omitempty"`
	Removing []int32 `json:"removing,omitempty"`
	// OutOfSync are the replicas that are not in the ISR.
	OutOfSync []int32 `json:"outOfSync,omitempty"`
	// LogDirs holds the log directory of each replica, in the order of Replicas. An entry is an index into the LogDirs of
	// the replica's broker, or -1 if the directory is unknown. The list is empty if none of these brokers has several log
	// directories.
	LogDirs []int32 `json:"logDirs,omitempty"`
}

// Unanswered returns the running brokers that could not be asked about their log directories.
func (s *Snapshot) Unanswered() (ids []int32) {
	for i := range s.Brokers {
		if b := &s.Brokers[i]; !b.Fenced && b.DiskReadError != "" {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

// Partition finds a partition. It returns nil if the snapshot does not have it.
func (s *Snapshot) Partition(topic string, id int32) *PartitionSnapshot {
	i, found := slices.BinarySearchFunc(s.Partitions, id, func(p PartitionSnapshot, id int32) int {
		return cmp.Or(strings.Compare(p.Topic, topic), cmp.Compare(p.ID, id))
	})
	if !found {
		return nil
	}
	return &s.Partitions[i]
}

// Reassigning reports whether a reassignment is in flight.
func (p *PartitionSnapshot) Reassigning() bool { return len(p.Adding)+len(p.Removing) > 0 }

// Lags reports whether a broker's replica is missing from the ISR although it should be in it. It returns false for a
// replica that a reassignment is adding or removing.
func (p *PartitionSnapshot) Lags(broker int32) bool {
	return slices.Contains(p.OutOfSync, broker) && !slices.Contains(p.Adding, broker) && !slices.Contains(p.Removing, broker)
}

// Capacity returns the total size and the used bytes of the broker's log directories that are online. known is false if the
// size of any of them is unknown, or if none is online.
func (b *BrokerSnapshot) Capacity() (total, used int64, known bool) {
	for _, d := range b.LogDirs {
		switch {
		case d.Offline:
			continue
		case d.Total <= 0 || d.Usable < 0:
			return 0, 0, false
		}
		total += d.Total
		used += max(0, d.Total-d.Usable)
	}
	return total, used, total > 0
}

// explainNoNewReplicas explains why a broker cannot get replicas. It returns "" if it can.
func (b *BrokerSnapshot) explainNoNewReplicas() string {
	_, _, known := b.Capacity()
	switch {
	case b.Fenced:
		return becauseBrokerIsDown
	case b.DiskReadError != "":
		return becauseDiskReadFailed + b.DiskReadError
	case b.Cordoned || b.Excluded:
		return "it is " + cmp.Or(b.CordonReason, "cordoned")
	case !known:
		return "it does not report the size of its disks"
	}
	return ""
}
