package rebalance_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// lose kills brokers, and waits until they are fenced.
func (w *world) lose(brokers ...int32) {
	for _, id := range brokers {
		w.kafka.Kill(id)
	}
	w.kafka.Step(time.Minute)
}

// crawl is another tool that begins to move topic big under a throttle of 10 bytes per second.
func (w *world) crawl(from, to []int32, followers string) {
	w.kafka.Create("big", [][]int32{from}, gb)
	w.kafka.SetLists("big", "", followers)
	for _, id := range slices.Concat(from, to) {
		if err := w.kafka.SetThrottleRates(w.Context(), id, observed.ThrottleRates{Leader: new(int64(10)), Follower: new(int64(10))}); err != nil {
			w.Fatal(err)
		}
	}
	w.reassign("big", to...)
	w.kafka.Step(5 * time.Minute)
}

func (w *world) printed(text string) bool {
	return strings.Contains(strings.Join(strings.Fields(w.out.String()), " "), text)
}

func TestBrokerRemovalCancelsInFlightReassignmentsToTheRemovedBrokers(t *testing.T) {
	for name, c := range map[string]struct {
		from, to, removed []int32
		// then happens while the reassignment is in flight.
		then func(*world)
		plan string
		want []int32
	}{
		"the broker runs":    {from: []int32{0, 1}, to: []int32{0, 3}, removed: []int32{3}, plan: "big-0 stays on [0 1] instead of moving to [0 3]", want: []int32{0, 1}},
		"the broker is dead": {from: []int32{0, 1}, to: []int32{0, 3}, removed: []int32{3}, then: func(w *world) { w.lose(3) }, want: []int32{0, 1}},
		"the broker is unregistered": {
			from: []int32{0, 1}, to: []int32{0, 3}, removed: []int32{3}, want: []int32{0, 1},
			then: func(w *world) { w.lose(3); w.kafka.Unregister(3) },
		},
		"it only adds a replica":           {from: []int32{0, 1}, to: []int32{0, 1, 3}, removed: []int32{3}, want: []int32{0, 1}},
		"it lowers the factor":             {from: []int32{0, 1}, to: []int32{3}, removed: []int32{3}, want: []int32{0, 1}},
		"another added replica is in sync": {from: []int32{0, 1}, to: []int32{2, 3}, removed: []int32{3}, then: func(w *world) { w.lose(3) }, want: []int32{0, 1}},
		"the leader is removed, too": {
			from: []int32{1, 0}, to: []int32{3, 0}, removed: []int32{1, 3},
			plan: "big-0 moves from [0 1] to [", want: []int32{0, 2},
		},
		"somebody has tried to overwrite it": {
			from: []int32{0, 1}, to: []int32{0, 3}, removed: []int32{3}, want: []int32{0, 1},
			then: func(w *world) { w.lose(3); w.reassign("big", 0, 1) },
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.crawl(c.from, c.to, "0:3")
			if c.then != nil {
				c.then(w)
			}
			began := w.Now()
			w.ends(removal(c.removed...), nil, emptied)
			if !w.printed("first cancels 1 reassignment") || !w.printed(c.plan) {
				t.Errorf("the plan does not say %q", c.plan)
			}
			if got := w.assignment("big")[0]; !slices.Equal(slices.Sorted(slices.Values(got)), c.want) {
				t.Errorf("big-0 is on %v, want %v", got, c.want)
			}
			if took := w.Since(began); took > 15*time.Minute {
				t.Errorf("it took %s of simulated time, so the old throttle has slowed it down", took)
			}
			w.hasFactor("big", 2)
			// Nobody can read or change the rates of a dead broker.
			if left := slices.DeleteFunc(w.kafka.Throttled(), func(s string) bool { return c.then != nil && strings.Contains(s, "broker 3") }); len(left) > 0 {
				t.Errorf("throttles are left: %q", left)
			}
			w.undamaged()
			w.hasPlan(false)
		})
	}
}

func TestReassignmentToARemovedBrokerIsCanceledEvenIfANewReplicaAlreadyLeads(t *testing.T) {
	w := newWorld(t)
	w.crawl([]int32{0, 1}, []int32{3, 2}, "0:2")
	if refused, err := w.kafka.ElectLeaders(t.Context(), []observed.TopicPartition{{Topic: "big"}}); err != nil || refused[observed.TopicPartition{Topic: "big"}] != nil {
		t.Fatal(refused, err)
	}
	w.ends(removal(3), nil, emptied)
	w.hasAssignment("big", []int32{0, 1})
	w.throttled()
	w.undamaged()
}

func TestBrokerRemovalRestoresAPreexistingWildcardThrottle(t *testing.T) {
	w := newWorld(t)
	w.crawl([]int32{1, 0}, []int32{3, 0}, "*")
	w.lose(3)
	w.waits = 500
	w.ends(removal(1, 3), nil, emptied)
	if lists := w.kafka.Lists("big"); !slices.Equal(lists.Followers, []string{"*"}) {
		t.Errorf("throttled replicas: %+v", lists)
	}
	if rates, err := w.kafka.ThrottleRates(t.Context(), 0); err != nil || rates.Follower == nil || *rates.Follower != 10 {
		t.Errorf("the rate for the wildcard is not restored: %+v, %v", rates, err)
	}
}

