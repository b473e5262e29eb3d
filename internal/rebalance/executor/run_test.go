package executor_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func TestDrainMovesAllReplicasAndReportsFullProgress(t *testing.T) {
	t.Parallel()
	w, to := drained(t)
	p, _ := w.run(w.executor(w.propose(to)), settings{Throttle: 50 * mb})
	if p.State != executor.Done || p.Finished != p.Partitions || p.Copied != p.Bytes || p.Bytes != 36*gb {
		t.Errorf("the run ended as %+v", p)
	}
	w.wantReplicas("orders", to["orders"])
	for _, p := range w.partitions() {
		if p.Leader != p.Replicas[0] {
			t.Errorf("partition %d is led by %d, not by the first of %v", p.ID, p.Leader, p.Replicas)
		}
	}
	w.wantThrottled()
}

// A broker that is down cannot tell its throttle, and needs none.
func TestReplicasAreMovedOffABrokerEvenIfItIsDead(t *testing.T) {
	t.Parallel()
	for name, turns := range map[string]int{"dead before the proposal": 0, "dead on the way": 3} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, to := drained(t)
			var e *executor.Executor
			if turns > 0 {
				e = w.executor(w.propose(to))
				w.turns(e, settings{Throttle: 100 * mb}, turns)
			}
			w.Kill(4)
			w.Step(time.Minute)
			if turns == 0 {
				e = w.executor(w.propose(to))
			}
			if p, _ := w.run(e, settings{Throttle: 100 * mb}); p.State != executor.Done {
				t.Errorf("%+v", p)
			}
			w.wantReplicas("orders", to["orders"])
			w.wantThrottled()
		})
	}
}

// withoutControllers is a client that knows brokers alone.
type withoutControllers struct {
	*world
	down int32
}

func (k withoutControllers) SetThrottleRates(ctx context.Context, id int32, rates observed.ThrottleRates) error {
	if id == k.down {
		return errors.New("only a controller takes the change, and the client knows none")
	}
	return k.world.SetThrottleRates(ctx, id, rates)
}

// Strimzi stops a broker as soon as it is empty, before the run has restored its throttle.
func TestRebalanceDoesNotWaitForABrokerThatWasRemoved(t *testing.T) {
	t.Parallel()
	w, to := drained(t)
	e := executor.New(withoutControllers{w, 4}, w.propose(to), w.clock)
	w.Kill(4)
	w.Step(time.Minute)
	if p, _ := w.run(e, settings{Throttle: 100 * mb}); p.State != executor.Done {
		t.Errorf("%+v", p)
	}
	w.wantReplicas("orders", to["orders"])
}

func TestExecutingAFinishedProposalAgainWritesNothingToKafka(t *testing.T) {
	t.Parallel()
	w, to := drained(t)
	proposal := w.propose(to)
	w.run(w.executor(proposal), settings{})
	before := w.Writes()
	if p, took := w.run(w.executor(proposal), settings{}); p.State != executor.Done || took > 0 || w.Writes() > before {
		t.Errorf("a run that was done already took %s and %d writes, and is %s", took, w.Writes()-before, p.State)
	}
}

// Killed at every write in turn, or with its answer lost, a run goes on in another process
// as if nothing had happened.
func TestRebalanceResumesIfSluiceCrashesDuringAnyWriteToKafka(t *testing.T) {
	t.Parallel()
	w, to := drained(t)
	w.run(w.executor(w.propose(to)), settings{Throttle: 100 * mb})
	for at := 1; at <= w.Writes(); at++ {
		for _, lost := range []bool{false, true} {
			t.Run(fmt.Sprintf("%d lost %t", at, lost), func(t *testing.T) {
				t.Parallel()
				w, to := drained(t)
				p := w.propose(to)
				w.Fail(func(c simulated.Call) simulated.Fault {
					if c.Write == at {
						return simulated.Fault{Err: errors.New("killed"), Lost: lost}
					}
					return simulated.Fault{}
				})
				e := w.executor(p)
				for w.Writes() < at {
					progress, err := e.Turn(context.Background(), settings{Throttle: 100 * mb})
					if err == nil {
						w.Step(max(progress.Again, time.Second))
					}
				}
				w.wantInForce()
				w.run(w.executor(p), settings{Throttle: 100 * mb})
				w.wantDrained(to["orders"])
			})
		}
	}
}
