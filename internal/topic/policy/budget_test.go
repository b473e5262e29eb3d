package policy

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

func TestRunningTotalOfPartitionsMatchesARecountAfterRandomUpdates(t *testing.T) {
	t.Parallel()
	r, topics := rand.New(rand.NewPCG(1, 0)), []string{"", "a", "b"}
	ledger, charges := &Ledger{}, map[string]BudgetShare{}
	policies := Set{{Name: "first"}, {Name: "second"}}
	matches := []Set{policies[:1], policies[1:], policies}
	for step := range 5000 {
		resource, charge := fmt.Sprint(r.IntN(5)), BudgetShare{}
		if r.IntN(3) > 0 {
			charge = BudgetShare{Topic: topics[r.IntN(3)], Partitions: 1 + r.Int64N(9), policies: matches[r.IntN(3)]}
		}
		ledger.Set(resource, charge)
		charges[resource] = charge

		asking, topic, policy := fmt.Sprint(r.IntN(6)), topics[r.IntN(3)], policies[r.IntN(2)]
		var want Usage
		highest := map[string]int64{}
		for name, c := range charges {
			switch {
			case name == asking, !slices.Contains(c.policies, policy):
			case c.Topic == "":
				want.OtherTopics += c.Partitions
			default:
				highest[c.Topic] = max(highest[c.Topic], c.Partitions)
			}
		}
		want.SameTopic = highest[topic]
		want.OtherTopics += highest["a"] + highest["b"] - want.SameTopic
		if got := ledger.Without(policy, asking, topic); got != want {
			t.Fatalf("step %d: got %+v, want %+v without %s for topic %q in %v", step, got, want, asking, topic, charges)
		}
	}
}

func TestPartitionBudgetAssumesNoSharedTopicIfTheTopicNameWasEdited(t *testing.T) {
	t.Parallel()
	topic := &apiv1.KafkaTopic{}
	topic.Name, topic.Labels = "new", map[string]string{apiv1.LabelCluster: "c"}
	if c := shareOf(topic, apiv1.KafkaTopicStatus{TopicName: "old"}); c.Topic != "" {
		t.Errorf("got %+v", c)
	}
}
