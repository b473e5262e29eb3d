package rebalance_test

import (
	"slices"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func TestRebalanceFailsWithoutRetryingForeverIfTheUserLacksTheAlterACL(t *testing.T) {
	for name, denied := range map[string]func(simulated.Call) bool{
		"for every change": func(c simulated.Call) bool { return c.Write > 0 },
		"for rates":        func(c simulated.Call) bool { return c.Name == "SetThrottleRates" },
		"for lists":        func(c simulated.Call) bool { return c.Name == "AddThrottledReplicas" },
		"for moves":        func(c simulated.Call) bool { return c.Name == "Reassign" },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.kafka.Fail(func(c simulated.Call) simulated.Fault {
				if denied(c) {
					return simulated.Fault{Err: simulated.Denied("ALTER on the cluster")}
				}
				return simulated.Fault{}
			})
			began := w.Now()
			w.duringEveryWait = func() {
				if w.Since(began) > 5*time.Minute {
					w.abandon()
				}
			}
			w.fails(removal(2), "needs ALTER on the cluster")
			w.throttled()
			w.kafka.Fail(nil)
			w.duringEveryWait = nil
			w.ends(removal(2), nil, emptied)
			w.atRest()
			w.hasPlan(false)
		})
	}
}

// Kafka does not cancel a reassignment when none of the replicas that were there before is in sync.
func TestStoppedRebalanceReportsTheReassignmentsThatItCouldNotCancel(t *testing.T) {
	w := newWorld(t)
	w.kafka.Delete("orders")
	w.kafka.Create("payments", [][]int32{{2}}, 500*gb)
	inFlight := func() bool {
		return slices.ContainsFunc(w.kafka.Assigned(), func(p observed.Partition) bool { return len(p.Adding) > 0 })
	}
	began := w.Now()
	w.duringEveryWait = func() {
		if inFlight() && w.ctx.Err() == nil {
			w.kafka.Kill(2)
			w.kafka.Step(time.Minute)
			w.stop()
		}
		if w.Since(began) > 15*time.Minute {
			w.abandon()
		}
	}
	const warning = "payments-0 could not be cancelled safely, and is still in flight"
	w.ends(removal(2), rebalance.ErrIncomplete, warning)
	w.hasPlan(true)
	w.duringEveryWait = nil
	opts := removal(2)
	opts.Stop = true
	w.ends(opts, rebalance.ErrIncomplete, warning)
	if !inFlight() || w.said("as they were before") {
		t.Error("the message is not true")
	}
	if lists := w.kafka.Lists("payments"); len(lists.Leaders)+len(lists.Followers) > 0 {
		t.Errorf("the copy is still throttled: %+v", lists)
	}
}
