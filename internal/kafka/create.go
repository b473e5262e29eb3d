package kafka

import (
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// NewTopic is a topic to create.
type NewTopic struct {
	Name string
	// Partitions is the number of partitions, or -1 for the broker's num.partitions.
	Partitions int32
	// ReplicationFactor is the number of replicas, or -1 for the broker's default.replication.factor.
	ReplicationFactor int16
	Config            map[string]string
}

// CreatedTopic is Kafka's answer to one NewTopic.
type CreatedTopic struct {
	ID                string
	Partitions        int32
	ReplicationFactor int16
	// Config has the effective topic configs, without their data types. It is a pointer so that values of CreatedTopic can be
	// compared with ==.
	Config *TopicConfig
	// MinInSync is the value of min.insync.replicas in Entries().
	//
	// Deprecated: use Entries.
	MinInSync string
	// Err is why the topic was not created; ErrTopicExists if it exists.
	Err error
}

// Entries returns the effective topic configs; nil if the principal may not read them, or if this Kafka does not return them
// (KIP-525).
func (t CreatedTopic) Entries() map[string]ConfigEntry {
	if t.Config == nil {
		return nil
	}
	return t.Config.Entries
}

// WithEntries returns a copy of t with the given topic configs.
func (t CreatedTopic) WithEntries(entries map[string]ConfigEntry) CreatedTopic {
	t.Config, t.MinInSync = &TopicConfig{Entries: entries}, entries[minInSync].Value
	return t
}

// PartitionGrowth increases the number of partitions of a topic.
type PartitionGrowth struct {
	Name string
	// Total is the number of partitions after the call.
	Total int32
}

// CreateTopics creates topics with as few CreateTopics requests as possible. Each topic
// succeeds or fails alone. Names must be unique. If the connection broke during the
// request, a topic that this call created may be answered with ErrTopicExists.
func (c *Client) CreateTopics(ctx context.Context, topics []NewTopic) (map[string]CreatedTopic, error) {
	op := operation{verb: "create", requiredACL: "CREATE on the topic or on the cluster"}
	return batch[NewTopic, CreatedTopic]{
		op:   op,
		name: func(t NewTopic) string { return t.Name },
		// Kafka writes one metadata record for the topic, one for each partition and one for each config. A topic with the
		// broker's default number of partitions is counted as having one. If the default is higher, Kafka may refuse the
		// request as too large, and batch.run then sends the topics in smaller requests.
		countMetadataRecords: func(t NewTopic) int { return 1 + max(1, int(t.Partitions)) + len(t.Config) },
		countBytes: func(t NewTopic) int {
			sum := len(t.Name)
			for name, value := range t.Config {
				sum += len(t.Name) + len(name) + len(value) // each config's record repeats the topic name
			}
			return sum
		},
		send: func(ctx context.Context, topics []NewTopic) (map[string]CreatedTopic, error) {
			return c.createTopics(ctx, op, topics)
		},
		answerFromError: func(err error) CreatedTopic { return CreatedTopic{Err: err} },
		errorFromAnswer: func(t CreatedTopic) error { return t.Err },
	}.run(ctx, c, topics)
}

func (c *Client) createTopics(ctx context.Context, op operation, topics []NewTopic) (map[string]CreatedTopic, error) {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.TimeoutMillis = c.requestTimeoutMillis()
	req.Topics = make([]kmsg.CreateTopicsRequestTopic, len(topics))
	for i, topic := range topics {
		t := kmsg.NewCreateTopicsRequestTopic()
		t.Topic = topic.Name
		t.NumPartitions = topic.Partitions
		t.ReplicationFactor = topic.ReplicationFactor
		for _, name := range slices.Sorted(maps.Keys(topic.Config)) {
			config := kmsg.NewCreateTopicsRequestTopicConfig()
			config.Name = name
			config.Value = kmsg.StringPtr(topic.Config[name])
			t.Configs = append(t.Configs, config)
		}
		req.Topics[i] = t
	}
	resp, err := req.RequestWith(ctx, c.controllerSender())
	if err != nil {
		return nil, err
	}
	out := make(map[string]CreatedTopic, len(resp.Topics))
	for i := range resp.Topics {
		t := &resp.Topics[i]
		topicStatus := status{code: t.ErrorCode, message: t.ErrorMessage, throttleMillis: resp.ThrottleMillis}
		if err := op.itemError(t.Topic, topicStatus); err != nil {
			out[t.Topic] = CreatedTopic{Err: err}
			continue
		}
		out[t.Topic] = CreatedTopic{
			ID:                formatTopicID(t.TopicID),
			Partitions:        t.NumPartitions,
			ReplicationFactor: t.ReplicationFactor,
		}.WithEntries(createdEntries(t.Configs))
	}
	return out, nil
}

func createdEntries(configs []kmsg.CreateTopicsResponseTopicConfig) map[string]ConfigEntry {
	if len(configs) == 0 {
		return nil
	}
	out := make(map[string]ConfigEntry, len(configs))
	for i := range configs {
		c := &configs[i]
		entry := ConfigEntry{
			Dynamic: kmsg.ConfigSource(c.Source) == kmsg.ConfigSourceDynamicTopicConfig, ReadOnly: c.ReadOnly, Sensitive: c.IsSensitive,
		}
		if c.Value != nil && !entry.Sensitive {
			entry.Value = *c.Value
		}
		out[c.Name] = entry
	}
	return out
}

// CreatePartitions increases the number of partitions with as few CreatePartitions requests as possible. Each topic succeeds
// or fails alone. Names must be unique. ErrInvalidPartitions is also the answer if the topic already has the requested number
// of partitions.
func (c *Client) CreatePartitions(ctx context.Context, growth []PartitionGrowth) (map[string]error, error) {
	return c.createPartitionsInBatches(ctx, growth, false)
}

// ValidatePartitions returns what CreatePartitions would, and changes nothing.
func (c *Client) ValidatePartitions(ctx context.Context, growth []PartitionGrowth) (map[string]error, error) {
	return c.createPartitionsInBatches(ctx, growth, true)
}

func (c *Client) createPartitionsInBatches(
	ctx context.Context, growth []PartitionGrowth, validateOnly bool,
) (map[string]error, error) {
	op := operation{verb: "add partitions to", requiredACL: "ALTER on the topic"}
	return batch[PartitionGrowth, error]{
		op:   op,
		name: func(g PartitionGrowth) string { return g.Name },
		// Only the new partitions take a metadata record each, but their number is not known here, so the total serves as an
		// upper bound. The request must stay within the limit, because Kafka does not cleanly refuse a larger request: it
		// answers UNKNOWN_SERVER_ERROR for the topic at which it reached its limit, and keeps the partitions that it has
		// added by then (observed on 4.3.1).
		countMetadataRecords: func(g PartitionGrowth) int { return max(1, int(g.Total)) },
		send: func(ctx context.Context, growth []PartitionGrowth) (map[string]error, error) {
			return c.createPartitions(ctx, op, growth, validateOnly)
		},
		answerFromError: identity[error],
		errorFromAnswer: identity[error],
	}.run(ctx, c, growth)
}

func (c *Client) createPartitions(ctx context.Context, op operation, growth []PartitionGrowth, validateOnly bool) (map[string]error, error) {
	req := kmsg.NewPtrCreatePartitionsRequest()
	req.ValidateOnly = validateOnly
	req.TimeoutMillis = c.requestTimeoutMillis()
	req.Topics = make([]kmsg.CreatePartitionsRequestTopic, len(growth))
	for i, g := range growth {
		t := kmsg.NewCreatePartitionsRequestTopic()
		t.Topic = g.Name
		t.Count = g.Total
		req.Topics[i] = t
	}
	resp, err := req.RequestWith(ctx, c.controllerSender())
	if err != nil {
		return nil, err
	}
	out := make(map[string]error, len(resp.Topics))
	for i := range resp.Topics {
		t := &resp.Topics[i]
		out[t.Topic] = op.itemError(t.Topic, status{code: t.ErrorCode, message: t.ErrorMessage, throttleMillis: resp.ThrottleMillis})
	}
	return out, nil
}
