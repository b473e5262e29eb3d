package rebalance_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

func balanceAll() rebalance.Options {
	return rebalance.Options{Operation: placement.Operation{Mode: placement.Full}, Yes: true}
}

func (w *world) scoped(opts rebalance.Options, flags placement.Scope) rebalance.Options {
	w.Helper()
	if err := rebalance.SetScope(&opts.Operation, flags); err != nil {
		w.Fatal(err)
	}
	return opts
}

// brokersOf are those that hold a replica of a topic.
func (w *world) brokersOf(topic string) (ids []int32) {
	for _, p := range w.partitions() {
		if p.Topic == topic {
			ids = append(ids, p.Replicas...)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

func TestTopicAndBrokerFiltersAreSortedAndDeduplicated(t *testing.T) {
	op := placement.Operation{Mode: placement.Full}
	err := rebalance.SetScope(&op, placement.Scope{Topics: []string{"c, a{1,2}", "b\r\nc\r\n"}, Brokers: []int32{2, 1, 2}})
	want := placement.Operation{Mode: placement.MoveTopics, Scope: placement.Scope{Topics: []string{"a{1,2}", "b", "c"}, Brokers: []int32{1, 2}}}
	if diff := cmp.Diff(want, op); err != nil || diff != "" {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
}

func TestInvalidTopicOrBrokerSelectionIsRefused(t *testing.T) {
	type scope = placement.Scope
	addition := rebalance.Options{Operation: placement.Operation{Mode: placement.AddBrokers, Brokers: []int32{3}}, Yes: true}
	for want, c := range map[string]struct {
		opts  rebalance.Options
		flags scope
	}{
		"--topics has an empty entry":                       {balanceAll(), scope{Topics: []string{""}}},
		"--exclude-topics has an empty entry":               {balanceAll(), scope{ExcludedTopics: []string{"orders,"}}},
		`write a regular expression, such as "orders.*"`:    {balanceAll(), scope{Topics: []string{"orders*"}}},
		`--topics: "(a": not a regular expression`:          {balanceAll(), scope{Topics: []string{"(a"}}},
		`did you mean "orders"?`:                            {balanceAll(), scope{ExcludedTopics: []string{"order"}}},
		`there is no topic "or.ers"`:                        {balanceAll(), scope{Topics: []string{"or.ers"}}},
		`no topic that this user may describe matches "r+"`: {balanceAll(), scope{Topics: []string{"orders,r+"}}},
		"and --exclude-topics excludes it":                  {balanceAll(), scope{Topics: []string{"orders"}, ExcludedTopics: []string{"o.*"}}},
		"leaves no topic":                                   {balanceAll(), scope{ExcludedTopics: []string{".*"}}},
		"leaves no broker":                                  {balanceAll(), scope{ExcludedBrokers: []int32{0, 1, 2, 3}}},
		"there is no broker 7":                              {removal(1), scope{Brokers: []int32{2, 7}}},
		"there is no broker 8":                              {removal(1), scope{ExcludedBrokers: []int32{8}}},
		"--exclude-brokers both name broker 2":              {removal(1), scope{Brokers: []int32{2, 3}, ExcludedBrokers: []int32{2}}},
		"--remove-brokers both name broker 1":               {removal(1), scope{Brokers: []int32{1, 3}}},
		"broker 3: remove it from --exclude-brokers":        {addition, scope{ExcludedBrokers: []int32{3}}},
		"broker 9: add it to --to-brokers":                  {diskRemoval("/a"), scope{Brokers: []int32{3}}},
		`topic "orders" has a replication factor of 2`:      {balanceAll(), scope{Topics: []string{"orders"}, Brokers: []int32{3}}},
	} {
		t.Run(want, func(t *testing.T) {
			w := newWorld(t)
			if err := rebalance.SetScope(&c.opts.Operation, c.flags); err == nil {
				w.fails(c.opts, want)
			} else if !strings.Contains(err.Error(), want) {
				t.Errorf("got %v", err)
			}
			if n := w.kafka.Writes(); n > 0 {
				t.Errorf("%d writes", n)
			}
		})
	}
}

func TestExcludedBrokerGetsNoReplicasEvenAfterReplanning(t *testing.T) {
	w := newWorld(t)
	w.duringEveryWait = func() {
		w.duringEveryWait = nil
		w.create("late", 9)
	}
	w.ends(w.scoped(removal(1), placement.Scope{ExcludedBrokers: []int32{3}}), nil, "still have replicas, which may be new", "No replica is left")
	w.atRest()
	if w.on(1)+w.on(3) > 0 {
		t.Errorf("broker 1 has %d replicas, and broker 3 has %d", w.on(1), w.on(3))
	}
}

func TestRemovedBrokerThatStillHoldsAnExcludedTopicIsNotReportedAsEmpty(t *testing.T) {
	w := newWorld(t)
	w.create("audit-1", 3)
	w.duringEveryWait = func() {
		w.duringEveryWait = nil
		w.create("audit-2", 3)
	}
	w.ends(w.scoped(removal(1), placement.Scope{ExcludedTopics: []string{"audit-.*"}}), rebalance.ErrIncomplete,
		"Not complete: broker 1 keeps 4 replicas (such as audit-1-0) of topics that are excluded from this rebalance")
	if slices.Contains(w.brokersOf("orders"), 1) || w.on(1) != 4 {
		t.Errorf("broker 1 has %d replicas, and orders is on %v", w.on(1), w.brokersOf("orders"))
	}
}

func TestMoveOfSelectedTopicsResumesOnlyWithTheSameSelection(t *testing.T) {
	w := newWorld(t)
	w.create("payments", 6)
	to := func(brokers ...int32) rebalance.Options {
		return w.scoped(balanceAll(), placement.Scope{Topics: []string{"orders.*"}, Brokers: brokers})
	}
	w.waits = 3
	w.ends(to(2, 3), rebalance.ErrIncomplete, "Run the same command again")
	w.fails(to(1, 3), "another rebalance was interrupted")
	w.fails(balanceAll(), "move topics orders.* to brokers 2, 3")
	w.create("orders-eu", 3)
	w.ends(to(3, 2), nil, "Continuing", "All replicas of the chosen topics are on the chosen brokers.")
	w.atRest()
	for topic, want := range map[string][]int32{"orders": {2, 3}, "orders-eu": {2, 3}, "payments": {0, 1, 2}} {
		if got := w.brokersOf(topic); !slices.Equal(got, want) {
			t.Errorf("%s is on %v, want %v", topic, got, want)
		}
	}
}
