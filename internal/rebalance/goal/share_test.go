package goal_test

import (
	"testing"

	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func addition(brokers ...int32) goal.Goal {
	return goal.Goal{Operation: placement.Operation{Mode: placement.AddBrokers, Brokers: brokers}}
}

func TestAddBrokersGoalRequiresARegisteredUncordonedBroker(t *testing.T) {
	const closed = "broker 3 takes no replicas"
	for name, c := range map[string]struct {
		given   func(world)
		cordons map[int32]bool
		want    want
	}{
		"it runs":              {given: func(world) {}, want: want{answer: goal.Met}},
		"it is not registered": {given: func(w world) { w.Unregister(3) }, want: want{answer: goal.NotMet, why: "broker 3 is not registered"}},
		"it is down":           {given: func(w world) { w.fence(3) }, want: want{answer: goal.NotMet, why: "broker 3 is down"}},
		"it does not answer": {
			given: func(w world) { w.Kill(3) },
			want:  want{answer: goal.Unknown, why: "broker 3 does not say which logs it has", obstacle: true, settling: true},
		},
		"it is cordoned":            {given: func(w world) { w.Cordon(3, "*") }, want: want{answer: goal.NotMet, why: closed}},
		"one directory is cordoned": {given: func(w world) { w.Cordon(3, "/a") }, want: want{answer: goal.Met}},
		"it is being removed":       {given: func(world) {}, cordons: map[int32]bool{3: true}, want: want{answer: goal.NotMet, why: closed}},
		"a topic is hidden": {
			given: func(w world) { w.Hide("orders", true) },
			want:  want{answer: goal.Met, warning: "may not describe 1 topic (orders)"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.create("orders", 10, gb, 0, 1)
			w.create("payments", 10, gb, 2, 3)
			c.given(w)
			g := addition(3)
			g.Cordons = c.cordons
			w.check(g, c.want)
		})
	}
}

func TestAddBrokersGoalRequiresAFairShareOfReplicas(t *testing.T) {
	met := want{answer: goal.Met}
	lacks := func(why string) want { return want{answer: goal.NotMet, why: "broker 3 holds " + why} }
	// In each case the others hold "orders", 100 partitions of 1 GB with one replica.
	for name, c := range map[string]struct {
		disk     int64
		given    func(world)
		excluded []string
		want     want
	}{
		"it is empty":             {given: func(world) {}, want: lacks("0 replicas, and its share is about 25")},
		"there are no topics":     {given: func(w world) { w.Delete("orders") }, want: met},
		"it holds as much as all": {given: func(w world) { w.create("own", 33, gb, 3) }, want: met},
		"it holds over half":      {given: func(w world) { w.create("own", 16, gb, 3) }, want: met},
		"it holds under half":     {given: func(w world) { w.create("own", 12, gb, 3) }, want: lacks("12 replicas, and its share is about 28")},
		"it got one new topic":    {given: func(w world) { w.create("new", 3, 0, 3) }, want: lacks("3 replicas")},
		"it got many empty partitions": {
			given: func(w world) { w.create("new", 40, 0, 3) },
			want:  lacks("0 bytes, and its share is about 25 GB"),
		},
		"the bytes are nothing to its disk":   {disk: 10_000 * gb, given: func(w world) { w.create("new", 40, 0, 3) }, want: met},
		"a few large partitions fill it":      {given: func(w world) { w.create("large", 2, 20*gb, 3) }, want: met},
		"its disk is small":                   {disk: 100 * gb, given: func(w world) { w.create("own", 4, gb, 3) }, want: met},
		"its disk is small, and empty":        {disk: 100 * gb, given: func(world) {}, want: lacks("0 replicas")},
		"its disk is too small for a replica": {disk: gb / 2, given: func(world) {}, want: lacks("0 replicas, and its disks are far smaller")},
		"the rest is excluded":                {given: func(w world) { w.create("own", 3, gb, 3) }, excluded: []string{"orders"}, want: met},
		"it only holds what is excluded":      {given: func(w world) { w.create("own", 33, gb, 3) }, excluded: []string{"own"}, want: lacks("0 replicas")},
		"its replica has not arrived": {
			given: func(w world) { w.reassign("orders", 3) },
			want:  lacks("0 replicas, and its share is about 25"),
		},
	} {
		t.Run(name, func(t *testing.T) {
			disks := func(total int64) []simulated.LogDir { return []simulated.LogDir{{Path: "/data", Total: total}} }
			if c.disk == 0 {
				c.disk = 500 * gb
			}
			w := worldOf(t, simulated.Broker{ID: 3, LogDirs: disks(c.disk)})
			for id := range int32(3) {
				w.Add(simulated.Broker{ID: id, LogDirs: disks(500 * gb)})
			}
			var lists [][]int32
			for id := range int32(100) {
				lists = append(lists, []int32{id % 3})
			}
			w.Create("orders", lists, gb)
			c.given(w)
			g := addition(3)
			g.Operation.ExcludedTopics = c.excluded
			w.check(g, c.want)
		})
	}
}

// Each of three racks has one replica of every partition, so six brokers in one rack share what one
// broker holds in the others.
func TestAddedBrokerIsExpectedToHoldLessIfItsRackHasMoreBrokers(t *testing.T) {
	for name, c := range map[string]struct {
		racks string
		want  want
	}{
		"three racks": {"abcccccc", want{answer: goal.Met}},
		"one rack":    {"aaaaaaaa", want{answer: goal.NotMet, why: "broker 7 holds 20 replicas, and its share is about 45"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := worldOf(t)
			for id, rack := range c.racks {
				w.Add(simulated.Broker{ID: int32(id), Rack: string(rack)})
			}
			var lists [][]int32
			for id := range int32(120) {
				lists = append(lists, []int32{0, 1, 2 + id%6})
			}
			w.Create("orders", lists, gb)
			w.check(addition(7), c.want)
		})
	}
}
