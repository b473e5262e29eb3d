package rebalance

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/strimziscaling"
)

// begin starts a mover, and returns when it has changed something in Kafka and has more to do.
func (w *world) begin(m mover) {
	w.t.Helper()
	m.start(w)
	w.await(m.name+" is at work", func() bool {
		return m.isWorking(w) && w.kafka.Writes() > 0 && (m.kind.OnlyChangesLeaders() || w.count(isInFlight) > 0)
	})
}

func (w *world) awaitState(m mover, state string) {
	w.t.Helper()
	w.await(fmt.Sprintf("%s has the state %q", m.name, state), func() bool { return m.state(w) == state })
}

func (w *world) awaitSuccess(m mover) {
	w.t.Helper()
	w.await(m.name+" succeeds", func() bool { return m.claimsSuccess(w) })
	if !m.goalIsMet(w) {
		w.t.Errorf("%s claims a success that Kafka does not show. Events %q", m.name, w.events)
	}
	w.await(m.name+" ends", func() bool { return !m.isWorking(w) })
}

func (w *world) cancellations() int { return w.kafka.Calls()["CancelReassignments"] }

func (w *world) wantNoWritesToKafka() {
	w.t.Helper()
	before := w.kafka.Writes()
	w.during(3*time.Minute, "Kafka gets no write", func() bool { return w.kafka.Writes() == before })
}

var scenariosOfEveryMover = map[string]func(*world, mover){
	"stop": func(w *world, m mover) {
		w.begin(m)
		m.stop(w)
		w.awaitState(m, m.stopped)
		w.wantNothingLeft()
		w.wantNoWritesToKafka()
		if m.goalIsMet(w) || m.claimsSuccess(w) {
			w.t.Errorf("it ran to its end. Events %q", w.events)
		}
	},
	"pause": func(w *world, m mover) {
		w.begin(m)
		m.pause(w, true)
		w.awaitState(m, m.paused)
		w.wantNothingLeft()
		w.wantNoWritesToKafka()
		m.pause(w, false)
		w.awaitSuccess(m)
		w.wantNothingLeft()
	},
	"crash": func(w *world, m mover) {
		w.begin(m)
		w.crash()
		w.awaitSuccess(m)
		w.wantNothingLeft()
		if w.cancellations() > 0 {
			w.t.Error("copies were cancelled")
		}
	},
	// Only the record knows the throttles from before the run, so these may stay.
	"lost record": func(w *world, m mover) {
		w.begin(m)
		w.crash()
		w.must(w.store.DeleteAllOf(w.user(), &corev1.ConfigMap{}, client.InNamespace(namespace)))
		w.must(os.RemoveAll(w.terminal.planFile))
		w.factorRecord.data = nil
		if m.kind == moves.KafkaRebalance && !m.usesCruiseControl {
			// All that is left is in flight, and no longer its own. Its message tells the user to refresh it.
			w.awaitState(m, m.unmet)
			w.await("the copies have ended", func() bool { return w.count(isInFlight) == 0 })
			w.annotate(w.rebalanceNames[0], apiv1.RebalanceRefresh)
		}
		w.awaitSuccess(m)
		w.wantUnlocked()
	},
	"unreachable Kafka": func(w *world, m mover) {
		w.begin(m)
		w.cutOffKafka()
		w.during(2*moves.UnansweredStopTimeout, "it claims no success", func() bool { return !m.claimsSuccess(w) })
		w.kafka.Fail(nil)
		w.awaitSuccess(m)
		w.wantNothingLeft()
	},
	"stop while Kafka is unreachable": func(w *world, m mover) {
		w.begin(m)
		w.cutOffKafka()
		m.stop(w)
		began := w.clock.Now()
		w.await("it gives up, and says what it leaves behind", func() bool {
			switch m.kind {
			case moves.Demotion, moves.AutoLeaderBalancing:
				return w.hasEvent(driver.ReasonRebalanceStopped)
			case moves.CLIRebalance:
				return m.state(w) == m.stopped && w.terminal.hasPlanFile()
			}
			return w.hasEvent(driver.ReasonCleanupIncomplete, driver.ReasonRebalanceAbandoned)
		})
		if took := w.clock.Since(began); took > 2*moves.UnansweredStopTimeout {
			w.t.Errorf("that took %s on the simulated clock", took)
		}
		w.wantUnlocked()
	},
	"goal not met": func(w *world, m mover) {
		m.startInVain(w)
		w.awaitState(m, m.unmet)
		w.wantNothingLeft()
		w.during(3*time.Minute, "it claims no success", func() bool { return !m.claimsSuccess(w) })
	},
}

func TestEveryKindOfRebalanceHandlesStopsPausesAndFailures(t *testing.T) {
	for _, m := range allMovers() {
		for name, scenario := range scenariosOfEveryMover {
			t.Run(m.name+"/"+name, func(t *testing.T) {
				t.Parallel()
				engine := apiv1.EngineBuiltin
				if m.usesCruiseControl {
					engine = apiv1.EngineCruiseControl
				}
				scenario(newWorld(t, !m.onlyAlone, engine), m)
			})
		}
	}
}

