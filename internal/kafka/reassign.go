package kafka

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// assignment is the target assignment of a partition. Nil replicas cancel the partition's reassignment.
type assignment struct {
	observed.TopicPartition
	replicas []int32
}

// Reassign starts reassignments. replicas has the target assignments by topic and partition. Success means that the
// reassignment has begun, or that nothing has to change; Reassignments returns the ongoing reassignments. A new reassignment
// of a partition replaces an ongoing one.
//
// Reassign sends as few AlterPartitionReassignments requests as Kafka's limit on metadata records allows. Each partition
// takes at most one record (alterPartitionReassignments in Kafka's ReplicationControlManager).
//
// The result has an entry for every partition, and each partition succeeds or fails alone. An invalid assignment gets
// ErrInvalidReplicaAssignment. An empty or nil list of replicas is sent as an empty assignment, which Kafka refuses, so
// Reassign never cancels a reassignment by accident.
func (c *Client) Reassign(ctx context.Context, replicas map[string]map[int32][]int32) (map[string]map[int32]error, error) {
	return c.startReassignments(ctx, replicas, true)
}

// Reorder is like Reassign, for assignments that only change the order of the replicas. It sets a flag that forbids a change
// of the replication factor (KIP-860), because in a mere reordering such a change can only come from stale metadata. From
// Kafka 4.1 on, the controller then refuses an assignment with a different number of replicas, with
// ErrInvalidReplicationFactor. Older versions do not support the flag, and accept the assignment.
func (c *Client) Reorder(ctx context.Context, replicas map[string]map[int32][]int32) (map[string]map[int32]error, error) {
	return c.startReassignments(ctx, replicas, false)
}

func (c *Client) startReassignments(
	ctx context.Context, replicas map[string]map[int32][]int32, allowFactorChange bool,
) (map[string]map[int32]error, error) {
	op := operation{verb: "reassign", noun: "partition", requiredACL: "ALTER on the cluster"}
	var items []assignment
	for topic, byPartition := range replicas {
		for partition, target := range byPartition {
			// Copy into a non-nil slice, because nil would cancel the ongoing reassignment.
			items = append(items, assignment{observed.TopicPartition{Topic: topic, Partition: partition}, append([]int32{}, target...)})
		}
	}
	answers, err := c.reassignInBatches(ctx, op, items, allowFactorChange)
	if err != nil {
		return nil, fmt.Errorf("reassign %d partitions: %w", len(items), err)
	}
	out := make(map[string]map[int32]error, len(replicas))
	for p, answer := range answers {
		if out[p.Topic] == nil {
			out[p.Topic] = make(map[int32]error, len(replicas[p.Topic]))
		}
		out[p.Topic][p.Partition] = answer
	}
	return out, nil
}

// CancelReassignments cancels ongoing reassignments, with as few AlterPartitionReassignments requests as possible. Each
// partition immediately gets its original replicas back, but the replicas that were being removed come last in the list.
//
// If none of the original replicas is in sync, Kafka refuses the cancellation with ErrInvalidReplicaAssignment
// (cancelPartitionReassignment in its ReplicationControlManager). There are two exceptions:
//   - If unclean.leader.election.enable is on for the topic, Kafka cancels the reassignment, and records are lost.
//   - With ZooKeeper, a cancellation is never refused (KafkaController.maybeBuildReassignment).
//
// The result has an entry for every partition, and each partition succeeds or fails alone. It is no error if a partition is
// not being reassigned.
func (c *Client) CancelReassignments(ctx context.Context, partitions []observed.TopicPartition) (map[observed.TopicPartition]error, error) {
	op := operation{verb: "cancel the reassignment of", noun: "partition", requiredACL: "ALTER on the cluster"}
	items := make([]assignment, len(partitions))
	for i, p := range partitions {
		items[i].TopicPartition = p
	}
	answers, err := c.reassignInBatches(ctx, op, items, true)
	if err != nil {
		return nil, fmt.Errorf("cancel the reassignments of %d partitions: %w", len(items), err)
	}
	return answers, nil
}

func (c *Client) reassignInBatches(
	ctx context.Context, op operation, items []assignment, allowFactorChange bool,
) (map[observed.TopicPartition]error, error) {
	return partitionBatch[assignment]{
		op:          op,
		partitionOf: func(a assignment) observed.TopicPartition { return a.TopicPartition },
		send: func(ctx context.Context, items []assignment) (map[string]error, error) {
			return c.sendReassignments(ctx, op, items, allowFactorChange)
		},
	}.run(ctx, c, items)
}

