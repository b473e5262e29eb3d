package executor_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// Each turn reads all partitions.
func TestExecutorPollsLessOftenInClustersWithManyPartitions(t *testing.T) {
	t.Parallel()
	for partitions, want := range map[int]time.Duration{100: time.Second, 50_000: 5 * time.Second, 200_000: 10 * time.Second} {
		w := newWorld(t, simulated.Options{Brokers: brokers(3, 1000*gb)})
		w.Create("many", slices.Repeat([][]int32{{0}}, partitions))
		p, err := w.executor(w.propose(map[string]lists{"many": {0: {1}}})).Turn(context.Background(), settings{})
		if err != nil {
			t.Fatal(err)
		}
		if p.Again != want {
			t.Errorf("with %d partitions the next turn is due after %s, not %s", partitions, p.Again, want)
		}
	}
}

func TestProgressDoesNotGoBackDuringARollingRestart(t *testing.T) {
	w := newWorld(t, simulated.Options{Brokers: brokers(3, 1000*gb)})
	w.Create("t", [][]int32{{0, 1}, {0, 1}}, mb, 20*gb)
	e, s := w.executor(w.propose(map[string]lists{"t": {0: {0, 2}, 1: {0, 2}}})), settings{Throttle: 10 * mb}
	before := w.runFor(e, s, 2*time.Minute)
	if before.Finished != 1 || before.Copied < gb/2 {
		t.Fatalf("%+v", before)
	}
	for id := range int32(3) {
		for _, event := range []func(int32){w.Kill, w.Start} {
			event(id)
			for range 6 {
				now := w.turns(e, s, 1)
				if now.Copied < before.Copied || now.Finished < before.Finished {
					t.Fatalf("broker %d restarts: %+v after %+v", id, now, before)
				}
				before = now
			}
		}
	}
}
