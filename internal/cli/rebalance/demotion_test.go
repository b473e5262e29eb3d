package rebalance_test

import (
	"errors"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func inMode(mode placement.Mode, brokers ...int32) rebalance.Options {
	return rebalance.Options{Operation: placement.Operation{Mode: mode, Brokers: brokers}, Yes: true}
}

// leads wants a broker to be the leader or the preferred leader of so many partitions.
func (w *world) leads(broker int32, want int) {
	w.Helper()
	if led := slices.DeleteFunc(w.partitions(), func(p observed.Partition) bool { return p.Leader != broker && p.Replicas[0] != broker }); len(led) != want {
		w.Errorf("broker %d leads %d partitions, want %d", broker, len(led), want)
	}
}

func (w *world) prints(texts ...string) {
	w.Helper()
	for _, text := range texts {
		if !strings.Contains(strings.Join(strings.Fields(w.out.String()), " "), text) {
			w.Errorf("the plan does not show %q", text)
		}
	}
}

func TestBrokerStaysDemotedUntilItIsPromoted(t *testing.T) {
	w := newWorld(t)
	w.ends(inMode(placement.DemoteBrokers, 1), nil, "lead no partition")
	writes := w.kafka.Writes()
	w.ends(inMode(placement.DemoteBrokers, 1), nil)
	if w.kafka.Writes() > writes {
		t.Error("the second run has written")
	}
	w.ends(inMode(placement.BalanceLeaders), nil)
	w.prints("--promote-brokers=1")
	w.leads(1, 0)
	w.ends(inMode(placement.PromoteBrokers, 1), nil, "no longer demoted")
	w.leads(1, 10)
	if calls := w.kafka.Calls(); calls["SetThrottleRates"]+calls["AddThrottledReplicas"]+calls["Groups"] > 0 || w.kafka.Copied() > 0 {
		t.Errorf("it has throttled, measured or copied: %v", calls)
	}
}

func TestLaterRebalancesGiveADemotedBrokerNoLeaders(t *testing.T) {
	for _, opts := range []rebalance.Options{inMode(placement.Full), inMode(placement.AddBrokers, 3), removal(0)} {
		w := newWorld(t)
		w.ends(inMode(placement.DemoteBrokers, 1), nil)
		w.ends(opts, nil)
		w.leads(1, 0)
	}
}

func TestDemotionNeedsConfirmationEvenIfTheBrokerLeadsNothing(t *testing.T) {
	w := newWorld(t)
	opts := inMode(placement.DemoteBrokers, 3)
	opts.Yes, w.canAnswer, w.answers = false, true, "n\n"
	if w.ends(opts, rebalance.ErrIncomplete, "Change the leadership now?"); w.kafka.Writes() > 0 {
		t.Error("it has written")
	}
}

func TestDemotionIsIncompleteIfTheBrokerMightStillLeadPartitions(t *testing.T) {
	for want, prepare := range map[string]func(*world){
		"replicas only on demoted brokers": func(w *world) { w.kafka.Create("single", [][]int32{{1}}, gb) },
		"no other replica in sync":         func(w *world) { w.kafka.Kill(2); w.kafka.Step(time.Minute) },
		"may lead 2 partitions":            func(w *world) { w.create("secret", 3); w.kafka.Hide("secret", true) },
		"topics that are hidden":           func(w *world) { w.kafka.Hide("orders", true); w.kafka.Kill(1); w.kafka.Step(time.Minute) },
		"later plans will not know":        func(w *world) { w.refuse("MarkDemoted") },
	} {
		t.Run(want, func(t *testing.T) {
			w := newWorld(t)
			prepare(w)
			w.ends(inMode(placement.DemoteBrokers, 1), rebalance.ErrIncomplete, want)
		})
	}
}

func (w *world) refuse(call string) {
	w.kafka.Fail(func(c simulated.Call) (f simulated.Fault) {
		if c.Name == call {
			f.Err = errors.New("refused")
		}
		return f
	})
}

func TestBrokerThatIsDownCanBeDemotedButNotPromoted(t *testing.T) {
	w := newWorld(t)
	w.kafka.Kill(1)
	w.kafka.Step(time.Minute)
	w.ends(inMode(placement.DemoteBrokers, 1), nil)
	w.ends(inMode(placement.PromoteBrokers, 1), rebalance.ErrIncomplete, "broker 1 is down", "The demotion of broker 1 has ended")
	w.leads(1, 0)
}

func TestBalancingLeadershipElectsThePreferredLeaderAfterABrokerRestart(t *testing.T) {
	for _, opts := range []rebalance.Options{inMode(placement.BalanceLeaders), inMode(placement.PromoteBrokers, 1), inMode(placement.DemoteBrokers, 2)} {
		w := newWorld(t)
		w.kafka.Kill(1)
		w.kafka.Step(time.Minute)
		w.kafka.Start(1)
		w.kafka.Step(time.Minute)
		before := w.partitions()[1]
		w.ends(opts, nil)
		if after := w.partitions()[1]; before.Leader != 2 || after.Leader != 1 {
			t.Errorf("%s: from %+v to %+v", opts.Operation.Mode, before, after)
		}
	}
}

func TestBrokerDemotionFromASavedPlanCanBeResumedAndRolledBack(t *testing.T) {
	w := newWorld(t)
	before := w.partitions()
	given := w.review(inMode(placement.DemoteBrokers, 1), rebalance.FormatJSON)
	if w.kafka.Writes() > 0 {
		t.Error("the dry run has written")
	}
	w.refuse("ElectLeaders")
	w.waits, w.more = 1, 1
	w.ends(given, rebalance.ErrIncomplete)
	w.refuse("")
	w.ends(given, nil, "Continuing the rebalance", "lead no partition")
	files, _ := filepath.Glob(filepath.Join(filepath.Dir(w.file), "sluice-rollback-*"))
	w.ends(executing(files[0]), nil)
	w.prints("gives leadership to demoted broker 1")
	for i, p := range w.partitions() {
		if !reflect.DeepEqual(p.Replicas, before[i].Replicas) || p.Leader != before[i].Leader {
			t.Errorf("%+v was %+v", p, before[i])
		}
	}
}

func TestBrokerThatIsDemotedAfterPlanningGetsNoLeaders(t *testing.T) {
	w := newWorld(t)
	given := w.review(inMode(placement.AddBrokers, 3), rebalance.FormatJSON)
	w.afterPlan = func() {
		if err := w.kafka.MarkDemoted(t.Context(), []int32{3}, true); err != nil {
			t.Error(err)
		}
	}
	w.ends(given, nil, "hold their share")
	w.leads(3, 0)
}

func TestSavedPlanIsRefusedIfItMovesLeadersToABrokerDemotedAfterPlanning(t *testing.T) {
	w := newWorld(t)
	given := w.review(inMode(placement.AddBrokers, 3), rebalance.FormatJSON)
	w.ends(inMode(placement.DemoteBrokers, 3), nil)
	w.fails(given, "was demoted since the plan was made")
}

func TestBrokerDemotionDuringAnotherRebalanceSkipsPartitionsBeingReassigned(t *testing.T) {
	for name, rest := range map[string]func(*world) rebalance.Options{
		"removal":       func(*world) rebalance.Options { return removal(0) },
		"full":          func(*world) rebalance.Options { return inMode(placement.Full) },
		"reviewed plan": func(w *world) rebalance.Options { return w.review(inMode(placement.Full), rebalance.FormatJSON) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			other := rest(w)
			other.Throttle = 1_000_000
			w.duringEveryWait = func() { w.abandon() }
			w.ends(other, rebalance.ErrIncomplete)
			w.duringEveryWait = nil
			inFlight := slices.DeleteFunc(w.partitions(), func(p observed.Partition) bool { return !p.Reassigning() })
			demoted := inFlight[0].Leader
			before := w.kafka.Calls()
			w.ends(inMode(placement.DemoteBrokers, demoted), rebalance.ErrIncomplete, "with a reassignment in flight")
			for call, n := range w.kafka.Calls() {
				if n > before[call] && (strings.Contains(call, "Throttle") || call == "CancelReassignments") {
					t.Errorf("the demotion calls %s", call)
				}
			}
			w.leads(demoted, len(slices.DeleteFunc(inFlight, func(p observed.Partition) bool { return p.Leader != demoted && p.Replicas[0] != demoted })))
			w.ends(other, nil, "Continuing the rebalance")
			w.leads(demoted, 0)
		})
	}
}
