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

// irreversibleRules report valid changes that cannot be undone. Most of them warn about a "loss", which is a config change that
// can make Kafka delete records, such as a shorter retention. The rules compare the new resource with the old resource, or with
// the topic in Kafka if its configs were read.
var irreversibleRules = []rule.Rule[topicUpdate]{
	lossRule("topic-retention-shorter", "The effective `retention.ms` decreases, so Kafka deletes older records. Removing the config has the same "+
		"effect if the cluster's default is shorter.", loss.ShorterRetention),
	lossRule("topic-retention-smaller", "The effective `retention.bytes` decreases, so Kafka deletes the oldest records of each partition "+
		"that exceeds the new size.", loss.SmallerRetention),
	lossRule("topic-cleanup-deletes", "The effective `cleanup.policy` gains `delete`, so retention starts to apply, even to the latest record of "+
		"each key. Enabling tiered storage has the same effect on a topic with an empty `cleanup.policy`.", loss.DeletionEnabled),
	lossRule("topic-cleanup-compacts", "The effective `cleanup.policy` gains `compact`, so Kafka keeps only the latest record of each key, and "+
		"rejects records without a key.", loss.CompactionEnabled),
	lossRule("topic-compaction-lag-shorter", "The effective `min.compaction.lag.ms` of a compacted topic decreases, so Kafka keeps less of the "+
		"history of each key.", loss.ShorterCompactionLag),
	lossRule("topic-tombstone-retention-shorter", "The effective `delete.retention.ms` of a compacted topic decreases, so Kafka deletes tombstones "+
		"sooner, and a slow consumer can miss that a key was deleted.", loss.ShorterTombstoneRetention),
	lossRule("topic-remote-storage-deleted", "Tiered storage is disabled with `remote.log.delete.on.disable`, or in any way on an external "+
		"cluster, so Kafka deletes the topic's records in remote storage.", loss.RemoteStorageDeleted),
	timestampsFromProducers,
	partitionsAdded,
	protectedChange,
	protectionLifted,
	adoptedByHelm,
}

// topicUpdate is the input of irreversibleRules.
type topicUpdate struct {
	input
	// duplicates are the other resources that name the same topic, oldest first.
	duplicates []*apiv1.KafkaTopic
	// lossesUnderManagingOperator are the losses that the update causes if it is applied by the operator that manages the topic
	// according to the Kafka resource: Sluice or Strimzi's Topic Operator.
	lossesUnderManagingOperator []loss.Change
	// comparedWithKafka reports that lossesUnderManagingOperator come from a comparison with the topic's configs in Kafka, and
	// not with the old resource.
	comparedWithKafka bool
}

func checkIrreversible(in input) []rule.Finding {
	u := topicUpdate{input: in, duplicates: duplicatesOf(in.topic, in.related.Topics)}
	switch configs, hasLiveConfigs := in.liveConfigs(); {
	case in.old == nil && in.related.LiveTopics == nil && len(u.duplicates) == 0:
		return nil // there is nothing to compare with
	case !effective.IsManageableByAnyOperator(in.topic), in.topic.DeletionTimestamp != nil:
		// No operator applies the configs of this resource, so no losses are expected.
	case hasLiveConfigs:
		u.lossesUnderManagingOperator, u.comparedWithKafka = in.lossesInKafka(configs), true
	case in.refersToSameTopic():
		u.lossesUnderManagingOperator = in.lossesBetween(in.old, in.topic, in.related.TopicOperator())
		if in.related.OldKafka != nil {
			u.lossesUnderManagingOperator = loss.Merge(u.lossesUnderManagingOperator,
				in.lossesByInheriting(in.old, in.topic, in.related.TopicOperator(), effective.DefaultsFromKafkaSpec(in.related.OldKafka)))
		}
	}
	return rule.Run(irreversibleRules, u)
}

