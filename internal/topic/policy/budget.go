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

// A topic policy, which is an organization's own rule for topics, can have a partition budget: a limit on the total number of
// partitions in each namespace. This file adds up the partitions and checks that limit. "Resource" means a KafkaTopic, and
// "topic" means the topic in Kafka. Several resources can name the same topic.

// HasBudget reports whether a policy of the set limits the partitions of a namespace.
func (s Set) HasBudget() bool {
	return slices.ContainsFunc(s, func(p *Policy) bool { return p.partitionBudget != nil })
}

// BudgetShare is one resource's share of its namespace's partition budgets: a topic and its number of partitions.
type BudgetShare struct {
	// Topic identifies the topic in Kafka as "cluster/name", so that the topic counts only once if several resources name it.
	// That happens while one resource replaces another. Topic is empty if it is uncertain which topic the resource will manage.
	// Such a resource is counted separately.
	Topic      string
	Partitions int64
	// policies are the policies against whose budgets the share counts.
	policies Set
}

// BudgetShareOf returns what a resource takes from the budgets of the policies that match it, or the zero BudgetShare if there
// are none. An unmanaged topic counts too, because users must not be able to get around a budget by setting
// strimzi.io/managed: "false". t may be nil.
func (s Set) BudgetShareOf(t *apiv1.KafkaTopic) BudgetShare {
	var matching Set
	for _, p := range s {
		if p.partitionBudget != nil && t != nil && p.appliesTo(t) {
			matching = append(matching, p)
		}
	}
	if len(matching) == 0 {
		return BudgetShare{}
	}
	share := shareOf(t, t.Status)
	share.policies = matching
	return share
}

func shareOf(t *apiv1.KafkaTopic, status apiv1.KafkaTopicStatus) BudgetShare {
	c := BudgetShare{Partitions: min(max(ptr.Deref(t.Spec.Partitions, 0), status.Partitions, 1), math.MaxInt32)}
	// A resource whose spec and status name different topics may come to manage either one.
	if cluster, name := t.Labels[apiv1.LabelCluster], t.EffectiveName(); cluster != "" && cmp.Or(status.TopicName, name) == name {
		c.Topic = cluster + "/" + name
	}
	return c
}

// partitionsUnder returns how many partitions the share counts against a policy's budget.
func (c BudgetShare) partitionsUnder(p *Policy) int64 {
	if !slices.Contains(c.policies, p) {
		return 0
	}
	return c.Partitions
}

// Ledger adds up the shares of one namespace for each policy. If several resources name the same topic, only the highest of
// their shares counts: resources with 6 and 12 partitions add 12 to the total. The zero Ledger is empty.
//
// All policies use the same Ledger, so that a resource is stored once, however many policies match it.
type Ledger struct {
	totals map[*Policy]int64
	// shares maps the name of each resource to its share. resources maps each BudgetShare.Topic to the names of its resources.
	shares    map[string]BudgetShare
	resources map[string][]string
}

// Set replaces the share of a resource. The zero BudgetShare removes the resource.
func (l *Ledger) Set(resource string, c BudgetShare) {
	old := l.shares[resource]
	if c.Topic == old.Topic && c.Partitions == old.Partitions && slices.Equal(c.policies, old.policies) {
		return
	}
	if l.shares == nil {
		l.totals, l.shares, l.resources = map[*Policy]int64{}, map[string]BudgetShare{}, map[string][]string{}
	}
	for _, p := range old.policies {
		l.totals[p] -= l.addedBy(p, resource, old)
	}
	for _, p := range c.policies {
		l.totals[p] += l.addedBy(p, resource, c)
	}
	delete(l.shares, resource)
	l.resources[old.Topic] = slices.DeleteFunc(l.resources[old.Topic], func(r string) bool { return r == resource })
	if len(l.resources[old.Topic]) == 0 {
		delete(l.resources, old.Topic)
	}
	if len(c.policies) > 0 {
		l.shares[resource] = c
	}
	if c.Topic != "" {
		l.resources[c.Topic] = append(l.resources[c.Topic], resource)
	}
}

// Empty reports whether no resource has a share.
func (l *Ledger) Empty() bool { return len(l.shares) == 0 }

// Usage is how much of a namespace's partition budget is used by all resources except the resource that is being checked.
type Usage struct {
	// SameTopic is the number of partitions that other resources already count for the checked resource's topic. OtherTopics is
	// the number of partitions of all other topics.
	SameTopic, OtherTopics int64
}

// Without returns how much of a policy's budget is used without the named resource, which is being checked. topic is the
// BudgetShare.Topic that the resource has after its creation or update. l may be nil.
func (l *Ledger) Without(p *Policy, resource, topic string) Usage {
	if l == nil {
		return Usage{}
	}
	sameTopic := l.highestShare(p, topic, resource)
	return Usage{SameTopic: sameTopic, OtherTopics: l.totals[p] - l.addedBy(p, resource, l.shares[resource]) - sameTopic}
}

// addedBy returns how much a resource's share adds to a policy's total. A share of 12 adds only 6 if another resource already
// has a share of 6 for the same topic.
func (l *Ledger) addedBy(p *Policy, resource string, c BudgetShare) int64 {
	return max(c.partitionsUnder(p)-l.highestShare(p, c.Topic, resource), 0)
}

// highestShare returns the highest share of a policy's budget among the resources of a topic, ignoring the resource named except.
func (l *Ledger) highestShare(p *Policy, topic, except string) (partitions int64) {
	for _, resource := range l.resources[topic] {
		if resource != except {
			partitions = max(partitions, l.shares[resource].partitionsUnder(p))
		}
	}
	return partitions
}

// UsageLookup looks up how much of a policy's budget is used without the named resource, in that resource's namespace. The arguments
// are those of Ledger.Without.
type UsageLookup func(p *Policy, resource, topic string) Usage

// checkBudget adds a violation if the topic would take its namespace over the budget, or if its number of partitions is
// unknown.
func (c *checker) checkBudget() {
	if c.policy.partitionBudget == nil {
		return
	}
	used := c.partitionsOfOthers()
	budget, requested, otherTopics := *c.policy.partitionBudget, c.share.Partitions, used.OtherTopics
	// A new resource may take over the partitions that are already counted for its topic, even if the namespace is over its
	// budget, because the total does not grow.
	available := max(budget-otherTopics, used.SameTopic)
	v := Violation{Aspect: Budget}
	switch {
	case c.topic.Spec.Partitions == nil && c.Status.Partitions == 0:
		v.problem, v.offendingValue = "the number is not set", "unset"
	case requested > available:
		v.Value, v.excess = strconv.FormatInt(requested, 10), float64(otherTopics+requested-budget)
		v.problem = "the namespace would have " + words.LargeCount(otherTopics+requested, "partition")
	default:
		return
	}
	v.requirement, v.fix = "allows each namespace "+words.LargeCount(budget, "partition"), "delete topics that you no longer need"
	if available >= max(c.Status.Partitions, 1) {
		v.Suggestion = strconv.FormatInt(available, 10)
		v.fix = "set it to " + v.Suggestion + " or less"
	}
	c.add(v)
}
