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

// topicRules check what an update of a Kafka does to the records of its topics.
var topicRules = []rule.Rule[effectOnTopics]{
	{
		Name: "kafka-default-deletes-records",
		Summary: "A default that topics inherit changes so that Kafka deletes records: the retention time, the retention size or a compaction " +
			"delay decreases, or `log.cleanup.policy` gains `delete` or `compact`. To exempt a topic, first set the previous value in its `spec.config`.",
		Needs: rule.NeedsOldObject,
		Check: func(e effectOnTopics) []rule.Finding { return checkDefaultDeletesRecords(e.defaults) },
	},
	topicHandover,
	{Name: topic.ProtectedChange, Check: func(e effectOnTopics) []rule.Finding { // the rule's summary is in package topic
		return append(checkDefaultOfProtected(e.defaults), checkHandoverOfProtected(e.handover)...)
	}},
}

// effectOnTopics is the input of topicRules.
type effectOnTopics struct {
	defaults []defaultChange
	handover handover
}

func checkEffectOnTopics(kafka, old *apiv1.Kafka, related rule.Related, opts rule.Options) []rule.Finding {
	return rule.Run(topicRules, effectOnTopics{changedDefaults(kafka, old, related, opts), handoverOf(kafka, old, related, opts)})
}

// defaultChange is the change of one broker config that topics inherit as a default, such as log.retention.ms, in a direction
// that can delete records.
type defaultChange struct {
	loss.Change
	// resources are the KafkaTopics that are likely to lose records. protected are the protected KafkaTopics for which a loss
	// cannot be ruled out.
	resources, protected []string
	// losses has the likely losses of all known topics, including topics without a KafkaTopic.
	losses []loss.Change
}

// NeedsTopics reports whether the rules need the topics of a Kafka. old and live may be nil.
func NeedsTopics(kafka, old *apiv1.Kafka, live *rule.Live) bool {
	return changesTopicDefaults(kafka, old, live) || handsTopicsOver(kafka, old)
}

func changesTopicDefaults(kafka, old *apiv1.Kafka, live *rule.Live) bool {
	return kafka.DeletionTimestamp == nil && slices.ContainsFunc(topicDefaults(kafka, old, live), func(d defaults) bool {
		return slices.ContainsFunc(loss.Configs, d.changes)
	})
}

// defaults are what the topics on a broker inherit before and after a change.
type defaults struct{ before, after effective.Values }

func (d defaults) changes(config string) bool { return d.before(config).Text != d.after(config).Text }

// topicDefaults returns the defaults before and after an update. If the running brokers report their defaults, these take
// precedence over the old version of the Kafka.
func topicDefaults(kafka, old *apiv1.Kafka, live *rule.Live) (all []defaults) {
	written := effective.DefaultsOf(cmp.Or(old, kafka))
	if live == nil {
		return []defaults{{written, effective.DefaultsOf(kafka)}}
	}
	for _, running := range live.Defaults {
		all = append(all, defaults{func(config string) effective.Value {
			if v := running(config); v.Known {
				return v
			}
			return written(config)
		}, effective.DefaultsAfter(running, old, kafka)})
	}
	return all
}

