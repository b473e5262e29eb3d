package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// TopicConfig is the configuration of one topic.
type TopicConfig struct {
	// Entries are the configs by name. Topics with identical configs may share the map, so it must not be modified.
	Entries map[string]ConfigEntry
	// Err is why the configuration could not be read.
	Err error
}

// ConfigEntry is one topic config as Kafka reports it.
type ConfigEntry struct {
	// Value is the value in Kafka's normalized form. It is empty if the config is Sensitive.
	Value string
	// Type is Kafka's type of the config.
	Type ConfigType
	// Dynamic reports whether the value was set on this very topic
	// (DYNAMIC_TOPIC_CONFIG).
	Dynamic bool
	// ReadOnly configs cannot be altered.
	ReadOnly bool
	// Sensitive configs have no readable value.
	Sensitive bool
}

// ConfigType is the type of a config, as DescribeConfigs reports it.
type ConfigType int8

// Types of configs; the numbers are those of Kafka's ConfigEntry.ConfigType.
const (
	ConfigTypeUnknown  ConfigType = 0
	ConfigTypeBoolean  ConfigType = 1
	ConfigTypeString   ConfigType = 2
	ConfigTypeInt      ConfigType = 3
	ConfigTypeShort    ConfigType = 4
	ConfigTypeLong     ConfigType = 5
	ConfigTypeDouble   ConfigType = 6
	ConfigTypeList     ConfigType = 7
	ConfigTypeClass    ConfigType = 8
	ConfigTypePassword ConfigType = 9
)

// TopicConfigChange changes configs of one topic.
type TopicConfigChange struct {
	Name string
	Ops  []ConfigOp
}

// countMetadataRecords returns how many metadata records Kafka writes for the change: one for each config. For min.insync.replicas
// Kafka writes a second record, which clears the eligible leader replicas of the topic.
func (c TopicConfigChange) countMetadataRecords() int {
	n := len(c.Ops)
	for i := range c.Ops {
		if c.Ops[i].Name == minInSync {
			n++
		}
	}
	return max(1, n)
}

// ConfigOp changes one config: it sets the value unless Delete, Append or Subtract is true.
type ConfigOp struct {
	Name string
	// Value to set; not used by a deletion.
	Value string
	// Delete removes the value.
	Delete bool
	// Append adds the entries in Value to a list, Subtract removes them; both keep the other
	// entries.
	Append, Subtract bool
}

// DescribeTopicConfigs reads the configuration of the topics with one DescribeConfigs request, without synonyms and
// documentation. If configNames is not empty, the client drops all but the named configs and the configs that are set on each
// topic, which saves memory: a topic has more than thirty configs.
//
// The request always asks for all configs, because that is the only way to find the configs that are set on a topic:
// DescribeConfigs can filter by name, but not by the source of a value.
func (c *Client) DescribeTopicConfigs(ctx context.Context, topics []string, configNames ...string) (map[string]TopicConfig, error) {
	return c.readFilteredTopicConfigs(ctx, topics, nil, newConfigFilter(configNames))
}

// maxTopicsPerDescribeConfigs limits the topics in one request of TopicConfigs. The response takes more than a kilobyte for
// each topic.
const maxTopicsPerDescribeConfigs = 2000

// TopicConfigs is like DescribeTopicConfigs, but for any number of topics: it sends one request for every 2,000 topics. It
// returns the types of package observed, and leaves out the topics that do not exist.
func (c *Client) TopicConfigs(
	ctx context.Context, topics []string, configNames ...string,
) (map[string]observed.Value[observed.TopicConfigs], error) {
	out := make(map[string]observed.Value[observed.TopicConfigs], len(topics))
	for part := range slices.Chunk(topics, maxTopicsPerDescribeConfigs) {
		described, err := c.DescribeTopicConfigs(ctx, part, configNames...)
		if err != nil {
			return nil, err
		}
		for topic, config := range described {
			if errors.Is(config.Err, ErrUnknownTopic) {
				continue
			}
			configs := make(observed.TopicConfigs, len(config.Entries))
			for name, entry := range config.Entries {
				configs[name] = observed.TopicConfig{Value: entry.Value, Own: entry.Dynamic, Sensitive: entry.Sensitive}
			}
			out[topic] = observed.From(configs, config.Err)
		}
	}
	return out, nil
}

