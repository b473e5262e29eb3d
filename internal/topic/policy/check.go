package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Aspect is what a violation is about.
type Aspect int

// Aspects of a topic.
const (
	Name Aspect = iota
	Label
	Partitions
	Replicas
	Config
	Protection
	Budget
)

// Violation is one way in which a topic breaks a policy.
type Violation struct {
	Policy *Policy
	Aspect Aspect
	// Key names the label, the config or the annotation.
	Key string
	// Value is empty if it is missing or unknown.
	Value string
	// Suggestion is a value that passes; empty if there is none, or if the field has to be removed.
	Suggestion string

	breach
	// state describes the current value, and fix tells the user what to do.
	state, fix string
}

// Message names the value, the policy, the limit and the fix, and ends with the policy's own help.
func (v Violation) Message() string {
	text := fmt.Sprintf("%s, but the policy %s %s: %s", v.state, v.Policy.Name, v.limit, v.fix)
	if v.Policy.Help != "" {
		text += "; " + v.Policy.Help
	}
	return text
}

// Request is the creation or the update of a topic.
type Request struct {
	// Old is nil on creation.
	Topic, Old *apiv1.KafkaTopic
	// Status has the partitions and replicas of the topic if it exists.
	Status  apiv1.KafkaTopicStatus
	Cluster effective.Cluster
	// Kafka is nil if it is unknown. OldKafka is set if the Kafka changes together with the topic.
	Kafka, OldKafka *apiv1.Kafka
	// Usage returns how much of a policy's budget the other resources of the namespace use.
	Usage Used
	// Used is read if Usage is nil. It includes the old version of the topic.
	//
	// Deprecated: Use Usage, which counts a topic with two resources once.
	Used func(*Policy) int64
}

// Check returns the violations that a request adds. A violation that the old version already had is not returned, unless the
// update takes the value further from the limit.
func (s Set) Check(r Request) []Violation {
	// Policies apply to all configs, including those that Sluice may not alter later, because they are still set when the topic
	// is created.
	r.Cluster.Alterable = topicplan.Alterable{}
	found := s.violations(r, r.Topic)
	if len(found) == 0 || r.Old == nil || claimsAnotherTopic(r.Old, r.Topic) {
		return found
	}
	if r.OldKafka != nil {
		r.Kafka, r.Cluster.Defaults = r.OldKafka, effective.DefaultsOf(r.OldKafka)
	}
	old := *r.Old
	old.Namespace = r.Topic.Namespace // the old manifest may have no namespace
	before := s.violations(r, &old)
	var added []Violation
	for _, v := range found {
		switch i := slices.IndexFunc(before, v.sameLimit); {
		case i < 0:
		case before[i].excess >= v.excess:
			continue
		default: // suggest the old value: going to the limit could mean removing partitions, or deleting records
			v.Suggestion, v.fix = before[i].Value, "keep the previous value, "+before[i].Value
		}
		added = append(added, v)
	}
	return added
}

func (v Violation) sameLimit(other Violation) bool {
	return v.Policy == other.Policy && v.Aspect == other.Aspect && v.Key == other.Key && v.limit == other.limit && v.value == other.value
}

// claimsAnotherTopic reports whether an update creates a topic or takes one over, as a new resource would.
func claimsAnotherTopic(old, t *apiv1.KafkaTopic) bool {
	return old.ClaimedName() != t.EffectiveName() && old.EffectiveName() != t.EffectiveName() ||
		old.Labels[apiv1.LabelCluster] != t.Labels[apiv1.LabelCluster] ||
		t.Managed() && !old.Managed() || effective.MayBeManaged(t) && !effective.MayBeManaged(old)
}

func (s Set) violations(r Request, t *apiv1.KafkaTopic) []Violation {
	c := checker{Request: r, topic: t, effective: r.Cluster.Of(t), values: map[string]effective.Value{}}
	for _, c.policy = range s {
		if c.policy.appliesTo(t) {
			c.checkName()
			c.checkLabels()
			c.checkCount(Partitions, c.policy.partitions, t.Spec.Partitions, r.Status.Partitions, "num.partitions")
			c.checkCount(Replicas, c.policy.replicas, t.Spec.Replicas, r.Status.Replicas, "default.replication.factor")
			c.checkConfigs()
			c.checkProtection()
			c.checkBudget()
		}
	}
	return c.found
}

// checker checks one version of a topic against one policy after the other.
type checker struct {
	Request
	topic     *apiv1.KafkaTopic
	policy    *Policy
	effective effective.Values
	// values caches the results of effective, because many policies ask for the same configs.
	values map[string]effective.Value
	found  []Violation
}

func (c *checker) add(v Violation) {
	v.Policy = c.policy
	c.found = append(c.found, v)
}

