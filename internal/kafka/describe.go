package kafka

import (
	"context"
	"encoding/base64"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// TopicDescription describes one topic.
type TopicDescription struct {
	// ID is the topic's ID in the URL-safe base64 form that Kafka's own tools
	// print; empty if Err is set.
	ID string
	// Partitions are sorted by ID.
	Partitions []Partition
	// Err is why the topic could not be described; ErrUnknownTopic if it does not
	// exist.
	Err error
}

// Partition is one partition of a topic.
type Partition struct {
	// ID counts from 0.
	ID int32
	// Replicas are the IDs of the brokers that hold the partition, the preferred leader first.
	Replicas []int32
}

// DescribeTopics reads the partitions and replicas of topics with one Metadata request to
// any broker, whose metadata may be outdated, even for changes made with this client.
func (c *Client) DescribeTopics(ctx context.Context, names []string) (map[string]TopicDescription, error) {
	op := operation{verb: "describe", requiredACL: "DESCRIBE on the topic"}
	return batch[string, TopicDescription]{
		op:   op,
		name: identity[string],
		send: func(ctx context.Context, names []string) (map[string]TopicDescription, error) {
			return c.describeTopics(ctx, op, names)
		},
		answerFromError: func(err error) TopicDescription { return TopicDescription{Err: err} },
		errorFromAnswer: func(d TopicDescription) error { return d.Err },
	}.run(ctx, c, distinct(names, identity[string]))
}

func (c *Client) describeTopics(ctx context.Context, op operation, names []string) (map[string]TopicDescription, error) {
	resp, err := c.anyBrokerSender().Request(ctx, topicsRequest{newMetadataRequest(names), op})
	if err != nil {
		return nil, err
	}
	a := resp.(*topicsAnswer)
	if a.ErrorCode != 0 {
		return nil, kafkaError(status{code: a.ErrorCode})
	}
	return a.topics, nil
}

// newMetadataRequest returns a Metadata request for the named topics.
func newMetadataRequest(names []string) *kmsg.MetadataRequest {
	req := kmsg.NewPtrMetadataRequest()
	// Describing a topic must never create it.
	req.AllowAutoTopicCreation = false
	req.Topics = make([]kmsg.MetadataRequestTopic, len(names))
	for i := range names {
		req.Topics[i] = kmsg.NewMetadataRequestTopic()
		req.Topics[i].Topic = &names[i]
	}
	return req
}

// forEachTopicMetadata makes one Metadata request and calls visit for each topic, with its description or an error.
func (c *Client) forEachTopicMetadata(
	ctx context.Context, op operation, names []string, visit func(name string, topic *kmsg.MetadataResponseTopic, err error),
) error {
	resp, err := newMetadataRequest(names).RequestWith(ctx, c.anyBrokerSender())
	if err != nil {
		return err
	}
	if resp.ErrorCode != 0 {
		return kafkaError(status{code: resp.ErrorCode})
	}
	for i := range resp.Topics {
		if topic := &resp.Topics[i]; topic.Topic != nil {
			visit(*topic.Topic, topic, op.itemError(*topic.Topic, status{code: topic.ErrorCode}))
		}
	}
	return nil
}

// formatTopicID formats an ID like Kafka's org.apache.kafka.common.Uuid.toString. It returns an empty string for
// Uuid.ZERO_UUID.
func formatTopicID(id [16]byte) string {
	if id == ([16]byte{}) {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(id[:])
}

// parseTopicID is the inverse of formatTopicID. ok is false if s is malformed, empty or the zero ID.
func parseTopicID(s string) (id [16]byte, ok bool) {
	raw, err := base64.RawURLEncoding.DecodeString(s)
	if err != nil || len(raw) != len(id) {
		return id, false
	}
	copy(id[:], raw)
	return id, id != [16]byte{}
}
