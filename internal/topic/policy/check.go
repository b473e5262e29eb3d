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

// This file checks a KafkaTopic against topic policies, which are an organization's own rules for topics, such as a naming
// scheme or a maximum retention.

// Aspect is what a violation is about.
type Aspect int

// Aspects of a topic.
const (
	Name Aspect = iota
	Label
	Partitions
	Replicas
	Config
	Protection // protection against deletion
	Budget     // the partition budget, which limits the total number of partitions in a namespace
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

	// breach says which requirement of the policy is broken, and by how much.
	breach
	// problem describes the current value, as in "the value is 90 days". fix tells the user what to do.
	problem, fix string
}

// Message names the value, the policy, the limit and the fix, and ends with the policy's own help.
func (v Violation) Message() string {
	text := fmt.Sprintf("%s, but the policy %s %s: %s", v.problem, v.Policy.Name, v.requirement, v.fix)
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
	Status apiv1.KafkaTopicStatus
	// Cluster supplies the defaults of the configs that the topic does not set.
	Cluster effective.Cluster
	// Kafka is nil if it is unknown. OldKafka is set if the Kafka changes together with the topic.
	Kafka, OldKafka *apiv1.Kafka
	// Usage looks up how much of a policy's partition budget the other KafkaTopics of the namespace use.
	Usage UsageLookup
	// Used is the older form of Usage, and is called only if Usage is nil. It returns the partitions of the whole namespace,
	// including those of Old.
	//
	// Deprecated: Use Usage, which counts a topic only once if two KafkaTopics name it.
	Used func(*Policy) int64
}

// Check returns the violations that a request adds. A violation that the old version already had is not returned, unless the
// update takes the value further from the limit.
func (s Set) Check(r Request) []Violation {
	// Alterable restricts which configs Sluice may change on an existing topic. It is cleared so that policies apply to all
	// configs, because even a config that Sluice may not change is set when the topic is created.
	r.Cluster.Alterable = topicplan.Alterable{}
	violations := s.violations(r, r.Topic)
	if len(violations) == 0 || r.Old == nil || startsManagingATopic(r.Old, r.Topic) {
		return violations
	}
	if r.OldKafka != nil {
		r.Kafka, r.Cluster.Defaults = r.OldKafka, effective.DefaultsFromKafkaSpec(r.OldKafka)
	}
	old := *r.Old
	old.Namespace = r.Topic.Namespace // the old manifest may have no namespace
	oldViolations := s.violations(r, &old)
	var newViolations []Violation
	for _, v := range violations {
		switch i := slices.IndexFunc(oldViolations, v.breaksSameRequirement); {
		case i < 0: // the violation is new
		case oldViolations[i].excess >= v.excess:
			continue
		default:
			// The violation got worse. Suggest the old value, because the policy's limit could mean removing partitions or
			// deleting records.
			v.Suggestion, v.fix = oldViolations[i].Value, "keep the previous value, "+oldViolations[i].Value
		}
		newViolations = append(newViolations, v)
	}
	return newViolations
}

func (v Violation) breaksSameRequirement(other Violation) bool {
	return v.Policy == other.Policy && v.Aspect == other.Aspect && v.Key == other.Key &&
		v.requirement == other.requirement && v.offendingValue == other.offendingValue
}

// startsManagingATopic reports whether an update makes a KafkaTopic create or adopt a topic in Kafka, as a new KafkaTopic
// would. That is the case if it names another topic or cluster, or if it changes from unmanaged to managed.
func startsManagingATopic(old, t *apiv1.KafkaTopic) bool {
	// EffectiveName is the topic name that the spec asks for. ClaimedName is status.topicName, or EffectiveName if the status has
	// no name. So setting spec.topicName back to the name in the status does not name another topic.
	return old.ClaimedName() != t.EffectiveName() && old.EffectiveName() != t.EffectiveName() ||
		old.Labels[apiv1.LabelCluster] != t.Labels[apiv1.LabelCluster] ||
		t.Managed() && !old.Managed() || effective.IsManageableByAnyOperator(t) && !effective.IsManageableByAnyOperator(old)
}

func (s Set) violations(r Request, t *apiv1.KafkaTopic) []Violation {
	// Cluster.Of returns the config values that the topic will have once t is applied.
	c := checker{Request: r, topic: t, effectiveValues: r.Cluster.Of(t), valueCache: map[string]effective.Value{}}
	c.share = shareOf(t, r.Status)
	c.retentionMayApply = !c.effectiveValue(effective.CleanupPolicy).Known || effective.Values(c.effectiveValue).RetentionApplies()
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
	return c.violations
}

// checker checks one version of a topic against one policy after the other.
type checker struct {
	Request
	topic           *apiv1.KafkaTopic
	policy          *Policy
	effectiveValues effective.Values
	// valueCache has the results of effectiveValues, because many policies ask for the same configs.
	valueCache map[string]effective.Value
	// share and retentionMayApply depend only on the topic, so they are computed once for all policies.
	share             BudgetShare
	retentionMayApply bool

	violations []Violation
}

func (c *checker) add(v Violation) {
	v.Policy = c.policy
	c.violations = append(c.violations, v)
}

