package reconcile

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/topic/loss"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// describeTopics reads the topics and then the configs of those that exist: two calls for the whole
// batch.
func (r *reconciliation) describeTopics(ctx context.Context) {
	works := slices.AppendSeq(make([]*work, 0, len(r.works)), r.in(topicplan.Reconcile))
	if r.unreachable {
		requeueUnanswered(works, "kafka does not answer")
		return
	}
	if len(works) == 0 {
		return
	}
	topics, err := r.kafka.DescribeTopics(ctx, names(works))
	if !r.described(ctx, works, err) {
		return
	}
	existing := make([]*work, 0, len(works))
	for _, w := range works {
		if w.storeDescription(topics[w.name]) {
			existing = append(existing, w)
		}
	}
	if len(existing) == 0 {
		return
	}
	configs, err := r.kafka.DescribeTopicConfigs(ctx, names(existing), optionsToDescribe(existing)...)
	configs, err = perTopic(existing, configs, err, func(err error) kafka.TopicConfig { return kafka.TopicConfig{Err: err} })
	if !r.described(ctx, works, err) {
		return
	}
	for _, w := range existing {
		w.storeConfig(configs[w.name])
	}
}

// optionsToDescribe are the configs that plans and checkWrite need even if they are not set on the topic.
func optionsToDescribe(works []*work) []string {
	options := map[string]struct{}{topicplan.MinInSync: {}}
	for _, name := range loss.Configs {
		options[name] = struct{}{}
	}
	for _, w := range works {
		for name := range w.desired.Config {
			options[name] = struct{}{}
		}
	}
	return slices.Sorted(maps.Keys(options))
}

// storeDescription stores Kafka's description of a topic, and reports whether the topic exists.
func (w *work) storeDescription(d kafka.TopicDescription) bool {
	switch {
	case d.Err == nil:
		w.spare.observed = observedOf(d)
		w.described, w.observed = true, &w.spare.observed
		return true
	case errors.Is(d.Err, kafka.ErrUnknownTopic):
		w.described = true
	case kafka.IsRetriable(d.Err):
		w.await(d.Err.Error(), kafka.Wait(d.Err))
	default:
		w.faults.topic = kafkaProblem(d.Err)
	}
	return false
}

func (w *work) storeConfig(c kafka.TopicConfig) {
	switch {
	case c.Err == nil:
		w.entries, w.observed.Options = c.Entries, w.optionsOf(c.Entries)
	case errors.Is(c.Err, kafka.ErrUnknownTopic):
		w.await("the topic is described but its options are not known yet", 0)
	case kafka.IsRetriable(c.Err):
		w.await(c.Err.Error(), kafka.Wait(c.Err))
	default:
		// The configs cannot be read, but partitions can still be added.
		w.faults.config = append(w.faults.config, *kafkaProblem(c.Err))
		w.desired.Config = nil
	}
}

func observedOf(d kafka.TopicDescription) topicplan.Observed {
	observed := topicplan.Observed{ID: d.ID, Partitions: int32(len(d.Partitions)), Replicas: make([]int16, len(d.Partitions))}
	for i, partition := range d.Partitions {
		observed.Replicas[i] = int16(len(partition.Replicas))
	}
	return observed
}

// optionsOf returns the configs that planning needs: the topic's overrides, the configs in the resource, and
// min.insync.replicas. A desired config is omitted if Kafka hides its value.
func (w *work) optionsOf(entries map[string]kafka.ConfigEntry) map[string]topicplan.Option {
	options, desired := w.spare.options, w.desired.Config
	for name, e := range entries {
		if _, ok := desired[name]; ok && !e.Sensitive || !ok && (e.Dynamic || name == topicplan.MinInSync) {
			options[name] = topicplan.Option{Value: e.Value, Type: typeOf(e.Type), Dynamic: e.Dynamic, ReadOnly: e.ReadOnly}
		}
	}
	return options
}

// typeOf returns the type that Kafka reports; unknown types are compared as strings.
func typeOf(t kafka.ConfigType) configdef.Type {
	switch t {
	case kafka.ConfigTypeBoolean:
		return configdef.Boolean
	case kafka.ConfigTypeShort:
		return configdef.Short
	case kafka.ConfigTypeInt:
		return configdef.Int
	case kafka.ConfigTypeLong:
		return configdef.Long
	case kafka.ConfigTypeDouble:
		return configdef.Double
	case kafka.ConfigTypeList:
		return configdef.List
	default:
		return configdef.String
	}
}
