package goal_test

import (
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

func removal(brokers ...int32) goal.Goal {
	return goal.Goal{Operation: placement.Operation{Mode: placement.RemoveBrokers, Brokers: brokers}}
}

func TestBrokerRemovalGoalIsMetOnlyIfTheBrokerIsEmpty(t *testing.T) {
	for name, c := range map[string]struct {
		given func(world)
		want  want
	}{
		"it shows no log": {func(world) {}, want{answer: goal.Met}},
		"it holds replicas": {
			func(w world) { w.create("payments", 2, gb, 3, 0) },
			want{answer: goal.NotMet, why: "broker 3 still holds 2 replicas (such as payments-0)"},
		},
		"its replica is still being copied away": {
			func(w world) { w.create("payments", 1, gb, 3); w.reassign("payments", 0) },
			want{answer: goal.NotMet, why: "broker 3 still holds 1 replica (payments-0)"},
		},
		"its replica has moved away": {
			func(w world) { w.create("payments", 1, gb, 3); w.reassign("payments", 0); w.Step(time.Minute) },
			want{answer: goal.Met},
		},
		"it has not deleted the log that has moved away": {
			func(w world) {
				w.create("payments", 1, gb, 0, 3)
				w.Stick(3, true)
				w.reassign("payments", 0, 1)
				w.Step(time.Minute)
			},
			want{answer: goal.NotMet, why: "still has 1 log (payments-0) that the metadata does not assign to this broker", obstacle: true, settling: true},
		},
		"it has not created the log of a new replica": {
			func(w world) { w.Stick(3, true); w.reassign("orders", 0, 3) },
			want{answer: goal.NotMet, why: "broker 3 is still a replica of 1 partition (orders-0)", settling: true},
		},
		"it holds a hidden topic": {
			func(w world) { w.create("payments", 1, gb, 3); w.Hide("payments", true) },
			want{answer: goal.NotMet, why: "(payments-0) of topics that this user may not describe; grant this user DESCRIBE", obstacle: true},
		},
		"it holds a topic that may be hidden": {
			func(w world) { w.create("payments", 1, gb, 3); w.Hide("payments", true); w.failing("HiddenTopics") },
			want{answer: goal.NotMet, why: "or grant this user DESCRIBE", obstacle: true, settling: true},
		},
		"only others hold a hidden topic": {func(w world) { w.Hide("orders", true) }, want{answer: goal.Met}},
		"one of its directories is offline": {
			func(w world) { w.Fill(3, "/b", 1000*gb) },
			want{answer: goal.Unknown, why: "log directory /b of broker 3 is offline", obstacle: true},
		},
		"it does not answer, and is not fenced yet": {
			func(w world) { w.Kill(3) },
			want{answer: goal.Unknown, why: "broker 3 does not say which logs it has", obstacle: true, settling: true},
		},
		"another broker does not answer": {func(w world) { w.Kill(0) }, want{answer: goal.Met}},
		"a partition elsewhere is offline": {
			func(w world) { w.create("scratch", 1, gb, 2); w.fence(2) },
			want{answer: goal.Met},
		},
		"it is down, and no partition names it": {
			func(w world) { w.fence(3) },
			want{answer: goal.Met, warning: "broker 3 is down, so its disks were not read"},
		},
		"it is down, and a partition names it": {
			func(w world) { w.create("payments", 1, gb, 0, 3); w.fence(3) },
			want{answer: goal.NotMet, why: "broker 3 is down, and is a replica of 1 partition (payments-0)"},
		},
		"it is down with the only copy of a hidden topic": {
			func(w world) { w.create("payments", 1, gb, 3); w.Hide("payments", true); w.fence(3) },
			want{answer: goal.Unknown, why: "may hold topics that this user may not describe (payments); grant this user DESCRIBE", obstacle: true},
		},
		"it is down, and others hold a hidden topic": {
			func(w world) { w.Hide("orders", true); w.fence(3); w.failing("HiddenPattern") },
			want{answer: goal.Unknown, why: "may hold topics that this user may not describe (orders)", obstacle: true},
		},
		"it is down, and the permissions cannot be read": {
			func(w world) { w.fence(3); w.failing("HiddenPattern") },
			want{answer: goal.Unknown, why: "it is not known whether it holds topics that are hidden", obstacle: true, settling: true},
		},
		"it is down, and the metadata lacks a topic that others hold": {
			func(w world) {
				for id := range int32(3) {
					w.Delay(id, time.Hour)
				}
				w.create("payments", 1, gb, 0, 3)
				w.fence(3)
			},
			want{answer: goal.Unknown, why: "may hold topic payments, which other brokers have", obstacle: true, settling: true},
		},
		"it is not registered, and no partition names it": {
			func(w world) { w.Unregister(3) },
			want{answer: goal.Met, warning: "broker 3 is not registered"},
		},
		"it is not registered, and a partition names it": {
			func(w world) { w.create("payments", 1, gb, 0, 3); w.Unregister(3) },
			want{answer: goal.NotMet, why: "broker 3 is not registered, and is a replica of 1 partition"},
		},
		"it is not registered, and topics are hidden": {
			func(w world) { w.Hide("payments", true); w.Unregister(3) },
			want{answer: goal.Unknown, why: "broker 3 is not registered, and may hold topics", obstacle: true},
		},
		"the partitions cannot be read": {
			func(w world) { w.failing("Partitions") },
			want{answer: goal.Unknown, why: "Kafka could not be asked", settling: true},
		},
		"the brokers cannot be listed": {
			func(w world) { w.failing("DescribeCluster") },
			want{answer: goal.Unknown, why: "Kafka could not be asked", settling: true},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.create("orders", 2, gb, 0, 1)
			c.given(w)
			w.check(removal(3), c.want)
		})
	}
}

