package topic

import (
	"cmp"
	"fmt"
	"strconv"

	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/loss"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// irreversibleRules warn about valid changes that cannot be undone. Unlike other rules, they compare the new state with the old
// state, which comes from the old resource or from Kafka itself.
var irreversibleRules = []rule.Rule[update]{
	lossRule("topic-retention-shorter", "The effective `retention.ms` decreases, so Kafka deletes older records. Removing the config has the same "+
		"effect if the cluster's default is shorter.", loss.ShorterRetention),
	lossRule("topic-retention-smaller", "The effective `retention.bytes` decreases, so Kafka deletes the oldest records of each partition "+
		"that exceeds the new size.", loss.SmallerRetention),
	lossRule("topic-cleanup-deletes", "The effective `cleanup.policy` gains `delete`, so retention starts to apply, even to the latest record of "+
		"each key. Enabling tiered storage has the same effect on a topic with an empty `cleanup.policy`.", loss.DeletionEnabled),
	lossRule("topic-cleanup-compacts", "The effective `cleanup.policy` gains `compact`, so Kafka keeps only the latest record of each key, and "+
		"rejects records without a key.", loss.CompactionEnabled),
	lossRule("topic-compaction-lag-shorter", "The effective `min.compaction.lag.ms` of a compacted topic decreases, so Kafka keeps less of the "+
		"history of each key.", loss.ShorterHistory),
	lossRule("topic-tombstone-retention-shorter", "The effective `delete.retention.ms` of a compacted topic decreases, so Kafka deletes tombstones "+
		"sooner, and a slow consumer can miss that a key was deleted.", loss.ShorterTombstones),
	lossRule("topic-remote-storage-deleted", "Tiered storage is disabled with `remote.log.delete.on.disable`, so Kafka deletes the topic's "+
		"records in remote storage.", loss.RemoteStorageDeleted),
	partitionsAdded,
	protectedChange,
}

// update is the input of irreversibleRules.
type update struct {
	input
	// duplicates are the other resources that name the same topic, oldest first.
	duplicates []*apiv1.KafkaTopic
	// expected are the losses that the update causes. If observed is true, they come from a comparison with the configs in Kafka,
	// and otherwise from a comparison with the old resource.
	expected []loss.Change
	observed bool
}

func checkIrreversible(in input) []rule.Finding {
	u := update{input: in, duplicates: duplicatesOf(in.topic, in.related.Topics)}
	switch configs, observed := in.liveConfigs(); {
	case in.old == nil && in.related.Live == nil && len(u.duplicates) == 0:
		return nil
	case !effective.MayBeManaged(in.topic), in.topic.DeletionTimestamp != nil:
	case observed:
		u.expected, u.observed = in.lossesInKafka(configs), true
	case in.sameTopic():
		u.expected = in.lossesBetween(in.old, in.topic, in.related.TopicOperator())
	}
	return rule.Run(irreversibleRules, u)
}

// sameTopic reports whether the old version of the resource stands for the same topic in the same cluster.
func (in input) sameTopic() bool {
	if in.old == nil || in.old.EffectiveName() != in.topic.EffectiveName() {
		return false
	}
	was, is := in.old.Labels[apiv1.LabelCluster], in.topic.Labels[apiv1.LabelCluster]
	return was == is || was == "" || is == ""
}

func (in input) liveConfigs() (configs observed.TopicConfigs, ok bool) {
	if in.related.Live != nil {
		configs, ok = in.related.Live.Configs[in.topic.EffectiveName()]
	}
	return configs, ok
}

// lossesBetween returns the losses if an operator applies the manifest "to" to a topic that matches the manifest "from".
func (in input) lossesBetween(from, to *apiv1.KafkaTopic, operator effective.Operator) []loss.Change {
	cluster := in.related.TopicCluster(in.opts)
	cluster.Operator = operator
	previous := cluster
	if in.related.OldKafka != nil {
		previous.Defaults = effective.DefaultsOf(in.related.OldKafka)
	}
	before, after := cluster.Update(previous.Present(from), from, to)
	return loss.Compare(to.EffectiveName(), before, after)
}

// lossesInKafka compares a topic's current configs in Kafka with those after the update, and returns the changes that can
// delete records. Brokers can have different defaults, and a default that changes in the Kafka resource may or may not take
// effect on a broker. So it tries both cases for every broker, and keeps the worst result.
func (in input) lossesInKafka(configs observed.TopicConfigs) (changes []loss.Change) {
	cluster, brokers, old, kafka := in.related.TopicCluster(in.opts), in.related.Live.Defaults, in.related.OldKafka, in.related.Kafka
	for i, running := range brokers {
		for _, cluster.Defaults = range []effective.Values{effective.DefaultsAfter(running, old, kafka), effective.LastingDefaults(running, old, kafka)} {
			before, after := cluster.Update(brokers.Observed(i, configs), in.old, in.topic)
			changes = loss.Merge(changes, loss.Compare(in.topic.EffectiveName(), before, func(config string) effective.Value {
				if v := after(config); v.Source != effective.Inherited || in.fateOf(config) != kept {
					return v
				}
				return before(config)
			}))
		}
	}
	return changes
}

// fate is what happens to a config that is set on the topic in Kafka and missing from spec.config.
type fate int

const (
	// reset means that the operator removes the config from the topic, which then inherits the broker's default.
	reset fate = iota
	// kept means that the config keeps its value in Kafka.
	kept
	// resetUnlessTakenOver means that the config is kept if Sluice starts to manage the topic with this change, and is reset
	// otherwise. The manifests do not show which is the case.
	resetUnlessTakenOver
)

// fateOf returns the fate of a config, which depends on the operator. When Sluice starts to manage an existing topic, it keeps
// the configs that it finds there, and lists them in the annotation sluice.dev/kept-config. That annotation is only on the
// stored resource, and not in the user's manifests. Strimzi resets such configs.
func (in input) fateOf(config string) fate {
	cluster := in.related.TopicCluster(in.opts)
	managedBefore := in.sameTopic() && effective.MayBeManaged(in.old)
	switch {
	case cluster.Operator == effective.Strimzi, in.sameTopic() && cluster.Of(in.old)(config).Source != effective.Inherited:
		return reset
	case managedBefore, cluster.Operator == effective.Sluice && in.related.Live != nil && in.related.Live.KnowsOld:
		return kept
	}
	return resetUnlessTakenOver
}

// mayBeKept reports whether a loss comes from the reset of a config that Sluice would keep if it only now starts to manage the
// topic.
func (in input) mayBeKept(c loss.Change) bool {
	return c.To.Source == effective.Inherited && in.fateOf(c.Config) == resetUnlessTakenOver
}

// lossRule returns a rule that warns if the update is likely to delete records for the given cause.
func lossRule(name, summary string, cause loss.Cause) rule.Rule[update] {
	return rule.Rule[update]{Name: name, Summary: summary, Needs: rule.NeedsOldObject, Check: func(u update) []rule.Finding {
		for _, c := range u.expected {
			if c.Cause != cause || !c.Likely {
				continue
			}
			condition := ""
			if u.mayBeKept(c) {
				condition = ", unless Sluice keeps the value because it takes the topic over"
			}
			consequence := c.Consequence()
			if u.controllerProtects() {
				consequence = "Sluice holds this change back if it would delete records, because the topic is protected"
			}
			return []rule.Finding{{
				Path: topicConfigPath(c.Config), Element: c.Config, Value: c.To.Text, Losses: []loss.Change{c},
				Message: c.Transition() + condition + ": " + consequence,
			}}
		}
		return nil
	}}
}

var partitionsAdded = rule.Rule[update]{
	Name: "topic-partitions-added",
	Summary: "The number of partitions increases. Producers then send many keys to a different partition, so consumers can read the records " +
		"of a key out of order. Partitions cannot be removed again.",
	Needs: rule.NeedsOldObject,
	Check: checkPartitionsAdded,
}

func checkPartitionsAdded(u update) []rule.Finding {
	want, have := ptr.Deref(u.topic.Spec.Partitions, 0), int64(0)
	if u.sameTopic() && ptr.Deref(u.old.Spec.Partitions, 0) != want {
		have = cmp.Or(u.old.Status.Partitions, ptr.Deref(u.old.Spec.Partitions, 0))
	}
	if live := u.related.Live; live != nil {
		have = cmp.Or(live.Partitions[u.topic.EffectiveName()], have)
	}
	if have < 1 || want <= have || !effective.MayBeManaged(u.topic) || u.topic.DeletionTimestamp != nil {
		return nil
	}
	return []rule.Finding{{
		Path: field.NewPath("spec", "partitions"), Value: strconv.FormatInt(want, 10),
		Message: fmt.Sprintf("grows from %d to %d, which cannot be undone: keys will map to different partitions, "+
			"so the records of a key can be read out of order", have, want),
	}}
}
