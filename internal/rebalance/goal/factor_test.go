package goal_test

import (
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

func TestReplicationFactorGoalIsMetOnlyIfTheTopicHasTheRequestedFactor(t *testing.T) {
	raised := func(w world) { w.reassign("orders", 0, 1, 2); w.Step(time.Minute) }
	missing := want{answer: goal.Unknown, why: "Kafka does not show topic orders", settling: true}
	for name, c := range map[string]struct {
		given func(world)
		want  want
	}{
		"every partition has it": {raised, want{answer: goal.Met}},
		"an old broker has died": {func(w world) { raised(w); w.fence(1) }, want{answer: goal.Met}},
		"the newest replica is not in sync": {
			func(w world) { raised(w); w.fence(2) },
			want{answer: goal.Unknown, why: "the newest replica of 2 partitions", settling: true},
		},
		"one has fewer replicas": {
			func(world) {},
			want{answer: goal.NotMet, why: "the replication factor is not 3 for 1 partition (orders-0)", settling: true},
		},
		"one has more replicas": {
			func(w world) { w.reassign("orders", 0, 1, 2, 3); w.Step(time.Minute) },
			want{answer: goal.NotMet, why: "the replication factor is not 3", settling: true},
		},
		"a replica is listed, and still being copied": {
			func(w world) { w.reassign("orders", 0, 1, 2) },
			want{answer: goal.NotMet, why: "a reassignment is still in flight for 1 partition (orders-0)"},
		},
		"it is deleted": {func(w world) { w.Delete("orders") }, missing},
		"it is hidden":  {func(w world) { raised(w); w.Hide("orders", true) }, missing},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.create("audit", 1, gb, 0)
			w.Create("orders", [][]int32{{0, 1}, {0, 1, 2}}, gb)
			w.create("orders-old", 1, gb, 0)
			c.given(w)
			w.check(goal.Goal{Operation: placement.Operation{Mode: placement.ChangeReplicationFactor,
				Factors: map[string]int16{"audit": 1, "orders": 3}}}, c.want)
			partitions, err := w.Partitions(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			c.want.compare(t, goal.CheckReplicationFactor(partitions, "orders", 3))
		})
	}
}

func TestReplicationFactorIsNotConfirmedIfStaleMetadataShowsACanceledReassignment(t *testing.T) {
	w := newWorld(t)
	w.create("orders", 1, 100*gb, 0, 1)
	g := goal.Goal{
		Operation: placement.Operation{Mode: placement.ChangeReplicationFactor, Factors: map[string]int16{"orders": 3}},
		Steps:     []proposal.Step{{Topic: "orders", From: []int32{0, 1}, To: []int32{0, 1, 2}}},
	}
	stick := func(stuck bool) {
		for id := range int32(4) {
			w.Stick(id, stuck)
		}
	}
	w.reassign("orders", 0, 1, 2)
	stick(true)
	if _, err := w.CancelReassignments(t.Context(), []observed.TopicPartition{{Topic: "orders"}}); err != nil {
		t.Fatal(err)
	}
	w.check(g, want{answer: goal.Unknown, why: "the newest replica of 1 partition (orders-0) is not in sync", settling: true})

	// A replica that was there before need not be in sync.
	stick(false)
	w.reassign("orders", 0, 1, 2)
	w.Step(10 * time.Minute)
	w.fence(1)
	w.check(g, want{answer: goal.Met})
}