// changedDefaults returns the changes of topic defaults that can delete records, each with the topics that it affects.
func changedDefaults(kafka, old *apiv1.Kafka, related rule.Related, opts rule.Options) []defaultChange {
	if !changesTopicDefaults(kafka, old, related.Live) {
		return nil
	}
	d := defaultsComparison{brokers: topicDefaults(kafka, old, related.Live)}
	var inKafka map[string]observed.TopicConfigs
	if related.Live != nil {
		inKafka = related.Live.Configs
	}
	d.add("", d.brokers[0].before, nil, false) // the empty name stands for any topic that inherits all its configs
	cluster := effective.Cluster{Defaults: effective.DefaultsOf(cmp.Or(old, kafka)), Operator: effective.AssumedOperator(cmp.Or(old, kafka)), Alterable: opts.Alterable}
	updated := changesTopicDefaults(kafka, old, nil) // true only if the manifests differ, which is all that the webhook sees
	protected, withResource := protectedNames(related.AllTopics), map[string]bool{}
	for i := range related.AllTopics {
		t := &related.AllTopics[i]
		name := t.ClaimedName()
		if withResource[name] = true; updated && protected[name] {
			d.add(name, ownValuesOf(certainValuesOf(t, cluster), inKafka[name], true), t, true)
		} else {
			d.add(name, ownValuesOf(cluster.Of(t), inKafka[name], cluster.Operator == effective.Sluice && topic.InEffect(t)), t, false)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(inKafka)) {
		if !withResource[name] {
			d.add(name, effective.Observed(inKafka[name]), nil, false)
		}
	}
	return d.changes
}

// protectedNames returns the names of the topics that at least one KafkaTopic protects with sluice.dev/deletion-policy:
// protect.
func protectedNames(topics []apiv1.KafkaTopic) map[string]bool {
	names := map[string]bool{}
	for i := range topics {
		if topics[i].Protected() {
			names[topics[i].ClaimedName()] = true
		}
	}
	return names
}

// certainValuesOf returns a topic's configs, and counts a config as set on the topic only if that is certain. It is not certain
// before the resource has been applied. Also, Strimzi's Topic Operator does not write a value that the topic already inherits
// (buildAlterConfigOps), so the topic follows a new default until the next periodic reconciliation.
func certainValuesOf(t *apiv1.KafkaTopic, cluster effective.Cluster) effective.Values {
	values := cluster.Present(t)
	byStrimzi := cluster.Operator == effective.Strimzi || cluster.Operator == effective.Nobody && topicplan.HasReport(t)
	return func(config string) effective.Value {
		switch v, inherited := values(config), cluster.Defaults(config); {
		case !topic.InEffect(t):
			return effective.Value{Source: effective.Unmanaged}
		case byStrimzi && v.Source == effective.Own && v.Text == inherited.Text:
			return inherited
		default:
			return v
		}
	}
}

// ownValuesOf returns a topic's configs, given the values from its KafkaTopic and the configs that Kafka reports (inKafka,
// which may be nil). Kafka's report is used, unless there is none or the KafkaTopic sets the config to a different value. If
// the KafkaTopic sets the value that Kafka reports, the topic may still only inherit that value, so Kafka's report is used as
// well. trusted turns this last case off, for a KafkaTopic whose configs are known to be set on the topic.
func ownValuesOf(resource effective.Values, inKafka observed.TopicConfigs, trusted bool) effective.Values {
	return func(config string) effective.Value {
		v, reported := resource(config), effective.Observed(inKafka)(config)
		if inKafka == nil || v.Source == effective.Own && (trusted || v.Text != reported.Text) {
			return v
		}
		return reported
	}
}

// defaultsComparison collects what new defaults do to topics.
type defaultsComparison struct {
	brokers []defaults
	changes []defaultChange
}

// add records what the new defaults do to one topic. resource is nil if the topic has no KafkaTopic.
func (d *defaultsComparison) add(name string, values effective.Values, resource *apiv1.KafkaTopic, protected bool) {
	var changes []loss.Change
	for _, broker := range d.brokers {
		with := func(defaults effective.Values) effective.Values {
			return func(config string) effective.Value {
				// A config that the KafkaTopic does not manage may be either set on the topic or inherited. For a protected
				// topic, assume the worse case, in which it is inherited and follows the new default.
				v := values(config)
				if v.Source == effective.Inherited || protected && v.Source == effective.Unmanaged && broker.changes(config) {
					return defaults(config)
				}
				return v
			}
		}
		changes = loss.Merge(changes, loss.Compare(name, with(broker.before), with(broker.after)))
	}
	for _, c := range changes {
		i := slices.IndexFunc(d.changes, func(other defaultChange) bool { return other.Cause == c.Cause })
		if i < 0 {
			i, d.changes = len(d.changes), append(d.changes, defaultChange{Change: c})
		}
		change := &d.changes[i]
		if protected {
			change.protected = append(change.protected, resource.Name)
		}
		if !c.Likely {
			continue
		}
		change.Likely = true
		if name != "" {
			change.losses = append(change.losses, c)
		}
		if resource != nil {
			change.resources = append(change.resources, resource.Name)
		}
	}
}

func (c defaultChange) finding() rule.Finding {
	return rule.Finding{Path: ConfigPath(cmp.Or(c.To.BrokerConfig, c.From.BrokerConfig)), Element: c.Config, Value: c.To.Text, Losses: c.losses}
}

// consequence describes the effect of the change without the retention values, which differ between topics.
func (c defaultChange) consequence() string {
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
		f.Message = fmt.Sprintf("%s: %s in every topic without its own %s", c.Transition(), c.consequence(), c.Config)
		if len(c.resources) > 0 {
			f.Message += ", including " + words.Count(len(c.resources), "KafkaTopic")
		}
		found = append(found, f)
	}
	return found
}

func checkDefaultOfProtected(changes []defaultChange) []rule.Finding {
	var found []rule.Finding
	for _, c := range changes {
		if len(c.protected) == 0 {
			continue
		}
		f := c.finding()
		f.Severity, f.Forbidden = rule.Refuse, true
		f.Message = fmt.Sprintf("%s, so %s in the protected %s: in a separate change, first set %s in spec.config there and wait until the resource is ready "+
			"(Strimzi's Topic Operator applies only a value that differs from the default), or remove the annotation %s",
			c.Transition(), c.consequence(), words.Named("KafkaTopic", slices.Sorted(slices.Values(c.protected)), words.Few), c.Config, apiv1.AnnotationDeletionPolicy)
		found = append(found, f)
	}
	return found
}