func newConfigFilter(configNames []string) configFilter {
	keep := make(configFilter, len(configNames))
	for _, name := range configNames {
		keep[name] = struct{}{}
	}
	return keep
}

// readFilteredTopicConfigs reads the configs of topics, with two optional filters. serverFilter is sent to Kafka, which then returns only
// the configs with these names. clientFilter is applied while the response is decoded: only the configs that are in
// clientFilter or are set on the topic remain. An empty filter lets all configs through.
func (c *Client) readFilteredTopicConfigs(
	ctx context.Context, topics, serverFilter []string, clientFilter configFilter,
) (map[string]TopicConfig, error) {
	op := operation{verb: "describe the configuration of", requiredACL: "DESCRIBE_CONFIGS on the topic"}
	return batch[string, TopicConfig]{
		op:   op,
		name: identity[string],
		send: func(ctx context.Context, topics []string) (map[string]TopicConfig, error) {
			return c.sendDescribeConfigs(ctx, op, topics, serverFilter, clientFilter)
		},
		answerFromError: func(err error) TopicConfig { return TopicConfig{Err: err} },
		errorFromAnswer: func(t TopicConfig) error { return t.Err },
	}.run(ctx, c, distinct(topics, identity[string]))
}

func (c *Client) sendDescribeConfigs(
	ctx context.Context, op operation, topics, serverFilter []string, clientFilter configFilter,
) (map[string]TopicConfig, error) {
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Resources = make([]kmsg.DescribeConfigsRequestResource, len(topics))
	for i, name := range topics {
		req.Resources[i] = kmsg.NewDescribeConfigsRequestResource()
		req.Resources[i].ResourceType = kmsg.ConfigResourceTypeTopic
		req.Resources[i].ResourceName = name
		req.Resources[i].ConfigNames = serverFilter
	}
	resp, err := c.anyBrokerSender().Request(ctx, configsRequest{req, op, clientFilter})
	if err != nil {
		return nil, err
	}
	return resp.(*configsAnswer).topics, nil
}

const minInSync = "min.insync.replicas"

// MinInSyncReplicas reads the effective min.insync.replicas of topics with one DescribeConfigs request. Topics that do not
// exist are left out. If some topics cannot be read, it returns the values of the remaining topics along with the first error.
func (c *Client) MinInSyncReplicas(ctx context.Context, topics []string) (map[string]int, error) {
	configs, err := c.readFilteredTopicConfigs(ctx, topics, []string{minInSync}, nil)
	if err != nil {
		return nil, fmt.Errorf("read %s of %d topics: %w", minInSync, len(topics), err)
	}
	out := make(map[string]int, len(configs))
	failedCount, firstErr := 0, error(nil)
	for _, topic := range slices.Sorted(maps.Keys(configs)) {
		config := configs[topic]
		if errors.Is(config.Err, ErrUnknownTopic) {
			continue
		}
		n, err := strconv.Atoi(config.Entries[minInSync].Value)
		switch {
		case config.Err != nil:
			err = config.Err
		case err != nil:
			err = fmt.Errorf("topic %q: %w: %s is %q", topic, ErrUnusableResponse, minInSync, config.Entries[minInSync].Value)
		default:
			out[topic] = n
			continue
		}
		if failedCount++; firstErr == nil {
			firstErr = err
		}
	}
	if failedCount > 0 {
		return out, fmt.Errorf("read %s: %d of %d topics failed, the first with: %w", minInSync, failedCount, len(topics), firstErr)
	}
	return out, nil
}

