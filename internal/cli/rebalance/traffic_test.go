package rebalance_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

const measuring = "Measuring traffic for 2m"

// hotWorld has all its traffic in the partitions that broker 0 leads.
func hotWorld(t *testing.T) *world {
	w := newWorld(t)
	w.create("clicks", 36)
	for id := range int32(12) {
		w.kafka.Write("clicks", 3*id, 100_000)
	}
	w.kafka.Consume("shop", simulated.Group{Topics: []string{"clicks"}})
	return w
}

func withTraffic(mode placement.Mode, brokers ...int32) rebalance.Options {
	opts := inMode(mode, brokers...)
	opts.Traffic = true
	return opts
}

func TestThroughputIsNotMeasuredAgainWhenARebalanceIsResumed(t *testing.T) {
	w := hotWorld(t)
	w.afterPlan = func() { w.waits = 2 }
	w.ends(withTraffic(placement.Full), rebalance.ErrIncomplete, measuring, "1m0s left")
	w.prints("measured for 2m", "busiest ÷ mean 4.00 -> 1.00 2.00 -> 1.00 4.00 -> 1.00", "Blind spot: Consumers")
	w.fails(inMode(placement.Full), "balance all brokers, with --traffic")
	if w.ends(withTraffic(placement.Full), nil, "Continuing"); w.said(measuring) {
		t.Error("it has measured again")
	}
	w.ends(withTraffic(placement.Full), nil)
	w.prints("Nothing moves.")
}

func TestReplanningReusesTheTrafficMeasurement(t *testing.T) {
	w := hotWorld(t)
	opts, asked := withTraffic(placement.Full), 0
	opts.Yes, w.canAnswer, w.answers = false, true, "y\n"
	w.duringQuestion = func() {
		w.reassign("orders", 1, 0)
		w.out.Reset()
		asked = w.kafka.Calls()["Groups"]
	}
	w.ends(opts, nil, "the plan is made again")
	if w.prints("measured for 2m"); w.kafka.Calls()["Groups"] != asked {
		t.Error("it has measured again")
	}
}

func TestSavedPlanToBalanceTrafficRunsWithoutMeasuringTrafficAgain(t *testing.T) {
	w := hotWorld(t)
	if w.ends(w.review(withTraffic(placement.BalanceLeaders), rebalance.FormatJSON), nil); w.said(measuring) || w.on(0) != 44 || w.on(1) != 44 {
		t.Error("it has measured or copied")
	}
	w.prints("4.00 -> 2.00", "only copying replicas would help")
}

func TestInvalidOptionsAreRefusedBeforeTrafficIsMeasured(t *testing.T) {
	w := hotWorld(t)
	began, opts := w.Now(), withTraffic(placement.Full)
	w.fails(withTraffic(placement.AddBrokers, 7), "there is no broker 7")
	opts.Yes = false
	if w.fails(opts, "cannot ask for confirmation"); w.Since(began) > 0 {
		t.Errorf("it has waited for %s", w.Since(began))
	}
}

func TestNothingMovesIfTheTrafficMeasurementIsInterruptedOrFails(t *testing.T) {
	w := hotWorld(t)
	w.waits = 3
	w.ends(withTraffic(placement.Full), rebalance.ErrIncomplete, "Nothing was moved.")
	w.refuse("EndOffsets")
	if w.fails(withTraffic(placement.Full), "refused"); w.kafka.Writes() > 0 {
		t.Error("it has written")
	}
}

// Goals count replicas, bytes and leaders. Plans have to satisfy them however uneven the traffic is.
func TestUnevenPartitionTrafficCausesNoImbalanceWarningAfterBalancingByTraffic(t *testing.T) {
	for seed := range uint64(20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w, r := newWorld(t), rand.New(rand.NewPCG(seed, 1))
			for range 1 + r.IntN(30) {
				w.kafka.Write("orders", r.Int32N(30), 1000<<r.IntN(12))
			}
			fill := []rebalance.Options{withTraffic(placement.AddBrokers, 3), withTraffic(placement.Full)}[seed%2]
			for _, opts := range []rebalance.Options{fill, withTraffic(placement.DemoteBrokers, 1), withTraffic(placement.PromoteBrokers, 1)} {
				opts.Window = 10 * time.Second
				if w.ends(opts, nil); w.said("its share is about") {
					t.Error("it warns of an imbalance")
				}
			}
		})
	}
}