func (c *checker) checkName() {
	pattern, namespace, name := c.policy.topicName, c.topic.Namespace, c.topic.EffectiveName()
	if pattern == nil || pattern.matches(namespace, name) {
		return
	}
	v := Violation{
		Aspect: Name, Value: name, Suggestion: pattern.suggestName(namespace, name),
		problem: "the topic is named " + words.CutEnd(name, 60),
		breach:  breach{requirement: "requires a name that matches '" + pattern.expressionFor(namespace) + "'"},
		fix:     "choose another name",
	}
	if v.Suggestion != "" {
		v.fix = "use a name such as " + v.Suggestion
	}
	c.add(v)
}

// labelBound is a policy's requirement for one label. If oneOf is empty, any value is allowed.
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
			Aspect: Label, Key: l.key, Value: value, problem: "the label is " + cmp.Or(value, "missing"),
			breach: breach{requirement: "requires it", offendingValue: value}, fix: "add it, with any value",
		}
		if len(l.oneOf) > 0 {
			v.requirement, v.Suggestion, v.fix = "requires "+words.OneOf(l.oneOf), l.oneOf[0], "set it to "+l.oneOf[0]+", for example"
		}
		c.add(v)
	}
}

// checkCount checks the partitions or the replicas. It uses the number in the spec, or else the number that the existing topic
// has, or else the cluster's default, which is in brokerConfig.
func (c *checker) checkCount(aspect Aspect, b *bound, countInSpec *int64, countInKafka int64, brokerConfig string) {
	switch {
	case b == nil:
	case countInSpec != nil:
		c.checkBound(aspect, b, effective.Value{Text: strconv.FormatInt(*countInSpec, 10), Known: true, Source: effective.Own})
	case countInKafka > 0:
		// The spec has no count, so the topic keeps the count that it has in Kafka. The source effective.Unmanaged means only
		// that, and does not imply an annotation.
		c.checkBound(aspect, b, effective.Value{Text: strconv.FormatInt(countInKafka, 10), Known: true, Source: effective.Unmanaged})
	default:
		c.checkBound(aspect, b, effective.DefaultCount(c.Kafka, brokerConfig))
	}
}

// checkBound adds a violation if a value is outside the limits in b. A value that the KafkaTopic does not set is a violation
// too in two cases: if b requires it to be set, or if b has limits and the value that applies instead is unknown.
func (c *checker) checkBound(aspect Aspect, b *bound, value effective.Value) {
	var valueBreach breach
	if value.Known {
		if valueBreach = b.findBreach(value.Text); valueBreach.requirement == "" && !b.required {
			return
		}
	}
	v := Violation{Aspect: aspect, Key: b.Name, Value: value.Text, breach: valueBreach}
	switch {
	case v.requirement != "" && value.Source == effective.Inherited:
		v.problem = "the cluster's default is " + b.describe(value.Text)
	case v.requirement != "":
		v.problem = "the value is " + b.describe(value.Text)
	case value.Source == effective.Own: // the value is set; if Kafka cannot parse it, another admission rule reports that
		return
	case !value.Known && b.limitsValue():
		v.problem, v.requirement = "the value is not set, and the cluster's default is unknown", "requires "+b.describeAllowedValues()
	case b.required:
		v.problem, v.requirement, v.Value = "the value is not set", "requires it", ""
	default:
		return
	}
	v.Suggestion, _ = b.suggest(value.Text)
	v.fix = "set it to " + v.Suggestion + cmp.Or(v.suggestionSuffix, ", for example")
	if len(b.oneOf) == 1 || b.policyMin != "" && b.policyMin == b.policyMax || v.Suggestion == "" {
		v.fix = "set it to " + cmp.Or(v.Suggestion, "any value")
	}
	if value.Source == effective.Unmanaged && !value.Known {
		v.problem, v.offendingValue = "the value in Kafka is left unmanaged", "unmanaged"
		v.fix += ", and do not list it in " + apiv1.AnnotationUnmanagedConfig
	}
	c.add(v)
}

// checkProtection checks that the topic is protected against deletion, if the policy requires that.
func (c *checker) checkProtection() {
	if !c.policy.requiresProtection {
		return
	}
	protectionBreach := breach{requirement: "requires protection"}
	if !c.topic.Protected() {
		fix := "set this annotation to " + apiv1.DeletionPolicyProtect
		if c.Old.Protected() {
			fix = `to remove the protection, first have the topic added to the policy's "except" list`
		}
		c.add(Violation{
			Aspect: Protection, Key: apiv1.AnnotationDeletionPolicy, Value: c.topic.Annotations[apiv1.AnnotationDeletionPolicy],
			breach: protectionBreach, Suggestion: apiv1.DeletionPolicyProtect, problem: "the topic is not protected", fix: fix,
		})
	}
	// Protection also requires the resource to be managed. An unmanaged resource can be deleted despite its protection, and a
	// new resource could then adopt the topic with any retention.
	if !c.topic.Managed() {
		fix := "remove this annotation"
		if c.Old != nil {
			fix += `; to rename the resource or to delete it without its topic, first have the topic added to the policy's "except" list`
		}
		c.add(Violation{
			Aspect: Protection, Key: apiv1.AnnotationManaged, Value: c.topic.Annotations[apiv1.AnnotationManaged],
			breach: protectionBreach, Suggestion: "true", problem: "an unmanaged resource can be deleted", fix: fix,
		})
	}
}
