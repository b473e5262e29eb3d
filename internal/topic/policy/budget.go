package policy

import (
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

// Charge returns how many partitions a topic takes from the policy's budget. An unmanaged topic counts too, since an
// annotation must not free any. t may be nil.
func (p *Policy) Charge(t *apiv1.KafkaTopic) int64 {
	if p.budget == nil || t == nil || !p.appliesTo(t) {
		return 0
	}
	return partitionsOf(t, t.Status)
}

func partitionsOf(t *apiv1.KafkaTopic, status apiv1.KafkaTopicStatus) int64 {
	return min(max(ptr.Deref(t.Spec.Partitions, 0), status.Partitions, 1), math.MaxInt32)
}

func (c *checker) checkBudget() {
	if c.policy.budget == nil {
		return
	}
	budget, wanted := *c.policy.budget, partitionsOf(c.topic, c.Status)
	others := max(c.Used(c.policy)-c.policy.Charge(c.Old), 0)
	v := Violation{Aspect: Budget}
	switch {
	case c.topic.Spec.Partitions == nil && c.Status.Partitions == 0:
		v.state, v.value = "the number is not set", "unset"
	case others+wanted > budget:
		v.Value, v.excess = strconv.FormatInt(wanted, 10), float64(others+wanted-budget)
		v.state = "the namespace would have " + words.LargeCount(others+wanted, "partition")
	default:
		return
	}
	v.limit, v.fix = "allows each namespace "+words.LargeCount(budget, "partition"), "delete topics that you no longer need"
	if left := budget - others; left >= max(c.Status.Partitions, 1) {
		v.Suggestion = strconv.FormatInt(left, 10)
		v.fix = "set it to " + v.Suggestion + " or less"
	}
	c.add(v)
}
