package kafka

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/loss"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/topic"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Topics inherit defaults such as log.retention.ms from the brokers, so an update of a Kafka can delete records in many topics
// at once. This file compares each topic's effective configs before and after the update. A likely loss of records causes a
// warning. For a protected topic (sluice.dev/deletion-policy: protect), even a possible loss is refused.

// topicRules check what an update of a Kafka does to the records of its topics.
var topicRules = []rule.Rule[effectOnTopics]{
	{
		Name: "kafka-default-deletes-records",
		Summary: "A default that topics inherit changes so that Kafka deletes records: the retention time, the retention size or a compaction " +
			"delay decreases, or `log.cleanup.policy` gains `delete` or `compact`. To exempt a topic, first set the previous value in its `spec.config`.",
		Needs: rule.NeedsOldObject,
		Check: func(e effectOnTopics) []rule.Finding { return checkDefaultDeletesRecords(e.defaults) },
	},
	topicHandoverRule,
	{Name: topic.ProtectedChange, Check: func(e effectOnTopics) []rule.Finding { // the rule's summary is in package topic
		return append(checkDefaultChangeOnProtectedTopics(e), checkHandoverOfProtectedTopics(e.handover)...)
	}},
}

// effectOnTopics is the input of topicRules. It has the two ways in which an update of a Kafka can delete records: changed
// topic defaults, and a handover of the topics to another operator.
type effectOnTopics struct {
	defaults []defaultChange
	handover handover
	// old is the Kafka before the update, or else the new Kafka.
	old              *apiv1.Kafka
	externalClusters effective.ExternalClusters
}

func checkEffectOnTopics(kafka, old *apiv1.Kafka, related rule.Related, opts rule.Options) []rule.Finding {
	return rule.Run(topicRules, effectOnTopics{
		destructiveDefaultChanges(kafka, old, related, opts), handoverOf(kafka, old, related, opts), cmp.Or(old, kafka), related.ExternalClusters,
	})
}

// defaultChange is the change of one broker config that topics inherit as a default, such as log.retention.ms, in a direction
// that can delete records.
type defaultChange struct {
	loss.Change
	// affectedResources are the KafkaTopics that are likely to lose records. protectedResources are the protected
	// KafkaTopics for which a loss cannot be ruled out.
	affectedResources, protectedResources []*apiv1.KafkaTopic
	// losses has the likely losses of all known topics, including topics without a KafkaTopic.
	losses []loss.Change
}

// NeedsTopics reports whether the rules need the KafkaTopics of a Kafka. live is the state that the running brokers report. old
// and live may be nil.
func NeedsTopics(kafka, old *apiv1.Kafka, live *rule.Live) bool {
	return changesTopicDefaults(kafka, old, live) || handsTopicsOver(kafka, old)
}

func changesTopicDefaults(kafka, old *apiv1.Kafka, live *rule.Live) bool {
	return kafka.DeletionTimestamp == nil && slices.ContainsFunc(defaultsUpdatesOf(kafka, old, live), func(d defaultsUpdate) bool {
		return slices.ContainsFunc(loss.CleanupConfigNames, d.isChanged)
	})
}

// defaultsUpdate has the topic defaults of one broker before and after an update of the Kafka.
type defaultsUpdate struct{ before, after effective.Values }

func (d defaultsUpdate) isChanged(config string) bool {
	return d.before(config).Text != d.after(config).Text || d.before(config).UnknownList != d.after(config).UnknownList
}

// defaultsUpdatesOf returns the topic defaults before and after an update. Without live, the result has one item, which comes
// from the old and new manifests. With live, it has one item for each running broker, and the defaults that the broker reports
// take precedence over the old manifest.
func defaultsUpdatesOf(kafka, old *apiv1.Kafka, live *rule.Live) (all []defaultsUpdate) {
	fromManifest := effective.DefaultsFromKafkaSpec(cmp.Or(old, kafka))
	if live == nil {
		return []defaultsUpdate{{fromManifest, effective.DefaultsFromKafkaSpec(kafka)}}
	}
	for _, running := range live.Defaults {
		all = append(all, defaultsUpdate{func(config string) effective.Value {
			if v := running(config); v.Known {
				return v
			}
			return fromManifest(config)
		}, effective.DefaultsAfterUpdate(running, old, kafka)})
	}
	return all
}

