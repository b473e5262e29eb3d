package kafka

import (
	"context"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

func classicAssignments(ctx context.Context, to sender, names []string) (map[string]observed.Group, error) {
	req := kmsg.NewPtrDescribeGroupsRequest()
	req.Groups = names
	resp, err := req.RequestWith(ctx, to)
	if err != nil {
		return nil, err
	}
	out := make(map[string]observed.Group, len(names))
	for _, g := range resp.Groups {
		group := observed.Group{Err: groupError(g.Group, g.ErrorCode)}
		for _, m := range g.Members {
			group.Assigned = append(group.Assigned, classicAssignment(m.MemberAssignment)...)
		}
		out[g.Group] = group
	}
	return out, nil
}

// classicAssignment reads the start of a ConsumerProtocolAssignment, which all its versions share. A client wrote it,
// and Kafka has not checked it. It is empty while the group rebalances.
func classicAssignment(written []byte) (out []observed.TopicPartition) {
	r := kbin.Reader{Src: written}
	r.Int16() // the version
	for topics := r.ArrayLen(); topics > 0 && r.Ok(); topics-- {
		topic := r.String()
		for n := r.ArrayLen(); n > 0 && r.Ok(); n-- {
			out = append(out, observed.TopicPartition{Topic: topic, Partition: r.Int32()})
		}
	}
	if !r.Ok() {
		return nil
	}
	return out
}

// consumerAssignments is for the consumer protocol of KIP-848.
func consumerAssignments(ctx context.Context, to sender, names []string) (map[string]observed.Group, error) {
	req := kmsg.NewPtrConsumerGroupDescribeRequest()
	req.Groups = names
	resp, err := req.RequestWith(ctx, to)
	if err != nil {
		return nil, err
	}
	out := make(map[string]observed.Group, len(names))
	for _, g := range resp.Groups {
		group := observed.Group{Err: groupError(g.Group, g.ErrorCode)}
		for _, m := range g.Members {
			for _, t := range m.Assignment.TopicPartitions {
				group.Assigned = appendPartitions(group.Assigned, t.Topic, t.Partitions)
			}
		}
		out[g.Group] = group
	}
	return out, nil
}

// shareAssignments is for the share groups of KIP-932, in which several members may have a partition.
func shareAssignments(ctx context.Context, to sender, names []string) (map[string]observed.Group, error) {
	req := kmsg.NewPtrShareGroupDescribeRequest()
	req.GroupIDs = names
	resp, err := req.RequestWith(ctx, to)
	if err != nil {
		return nil, err
	}
	out := make(map[string]observed.Group, len(names))
	for _, g := range resp.Groups {
		group := observed.Group{Err: groupError(g.GroupID, g.ErrorCode)}
		for _, m := range g.Members {
			for _, t := range m.Assignment.TopicPartitions {
				group.Assigned = appendPartitions(group.Assigned, t.Topic, t.Partitions)
			}
		}
		out[g.GroupID] = group
	}
	return out, nil
}

func appendPartitions(to []observed.TopicPartition, topic string, ids []int32) []observed.TopicPartition {
	for _, id := range ids {
		to = append(to, observed.TopicPartition{Topic: topic, Partition: id})
	}
	return to
}
