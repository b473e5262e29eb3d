package moves_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

func TestClusterLockHasOneHolderAndReportsWhoWaitsForIt(t *testing.T) {
	var l moves.Locks
	want := func(cluster, waiting string) {
		t.Helper()
		if got := l.Waiting(cluster); got != waiting {
			t.Errorf("%q waits for cluster %s, not %q", got, cluster, waiting)
		}
	}
	want("a", "")
	for _, holder := range []string{"one", "one"} {
		if current, ok := l.Acquire("a", holder); !ok || current != "one" {
			t.Errorf("held by %q, %t", current, ok)
		}
	}
	want("a", "")
	if current, ok := l.Acquire("a", "two"); ok || current != "one" {
		t.Errorf("held by %q, %t", current, ok)
	}
	l.Acquire("b", "three")
	want("a", "two")
	want("b", "")
	l.Release("a", "two") // which does not have it
	want("a", "two")
	l.Release("a", "one")
	want("a", "")
	if current, ok := l.Acquire("a", "two"); !ok {
		t.Errorf("held by %q", current)
	}
}

func TestClusterLockAdmitsBlocksOrInterruptsOperationsByTheirPriority(t *testing.T) {
	for running := range moves.CLIRebalance {
		for starting := range moves.CLIRebalance {
			want, reverse := starting.PriorityOver(running), running.PriorityOver(starting)
			if want == moves.Interrupts && reverse != moves.Waits {
				t.Errorf("the priorities of movers %d and %d contradict each other", starting, running)
			}
			if want == moves.RunsBeside && !starting.OnlyChangesLeaders() && !running.OnlyChangesLeaders() {
				t.Errorf("movers %d and %d would overwrite each other's throttles", starting, running)
			}
			var l moves.Locks
			l.Lock("a", moves.Holder{Mover: running, Name: "first"})
			_, admitted := l.Lock("a", moves.Holder{Mover: starting, Name: "second"})
			_, keepsLock := l.Lock("a", moves.Holder{Mover: running, Name: "first"})
			_, interrupted := l.InterruptedBy("a", "first")
			if !keepsLock || admitted != (want == moves.RunsBeside) || interrupted != (want == moves.Interrupts) {
				t.Errorf("mover %d finds %d: admitted %t, interrupts %t, the first keeps its lock %t", starting, running, admitted, interrupted, keepsLock)
			}
		}
	}
}

func TestOnlyOneExecutorIterationRunsPerClusterAtATime(t *testing.T) {
	var l moves.Locks
	l.Acquire("a", "one")
	endTurn, err := l.BeginTurn(t.Context(), "a")
	if err != nil {
		t.Fatal(err)
	}
	impatient, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	if _, err := l.BeginTurn(impatient, "a"); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("during another turn: %v", err)
	}
	endTurn()
	if _, err := l.BeginTurn(t.Context(), "a"); err != nil {
		t.Errorf("after it: %v", err)
	}
}

func TestKafkasWithTheSameClusterIDNeitherBlockNorInterruptEachOther(t *testing.T) {
	var l moves.Locks
	original, restored := l.For("team/kafka"), l.For("restored/kafka")
	factorChange := moves.Holder{Mover: moves.ReplicationFactor, Name: "a change of replication factors"}
	if _, ok := original.Lock("id", factorChange); !ok || restored.IsLocked("id") {
		t.Fatalf("locked: %t, also for the other Kafka: %t", ok, restored.IsLocked("id"))
	}
	if blocker, ok := restored.Lock("id", moves.Holder{Mover: moves.Scaling, Name: "a scale-down"}); !ok {
		t.Errorf("it waits for %s", blocker.Name)
	}
	if other, isInterrupted := original.InterruptedBy("id", factorChange.Name); isInterrupted {
		t.Errorf("interrupted by %s", other.Name)
	}
	if holder, ok := l.For("team/kafka").Acquire("id", "a rebalance"); ok || holder != factorChange.Name {
		t.Errorf("within one Kafka, the holder is %q", holder)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for _, locks := range []*moves.Locks{original, restored} {
		if _, err := locks.BeginTurn(ended, "id"); err != nil {
			t.Error(err)
		}
	}
	if _, err := l.BeginTurn(ended, "id"); !errors.Is(err, context.Canceled) {
		t.Errorf("the turn of an external cluster with this ID: %v", err)
	}
}

func TestExternalClusterAndKafkaWithTheSameClusterIDBlockEachOther(t *testing.T) {
	var external moves.Locks
	resource := external.For("team/kafka")
	for _, order := range [][2]*moves.Locks{{&external, resource}, {resource, &external}} {
		order[0].Acquire("id", "first")
		if holder, ok := order[1].Acquire("id", "second"); ok || holder != "first" || !order[1].IsLocked("id") {
			t.Errorf("held by %q", holder)
		}
		order[0].Release("id", "first")
	}
}
