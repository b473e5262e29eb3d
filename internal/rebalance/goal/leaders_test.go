package goal_test

import (
	"testing"

	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

func TestLeaderChangeIsIncompleteIfReplicasAreReorderedButNoLeaderIsElected(t *testing.T) {
	of := func(mode placement.Mode, brokers ...int32) goal.Goal {
		return goal.Goal{Operation: placement.Operation{Mode: mode, Brokers: brokers}}
	}
	w := newWorld(t)
	w.create("orders", 1, gb, 0, 1)
	w.create("payments", 8, gb, 2, 1)
	w.check(of(placement.DemoteBrokers, 1), want{answer: goal.Met})
	w.reassign("orders", 1, 0)
	for id := range int32(2) {
		w.check(of(placement.DemoteBrokers, id), want{answer: goal.NotMet, why: "leader of 1 partition (orders-0)", settling: true})
	}
	w.check(of(placement.PromoteBrokers, 1), want{answer: goal.NotMet, why: "has not been elected", settling: true})
	balance := of(placement.BalanceLeaders)
	balance.Steps = []proposal.Step{{Topic: "orders", From: []int32{0, 1}, To: []int32{1, 0}}}
	w.check(balance, want{answer: goal.NotMet, why: "the planned leader does not lead", settling: true})
}
