package goal_test

import (
	"testing"

	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

func TestVerificationRespectsTheTopicAndBrokerFiltersOfTheRebalance(t *testing.T) {
	const keeps = "keeps 1 replica (payments-0) of topics that are excluded"
	scoped := func(g goal.Goal) goal.Goal {
		g.Operation.Scope.Topics = []string{"orders.*"}
		return g
	}
	move := goal.Goal{Operation: placement.Operation{Mode: placement.MoveTopics, Scope: placement.Scope{Topics: []string{"orders.*"}, Brokers: []int32{0, 1, 2}}}}
	for name, c := range map[string]struct {
		goal  goal.Goal
		given func(world)
		want  want
	}{
		"a removed broker keeps an excluded topic": {scoped(removal(3)), func(world) {}, want{answer: goal.NotMet, why: keeps, obstacle: true}},
		"so does one that is down":                 {scoped(removal(3)), func(w world) { w.fence(3) }, want{answer: goal.NotMet, why: keeps, obstacle: true}},
		"other topics are no share of an added broker": {
			scoped(addition(3)), func(w world) { w.create("logs", 20, gb, 3) }, want{answer: goal.NotMet, why: "broker 3 holds 0 replicas"},
		},
		"the topics are on the chosen brokers": {move, func(world) {}, want{answer: goal.Met}},
		"a new topic matches": {
			move, func(w world) { w.create("orders-eu", 1, gb, 0, 3) }, want{answer: goal.NotMet, why: "1 partition (orders-eu-0)", settling: true},
		},
		"a hidden topic matches": {
			move, func(w world) { w.create("orders-eu", 1, gb, 3); w.Hide("orders-eu", true) },
			want{answer: goal.Unknown, why: "topic orders-eu is selected for this rebalance", obstacle: true, settling: true},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.create("orders", 20, gb, 0, 1)
			w.create("payments", 1, gb, 3, 0)
			c.given(w)
			w.check(c.goal, c.want)
		})
	}
}
