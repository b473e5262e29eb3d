// Package observed holds snapshots of a Kafka cluster's state, as plain values from which decisions are made. A value that
// could not be observed is marked as unknown, and is never treated as absent.
package observed

import (
	"time"
)

// Cluster is the observed state of a Kafka cluster.
type Cluster struct {
	// At is when the observation began: everything in it is at least as new.
	At time.Time
	// Registration of the brokers.
	Registration Value[Registration]
	// Features that the cluster has finalized.
	Features Value[Features]
	// Partitions of all topics, internal ones included, sorted by topic and ID,
	// with the reassignments in flight.
	Partitions Value[[]Partition]
	// Quorum of the controllers.
	Quorum Value[Quorum]
	// LogDirs by broker, as each reports its own.
	LogDirs map[int32]Value[[]LogDir]
	// Configs by broker, as each reports its own.
	Configs map[int32]Value[Config]
	// Default holds what is set dynamically for all brokers.
	Default Value[Config]
}

// Registration lists the brokers that have registered with the cluster's controllers (DescribeCluster, KIP-919 and KIP-1073 for
// fenced brokers).
type Registration struct {
	// ClusterID is Kafka's own ID of the cluster.
	ClusterID string
	// Brokers ascend by ID, fenced ones included.
	Brokers []Broker
	// OnlyRunning reports that Kafka lists no fenced brokers, as before 4.0: a broker that is missing from Brokers may only
	// be stopped. WithStopped adds such brokers.
	OnlyRunning bool
}

// Broker returns the registration of one broker.
func (r Registration) Broker(id int32) (Broker, bool) {
	for _, b := range r.Brokers {
		if b.ID == id {
			return b, true
		}
	}
	return Broker{}, false
}

// Broker is one registered broker.
type Broker struct {
	// ID of the node.
	ID int32
	// Rack as the broker registered it; empty without one.
	Rack string
	// Fenced brokers lead nothing: they are stopped, starting or cut off.
	Fenced bool
}

// Features are the finalized features that matter here (ApiVersions, KIP-584).
type Features struct {
	// MetadataVersion that is finalized, such as "4.3-IV0", or "level 99" if the name of the
	// level is not known here.
	MetadataVersion string
	// MetadataLevel is its feature level, such as 30.
	MetadataLevel int16
	// EligibleLeaderReplicas reports whether KIP-966's feature is on.
	EligibleLeaderReplicas bool
}

// GuardsReplicationFactor reports whether every node is certain to support AllowReplicationFactorChange, the flag that keeps a
// reassignment from changing the number of replicas (KIP-860). The flag came with Kafka 4.1, and no older node can join a
// cluster whose metadata version is that of 4.1 or newer.
func (f Features) GuardsReplicationFactor() bool {
	const firstLevelOfKafka41 = 26
	return f.MetadataLevel >= firstLevelOfKafka41
}

// Topic is one topic, with the reassignments in flight.
type Topic struct {
	// ID of the topic in the form that Kafka's own tools print.
	ID string
	// Partitions are sorted by ID.
	Partitions []Partition
}

// Partition of a topic.
type Partition struct {
	Topic string
	// TopicID in the form that Kafka's own tools print; empty where it is not known.
	TopicID string
	ID      int32
	// Leader is the leading broker; -1 without one.
	Leader int32
	// Replicas are the brokers that hold the partition, with the preferred leader first. They include the brokers that a
	// reassignment is adding or removing.
	Replicas []int32
	// InSync is the ISR.
	InSync []int32
	// Adding and Removing are those of Replicas that a reassignment in flight
	// adds and removes.
	Adding, Removing []int32
	// Unlisted reports that the metadata did not list the partition, and that it is known only from its reassignment.
	// Its topic is hidden from the user, or was just created or deleted. TopicID, Leader and InSync are unknown.
	Unlisted bool
}

// LogDir is one log directory of a broker (DescribeLogDirs, KIP-1066 for
// Cordoned).
type LogDir struct {
	Path string
	// Replicas is the number of replicas in the directory, including replicas that are still being copied into it.
	Replicas int64
	// Bytes of these replicas.
	Bytes int64
	// Total and Usable bytes of its file system (DescribeLogDirs from version 4 on);
	// -1 where they are not known.
	Total, Usable int64
	// Held are the replicas in the directory, sorted by topic and partition, if the caller asked for the individual replicas.
	Held []Replica
	// Cordoned reports whether the directory takes no new replicas. It is always false below metadata version 4.3-IV0.
	Cordoned bool
	// Offline reports whether the broker cannot use the directory. Only Path is known then.
	Offline bool
}

// TopicPartition names a partition.
type TopicPartition struct {
	Topic     string
	Partition int32
}

// Replica is one replica in a log directory.
type Replica struct {
	TopicPartition
	Bytes int64
	// Lag is the number of records by which a Future replica trails the replica that it will replace. For other replicas it is
	// zero, even during a copy, because Kafka compares them with their own high watermark (ReplicaManager.getLogEndOffsetLag).
	Lag int64
	// Future replicas are being copied from another log directory of the same broker.
	Future bool
}

// ThrottledReplicas are the replicas of one topic whose copying is throttled, each written "partition:broker"; "*" stands for
// all. The fields are the topic configs leader.replication.throttled.replicas and follower.replication.throttled.replicas.
type ThrottledReplicas struct {
	Leaders, Followers []string
}

// ThrottleRates of one broker in bytes a second, as they are set dynamically; nil where
// nothing is set.
type ThrottleRates struct {
	// Leader is leader.replication.throttled.rate, Follower
	// follower.replication.throttled.rate.
	Leader, Follower *int64
	// WithinBroker is replica.alter.log.dirs.io.max.bytes.per.second.
	WithinBroker *int64
}