func (c *checker) checkName() {
	pattern, namespace, name := c.policy.topicName, c.topic.Namespace, c.topic.EffectiveName()
	if pattern == nil || pattern.matches(namespace, name) {
		return
	}
	v := Violation{
		Aspect: Name, Value: name, Suggestion: pattern.example(namespace, name), state: "the topic is named " + words.CutEnd(name, 60),
		breach: breach{limit: "requires a name that matches '" + pattern.in(namespace) + "'"}, fix: "choose another name",
	}
	if v.Suggestion != "" {
		v.fix = "use a name such as " + v.Suggestion
	}
	c.add(v)
}

type labelBound struct {
	key      string
	oneOf    []string
	required bool
}

func (c *checker) checkLabels() {
	for _, l := range c.policy.labels {
		value := c.topic.Labels[l.key]
		if value == "" && !l.required || value != "" && (len(l.oneOf) == 0 || slices.Contains(l.oneOf, value)) {
			continue
		}
		v := Violation{
			Aspect: Label, Key: l.key, Value: value, state: "the label is " + cmp.Or(value, "missing"),
			breach: breach{limit: "requires it", value: value}, fix: "add it, with any value",
		}
		if len(l.oneOf) > 0 {
			v.limit, v.Suggestion, v.fix = "requires "+words.OneOf(l.oneOf), l.oneOf[0], "set it to "+l.oneOf[0]+", for example"
		}
		c.add(v)
	}
}

// checkCount checks the partitions or the replicas. It uses the number in the spec, or else the number that the existing topic
// has, or else the cluster's default, which is in brokerConfig.
func (c *checker) checkCount(aspect Aspect, b *bound, spec *int64, existing int64, brokerConfig string) {
	switch {
	case b == nil:
	case spec != nil:
		c.checkBound(aspect, b, effective.Value{Text: strconv.FormatInt(*spec, 10), Known: true, Source: effective.Own})
	case existing > 0:
		c.checkBound(aspect, b, effective.Value{Text: strconv.FormatInt(existing, 10), Known: true, Source: effective.Unmanaged})
	default:
		c.checkBound(aspect, b, effective.DefaultCount(c.Kafka, brokerConfig))
	}
}

func (c *checker) checkBound(aspect Aspect, b *bound, value effective.Value) {
	var broken breach
	if value.Known {
		if broken = b.check(value.Text); broken.limit == "" && !b.required {
			return
		}
	}
	v := Violation{Aspect: aspect, Key: b.Name, Value: value.Text, breach: broken}
	switch {
	case v.limit != "" && value.Source == effective.Inherited:
		v.state = "the cluster's default is " + b.describe(value.Text)
	case v.limit != "":
		v.state = "the value is " + b.describe(value.Text)
	case value.Source == effective.Own: // the value is set; if Kafka cannot parse it, another admission rule reports that
		return
	case !value.Known && b.limitsValue():
		v.state, v.limit = "the value is not set, and the cluster's default is unknown", "requires "+b.summary()
	case b.required:
		v.state, v.limit, v.Value = "the value is not set", "requires it", ""
	default:
		return
	}
	v.Suggestion, _ = b.suggest(value.Text)
	v.fix = "set it to " + v.Suggestion + cmp.Or(v.direction, ", for example")
	if len(b.oneOf) == 1 || b.min != "" && b.min == b.max || v.Suggestion == "" {
		v.fix = "set it to " + cmp.Or(v.Suggestion, "any value")
	}
	if value.Source == effective.Unmanaged && !value.Known {
		v.state, v.value = "the value in Kafka is left unmanaged", "unmanaged"
		v.fix += ", and do not list it in " + apiv1.AnnotationUnmanagedConfig
	}
	c.add(v)
}

func (c *checker) checkProtection() {
	if !c.policy.protected {
		return
	}
	required := breach{limit: "requires protection"}
	if !c.topic.Protected() {
		fix := "set this annotation to " + apiv1.DeletionPolicyProtect
		if c.Old.Protected() {
			fix = `to lift it, first have the topic added to the policy's "except" list`
		}
		c.add(Violation{
			Aspect: Protection, Key: apiv1.AnnotationDeletionPolicy, Value: c.topic.Annotations[apiv1.AnnotationDeletionPolicy], breach: required,
			Suggestion: apiv1.DeletionPolicyProtect, state: "the topic is not protected", fix: fix,
		})
	}
	// Protection also requires the resource to be managed. An unmanaged resource can be deleted despite its protection, and a
	// new resource could then adopt the topic with any retention.
	if !c.topic.Managed() {
		c.add(Violation{
			Aspect: Protection, Key: apiv1.AnnotationManaged, Value: c.topic.Annotations[apiv1.AnnotationManaged], breach: required,
			Suggestion: "true", state: "an unmanaged resource can be deleted", fix: "remove this annotation",
		})
	}
}
