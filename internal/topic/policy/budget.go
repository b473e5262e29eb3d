package policy

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/words"
)

// HasBudget reports whether a policy of the set limits the partitions of a namespace.
func (s Set) HasBudget() bool {
	return slices.ContainsFunc(s, func(p *Policy) bool { return p.budget != nil })
}

// Charge is the number of partitions that one resource counts against a namespace's partition budget.
type Charge struct {
	// Topic identifies the topic in Kafka as "cluster/name", so that a topic counts only once if several resources name it, as
	// when one resource replaces another. It is empty if it is not certain which topic the resource will manage, and the
	// resource is then counted separately.
	Topic      string
	Partitions int64
}

// ChargeFor returns what a resource takes from the policy's budget. An unmanaged topic counts too, because users must not be
// able to get around the budget by setting strimzi.io/managed: "false". t may be nil.
func (p *Policy) ChargeFor(t *apiv1.KafkaTopic) Charge {
	if p.budget == nil || t == nil || !p.appliesTo(t) {
		return Charge{}
	}
	return chargeOf(t, t.Status)
}

func chargeOf(t *apiv1.KafkaTopic, status apiv1.KafkaTopicStatus) Charge {
	c := Charge{Partitions: min(max(ptr.Deref(t.Spec.Partitions, 0), status.Partitions, 1), math.MaxInt32)}
	// A resource whose spec and status name different topics may come to manage either one.
	if cluster, name := t.Labels[apiv1.LabelCluster], t.EffectiveName(); cluster != "" && cmp.Or(status.TopicName, name) == name {
		c.Topic = cluster + "/" + name
	}
	return c
}

// Ledger adds up the charges of one namespace under one policy. A topic counts once, with the highest charge of its
// resources. The zero value is empty.
type Ledger struct {
	total int64
	// charges maps the name of each resource to its charge. resources maps each Charge.Topic to the names of its resources.
	charges   map[string]Charge
	resources map[string][]string
}

// Set replaces the charge of a resource. The zero Charge removes the resource.
func (l *Ledger) Set(resource string, c Charge) {
	old := l.charges[resource]
	if c == old {
		return
	}
	if l.charges == nil {
		l.charges, l.resources = map[string]Charge{}, map[string][]string{}
	}
	l.total += l.addedBy(resource, c) - l.addedBy(resource, old)
	delete(l.charges, resource)
	l.resources[old.Topic] = slices.DeleteFunc(l.resources[old.Topic], func(r string) bool { return r == resource })
	if len(l.resources[old.Topic]) == 0 {
		delete(l.resources, old.Topic)
	}
	if c != (Charge{}) {
		l.charges[resource] = c
	}
	if c.Topic != "" {
		l.resources[c.Topic] = append(l.resources[c.Topic], resource)
	}
}

// Empty reports whether no resource is charged.
func (l *Ledger) Empty() bool { return len(l.charges) == 0 }

// Usage is how much of a namespace's partition budget is used by all resources except the resource that is being checked.
type Usage struct {
	// SameTopic is the number of partitions that other resources already count for the checked resource's topic. OtherTopics is
	// the number of partitions of all other topics.
	SameTopic, OtherTopics int64
}

// Without returns the usage of all resources except the named resource, which is the resource being checked. topic is the
// Charge.Topic of its new version. l may be nil.
func (l *Ledger) Without(resource, topic string) Usage {
	if l == nil {
		return Usage{}
	}
	same := l.highest(topic, resource)
	return Usage{SameTopic: same, OtherTopics: l.total - l.addedBy(resource, l.charges[resource]) - same}
}

// addedBy returns how many partitions a charge adds to those of the other resources.
func (l *Ledger) addedBy(resource string, c Charge) int64 {
	return max(c.Partitions-l.highest(c.Topic, resource), 0)
}

func (l *Ledger) highest(topic, except string) (partitions int64) {
	for _, resource := range l.resources[topic] {
		if resource != except {
			partitions = max(partitions, l.charges[resource].Partitions)
		}
	}
	return partitions
}

// Used is a function that returns how much of a policy's budget the other resources use in the namespace of the checked
// resource, as Ledger.Without does.
type Used func(p *Policy, resource, topic string) Usage

func (c *checker) checkBudget() {
	if c.policy.budget == nil {
		return
	}
	charge := chargeOf(c.topic, c.Status)
	used := c.usage(charge)
	budget, wanted, others := *c.policy.budget, charge.Partitions, used.OtherTopics
	// Partitions that are already counted for this topic can pass to another resource, even if the namespace is over its
	// budget.
	left := max(budget-others, used.SameTopic)
	v := Violation{Aspect: Budget}
	switch {
	case c.topic.Spec.Partitions == nil && c.Status.Partitions == 0:
		v.state, v.value = "the number is not set", "unset"
	case wanted > left:
		v.Value, v.excess = strconv.FormatInt(wanted, 10), float64(others+wanted-budget)
		v.state = "the namespace would have " + words.LargeCount(others+wanted, "partition")
	default:
		return
	}
	v.limit, v.fix = "allows each namespace "+words.LargeCount(budget, "partition"), "delete topics that you no longer need"
	if left >= max(c.Status.Partitions, 1) {
		v.Suggestion = strconv.FormatInt(left, 10)
		v.fix = "set it to " + v.Suggestion + " or less"
	}
	c.add(v)
}
