package kafka

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file has a hand-written decoder for Metadata responses, which allocates less memory than the decoder of kmsg,
// franz-go's protocol package. Fields that are not needed are read and discarded.

// topicsRequest is a Metadata request whose response is decoded as a topicsAnswer. op describes the call in error messages.
type topicsRequest struct {
	*kmsg.MetadataRequest
	op operation
}

// lastMetadataVersion is the newest version of Metadata that topicsAnswer can read.
const lastMetadataVersion = 13

// MaxVersion implements kmsg.Request.
func (topicsRequest) MaxVersion() int16 { return lastMetadataVersion }

// ResponseKind implements kmsg.Request.
func (r topicsRequest) ResponseKind() kmsg.Response {
	return &topicsAnswer{
		MetadataResponse: kmsg.MetadataResponse{Version: r.Version},
		op:               r.op, topics: make(map[string]TopicDescription, len(r.Topics)),
	}
}

// topicsAnswer reads a MetadataResponse of Kafka's protocol, but only the fields that a TopicDescription needs. kmsg's own
// decoder would allocate three times as much. That causes more runs of Go's garbage collector, each of which has to scan all
// the topics that the operator holds in memory.
type topicsAnswer struct {
	kmsg.MetadataResponse
	op     operation
	topics map[string]TopicDescription
	// maxReplicaCount is the length of the longest list of replicas.
	maxReplicaCount int
}

// ReadFrom implements kmsg.Response.
func (a *topicsAnswer) ReadFrom(src []byte) error {
	r := &wireReader{Reader: kbin.Reader{Src: src}, flexible: a.IsFlexible()}
	if a.Version >= 3 {
		a.ThrottleMillis = r.Int32()
	}
	a.skipCluster(r)
	for n := r.arrayLen(); n > 0 && r.Ok(); n-- {
		a.readTopic(r)
	}
	if a.Version >= 8 && a.Version <= 10 {
		r.Int32() // the authorized operations
	}
	if a.Version >= 13 {
		a.ErrorCode = r.Int16()
	}
	r.skipTags()
	return r.Complete()
}

// skipCluster reads past the brokers, the cluster ID and the controller ID.
func (a *topicsAnswer) skipCluster(r *wireReader) {
	for n := r.arrayLen(); n > 0 && r.Ok(); n-- {
		r.Int32()       // the ID
		r.stringBytes() // the host
		r.Int32()       // the port
		if a.Version >= 1 {
			r.stringBytes() // the rack
		}
		r.skipTags()
	}
	if a.Version >= 2 {
		r.stringBytes() // the cluster ID
	}
	if a.Version >= 1 {
		r.Int32() // the controller ID
	}
}

func (a *topicsAnswer) readTopic(r *wireReader) {
	code, name := r.Int16(), string(r.stringBytes())
	var d TopicDescription
	if a.Version >= 10 {
		d.ID = formatTopicID(r.Uuid())
	}
	if a.Version >= 1 {
		r.Bool() // whether it is internal
	}
	d.Partitions = a.readPartitions(r)
	if a.Version >= 8 {
		r.Int32() // the authorized operations
	}
	r.skipTags()
	if code != 0 {
		d = TopicDescription{Err: a.op.itemError(name, status{code: code})}
	}
	a.topics[name] = d
}

// minPartitionBytes is the fewest bytes that a partition can take in a response. readPartitions uses it to cap its
// allocation, in case a response states more partitions than it can contain.
const minPartitionBytes = 13

// readPartitions decodes the partitions of one topic. It ignores a partition's error code, such as for a missing leader,
// because the list of replicas is valid anyway.
func (a *topicsAnswer) readPartitions(r *wireReader) []Partition {
	n := r.arrayLen()
	partitions := make([]Partition, 0, min(max(0, int(n)), len(r.Src)/minPartitionBytes))
	for ; n > 0 && r.Ok(); n-- {
		r.Int16() // the error
		p := Partition{ID: r.Int32()}
		r.Int32() // the leader
		if a.Version >= 7 {
			r.Int32() // the leader epoch
		}
		p.Replicas = r.int32Array()
		r.skipInt32Array() // the replicas in sync
		if a.Version >= 5 {
			r.skipInt32Array() // the offline replicas
		}
		r.skipTags()
		partitions, a.maxReplicaCount = append(partitions, p), max(a.maxReplicaCount, len(p.Replicas))
	}
	slices.SortFunc(partitions, func(a, b Partition) int { return cmp.Compare(a.ID, b.ID) })
	return partitions
}
