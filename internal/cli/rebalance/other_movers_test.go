package rebalance_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/cli/rebalance"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

const othersMove = "replicas are already being moved"

// withOtherTopic has a partition that a removal of broker 2 does not touch, and that takes long to move.
func withOtherTopic(t *testing.T) *world {
	w := newWorld(t)
	w.kafka.Create("other", [][]int32{{0, 1}}, 300*gb)
	return w
}

func TestRebalanceIsRefusedIfAnotherToolStartsAReassignmentAfterPlanning(t *testing.T) {
	for name, yes := range map[string]bool{"during the question": false, "without a question": true} {
		t.Run(name, func(t *testing.T) {
			w := withOtherTopic(t)
			w.answers, w.canAnswer = "y\n", true
			hook := &w.duringQuestion
			if yes {
				hook = &w.afterPlan
			}
			*hook = func() { w.reassign("other", 0, 3) }
			opts := removal(2)
			opts.Yes = yes
			w.fails(opts, othersMove)
			if n := w.kafka.Writes(); n != 1 {
				t.Errorf("%d writes, of which one is the other's", n)
			}
			w.hasPlan(false)
		})
	}
}

func TestPlanIsRemadeIfAnotherToolMovesReplicasDuringConfirmation(t *testing.T) {
	w := newWorld(t)
	w.answers, w.canAnswer = "y\n", true
	w.duringQuestion = func() {
		w.reassign("orders", 0, 2)
		w.kafka.Step(time.Minute)
	}
	opts := removal(2)
	opts.Yes = false
	w.ends(opts, nil, "the plan is made again", emptied)
	if n := strings.Count(w.err.String(), "[y/N]"); n != 2 {
		t.Errorf("%d questions for two plans", n)
	}
	w.atRest()
}

func TestBrokerRemovalFailsInsteadOfReplanningIfAnotherToolHasStartedAReassignment(t *testing.T) {
	w := withOtherTopic(t)
	began := w.Now()
	w.duringEveryWait = func() {
		if w.Since(began) > 15*time.Second {
			w.duringEveryWait = nil
			w.kafka.Create("new", [][]int32{{2, 0}}, gb)
			w.reassign("other", 0, 3)
		}
	}
	opts := removal(2)
	opts.Throttle = gb / 5
	w.fails(opts, "such as other-0")
	if n := w.on(2); n != 1 {
		t.Errorf("%d replicas are on the broker, want only the new one", n)
	}
	w.throttled()
	w.hasPlan(false)
}

func TestResumingIsRefusedWhileAnotherToolIsMovingReplicas(t *testing.T) {
	w := withOtherTopic(t)
	opts := removal(2)
	opts.Throttle = gb / 100
	w.duringEveryWait = func() { w.abandon() }
	w.ends(opts, rebalance.ErrIncomplete, "Stopped at once")
	w.duringEveryWait = nil

	w.reassign("other", 0, 3)
	writes := w.kafka.Writes()
	w.fails(removal(2), "reassignments in flight: 1, such as other-0")
	if w.kafka.Writes() > writes {
		t.Error("it wrote")
	}
	w.hasPlan(true)

	// Its own copies are no reason to refuse.
	if _, err := w.kafka.CancelReassignments(t.Context(), []observed.TopicPartition{{Topic: "other"}}); err != nil {
		t.Fatal(err)
	}
	w.ends(removal(2), nil, "Continuing", emptied)
	w.atRest()
}

// rival is one of several commands that take turns on one cluster. It gives way before its first change, and
// whenever it waits.
type rival struct {
	*simulated.Cluster
	giveWay func(until time.Time) bool
	now     func() time.Time
	wrote   bool
}

func (r *rival) AddThrottledReplicas(ctx context.Context, replicas map[string]observed.ThrottledReplicas) (map[string]error, error) {
	if !r.wrote {
		r.wrote = true
		r.giveWay(r.now())
	}
	return r.Cluster.AddThrottledReplicas(ctx, replicas)
}

type rivalClock struct {
	*world
	rival *rival
}

func (c rivalClock) After(d time.Duration) <-chan time.Time {
	c.rival.giveWay(c.Now().Add(d))
	now := make(chan time.Time, 1)
	now <- c.Now()
	return now
}

// race runs commands that all have decided on their first moves before any of them makes one.
func (w *world) race(all ...rebalance.Options) []error {
	type waiting struct {
		until  time.Time
		resume func() (time.Time, bool)
	}
	var queue []waiting
	errs := make([]error, len(all))
	for i, opts := range all {
		opts.PlanFile = fmt.Sprint(w.file, i)
		resume, _ := iter.Pull(func(yield func(time.Time) bool) {
			var out bytes.Buffer
			r := &rival{Cluster: w.kafka, giveWay: yield, now: w.Now}
			c := rebalance.Command{Kafka: r, Options: opts, ExitNowCtx: w.Context(), Clock: rivalClock{w, r}, Console: rebalance.Console{Out: &out, Err: &out}}
			errs[i] = c.Run(w.Context())
			w.Logf("%s\n%v", &out, errs[i])
		})
		queue = append(queue, waiting{w.Now(), resume})
	}
	for began := w.Now(); len(queue) > 0; queue = queue[1:] {
		slices.SortStableFunc(queue, func(a, b waiting) int { return a.until.Compare(b.until) })
		if w.kafka.Step(queue[0].until.Sub(w.Now())); w.Since(began) > time.Hour {
			w.Fatal("they do not end")
		}
		if until, runs := queue[0].resume(); runs {
			queue = append(queue, waiting{until, queue[0].resume})
		}
	}
	return errs
}

func TestAtMostOneOfTwoSimultaneousRebalancesProceeds(t *testing.T) {
	w := newWorld(t)
	first, second := removal(1), removal(2)
	first.Throttle, second.Throttle = gb/50, gb/100
	refusals := 0
	for i, err := range w.race(first, second) {
		switch {
		case err == nil:
			if n := w.on(int32(i + 1)); n > 0 {
				t.Errorf("a success with %d replicas left", n)
			}
		case errors.Is(err, rebalance.ErrIncomplete) || !strings.Contains(err.Error(), othersMove):
			t.Errorf("got %v", err)
		default:
			refusals++
		}
	}
	if refusals == 0 {
		t.Error("both went on")
	}
	w.atRest()
	w.throttled()
	if damage := w.kafka.Damage(); damage.LostRecords > 0 || len(damage.ByCalls) > 0 {
		t.Errorf("%+v", damage)
	}
}