// refersToSameTopic reports whether the old and the new version of the resource name the same topic in the same cluster. A
// missing cluster label matches any cluster.
func (in input) refersToSameTopic() bool {
	if in.old == nil || in.old.EffectiveName() != in.topic.EffectiveName() {
		return false
	}
	oldCluster, newCluster := in.old.Labels[apiv1.LabelCluster], in.topic.Labels[apiv1.LabelCluster]
	return oldCluster == newCluster || oldCluster == "" || newCluster == ""
}

func (in input) liveConfigs() (configs observed.TopicConfigs, ok bool) {
	if in.related.LiveTopics != nil {
		configs, ok = in.related.LiveTopics.Configs[in.topic.EffectiveName()]
	}
	return configs, ok
}

// lossesBetween returns the losses if an operator applies the manifest "to" to a topic that matches the manifest "from".
func (in input) lossesBetween(from, to *apiv1.KafkaTopic, operator effective.Operator) []loss.Change {
	return in.compare(in.configsBetween(from, to, operator, in.related.TopicConfigContext(in.opts).Defaults))
}

// configsBetween predicts the configs of a topic before and after an operator applies the manifest "to" in place of the
// manifest "from", while the brokers have the given defaults.
func (in input) configsBetween(from, to *apiv1.KafkaTopic, operator effective.Operator, defaults effective.Values) (before, after effective.Values) {
	configContext := in.related.TopicConfigContext(in.opts)
	configContext.Operator = operator
	oldConfigContext := configContext
	if in.related.OldKafka != nil {
		oldConfigContext.Defaults = effective.DefaultsFromKafkaSpec(in.related.OldKafka)
	}
	configContext.Defaults = defaults
	return configContext.Update(oldConfigContext.CurrentValues(from), from, to)
}

// compare returns the losses between two states of the topic.
func (in input) compare(before, after effective.Values) []loss.Change {
	changes := loss.Compare(in.topic.EffectiveName(), before, after)
	for i, c := range changes {
		// Apache Kafka refuses to disable remote storage without remote.log.delete.on.disable, but a hosted service can have
		// its own switch, such as remote.log.msk.disable.policy on Amazon MSK.
		if in.related.External && c.Cause == loss.RemoteStorageDeleted && c.From.Known {
			changes[i].Likely = true
		}
	}
	return changes
}

// lossesInKafka compares a topic's current configs in Kafka with its configs after the update, and returns the changes that can
// delete records.
//
// The result depends on the broker defaults that the topic inherits, which can differ between brokers. Also, a default that
// changes in the Kafka resource either takes effect (DefaultsAfterUpdate) or is overridden by a dynamic broker config
// (DefaultsAfterUpdateWithOverrides). The function tries both cases for every group of brokers that have the same defaults, and
// keeps the worst result. Normally all brokers form one group.
func (in input) lossesInKafka(configs observed.TopicConfigs) (changes []loss.Change) {
	configContext, brokerGroups, oldKafka, kafka :=
		in.related.TopicConfigContext(in.opts), in.related.LiveTopics.Defaults, in.related.OldKafka, in.related.Kafka
	for i, groupDefaults := range brokerGroups {
		for _, configContext.Defaults = range []effective.Values{effective.DefaultsAfterUpdate(groupDefaults, oldKafka, kafka),
			effective.DefaultsAfterUpdateWithOverrides(groupDefaults, oldKafka, kafka)} {
			// TopicValuesOnGroup returns the topic's current configs as the brokers in group i apply them.
			before, after := configContext.Update(brokerGroups.TopicValuesOnGroup(i, configs), in.old, in.topic)
			changes = loss.Merge(changes, in.compare(before, func(config string) effective.Value {
				if v := after(config); v.Source != effective.Inherited || in.omittedConfigHandling(config) != configKept {
					return v
				}
				return before(config)
			}))
		}
	}
	return changes
}

// configHandling is what happens to a config that is set on the topic in Kafka and missing from spec.config.
type configHandling int

const (
	// configReset means that the operator removes the config from the topic, which then inherits the broker's default.
	configReset configHandling = iota
	// configKept means that the config keeps its value in Kafka.
	configKept
	// configResetUnlessTakenOver means that the config is kept if this change makes Sluice take over an existing topic, and is
	// reset otherwise. The manifests do not show which of the two happens.
	configResetUnlessTakenOver
)

