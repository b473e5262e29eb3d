package goal_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

func TestVerificationReturnsUnknownIfTheRebalanceHasNoMode(t *testing.T) {
	newWorld(t).check(goal.Goal{}, want{answer: goal.Unknown, why: "has no goal that can be checked"})
}

func TestGoalCheckReturnsUnknownIfItsContextIsCanceled(t *testing.T) {
	w := newWorld(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	w.Fail(func(c simulated.Call) simulated.Fault {
		if c.Name == "Replicas" {
			cancel()
		}
		return simulated.Fault{}
	})
	want{answer: goal.Unknown, why: "Kafka could not be asked", settling: true}.compare(t, goal.Check(ctx, w, removal(3)))
}

func TestBrokerRemovalGoalIsNotMetIfOneBrokerHasReplicasAndAnotherDoesNotAnswer(t *testing.T) {
	w := newWorld(t)
	w.create("orders", 1, gb, 0)
	w.Kill(3)
	w.check(removal(0, 3), want{answer: goal.NotMet, why: "broker 3 does not say", obstacle: true})
}

func TestFailureMessageBeginsWithProblemsThatNeedAManualFix(t *testing.T) {
	w := worldOf(t)
	brokers := []int32{0, 1, 2, 3, 4, 5, 6, 7}
	for _, id := range brokers {
		w.Add(simulated.Broker{ID: id})
	}
	w.create("orders", 1, gb, brokers...)
	w.create("payments", 1, gb, 7)
	w.Hide("payments", true)
	v := goal.Check(t.Context(), w, removal(brokers...))
	if !strings.HasPrefix(v.Why, "broker 7 holds 1 replica (payments-0)") || !strings.HasSuffix(v.Why, "; and 4 more") {
		t.Error(v.Why)
	}
}

func TestVerificationIsRetriedForALimitedTimeIfTheResultMayChange(t *testing.T) {
	settling, lasting, met := goal.Verdict{Answer: goal.Unknown, Settling: true}, goal.Verdict{Answer: goal.NotMet}, goal.Verdict{Answer: goal.Met}
	var watch goal.SettleTimer
	now := time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC)
	for _, c := range []struct {
		name    string
		after   time.Duration
		verdict goal.Verdict
		final   bool
	}{
		{"a lasting one", 0, lasting, true},
		{"a settling one, much later", time.Hour, settling, false},
		{"just in time", goal.SettleTimeout - time.Second, settling, false},
		{"out of time", time.Second, settling, true},
		{"the next wait has its own time", time.Second, settling, false},
		{"it has settled", goal.RecheckInterval, met, true},
		{"a wait after a success", time.Hour, settling, false},
	} {
		now = now.Add(c.after)
		if final := watch.IsFinal(c.verdict, now); final != c.final {
			t.Errorf("%s: final is %v", c.name, final)
		}
	}
}