func TestBrokerRemovalCancelsAnInFlightReassignmentOnlyAfterConfirmation(t *testing.T) {
	w := newWorld(t)
	w.crawl([]int32{0, 1}, []int32{0, 3}, "0:3")
	writes := w.kafka.Writes()
	opts := removal(3)
	opts.Yes = false
	w.answers, w.canAnswer = "n\n", true
	w.ends(opts, rebalance.ErrIncomplete, "Cancel 1 reassignment and move")

	opts.DryRun, opts.Output = true, rebalance.FormatJSON
	w.ends(opts, nil)
	if w.kafka.Writes() > writes {
		t.Error("it wrote")
	}
	w.ends(w.executionOfOutput(), nil, emptied)
	w.atRest()
}

func TestSavedPlanDoesNotCancelAReassignmentThatItDoesNotList(t *testing.T) {
	w := newWorld(t)
	opts := removal(3)
	opts.Yes, opts.DryRun, opts.Output = false, true, rebalance.FormatJSON
	w.ends(opts, nil)
	reviewed := w.executionOfOutput()
	w.crawl([]int32{0, 1}, []int32{0, 3}, "0:3")
	w.ends(reviewed, rebalance.ErrIncomplete)
	w.hasAssignment("big", []int32{0, 3, 1})
}

func TestBrokerRemovalDoesNotCancelAReassignmentWhoseNewReplicaIsNeededForMinISR(t *testing.T) {
	w := newWorld(t)
	w.kafka.Create("small", [][]int32{{3, 0}}, gb)
	w.crawl([]int32{0, 1}, []int32{2, 3}, "0:3")
	w.kafka.Configure("big", simulated.TopicConfig{MinInSync: 2})
	w.lose(1, 3)
	w.ends(removal(3), rebalance.ErrIncomplete)
	if !w.printed("would delete the in-sync replica on broker 2 while the replica on broker 1 is not in sync") {
		t.Error("the plan does not say why big-0 is left out")
	}
	w.hasAssignment("small", []int32{0, 2})
	w.undamaged()

	w.kafka.Start(1)
	w.kafka.Step(time.Minute)
	w.ends(removal(3), nil, emptied)
}

func TestReassignmentToALostBrokerIsCanceledOnlyIfThePartitionStaysWritable(t *testing.T) {
	w := newWorld(t)
	w.crawl([]int32{1, 0}, []int32{2, 3}, "0:3")
	w.kafka.Configure("big", simulated.TopicConfig{MinInSync: 2})
	w.lose(1, 3)
	w.ends(removal(1, 3), rebalance.ErrIncomplete)
	w.hasAssignment("big", []int32{2, 3, 0, 1})

	w.kafka.Configure("big", simulated.TopicConfig{MinInSync: 1})
	w.ends(removal(1, 3), nil, emptied)
	w.hasFactor("big", 2)
	w.undamaged()
}

func TestReassignmentIsNotCanceledWhenNoOriginalReplicaIsInSync(t *testing.T) {
	w := newWorld(t)
	w.crawl([]int32{1}, []int32{2, 3}, "0:3")
	w.kafka.Configure("big", simulated.TopicConfig{UncleanElection: true})
	w.lose(1, 3)
	w.ends(removal(1, 3), rebalance.ErrIncomplete)
	w.hasAssignment("big", []int32{2, 3, 1})
	w.undamaged()
}

func TestBrokerRemovalGivesUpIfAnotherToolKeepsAssigningReplicasToTheBroker(t *testing.T) {
	w := newWorld(t)
	w.kafka.Create("big", [][]int32{{0, 1}}, 300*gb)
	w.reassign("big", 0, 3)
	w.duringEveryWait = func() { w.reassign("big", 0, 3) }
	w.lose(3)
	w.ends(removal(3), rebalance.ErrIncomplete, "big-0 is still being reassigned")
	w.undamaged()
}

func TestRebalanceSuggestsRemovingADeadBrokerThatBlocksAnotherReassignment(t *testing.T) {
	for name, c := range map[string]struct {
		opts    rebalance.Options
		removed []int32
		command string
	}{
		"a stop":                        {rebalance.Options{Stop: true}, []int32{3}, "sluice rebalance --remove-brokers 3"},
		"a new factor":                  {factorChange(3, "orders"), []int32{3}, "sluice rebalance --remove-brokers 3"},
		"the removal of another broker": {removal(2), []int32{2, 3}, "sluice rebalance --remove-brokers 2,3"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.crawl([]int32{0, 1}, []int32{0, 3}, "0:3")
			w.lose(3)
			c.opts.Connection.Program = []string{"sluice"}
			w.fails(c.opts, "\n  "+c.command)
			w.ends(removal(c.removed...), nil, emptied)
		})
	}
}

func TestBrokerRemovalFailsAndCancelsNothingWhileAnUnrelatedReassignmentIsInFlight(t *testing.T) {
	w := withOtherTopic(t)
	w.crawl([]int32{0, 1}, []int32{0, 3}, "0:3")
	w.reassign("other", 0, 2)
	writes := w.kafka.Writes()
	w.fails(removal(3), "reassignments in flight: 1, such as other-0")
	if w.kafka.Writes() > writes {
		t.Error("it wrote")
	}
}
