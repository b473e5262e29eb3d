package observed

import (
	"context"
	"errors"
	"iter"
	"slices"
)

// This file has the types from which Sluice learns how topics are used: consumer groups with their members and committed
// offsets, and the topic configs that affect how records are stored.

// ListedGroup is a consumer group as its coordinator lists it, without members and offsets.
type ListedGroup struct {
	Name string
	// Type is classic, consumer, share or streams.
	Type       string
	HasMembers bool
	// ShareOffsetsRequested is set by a caller of DescribeGroups that needs the start offsets of a share group. They are optional
	// because the coordinator has to fetch them from other brokers.
	ShareOffsetsRequested bool
}

// MaxGroupsPerRequest is how many groups to describe in one request. It bounds the size of the response, which has all their members
// and committed offsets.
const MaxGroupsPerRequest = 250

// Member is a consumer in a group.
type Member struct {
	ClientID, Host string
	// Rack is the consumer's client.rack, if the consumer reports one. RackUnknown is set if the consumer's protocol is too
	// old to report a rack.
	Rack        string
	RackUnknown bool
	Assigned    []TopicPartition
}

// Group is a group of consumers, as its coordinator shows it.
type Group struct {
	Name string
	// Assigned are the partitions that are assigned to the group's members, sorted.
	Assigned []TopicPartition
	Members  []Member
	// Commits are sorted by partition. For a share group, they are the start offsets, which are read only if
	// ListedGroup.ShareOffsetsRequested is set.
	Commits []Commit
	// Err is why assignments or commits are missing.
	Err error
}

// Commit is a group's committed offset for a partition: the offset that the group reads next.
type Commit struct {
	TopicPartition
	Offset int64
}

// UnknownShareOffset is the start offset of a share group that has not fetched from a partition yet, or whose state
// Kafka could not read. Kafka reports both alike (GroupCoordinatorService.computeShareGroupLagAndBuildResponse).
const UnknownShareOffset = -1

// CompactionAndCompression has the settings of a topic that make brokers store its records differently from how they were produced.
type CompactionAndCompression struct {
	// Compacted reports that cleanup.policy has "compact".
	Compacted bool
	// Recompressed reports that compression.type is not "producer".
	Recompressed bool
}

// GroupReader reads the groups that a broker coordinates.
type GroupReader interface {
	ListGroups(ctx context.Context, broker int32) ([]ListedGroup, error)
	DescribeGroups(ctx context.Context, broker int32, listed []ListedGroup) []Group
}

// EachGroup describes groups in batches, so that their committed offsets are never all in memory. If every group of a batch
// fails, and not for lack of permission, the broker is assumed to be failing. The remaining groups then get the same error
// without a request, instead of each batch waiting for a timeout.
func EachGroup(ctx context.Context, r GroupReader, broker int32, listed []ListedGroup) iter.Seq[Group] {
	return func(yield func(Group) bool) {
		var brokerErr error
		for batch := range slices.Chunk(listed, MaxGroupsPerRequest) {
			var groups []Group
			if brokerErr == nil {
				groups = r.DescribeGroups(ctx, broker, batch)
			}
			for _, l := range batch[len(groups):] {
				groups = append(groups, Group{Name: l.Name, Err: brokerErr})
			}
			if !slices.ContainsFunc(groups, func(g Group) bool { return g.Err == nil || errors.Is(g.Err, ErrAuthorization) }) {
				brokerErr = groups[0].Err
			}
			for _, g := range groups {
				if !yield(g) {
					return
				}
			}
		}
	}
}