func (c *Client) sendReassignments(
	ctx context.Context, op operation, items []assignment, allowFactorChange bool,
) (map[string]error, error) {
	req := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	req.TimeoutMillis = c.requestTimeoutMillis()
	req.AllowReplicationFactorChange = allowFactorChange
	for _, item := range items {
		if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != item.Topic {
			topic := kmsg.NewAlterPartitionAssignmentsRequestTopic()
			topic.Topic = item.Topic
			req.Topics = append(req.Topics, topic)
		}
		topic := &req.Topics[len(req.Topics)-1]
		p := kmsg.NewAlterPartitionAssignmentsRequestTopicPartition()
		p.Partition, p.Replicas = item.Partition, item.replicas
		topic.Partitions = append(topic.Partitions, p)
	}
	resp, err := req.RequestWith(ctx, c.toAnyThenController())
	if err != nil {
		return nil, err
	}
	if err := op.errorOf("partitions", status{
		code: resp.ErrorCode, message: resp.ErrorMessage, throttleMillis: resp.ThrottleMillis,
	}); err != nil {
		return nil, err
	}
	out := make(map[string]error, len(items))
	for i := range resp.Topics {
		t := &resp.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			if p.ErrorCode == kerr.NoReassignmentInProgress.Code { // only for a cancellation
				p.ErrorCode = 0
			}
			name := partitionName(t.Topic, p.Partition)
			out[name] = op.itemError(name, status{code: p.ErrorCode, message: p.ErrorMessage, throttleMillis: resp.ThrottleMillis})
		}
	}
	return out, nil
}

// preferredElection is ElectionType.PREFERRED of Kafka. Such an election never loses records.
const preferredElection = 0

// ElectLeaders elects the preferred leaders of partitions, which are their first replicas,
// with as few ElectLeaders requests as possible.
//
// The result has an entry for every partition, and each partition succeeds or fails alone. It is no error if the preferred
// leader already leads. If the preferred leader is not in sync, the leader does not change, and IsRetriable is true for the
// partition's error.
func (c *Client) ElectLeaders(ctx context.Context, partitions []observed.TopicPartition) (map[observed.TopicPartition]error, error) {
	op := operation{verb: "elect the preferred leader of", noun: "partition", requiredACL: "ALTER on the cluster"}
	answers, err := partitionBatch[observed.TopicPartition]{
		op:          op,
		partitionOf: identity[observed.TopicPartition],
		send: func(ctx context.Context, partitions []observed.TopicPartition) (map[string]error, error) {
			return c.electLeaders(ctx, op, partitions)
		},
	}.run(ctx, c, partitions)
	if err != nil {
		return nil, fmt.Errorf("elect the preferred leaders of %d partitions: %w", len(partitions), err)
	}
	return answers, nil
}

func (c *Client) electLeaders(ctx context.Context, op operation, partitions []observed.TopicPartition) (map[string]error, error) {
	req := kmsg.NewPtrElectLeadersRequest()
	req.ElectionType, req.TimeoutMillis = preferredElection, c.requestTimeoutMillis()
	for topic, ids := range byTopic(partitions) {
		t := kmsg.NewElectLeadersRequestTopic()
		t.Topic, t.Partitions = topic, ids
		req.Topics = append(req.Topics, t)
	}
	resp, err := req.RequestWith(ctx, c.toAnyThenController())
	if err != nil {
		return nil, err
	}
	if err := op.errorOf("partitions", status{code: resp.ErrorCode, throttleMillis: resp.ThrottleMillis}); err != nil {
		return nil, err
	}
	out := make(map[string]error, len(partitions))
	for i := range resp.Topics {
		t := &resp.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			switch p.ErrorCode {
			case kerr.ElectionNotNeeded.Code:
				p.ErrorCode = 0
			case kerr.InvalidTopicException.Code: // with ZooKeeper, while the topic is being deleted
				p.ErrorCode = kerr.UnknownTopicOrPartition.Code
			}
			name := partitionName(t.Topic, p.Partition)
			out[name] = op.itemError(name, status{code: p.ErrorCode, message: p.ErrorMessage, throttleMillis: resp.ThrottleMillis})
		}
	}
	return out, nil
}