// destructiveDefaultChanges returns the changes of topic defaults that can delete records, each with the topics that it affects.
func destructiveDefaultChanges(kafka, old *apiv1.Kafka, related rule.Related, opts rule.Options) []defaultChange {
	if !changesTopicDefaults(kafka, old, related.LiveTopics) {
		return nil
	}
	comparison := defaultsComparison{brokerDefaults: defaultsUpdatesOf(kafka, old, related.LiveTopics)}
	var liveConfigs map[string]observed.TopicConfigs
	if related.LiveTopics != nil {
		liveConfigs = related.LiveTopics.Configs
	}
	// Begin with an unnamed topic that inherits all its configs, so that a change is reported even if no topic is known.
	comparison.addTopic("", comparison.brokerDefaults[0].before, nil, false)
	stored := cmp.Or(old, kafka)
	// For a protected topic, even a possible loss is refused, but only if the old and the new Kafka manifest have different
	// defaults. `sluice validate` can also find that the new manifest differs from the defaults that the running brokers
	// report. That difference alone must not make the command refuse the update, because the webhook, which cannot read the
	// brokers, would accept the same update.
	manifestChangesDefaults := changesTopicDefaults(kafka, old, nil)
	protected, hasKafkaTopic := protectedTopicNames(related.AllTopics), map[string]bool{}
	for i := range related.AllTopics {
		t := &related.AllTopics[i]
		name, cluster := t.ClaimedName(), related.ExternalClusters.ClusterOf(t, stored, opts.AlterableConfigs)
		if hasKafkaTopic[name] = true; manifestChangesDefaults && protected[name] {
			comparison.addTopic(name, mergeWithLiveConfigs(confirmedTopicConfigs(t, cluster, stored), liveConfigs[name], true), t, true)
		} else {
			comparison.addTopic(name, mergeWithLiveConfigs(cluster.Of(t), liveConfigs[name],
				cluster.Operator == effective.Sluice && topic.IsSpecApplied(t)), t, false)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(liveConfigs)) {
		if !hasKafkaTopic[name] {
			comparison.addTopic(name, effective.ValuesFromKafka(liveConfigs[name]), nil, false)
		}
	}
	return comparison.changes
}

// protectedTopicNames returns the names of the topics that at least one KafkaTopic protects with sluice.dev/deletion-policy:
// protect.
func protectedTopicNames(topics []apiv1.KafkaTopic) map[string]bool {
	names := map[string]bool{}
	for i := range topics {
		if topics[i].Protected() {
			names[topics[i].ClaimedName()] = true
		}
	}
	return names
}

// confirmedTopicConfigs returns a topic's configs, but counts a config as set on the topic only if Kafka is certain to have it.
// A value in spec.config may be missing from the topic in two cases:
//   - The KafkaTopic has not been applied.
//   - The value equals the inherited default, and Strimzi's Topic Operator applied the KafkaTopic. That operator does not write
//     such a value (buildAlterConfigOps), so the topic follows a new default until the next periodic reconciliation.
//     While an earlier update of the Kafka is being rolled out, any value may equal the default that the brokers still have.
func confirmedTopicConfigs(t *apiv1.KafkaTopic, cluster effective.Cluster, kafka *apiv1.Kafka) effective.Values {
	values := cluster.CurrentValues(t)
	appliedByStrimzi := cluster.Operator == effective.Strimzi || cluster.Operator == effective.NoKnownOperator && topicplan.HasTopicStatus(t)
	return func(config string) effective.Value {
		switch v, inherited := values(config), cluster.Defaults(config); {
		case !topic.IsSpecApplied(t):
			return effective.Value{Source: effective.Unmanaged}
		case appliedByStrimzi && v.Source == effective.Own && (v.Text == inherited.Text || isBeingRolledOut(kafka)):
			return inherited
		default:
			return v
		}
	}
}

// isBeingRolledOut reports whether the operator has reconciled an earlier generation of a Kafka, but not the current one.
func isBeingRolledOut(kafka *apiv1.Kafka) bool {
	return kafka.Status.ObservedGeneration > 0 && kafka.Status.ObservedGeneration < kafka.Generation
}

// mergeWithLiveConfigs combines the configs from a KafkaTopic with the configs that the running Kafka reports for the topic.
// Normally the live config is used, because it also tells whether the topic sets a value or only inherits it. The KafkaTopic's
// config is used instead in these cases:
//   - liveConfigs is nil.
//   - The KafkaTopic sets the config to a value that differs from the live one.
//   - The KafkaTopic sets the config, and resourceIsApplied says that its configs are known to be set on the topic.
func mergeWithLiveConfigs(resourceConfigs effective.Values, liveConfigs observed.TopicConfigs, resourceIsApplied bool) effective.Values {
	return func(config string) effective.Value {
		v, reported := resourceConfigs(config), effective.ValuesFromKafka(liveConfigs)(config)
		if liveConfigs == nil || v.Source == effective.Own && (resourceIsApplied || v.Text != reported.Text) {
			return v
		}
		return reported
	}
}

// defaultsComparison collects, topic by topic, the changes of defaults that can delete records.
type defaultsComparison struct {
	brokerDefaults []defaultsUpdate
	changes        []defaultChange
}

// addTopic compares one topic's configs under the old and new defaults of each broker, and adds any loss of records to
// d.changes. resource is nil if the topic has no KafkaTopic.
func (d *defaultsComparison) addTopic(name string, values effective.Values, resource *apiv1.KafkaTopic, isProtected bool) {
	var changes []loss.Change
	for _, broker := range d.brokerDefaults {
		configsWithDefaults := func(defaults effective.Values) effective.Values {
			return func(config string) effective.Value {
				// A config that the KafkaTopic does not manage may be either set on the topic or inherited. For a protected
				// topic, assume the worse case, in which it is inherited and follows the new default.
				v := values(config)
				if v.Source == effective.Inherited || isProtected && v.Source == effective.Unmanaged && broker.isChanged(config) {
					return defaults(config)
				}
				return v
			}
		}
		changes = loss.Merge(changes, loss.Compare(name, configsWithDefaults(broker.before), configsWithDefaults(broker.after)))
	}
	for _, c := range changes {
		i := slices.IndexFunc(d.changes, func(other defaultChange) bool { return other.Cause == c.Cause })
		if i < 0 {
			i, d.changes = len(d.changes), append(d.changes, defaultChange{Change: c})
		}
		change := &d.changes[i]
		if isProtected {
			change.protectedResources = append(change.protectedResources, resource)
		}
		if !c.Likely {
			continue
		}
		change.Likely = true
		if name != "" {
			change.losses = append(change.losses, c)
		}
		if resource != nil {
			change.affectedResources = append(change.affectedResources, resource)
		}
	}
}

func (c defaultChange) finding() rule.Finding {
	return rule.Finding{Path: ConfigPath(cmp.Or(c.To.BrokerConfig, c.From.BrokerConfig)), DedupKey: c.Config, Value: c.To.Text, RecordLosses: c.losses}
}

// describeConsequence describes the effect of the change without the retention values, which differ between topics.
func (c defaultChange) describeConsequence() string {
	c.RetentionMs, c.RetentionBytes = effective.Value{}, effective.Value{}
	return c.Consequence()
}

func checkDefaultDeletesRecords(changes []defaultChange) []rule.Finding {
	var found []rule.Finding
	for _, c := range changes {
		if !c.Likely {
			continue
		}
		f := c.finding()
		f.Message = fmt.Sprintf("%s: %s in every topic without its own %s", c.Transition(), c.describeConsequence(), c.Config)
		if len(c.affectedResources) > 0 {
			f.Message += ", including " + words.Count(len(c.affectedResources), "KafkaTopic")
		}
		found = append(found, f)
	}
	return found
}
