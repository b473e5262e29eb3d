package goal_test

import (
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

func TestRebalanceSucceedsOnlyIfEveryReassignmentAndElectionIsComplete(t *testing.T) {
	var (
		move     = proposal.Step{From: []int32{0, 3}, To: []int32{0, 1}}
		reorder  = proposal.Step{From: []int32{0, 3}, To: []int32{3, 0}}
		election = proposal.Step{From: []int32{0, 3}, To: []int32{0, 3}}
		within   = proposal.Step{From: []int32{0, 3}, To: []int32{0, 3}, LogDirs: map[int32]string{3: "/b"}}
		met      = want{answer: goal.Met}
		notShown = want{answer: goal.NotMet, why: "the plan does not show for 1 partition (orders-0)", settling: true}
	)
	for name, c := range map[string]struct {
		step  proposal.Step
		given func(world)
		want  want
	}{
		"a move is done":      {move, func(w world) { w.reassign("orders", 0, 1); w.Step(time.Minute) }, met},
		"a move never began":  {move, func(world) {}, notShown},
		"it went elsewhere":   {move, func(w world) { w.reassign("orders", 0, 2); w.Step(time.Minute) }, notShown},
		"a move is in flight": {move, func(w world) { w.reassign("orders", 0, 1) }, want{answer: goal.NotMet, why: "still in flight for 1 partition"}},
		"the topic is gone":   {move, func(w world) { w.Delete("orders"); w.Step(time.Minute) }, met},
		"the topic is another of the same name": {
			move, func(w world) { w.Delete("orders"); w.create("orders", 1, gb, 2) }, met,
		},
		"the topic is hidden": {
			move, func(w world) { w.Hide("orders", true) },
			want{answer: goal.Unknown, why: "(orders-0) of the plan; grant this user DESCRIBE", warning: "1 topic (orders)", obstacle: true, settling: true},
		},
		"the topic is gone or hidden": {
			move, func(w world) { w.Hide("orders", true); w.failing("HiddenTopics") },
			want{answer: goal.Unknown, why: "Kafka does not show 1 partition", obstacle: true, settling: true},
		},
		"another topic is hidden": {
			election, func(w world) { w.create("payments", 1, gb, 2); w.Hide("payments", true) },
			want{answer: goal.Met, warning: "this user may not describe 1 topic (payments), which the rebalance left out"},
		},
		"the order has changed, but not the leader": {
			reorder, func(w world) { w.reassign("orders", 3, 0) },
			want{answer: goal.Met, warning: "the preferred leader does not lead 1 partition (orders-0)"},
		},
		"the order has not changed":         {reorder, func(world) {}, notShown},
		"an election shows":                 {election, func(world) {}, met},
		"an election does not show":         {election, func(w world) { w.fence(0) }, notShown},
		"a log is in its new directory":     {within, func(w world) { w.moveWithin("orders", "/b"); w.Step(time.Minute) }, met},
		"a log is in its old directory":     {within, func(world) {}, notShown},
		"only a future log is in its place": {within, func(w world) { w.moveWithin("orders", "/b") }, notShown},
		"the broker of a log does not answer": {
			within, func(w world) { w.Kill(3) },
			want{answer: goal.Unknown, why: "the log directories of 1 partition (orders-0) are not known", settling: true},
		},
	} {
		for _, mode := range []placement.Mode{placement.Full, placement.RelieveDisks} {
			t.Run(string(mode)+": "+name, func(t *testing.T) {
				w := newWorld(t)
				w.create("orders", 1, gb, 0, 3) // in /a
				step := c.step
				step.Topic, step.TopicID = "orders", w.Assigned()[0].TopicID
				c.given(w)
				w.check(goal.Of(&proposal.Proposal{Operation: placement.Operation{Mode: mode}, Steps: []proposal.Step{step}}), c.want)
			})
		}
	}
}

// Cruise Control lists its moves by the names of topics.
func TestVerificationFindsATopicByNameIfThePlanHasNoTopicID(t *testing.T) {
	w := newWorld(t)
	w.create("orders", 1, gb, 0)
	g := goal.Goal{Operation: placement.Operation{Mode: placement.Full}, Steps: []proposal.Step{{Topic: "orders", From: []int32{0}, To: []int32{1}}}}
	w.check(g, want{answer: goal.NotMet, why: "the plan does not show", settling: true})
}

func TestFullRebalanceGoalIsMetWithAWarningIfABrokerStaysEmpty(t *testing.T) {
	w := newWorld(t)
	w.create("orders", 20, gb, 0, 1, 2)
	g := goal.Goal{Operation: placement.Operation{Mode: placement.Full}}
	w.check(g, want{answer: goal.Met, warning: "broker 3 holds 0 replicas, and its share is about 15"})
	w.Cordon(3, "*")
	w.check(g, want{answer: goal.Met})
}

func TestRebalanceFailsOnAFullDiskOnlyIfItWasMeantToFreeSpace(t *testing.T) {
	w := newWorld(t)
	p := &proposal.Proposal{Operation: placement.Operation{Mode: placement.RelieveDisks},
		UnmetGoals: []placement.UnmetGoal{{Broker: 2, Why: "no other disk has room"}}}
	w.check(goal.Of(p), want{answer: goal.NotMet, why: "broker 2: no other disk has room"})
	p.Operation.Mode = placement.Full
	w.check(goal.Of(p), want{answer: goal.Met})
}
