package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Partitions reads the partitions of all topics, internal ones included, with one
// Metadata request to any broker, and the reassignments in flight, with one
// ListPartitionReassignments request that goes to the active controller. They are
// sorted by topic and ID. Kafka silently leaves out topics that the operator's principal
// may not describe: it needs DESCRIBE on all of them.
//
// The broker's metadata may be outdated. For a reassignment in flight the replicas are
// those that the controller reports.
func (c *Client) Partitions(ctx context.Context) ([]observed.Partition, error) {
	ctx, cancel := c.bound(ctx)
	defer cancel()
	shown, err := c.allPartitions(ctx)
	if err != nil {
		return nil, fmt.Errorf("read all partitions: %w", err)
	}
	moving, err := c.reassignments(ctx)
	if err != nil {
		return nil, err
	}
	return merge(shown, moving), nil
}

// ListedPartitions is like Partitions, but does not read the reassignments, so it needs no ACL on the cluster resource.
func (c *Client) ListedPartitions(ctx context.Context) ([]observed.Partition, error) {
	ctx, cancel := c.bound(ctx)
	defer cancel()
	return c.allPartitions(ctx)
}

func (c *Client) allTopics(ctx context.Context) (*kmsg.MetadataResponse, error) {
	req := kmsg.NewPtrMetadataRequest()
	req.AllowAutoTopicCreation = false
	req.Topics = nil // all
	resp, err := req.RequestWith(ctx, c.toAny())
	switch {
	case err != nil:
		return nil, err
	case resp.ErrorCode != 0:
		return nil, kafkaError(answer{code: resp.ErrorCode})
	case c.allowKafka3:
		return resp, checkKafka3(resp)
	}
	return resp, nil
}

func (c *Client) allPartitions(ctx context.Context) ([]observed.Partition, error) {
	op := operation{verb: "describe", needs: "DESCRIBE on the topic"}
	resp, err := c.allTopics(ctx)
	if err != nil {
		return nil, err
	}
	number, ids := 0, 0
	for i := range resp.Topics {
		if resp.Topics[i].Topic == nil {
			return nil, fmt.Errorf("%w: a topic has no name", ErrNotAnswered)
		}
		number += len(resp.Topics[i].Partitions)
		for j := range resp.Topics[i].Partitions {
			ids += len(resp.Topics[i].Partitions[j].Replicas) + len(resp.Topics[i].Partitions[j].ISR)
		}
	}
	// Sort the topics here, and the partitions within each topic below. That is a tenth of the work of sorting all partitions
	// at once, and the sort in merge then has nothing left to do.
	slices.SortFunc(resp.Topics, func(a, b kmsg.MetadataResponseTopic) int { return cmp.Compare(*a.Topic, *b.Topic) })
	out, all := make([]observed.Partition, 0, number), make(pool, 0, ids)
	for i := range resp.Topics {
		t := &resp.Topics[i]
		// Skipping a topic that cannot be read is unsafe: its replicas could be lost when a broker is removed.
		if err := op.topicError(*t.Topic, answer{code: t.ErrorCode}); err != nil {
			return nil, err
		}
		slices.SortFunc(t.Partitions, func(a, b kmsg.MetadataResponseTopicPartition) int { return cmp.Compare(a.Partition, b.Partition) })
		id := topicID(t.TopicID)
		// The error code of a partition is ignored. It means only that a replica is offline, or that the partition has no
		// leader, which Leader shows anyway.
		for j := range t.Partitions {
			p := &t.Partitions[j]
			out = append(out, observed.Partition{
				Topic: *t.Topic, TopicID: id, ID: p.Partition, Leader: p.Leader, Replicas: all.copy(p.Replicas), InSync: all.copy(p.ISR),
			})
		}
	}
	return out, nil
}

// pool copies many short lists into one allocation.
type pool []int32

func (p *pool) copy(ids []int32) []int32 {
	start := len(*p)
	*p = append(*p, ids...)
	return (*p)[start:len(*p):len(*p)]
}

// Reassignments lists the ongoing reassignments of the given topics with one ListPartitionReassignments request. The active
// controller answers, so the result reflects all earlier writes. The result has only the partitions that are being reassigned,
// sorted by ID, without leader and ISR. A partition's target assignment is Replicas without Removing, because added replicas
// are in Replicas from the start (KIP-455).
//
// It asks for all reassignments of the cluster, because a request for a topic would have to name all of its partitions. If
// topics is empty, nothing is sent.
func (c *Client) Reassignments(ctx context.Context, topics []string) (map[string][]observed.Partition, error) {
	out := map[string][]observed.Partition{}
	if len(topics) == 0 {
		return out, nil
	}
	ctx, cancel := c.bound(ctx)
	defer cancel()
	moving, err := c.reassignments(ctx)
	if err != nil {
		return nil, err
	}
	asked := make(map[string]bool, len(topics))
	for _, topic := range topics {
		asked[topic] = true
	}
	for _, p := range moving {
		if asked[p.Topic] {
			out[p.Topic] = append(out[p.Topic], p)
		}
	}
	for _, partitions := range out {
		observed.SortPartitions(partitions)
	}
	return out, nil
}

