package executor_test

import (
	"testing"

	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
)

func TestLocksKnowWhoWaits(t *testing.T) {
	var l executor.Locks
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