// What the second mover does to the first is derived from their states alone, and compared with the table of priorities.
func TestPriorityDecidesWhichOfTwoConcurrentRebalancesRunsFirst(t *testing.T) {
	for where, besideStrimzi := range map[string]bool{"alone": false, "beside Strimzi": true} {
		// Cruise Control excludes the builtin engine, and the command is not part of the operator.
		movers := slices.DeleteFunc(allMovers(), func(m mover) bool {
			return !m.existsIn(besideStrimzi) || m.usesCruiseControl || m.kind == moves.CLIRebalance
		})
		for _, first := range movers {
			for _, second := range movers {
				if first.name == second.name && first.kind == moves.KafkaRebalance {
					second = removal("Another")
				}
				// A Kafka has one annotation for each of the others, and both kinds of request share one.
				if first.name == second.name || strings.HasSuffix(first.name, "Request") && strings.HasSuffix(second.name, "Request") {
					continue
				}
				t.Run(where+"/"+second.name+" during "+first.name, func(t *testing.T) {
					t.Parallel()
					newWorld(t, besideStrimzi, apiv1.EngineBuiltin).runPair(first, second, second.kind.PriorityOver(first.kind))
				})
			}
		}
	}
}

func TestCLIAndOperatorDoNotMoveReplicasAtTheSameTime(t *testing.T) {
	for name, c := range map[string]struct {
		first, second mover
		want          moves.Priority
	}{
		"it waits for a rebalance":     {removal("KafkaRebalance"), removalByCommand(), moves.Waits},
		"it waits for a higher factor": {higherFactor(), removalByCommand(), moves.Waits},
		"it runs beside a demotion":    {demotion(), removalByCommand(), moves.RunsBeside},
		"a demotion runs beside it":    {removalByCommand(), demotion(), moves.RunsBeside},
		"keep-balanced waits for it":   {removalByCommand(), keepBalanced(), moves.Waits},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			newWorld(t, false, apiv1.EngineBuiltin).runPair(c.first, c.second, c.want)
		})
	}
}

func (w *world) runPair(first, second mover, want moves.Priority) {
	w.begin(first)
	second.start(w)
	got := moves.Waits
	w.await(first.name+" is no longer at work", func() bool {
		if first.isWorking(w) && second.isWorking(w) {
			got = moves.RunsBeside
		}
		return !first.isWorking(w)
	})
	if w.cancellations() > 0 || w.hasEvent(driver.ReasonRebalanceStopped) {
		got = moves.Interrupts
	}
	if got != want {
		names := map[moves.Priority]string{moves.Waits: "waits for", moves.Interrupts: "interrupts", moves.RunsBeside: "runs beside"}
		w.t.Errorf("%s %s %s, but the table says that it %s it. Events %q", second.name, names[got], first.name, names[want], w.events)
	}
	// The other mover may have removed the imbalance, and then AutoLeaderBalancing has nothing to report.
	isDone := func(m mover) bool {
		return !m.isWorking(w) && (m.claimsSuccess(w) || m.kind == moves.AutoLeaderBalancing) && m.goalIsMet(w)
	}
	w.await("both have reached their goals", func() bool { return isDone(first) && isDone(second) })
	w.wantNothingLeft()
	if want != moves.Interrupts && w.cancellations() > 0 {
		w.t.Errorf("copies were cancelled. Events %q", w.events)
	}
}

func TestDemotingABrokerDoesNotInterruptARunningScaleDown(t *testing.T) {
	w := newWorld(t, true, apiv1.EngineBuiltin)
	w.begin(scaling())
	plan := w.data(ownConfigMap)["plan"]
	leadsOnlyWhatIsInFlight := func() bool {
		return w.count(func(p observed.Partition) bool { return p.Leader == demotedBroker && !p.Reassigning() }) == 0
	}
	demotion().start(w)
	w.await("the leaders are handed over", leadsOnlyWhatIsInFlight)
	w.kafka.Create("new", [][]int32{{1, 0}, {1, 2}}, 1)
	w.await("those of the new topic are handed over", leadsOnlyWhatIsInFlight)
	if !scaling().isWorking(w) || w.data(ownConfigMap)["plan"] != plan {
		t.Fatalf("the scaling is no longer running its plan: %q", w.data(ownConfigMap))
	}
	w.awaitSuccess(scaling())
	w.awaitSuccess(demotion())
	if w.cancellations() > 0 || w.hasEvent(driver.ReasonRebalanceStopped, driver.ReasonLeadersNotChanged) {
		t.Errorf("%d cancellations, Events %q", w.cancellations(), w.events)
	}
}

// Kafka refuses to reorder the partitions that still have a replica on the cordoned broker.
func TestDemotionWaitsQuietlyWhileAScaleDownMovesItsPartitions(t *testing.T) {
	w := newWorld(t, true, apiv1.EngineBuiltin)
	w.kafka.Create("queued", slices.Repeat([][]int32{{demotedBroker, leavingBroker}}, 8), 3e9)
	w.kafka.Cordon(leavingBroker, "*")
	w.begin(scaling())
	demotion().start(w)
	w.awaitState(demotion(), "Waiting")
	w.awaitSuccess(demotion())
	if w.hasEvent(driver.ReasonRebalanceStopped, driver.ReasonLeadersNotChanged) {
		t.Errorf("Events %q", w.events)
	}
}

// Before Kafka 4.3 no cordon protects the broker until Strimzi's next reconciliation.
func TestHigherReplicationFactorAvoidsABrokerThatStrimziIsRemoving(t *testing.T) {
	w := newWorld(t, true, apiv1.EngineBuiltin)
	w.strimzi.removed = map[int32]bool{} // Strimzi does not get to it
	w.begin(scaling())
	w.awaitState(scaling(), strimziscaling.Idle)
	higherFactor().start(w)
	w.awaitSuccess(higherFactor())
	if !brokerIsEmpty(w) {
		t.Error("the emptied broker has got a replica")
	}
}
