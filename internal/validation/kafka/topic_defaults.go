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
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/topic"
	"github.com/sluice-kafka/sluice/internal/words"
)

// defaultsRules compare what topics inherit before and after a change.
var defaultsRules = []rule.Rule[[]defaultChange]{
	{
		Name: "kafka-default-deletes-records",
		Summary: "A default that topics inherit changes so that Kafka deletes records: the retention time or size decreases, or " +
			"`log.cleanup.policy` gains `delete` or `compact`. To exempt a topic, first set the previous value in its `spec.config`.",
		Needs: rule.NeedsOldObject,
		Check: checkDefaultDeletesRecords,
	},
	{Name: topic.ProtectedChange, Check: checkDefaultOfProtected}, // described in package topic
}

// defaultChange is a change of one default that can delete records.
type defaultChange struct {
	loss.Change
	// resources are the KafkaTopics that are likely to lose records. protected are those for which that cannot be ruled out.
	resources, protected []string
	// losses are those of all topics that are known, with or without a resource.
	losses []loss.Change
}

// ChangesTopicDefaults reports whether the rules need the topics of a Kafka. old and live may be nil.
func ChangesTopicDefaults(kafka, old *apiv1.Kafka, live *rule.Live) bool {
	before, after := topicDefaults(kafka, old, live)
	return kafka.DeletionTimestamp == nil && slices.ContainsFunc(loss.Configs, func(config string) bool { return before(config).Text != after(config).Text })
}

// topicDefaults prefers what the running cluster reports to the old version of the Kafka.
func topicDefaults(kafka, old *apiv1.Kafka, live *rule.Live) (before, after effective.Values) {
	written := effective.DefaultsOf(cmp.Or(old, kafka))
	if live == nil {
		return written, effective.DefaultsOf(kafka)
	}
	return func(config string) effective.Value {
		if v := live.Defaults(config); v.Known {
			return v
		}
		return written(config)
	}, effective.DefaultsAfter(live.Defaults, old, kafka)
}

func checkTopicDefaults(kafka, old *apiv1.Kafka, related rule.Related, opts rule.Options) []rule.Finding {
	if !ChangesTopicDefaults(kafka, old, related.Live) {
		return nil
	}
	d := defaultsComparison{}
	d.before, d.after = topicDefaults(kafka, old, related.Live)
	var inKafka map[string]observed.TopicConfigs
	if related.Live != nil {
		inKafka = maps.Clone(related.Live.Configs)
	}
	d.add("", d.before, nil, false) // a topic without configs of its own
	cluster := effective.Cluster{Defaults: d.before, Operator: effective.OperatorOf(kafka), Alterable: opts.Alterable}
	updated := ChangesTopicDefaults(kafka, old, nil) // admission does not see what differs in the running cluster
	for i := range related.AllTopics {
		t := &related.AllTopics[i]
		name := t.ClaimedName()
		d.add(name, ownValuesOf(cluster.Of(t), inKafka[name]), t, updated && t.Protected())
		delete(inKafka, name)
	}
	for _, name := range slices.Sorted(maps.Keys(inKafka)) {
		d.add(name, effective.Observed(inKafka[name]), nil, false)
	}
	return rule.Run(defaultsRules, d.changes)
}

// ownValuesOf completes the values of a resource with those that Kafka reports, if there are any.
func ownValuesOf(resource effective.Values, inKafka observed.TopicConfigs) effective.Values {
	return func(config string) effective.Value {
		if v := resource(config); v.Source == effective.Own || inKafka == nil {
			return v
		}
		return effective.Observed(inKafka)(config)
	}
}

// defaultsComparison collects what new defaults do to topics.
type defaultsComparison struct {
	before, after effective.Values
	changes       []defaultChange
}

// add compares one topic. resource is nil if the topic has none.
func (d *defaultsComparison) add(name string, values effective.Values, resource *apiv1.KafkaTopic, protected bool) {
	with := func(defaults effective.Values) effective.Values {
		return func(config string) effective.Value {
			// An unmanaged config may be inherited too, and protection has to assume that it is.
			v := values(config)
			if v.Source == effective.Inherited || protected && v.Source == effective.Unmanaged && d.before(config) != d.after(config) {
				return defaults(config)
			}
			return v
		}
	}
	for _, c := range loss.Compare(name, with(d.before), with(d.after)) {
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

// consequence leaves out the retention, which differs between topics.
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
		f.Message = fmt.Sprintf("%s, so %s in the protected %s: in a separate change, first set %s in spec.config there, or remove the annotation %s",
			c.Transition(), c.consequence(), words.Named("KafkaTopic", slices.Sorted(slices.Values(c.protected)), words.Few), c.Config, apiv1.AnnotationDeletionPolicy)
		found = append(found, f)
	}
	return found
}
