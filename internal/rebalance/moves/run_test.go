package moves

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

func answering(p executor.Progress, err error) Engine {
	return Engine{RunIteration: func(context.Context, executor.Settings) (executor.Progress, error) { return p, err }}
}

func showing(v goal.Verdict) Checker {
	return func(context.Context, goal.Goal) goal.Verdict { return v }
}

var (
	running = answering(executor.Progress{State: executor.Running}, nil)
	done    = answering(executor.Progress{State: executor.Done}, nil)
	silent  = answering(executor.Progress{}, errors.New("no answer"))
	notMet  = showing(goal.Verdict{Answer: goal.NotMet})
)

func wantState(t *testing.T, got Result, want State) {
	t.Helper()
	if got.State != want {
		t.Fatalf("got %+v, want %s", got, want)
	}
}

func TestStoppingARebalanceTimesOutOnlyIfKafkaStaysUnreachable(t *testing.T) {
	clock := clocktesting.NewFakeClock(time.Now())
	run := NewRun(RequestedRebalance, clock)
	for i, turn := range []struct {
		engine Engine
		stop   bool
		want   State
	}{
		{silent, false, Blocked}, {silent, false, Blocked}, {silent, false, Blocked},
		{silent, true, Blocked}, {running, true, Stopping},
		{silent, true, Blocked}, {silent, true, Blocked}, {silent, true, Abandoned}, {silent, true, Abandoned},
	} {
		run.Restart() // a new request must not extend the limit
		got := run.Move(t.Context(), turn.engine, executor.Settings{Stop: turn.stop})
		if got.State != turn.want || (got.LeftBehind() != "") != (turn.want == Abandoned) {
			t.Fatalf("turn %d: got %+v, want %s", i, got, turn.want)
		}
		clock.Step(UnansweredStopTimeout)
	}
}

func TestCheckingAResultTwiceDoesNotUseUpAnExtraAttempt(t *testing.T) {
	for mover, plans := range map[Mover]int{KafkaRebalance: 4, RequestedRebalance: 4, CLIRebalance: 10, Scaling: 1, Demotion: 1} {
		run := NewRun(mover, clocktesting.NewFakeClock(time.Now()))
		for _, want := range append(slices.Repeat([]State{Replanning}, plans-1), Incomplete) {
			for range 2 { // the driver could not write the first result
				wantState(t, run.Move(t.Context(), done, executor.Settings{}), MovesEnded)
				wantState(t, run.Verify(t.Context(), notMet, goal.Goal{}), want)
			}
			run.EndPlan()
		}
	}
}

func TestRebalanceIsIncompleteIfReplanningDropsApprovedReassignments(t *testing.T) {
	run := NewRun(KafkaRebalance, clocktesting.NewFakeClock(time.Now()))
	engine := Engine{RunIteration: func(_ context.Context, s executor.Settings) (executor.Progress, error) {
		if s.Stop {
			return executor.Progress{State: executor.Stopped}, nil
		}
		return executor.Progress{State: executor.Running, OutOfDate: true}, nil
	}}
	check := func(_ context.Context, g goal.Goal) goal.Verdict {
		return goal.Verdict{Answer: map[bool]goal.Answer{true: goal.NotMet, false: goal.Met}[len(g.Steps) > 0]}
	}
	wantState(t, run.Move(t.Context(), engine, executor.Settings{}), Stopping)
	wantState(t, run.Move(t.Context(), engine, executor.Settings{}), MovesEnded)
	wantState(t, run.Verify(t.Context(), check, goal.Goal{Steps: []proposal.Step{{Topic: "approved"}}}), Replanning)
	run.EndPlan()
	wantState(t, run.Verify(t.Context(), check, goal.Goal{}), Incomplete)
	run.Restart()
	wantState(t, run.Verify(t.Context(), check, goal.Goal{}), Succeeded)
}

func TestDemotionTimesOutIfItNeverFinishes(t *testing.T) {
	clock := clocktesting.NewFakeClock(time.Now())
	run := NewRun(Demotion, clock)
	wantState(t, run.Move(t.Context(), running, executor.Settings{}), Moving)
	clock.Step(leaderChangeLimit)
	wantState(t, run.Move(t.Context(), running, executor.Settings{}), MovesEnded)
	behind := showing(goal.Verdict{Answer: goal.Unknown, Settling: true})
	wantState(t, run.Verify(t.Context(), behind, goal.Goal{}), Verifying)
	clock.Step(goal.SettleTimeout)
	wantState(t, run.Verify(t.Context(), behind, goal.Goal{}), Incomplete)
}