// omittedConfigHandling returns what the operator does with a config that is set in Kafka and missing from spec.config.
//
// Strimzi always resets such a config. Sluice resets a config that the update removes from the spec, but keeps the configs that
// a topic already had when Sluice took it over. Sluice lists those configs in the annotation sluice.dev/kept-config. The user's
// manifests lack that annotation, so this function has to infer the answer.
func (in input) omittedConfigHandling(config string) configHandling {
	configContext := in.related.TopicConfigContext(in.opts)
	managedBefore := in.refersToSameTopic() && effective.IsManageableByAnyOperator(in.old)
	switch {
	// Of(in.old) returns a function that looks up a config as the old resource defines it. The Source is Inherited if the old
	// resource leaves the config at the broker's default.
	case configContext.Operator == effective.Strimzi,
		in.refersToSameTopic() && configContext.Of(in.old)(config).Source != effective.Inherited:
		return configReset
	case managedBefore, configContext.Operator == effective.Sluice && in.related.LiveTopics != nil && in.related.LiveTopics.HasOldManifests:
		return configKept
	}
	return configResetUnlessTakenOver
}

// sluiceMayKeepConfig reports whether a loss comes from resetting a config that Sluice may keep instead. Sluice keeps the
// config if this change makes it take over an existing topic.
func (in input) sluiceMayKeepConfig(c loss.Change) bool {
	return c.To.Source == effective.Inherited && in.omittedConfigHandling(c.Config) == configResetUnlessTakenOver
}

// lossRule returns a rule that warns if the update is likely to delete records for the given cause.
func lossRule(name, summary string, cause loss.Cause) rule.Rule[topicUpdate] {
	return rule.Rule[topicUpdate]{Name: name, Summary: summary, Needs: rule.NeedsOldObject, Check: func(u topicUpdate) []rule.Finding {
		for _, c := range u.lossesUnderManagingOperator {
			if c.Cause != cause || !c.Likely {
				continue
			}
			condition := ""
			if u.sluiceMayKeepConfig(c) {
				condition = ", unless Sluice keeps the value because it takes the topic over"
			}
			consequence := c.Consequence() + u.describePendingDefault(c)
			if u.isProtectedBySluiceController() {
				consequence = "Sluice holds this change back if it would delete records, because the topic is protected"
			}
			return []rule.Finding{{
				Path: topicConfigPath(c.Config), DedupKey: c.Config, Value: c.To.Text, RecordLosses: []loss.Change{c},
				Message: c.Transition() + condition + ": " + consequence,
			}}
		}
		return nil
	}}
}

var partitionsAdded = rule.Rule[topicUpdate]{
	Name: "topic-partitions-added",
	Summary: "The number of partitions increases. Producers then send many keys to a different partition, so consumers can read the records " +
		"of a key out of order. Partitions cannot be removed again.",
	Needs: rule.NeedsOldObject,
	Check: checkPartitionsAdded,
}

func checkPartitionsAdded(u topicUpdate) []rule.Finding {
	desired, current := ptr.Deref(u.topic.Spec.Partitions, 0), int64(0)
	if u.refersToSameTopic() && ptr.Deref(u.old.Spec.Partitions, 0) != desired {
		current = cmp.Or(u.old.Status.Partitions, ptr.Deref(u.old.Spec.Partitions, 0))
	}
	if live := u.related.LiveTopics; live != nil {
		current = cmp.Or(live.Partitions[u.topic.EffectiveName()], current)
	}
	if current < 1 || desired <= current || !effective.IsManageableByAnyOperator(u.topic) || u.topic.DeletionTimestamp != nil {
		return nil
	}
	return []rule.Finding{{
		Path: field.NewPath("spec", "partitions"), Value: strconv.FormatInt(desired, 10),
		Message: fmt.Sprintf("grows from %d to %d, which cannot be undone: keys will map to different partitions, "+
			"so the records of a key can be read out of order", current, desired),
	}}
}
