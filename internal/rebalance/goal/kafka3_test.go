package goal_test

import (
	"testing"
	"time"

	testingclock "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func TestBrokerMissingFromKafka3MetadataIsTreatedAsDown(t *testing.T) {
	filled := goal.Goal{Operation: placement.Operation{Mode: placement.AddBrokers, Brokers: []int32{2}}}
	for name, c := range map[string]struct {
		given func(world)
		goal  goal.Goal
		want  want
	}{
		"a partition names it": {
			func(w world) { w.create("payments", 1, gb, 0, 2) }, removal(2),
			want{answer: goal.NotMet, why: "broker 2 is down, and is a replica of 1 partition (payments-0)"},
		},
		"it has the only replica of a hidden topic": {
			func(w world) { w.create("payments", 1, gb, 2); w.Hide("payments", true) }, removal(2),
			want{answer: goal.Unknown, why: "broker 2 is down, and may hold topics that this user may not describe", obstacle: true},
		},
		"no partition names it": {func(world) {}, removal(2), want{answer: goal.Met, warning: "broker 2 is down, so its disks were not read"}},
		"it should be filled":   {func(world) {}, filled, want{answer: goal.NotMet, why: "broker 2 is down; start it"}},
	} {
		for mode, release := range simulated.Kafka3 {
			t.Run(name+", with "+mode, func(t *testing.T) {
				w := kafka3World(t, release)
				c.given(w)
				w.fence(2)
				w.check(c.goal, c.want)
			})
		}
	}
}

func TestVerificationExplainsAStrayLogIfTheClusterUsesZooKeeper(t *testing.T) {
	w := kafka3World(t, simulated.ZooKeeper3)
	w.create("payments", 1, gb, 0, 2)
	w.fence(2)
	w.reassign("payments", 0, 1)
	w.Step(time.Minute)
	w.Start(2)
	w.Step(time.Hour)
	w.check(removal(2), want{answer: goal.NotMet, why: "never deletes a replica that was moved while it was down", obstacle: true, settling: true})
}

func kafka3World(t *testing.T, release simulated.Release) world {
	clock := testingclock.NewFakeClock(time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC))
	return world{simulated.New(clock, simulated.Options{Release: release, Brokers: []simulated.Broker{{ID: 0}, {ID: 1}, {ID: 2}}}), t}
}