// reassignments returns all partitions that are being reassigned, without their leaders and ISRs.
func (c *Client) reassignments(ctx context.Context) ([]observed.Partition, error) {
	const subject = "the reassignments in flight"
	op := operation{verb: "list", needs: "DESCRIBE on the cluster"}
	// Ignore any broker that the context pins reads to (observed.WithSource). The controller's answer is the same through
	// every broker, and the pinned broker may have just lost its connection to the controllers.
	resp, err := fromAny(observed.WithoutSource(ctx), c, func(ctx context.Context, to sender) (*kmsg.ListPartitionReassignmentsResponse, error) {
		req := kmsg.NewPtrListPartitionReassignmentsRequest()
		req.TimeoutMillis = c.requestMillis()
		req.Topics = nil // all
		to.to = controllerNext{c: c, anyBroker: to.to}
		return req.RequestWith(ctx, to)
	})
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", op.verb, subject, err)
	}
	if err := op.errorOf(subject, answer{code: resp.ErrorCode, message: resp.ErrorMessage}); err != nil {
		return nil, err
	}
	var out []observed.Partition
	for i := range resp.Topics {
		t := &resp.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			out = append(out, observed.Partition{
				Topic: t.Topic, ID: p.Partition, Leader: -1, Replicas: p.Replicas, Adding: p.AddingReplicas, Removing: p.RemovingReplicas,
			})
		}
	}
	return out, nil
}

// merge adds the reassignments in flight (moving) to the partitions from a broker's metadata (shown), and sorts the result. A
// moving partition that the metadata lacks, for example because it is new or was just deleted, is added as Unlisted, so that
// its brokers are not mistaken for empty.
func merge(shown, moving []observed.Partition) []observed.Partition {
	observed.SortPartitions(shown)
	sorted := len(shown)
	for _, m := range moving {
		i, ok := observed.SearchPartition(shown[:sorted], m.Key())
		if !ok {
			m.Unlisted = true
			shown = append(shown, m)
			continue
		}
		shown[i].Replicas, shown[i].Adding, shown[i].Removing = m.Replicas, m.Adding, m.Removing
	}
	if len(shown) > sorted {
		observed.SortPartitions(shown)
	}
	return shown
}

// TopicPartitions is like Partitions, but reads only the given topics. It sends one Metadata request to any broker, then one
// ListPartitionReassignments request that goes to the active controller. A topic that does not exist, as far as the broker
// knows, is not in the answer; one that could not be read is Unknown. Without topics nothing is sent.
func (c *Client) TopicPartitions(ctx context.Context, topics []string) (map[string]observed.Value[observed.Topic], error) {
	op := operation{verb: "describe", needs: "DESCRIBE on the topic"}
	shown, err := batch[string, observed.Value[observed.Topic]]{
		op:   op,
		name: itself[string],
		send: func(ctx context.Context, names []string) (map[string]observed.Value[observed.Topic], error) {
			return c.topicPartitions(ctx, op, names)
		},
		failure: observed.Unknown[observed.Topic],
		problem: observed.Value[observed.Topic].Err,
	}.run(ctx, c, distinct(topics, itself[string]))
	if err != nil {
		return nil, fmt.Errorf("read the partitions of %d topics: %w", len(topics), err)
	}
	maps.DeleteFunc(shown, func(_ string, t observed.Value[observed.Topic]) bool { return errors.Is(t.Err(), ErrUnknownTopic) })
	moving, err := c.Reassignments(ctx, slices.Sorted(maps.Keys(shown)))
	if err != nil {
		return nil, fmt.Errorf("read the partitions of %d topics: %w", len(topics), err)
	}
	for name, partitions := range moving {
		if topic, ok := shown[name].Get(); ok {
			topic.Partitions = merge(topic.Partitions, partitions)
			shown[name] = observed.Known(topic)
		}
	}
	return shown, nil
}

func (c *Client) topicPartitions(ctx context.Context, op operation, names []string) (map[string]observed.Value[observed.Topic], error) {
	out := make(map[string]observed.Value[observed.Topic], len(names))
	err := c.eachTopic(ctx, op, names, func(name string, t *kmsg.MetadataResponseTopic, err error) {
		if err != nil {
			out[name] = observed.Unknown[observed.Topic](err)
			return
		}
		id := topicID(t.TopicID)
		topic := observed.Topic{ID: id, Partitions: make([]observed.Partition, len(t.Partitions))}
		for i := range t.Partitions {
			p := &t.Partitions[i]
			topic.Partitions[i] = observed.Partition{Topic: name, TopicID: id, ID: p.Partition, Leader: p.Leader, Replicas: p.Replicas, InSync: p.ISR}
		}
		observed.SortPartitions(topic.Partitions)
		out[name] = observed.Known(topic)
	})
	return out, err
}