func TestRemovalGoalRequiresEveryRemovedBrokerToBeEmpty(t *testing.T) {
	w := newWorld(t)
	w.create("orders", 1, gb, 3)
	w.check(removal(1, 2), want{answer: goal.Met})
	w.check(removal(1, 3, 2), want{answer: goal.NotMet, why: "broker 3 still holds"})
}

func TestDiskRemovalGoalIsMetOnlyIfTheLogDirIsEmpty(t *testing.T) {
	for name, c := range map[string]struct {
		path  string
		given func(world)
		want  want
	}{
		"the replica is in the other one": {"/b", func(world) {}, want{answer: goal.Met}},
		"it holds a replica": {
			"/a", func(world) {},
			want{answer: goal.NotMet, why: "log directory /a of broker 3 still holds 1 replica (orders-0)"},
		},
		"its replica is on its way out": {
			"/a", func(w world) { w.moveWithin("orders", "/b") },
			want{answer: goal.NotMet, why: "still holds 1 replica"},
		},
		"its replica has left": {
			"/a", func(w world) { w.moveWithin("orders", "/b"); w.Step(time.Minute) },
			want{answer: goal.Met},
		},
		"it has a future log": {
			"/b", func(w world) { w.moveWithin("orders", "/b") },
			want{answer: goal.NotMet, why: "is receiving 1 replica (orders-0) from another log directory"},
		},
		"it holds a hidden topic": {
			"/a", func(w world) { w.Hide("orders", true) },
			want{answer: goal.NotMet, why: "grant this user DESCRIBE", obstacle: true},
		},
		"it is offline": {
			"/a", func(w world) { w.Fill(3, "/a", 1000*gb) },
			want{answer: goal.Unknown, why: "log directory /a of broker 3 is offline", obstacle: true},
		},
		"the other one is offline": {"/b", func(w world) { w.Fill(3, "/a", 1000*gb) }, want{answer: goal.Met}},
		"its path is mistyped": {
			"/c", func(world) {},
			want{answer: goal.NotMet, why: "broker 3 has no log directory /c; its log directories are /a, /b"},
		},
		"its broker does not answer": {
			"/b", func(w world) { w.Kill(3) },
			want{answer: goal.Unknown, why: "broker 3 does not say which logs it has", obstacle: true, settling: true},
		},
		"its broker is down, with a replica in some directory": {
			"/b", func(w world) { w.fence(3) },
			want{answer: goal.Unknown, why: "start the broker", obstacle: true},
		},
		"its broker is down, and no partition names it": {
			"/b", func(w world) { w.Delete("orders"); w.fence(3) },
			want{answer: goal.Met, warning: "its disks were not read"},
		},
		"its broker is down, and topics are hidden": {
			"/a", func(w world) { w.Hide("orders", true); w.fence(3) },
			want{answer: goal.Unknown, why: "may hold topics that this user may not describe", obstacle: true},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.create("orders", 1, gb, 3, 0) // in /a
			c.given(w)
			w.check(goal.Goal{Operation: placement.Operation{Mode: placement.RemoveDisks, Disks: map[int32][]string{3: {c.path}}}}, c.want)
		})
	}
}