// Storage reports how the brokers store the records of each topic: whether they compact them (cleanup.policy), and whether
// they recompress them (compression.type). It sends one DescribeConfigs request. Topics that could not be read are left out,
// such as those on which the user lacks DESCRIBE_CONFIGS.
func (c *Client) Storage(ctx context.Context, topics []string) (map[string]observed.CompactionAndCompression, error) {
	const policy, compression = "cleanup.policy", "compression.type"
	configs, err := c.readFilteredTopicConfigs(ctx, topics, []string{policy, compression}, nil)
	if err != nil {
		return nil, fmt.Errorf("read %s of %d topics: %w", policy, len(topics), err)
	}
	out := make(map[string]observed.CompactionAndCompression, len(configs))
	for topic, config := range configs {
		if config.Err == nil {
			codec := config.Entries[compression].Value
			out[topic] = observed.CompactionAndCompression{
				Compacted: strings.Contains(config.Entries[policy].Value, "compact"), Recompressed: codec != "" && codec != "producer",
			}
		}
	}
	return out, nil
}

// AlterTopicConfigs sets and deletes topic configs with as few IncrementalAlterConfigs requests as possible. Either all configs
// of a topic are changed or none; each topic succeeds or fails alone. Names must be unique.
func (c *Client) AlterTopicConfigs(ctx context.Context, changes []TopicConfigChange) (map[string]error, error) {
	return c.alterConfigsInBatches(ctx, changes, false)
}

// ValidateTopicConfigs returns what AlterTopicConfigs would, and changes nothing.
func (c *Client) ValidateTopicConfigs(ctx context.Context, changes []TopicConfigChange) (map[string]error, error) {
	return c.alterConfigsInBatches(ctx, changes, true)
}

func (c *Client) alterConfigsInBatches(
	ctx context.Context, changes []TopicConfigChange, validateOnly bool,
) (map[string]error, error) {
	op := operation{verb: "alter the configuration of", requiredACL: "ALTER_CONFIGS on the topic"}
	return batch[TopicConfigChange, error]{
		op:                   op,
		name:                 func(t TopicConfigChange) string { return t.Name },
		countMetadataRecords: TopicConfigChange.countMetadataRecords,
		countBytes: func(t TopicConfigChange) int {
			sum := 0
			for _, op := range t.Ops {
				sum += len(t.Name) + len(op.Name) + len(op.Value) // each config's record repeats the topic name
			}
			return sum
		},
		send: func(ctx context.Context, changes []TopicConfigChange) (map[string]error, error) {
			return c.alterConfigs(ctx, op, changes, validateOnly)
		},
		answerFromError: identity[error],
		errorFromAnswer: identity[error],
	}.run(ctx, c, changes)
}

func (c *Client) alterConfigs(ctx context.Context, op operation, changes []TopicConfigChange, validateOnly bool) (map[string]error, error) {
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	req.ValidateOnly = validateOnly
	req.Resources = make([]kmsg.IncrementalAlterConfigsRequestResource, len(changes))
	for i, change := range changes {
		r := kmsg.NewIncrementalAlterConfigsRequestResource()
		r.ResourceType = kmsg.ConfigResourceTypeTopic
		r.ResourceName = change.Name
		r.Configs = make([]kmsg.IncrementalAlterConfigsRequestResourceConfig, len(change.Ops))
		for j := range change.Ops {
			r.Configs[j] = toKafkaConfigOp(&change.Ops[j])
		}
		req.Resources[i] = r
	}
	resp, err := req.RequestWith(ctx, c.autoRoutingSender())
	if err != nil {
		return nil, err
	}
	out := make(map[string]error, len(resp.Resources))
	for i := range resp.Resources {
		r := &resp.Resources[i]
		out[r.ResourceName] = op.itemError(r.ResourceName, status{
			code: r.ErrorCode, message: r.ErrorMessage, throttleMillis: resp.ThrottleMillis,
		})
	}
	return out, nil
}

func toKafkaConfigOp(op *ConfigOp) kmsg.IncrementalAlterConfigsRequestResourceConfig {
	c := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
	c.Name = op.Name
	c.Value = &op.Value
	switch {
	case op.Delete:
		c.Op, c.Value = kmsg.IncrementalAlterConfigOpDelete, nil
	case op.Append:
		c.Op = kmsg.IncrementalAlterConfigOpAppend
	case op.Subtract:
		c.Op = kmsg.IncrementalAlterConfigOpSubtract
	default:
		c.Op = kmsg.IncrementalAlterConfigOpSet
	}
	return c
}
