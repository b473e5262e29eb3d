package kafka

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// This file reads the members of consumer groups and the partitions that are assigned to them. Each type of group (classic,
// consumer, share and streams) has its own request.

// firstSubscriptionWithRack is the first version of a consumer's subscription that includes its rack. It came with Kafka 3.4
// (KIP-881). An older consumer may have a rack, and fetch from followers, without reporting the rack.
const firstSubscriptionWithRack = 3

// readClassicAssignments reads the members of groups that use the classic rebalance protocol, and their assigned partitions.
func readClassicAssignments(ctx context.Context, requestor sender, names []string) (map[string]observed.Group, error) {
	req := kmsg.NewPtrDescribeGroupsRequest()
	req.Groups = names
	resp, err := req.RequestWith(ctx, requestor)
	if err != nil {
		return nil, err
	}
	out := make(map[string]observed.Group, len(names))
	for _, g := range resp.Groups {
		group := observed.Group{Err: groupError(g.Group, g.ErrorCode)}
		for _, m := range g.Members {
			var subscription kmsg.ConsumerMemberMetadata
			if subscription.ReadFrom(m.ProtocolMetadata) != nil {
				subscription = kmsg.ConsumerMemberMetadata{}
			}
			member := newMember(m.ClientID, m.ClientHost, subscription.Rack)
			member.RackUnknown = subscription.Version < firstSubscriptionWithRack
			member.Assigned = decodeClassicAssignment(m.MemberAssignment)
			group.Members = append(group.Members, member)
		}
		out[g.Group] = group
	}
	return out, nil
}

// decodeClassicAssignment decodes the partitions in a member's ConsumerProtocolAssignment. It reads only the leading fields,
// which all versions of that format share. The bytes come from a client and Kafka has not checked them, so malformed input
// yields nil. The assignment is empty while the group rebalances.
func decodeClassicAssignment(encoded []byte) (out []observed.TopicPartition) {
	r := kbin.Reader{Src: encoded}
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

// readConsumerAssignments reads the members and assignments of groups that use the consumer protocol of KIP-848.
func readConsumerAssignments(ctx context.Context, requestor sender, names []string) (map[string]observed.Group, error) {
	req := kmsg.NewPtrConsumerGroupDescribeRequest()
	req.Groups = names
	resp, err := req.RequestWith(ctx, requestor)
	if err != nil {
		return nil, err
	}
	out := make(map[string]observed.Group, len(names))
	for _, g := range resp.Groups {
		group := observed.Group{Err: groupError(g.Group, g.ErrorCode)}
		for _, m := range g.Members {
			member := newMember(m.ClientID, m.ClientHost, m.RackID)
			for _, t := range m.Assignment.TopicPartitions {
				member.Assigned = appendPartitions(member.Assigned, t.Topic, t.Partitions)
			}
			group.Members = append(group.Members, member)
		}
		out[g.Group] = group
	}
	return out, nil
}

// readShareAssignments reads the members and assignments of share groups (KIP-932), in which several members may share a
// partition.
func readShareAssignments(ctx context.Context, requestor sender, names []string) (map[string]observed.Group, error) {
	req := kmsg.NewPtrShareGroupDescribeRequest()
	req.GroupIDs = names
	resp, err := req.RequestWith(ctx, requestor)
	if err != nil {
		return nil, err
	}
	out := make(map[string]observed.Group, len(names))
	for _, g := range resp.Groups {
		group := observed.Group{Err: groupError(g.GroupID, g.ErrorCode)}
		for _, m := range g.Members {
			member := newMember(m.ClientID, m.ClientHost, nil) // no rack: a share consumer always fetches from leaders
			for _, t := range m.Assignment.TopicPartitions {
				member.Assigned = appendPartitions(member.Assigned, t.Topic, t.Partitions)
			}
			group.Members = append(group.Members, member)
		}
		out[g.GroupID] = group
	}
	return out, nil
}

// readStreamsAssignments reads the members of Kafka Streams groups (KIP-1071), and derives their partitions from their tasks. An
// active task reads one partition of each source topic of its subtopology, and a standby or warm-up task reads one partition
// of each changelog topic.
func readStreamsAssignments(ctx context.Context, requestor sender, names []string) (map[string]observed.Group, error) {
	req := kmsg.NewPtrStreamsGroupDescribeRequest()
	req.Groups = names
	resp, err := req.RequestWith(ctx, requestor)
	if err != nil {
		return nil, err
	}
	out := make(map[string]observed.Group, len(names))
	for _, g := range resp.Groups {
		sources, changelogs := map[string][]string{}, map[string][]string{}
		for _, s := range cmp.Or(g.Topology, &kmsg.StreamsGroupDescribeResponseGroupTopology{}).Subtopologies {
			sources[s.SubtopologyID] = append(topicNamesOf(s.RepartitionSourceTopics), s.SourceTopics...)
			changelogs[s.SubtopologyID] = topicNamesOf(s.StateChangelogTopics)
		}
		group := observed.Group{Err: groupError(g.Group, g.ErrorCode)}
		for _, m := range g.Members {
			member, tasks := newMember(m.ClientID, m.ClientHost, m.RackID), m.Assignment
			member.Assigned = slices.Concat(taskInputs(tasks.ActiveTasks, sources),
				taskInputs(tasks.StandbyTasks, changelogs), taskInputs(tasks.WarmupTasks, changelogs))
			group.Members = append(group.Members, member)
		}
		out[g.Group] = group
	}
	return out, nil
}

func topicNamesOf(topics []kmsg.TopicInfo) (names []string) {
	for _, t := range topics {
		names = append(names, t.Topic)
	}
	return names
}

// maxTaskInputs limits the partitions that taskInputs returns. A response lists topics and partition numbers separately, so
// their combinations can take far more memory than the response itself.
const maxTaskInputs = 100_000

// taskInputs returns the partitions that Kafka Streams tasks read. topicsBySubtopology has the input topics by subtopology
// ID.
func taskInputs(tasks []kmsg.TaskIDs, topicsBySubtopology map[string][]string) (inputs []observed.TopicPartition) {
	for _, t := range tasks {
		for _, topic := range topicsBySubtopology[t.SubtopologyID] {
			if len(inputs) < maxTaskInputs {
				inputs = appendPartitions(inputs, topic, t.Partitions)
			}
		}
	}
	return inputs
}

// newMember returns a member without assignments. It removes the leading slash from the host, which Java writes as
// "/10.0.0.1".
func newMember(clientID, host string, rack *string) observed.Member {
	return observed.Member{ClientID: clientID, Host: strings.TrimPrefix(host, "/"), Rack: *cmp.Or(rack, new(""))}
}

func appendPartitions(partitions []observed.TopicPartition, topic string, ids []int32) []observed.TopicPartition {
	for _, id := range ids {
		partitions = append(partitions, observed.TopicPartition{Topic: topic, Partition: id})
	}
	return partitions
}
