package batch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	testingclock "k8s.io/utils/clock/testing"
)

var (
	start  = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	window = Window{MaxSize: 3, Linger: 100 * time.Millisecond}
)

// newTestQueue returns a queue that locks keys by their first letter, so "a1" and "a2" share a lock.
func newTestQueue() (*Queue[string], *testingclock.FakeClock) {
	c := testingclock.NewFakeClock(start)
	return NewQueue(c, func(k string) string { return k[:1] }), c
}

// take returns the keys that a worker would get now.
func take(q *Queue[string]) []string {
	b, _, _ := q.tryTake(window)
	return b.Keys
}

func wantKeys(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("batch: %v, want %v", got, want)
	}
}

func TestBatchIsReturnedWhenItIsFullOrHasWaitedLongEnough(t *testing.T) {
	for name, test := range map[string]struct {
		fill func(*Queue[string], *testingclock.FakeClock)
		want []string
	}{
		"not before its first key lingered": {
			fill: func(q *Queue[string], c *testingclock.FakeClock) {
				q.Add(PriorityChange, "a")
				c.Step(99 * time.Millisecond)
			},
		},
		"when its first key lingered, however young the others are": {
			fill: func(q *Queue[string], c *testingclock.FakeClock) {
				q.Add(PriorityChange, "a")
				c.Step(99 * time.Millisecond)
				q.Add(PriorityChange, "b")
				c.Step(time.Millisecond)
			},
			want: []string{"a", "b"},
		},
		"at once when it is full": {
			fill: func(q *Queue[string], _ *testingclock.FakeClock) { q.Add(PriorityChange, "a", "b", "c", "d") },
			want: []string{"a", "b", "c"},
		},
		"at once for the periodic look, changes first": {
			fill: func(q *Queue[string], _ *testingclock.FakeClock) {
				q.Add(PriorityResync, "a", "b")
				q.Add(PriorityChange, "c")
			},
			want: []string{"c", "a"},
		},
		"with a key once, however often it changed": {
			fill: func(q *Queue[string], c *testingclock.FakeClock) {
				q.Add(PriorityChange, "b")
				q.Add(PriorityChange, "a", "b", "a")
				q.Add(PriorityResync, "b")
				c.Step(time.Second)
			},
			want: []string{"b", "a"},
		},
		"with a change that overtakes what waits for the periodic look": {
			fill: func(q *Queue[string], _ *testingclock.FakeClock) {
				q.Add(PriorityResync, "a", "b", "c", "d")
				q.Add(PriorityChange, "d")
			},
			want: []string{"d", "a"},
		},
		"without a key whose backoff runs": {
			fill: func(q *Queue[string], c *testingclock.FakeClock) {
				q.Retry("a", PriorityChange, 0)
				q.Add(PriorityResync, "a")
				c.Step(999 * time.Millisecond)
			},
		},
		"with a key in backoff that somebody changed": {
			fill: func(q *Queue[string], c *testingclock.FakeClock) {
				q.Retry("a", PriorityChange, time.Hour)
				q.Add(PriorityChange, "a")
				c.Step(window.Linger)
			},
			want: []string{"a"},
		},
		"with a key whose delay is over": {
			fill: func(q *Queue[string], c *testingclock.FakeClock) {
				q.AddAfter("b", PriorityChange, 2*time.Second)
				q.AddAfter("a", PriorityChange, time.Minute)
				q.AddAfter("a", PriorityChange, time.Second)
				c.Step(3 * time.Second)
			},
			want: []string{"a", "b"},
		},
		"not while the queue pauses": {
			fill: func(q *Queue[string], _ *testingclock.FakeClock) {
				q.Add(PriorityResync, "a")
				q.Pause()
			},
		},
		"once the pause is over": {
			fill: func(q *Queue[string], c *testingclock.FakeClock) {
				q.Add(PriorityResync, "a")
				c.Step(q.Pause())
			},
			want: []string{"a"},
		},
		"once the pause is ended": {
			fill: func(q *Queue[string], _ *testingclock.FakeClock) {
				q.Add(PriorityResync, "a")
				q.Pause()
				q.Resume()
			},
			want: []string{"a"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			q, c := newTestQueue()
			test.fill(q, c)
			wantKeys(t, take(q), test.want...)
		})
	}
}

func TestUrgentBatchTakesOnlyALittleLowPriorityWork(t *testing.T) {
	q := NewQueue(testingclock.NewFakeClock(start), func(int) string { return "" })
	for k := range 2500 {
		q.Add(PriorityResync, k)
	}
	w := Window{MaxSize: 1000, Linger: time.Hour}
	q.Add(PriorityChange, 2000, 2001)
	var got []string
	for range 4 {
		b, _, _ := q.tryTake(w)
		changes := 0
		for _, p := range b.Priorities {
			if p == PriorityChange {
				changes++
			}
		}
		got = append(got, fmt.Sprintf("%d with %d changes, %d left", len(b.Keys), changes, b.Left))
		q.Done(b)
	}
	want := []string{"102 with 2 changes, 2398 left", "1000 with 0 changes, 1398 left", "1000 with 0 changes, 398 left", "398 with 0 changes, 0 left"}
	if !slices.Equal(got, want) {
		t.Errorf("batches: %q, want %q", got, want)
	}
	// Changes alone fill a batch.
	for k := range 1500 {
		q.Add(PriorityResync, 5000+k)
		q.Add(PriorityChange, k)
	}
	if b, _, _ := q.tryTake(w); len(b.Keys) != 1000 || b.Priorities[999] != PriorityChange {
		t.Errorf("%d keys, the last of priority %d", len(b.Keys), b.Priorities[len(b.Priorities)-1])
	}
}

func TestRelatedItemsAreNeverProcessedAtTheSameTime(t *testing.T) {
	q, _ := newTestQueue()
	q.Add(PriorityResync, "a1", "a2", "b1")
	first, _, _ := q.tryTake(window)
	wantKeys(t, first.Keys, "a1", "b1") // a2 stands for the same as a1
	if first.SetAside != 1 {
		t.Errorf("%d set aside, want 1", first.SetAside)
	}
	q.Add(PriorityChange, "a1") // changed during its flight
	q.Add(PriorityResync, "c1", "b2")
	second, _, _ := q.tryTake(window)
	wantKeys(t, second.Keys, "c1")
	wantKeys(t, take(q))
	q.Done(first)
	third, _, _ := q.tryTake(window)
	wantKeys(t, third.Keys, "a1", "b2") // the change first; a2 waits for it now
	if third.SetAside != 1 {
		t.Errorf("%d set aside, want 1", third.SetAside)
	}
	q.Done(second)
	q.Done(third)
	wantKeys(t, take(q), "a2")
	if q.Len() != 0 {
		t.Errorf("%d keys left", q.Len())
	}
}

func TestPriorityCanBeRaisedWhileAnItemWaitsForARelatedItem(t *testing.T) {
	q, _ := newTestQueue()
	q.Add(PriorityResync, "a1")
	first, _, _ := q.tryTake(window)
	q.Add(PriorityResync, "a2", "b1", "c1", "d1")
	wantKeys(t, take(q), "b1", "c1", "d1")
	q.Add(PriorityChange, "a2")
	q.Add(PriorityResync, "e1")
	q.Done(first)
	b, _, _ := q.tryTake(window)
	wantKeys(t, b.Keys, "a2", "e1")
	if b.Priorities[0] != PriorityChange || b.Priorities[1] != PriorityResync {
		t.Errorf("priorities: %v", b.Priorities)
	}
}

func TestBackoffDoublesUpToAMinute(t *testing.T) {
	q, c := newTestQueue()
	var got []time.Duration
	for range 8 {
		got = append(got, q.Retry("a", PriorityResync, 0))
		c.Step(time.Hour)
		q.Done(mustTake(t, q))
	}
	want := []time.Duration{1, 2, 4, 8, 16, 32, 60, 60}
	for i := range want {
		if got[i] != want[i]*time.Second {
			t.Fatalf("backoffs: %v, want %v seconds", got, want)
		}
	}
	q.Forget("a")
	if d := q.Retry("a", PriorityResync, 0); d != time.Second {
		t.Errorf("backoff after Forget: %s", d)
	}
	if d := q.Retry("b", PriorityResync, 5*time.Second); d != 5*time.Second {
		t.Errorf("backoff with a least of 5 s: %s", d)
	}
}

func TestBackoffIsKeptWhenTheTimeSinceTheFirstFailureIsReset(t *testing.T) {
	q, c := newTestQueue()
	retry := func() time.Duration {
		d := q.Retry("a", PriorityChange, 0)
		c.Step(time.Minute)
		q.Done(mustTake(t, q))
		return d
	}
	retry()
	q.ResetFailing("a")
	if d := q.Failing("a"); d != 0 {
		t.Errorf("failing for %s after what was no failure", d)
	}
	if second := retry(); second != 2*time.Second {
		t.Errorf("the backoff began again with %s", second)
	}
	retry()
	if d := q.Failing("a"); d != 2*time.Minute {
		t.Errorf("failing for %s, want 2m0s", d)
	}
	q.Forget("a")
	q.ResetFailing("a")
	if d := q.Failing("a"); d != 0 {
		t.Errorf("failing for %s after Forget", d)
	}
}

func mustTake(t *testing.T, q *Queue[string]) Batch[string] {
	t.Helper()
	b, _, _ := q.tryTake(window)
	if len(b.Keys) == 0 {
		t.Fatal("no batch")
	}
	return b
}

func TestQueueDoesNotCountADelayAsWaitingTime(t *testing.T) {
	q, c := newTestQueue()
	if age := q.OldestAge(); age != 0 {
		t.Errorf("age of an empty queue: %s", age)
	}
	q.AddAfter("a", PriorityChange, time.Minute)
	c.Step(time.Second)
	q.Add(PriorityChange, "b")
	c.Step(2 * time.Second)
	if age := q.OldestAge(); age != 2*time.Second {
		t.Errorf("age: %s, want 2s", age)
	}
}

func TestNextReturnsAsSoonAsABatchIsReady(t *testing.T) {
	for name, wake := range map[string]func(*Queue[string], *testingclock.FakeClock, Batch[string]){
		"when a batch is full": func(q *Queue[string], _ *testingclock.FakeClock, _ Batch[string]) {
			q.Add(PriorityChange, "b", "c", "d")
		},
		"when the other is done": func(q *Queue[string], _ *testingclock.FakeClock, b Batch[string]) {
			q.Add(PriorityResync, "a2")
			q.Done(b)
		},
		"when the linger has passed": func(q *Queue[string], c *testingclock.FakeClock, _ Batch[string]) {
			q.Add(PriorityChange, "b")
			stepWhenWaiting(c, window.Linger)
		},
		"when a delay has passed": func(q *Queue[string], c *testingclock.FakeClock, _ Batch[string]) {
			q.AddAfter("b", PriorityResync, time.Second)
			stepWhenWaiting(c, time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				q, c := newTestQueue()
				q.Add(PriorityResync, "a1")
				inFlightLocks := mustTake(t, q)
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				defer cancel()
				got := make(chan error, 1)
				go func() {
					b, err := q.Next(ctx, window)
					if err == nil && len(b.Keys) == 0 {
						err = errors.New("empty batch")
					}
					got <- err
				}()
				synctest.Wait()
				wake(q, c, inFlightLocks)
				if err := <-got; err != nil {
					t.Error(err)
				}
			})
		})
	}
}

// stepWhenWaiting moves the clock once the other goroutines wait.
func stepWhenWaiting(c *testingclock.FakeClock, d time.Duration) {
	synctest.Wait()
	c.Step(d)
}

func TestWaitingForABatchEndsWhenTheContextIsCanceled(t *testing.T) {
	q, _ := newTestQueue()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := q.Next(ctx, window); !errors.Is(err, context.Canceled) {
		t.Errorf("error: %v", err)
	}
}

// TestConcurrentWorkersReceiveEachQueuedItemExactlyOnce lets several workers take from a queue that fills
// meanwhile.
func TestConcurrentWorkersReceiveEachQueuedItemExactlyOnce(t *testing.T) {
	const keys, workers = 2000, 4
	q, _ := newTestQueue()
	q.lockOf = func(k string) string { return k[:3] }
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	seen := make(chan string)
	for range workers {
		go func() {
			for {
				b, err := q.Next(ctx, Window{MaxSize: 10})
				if err != nil {
					return
				}
				for _, k := range b.Keys {
					seen <- k
				}
				q.Done(b)
			}
		}()
	}
	go func() {
		for i := range keys {
			q.Add(Priority(i%2), fmt.Sprintf("%04d", i))
		}
	}()
	got := map[string]int{}
	for range keys {
		got[<-seen]++
	}
	if len(got) != keys || q.Len() != 0 {
		t.Errorf("%d different keys of %d, %d left", len(got), keys, q.Len())
	}
}

func TestHeartbeatFailsOnlyIfABusyWorkerMakesNoProgress(t *testing.T) {
	c := testingclock.NewFakeClock(start)
	h := NewHeartbeat(c)
	c.Step(time.Hour)
	if err := h.Check(time.Minute); err != nil {
		t.Errorf("before the first beat: %v", err)
	}
	h.Beat()
	c.Step(time.Minute)
	if err := h.Check(time.Minute); err != nil {
		t.Errorf("at the limit: %v", err)
	}
	c.Step(time.Second)
	if err := h.Check(time.Minute); err == nil || !strings.Contains(err.Error(), "1m1s") {
		t.Errorf("beyond the limit: %v", err)
	}
	h.Wait()
	if err := h.Check(time.Minute); err != nil {
		t.Errorf("while waiting: %v", err)
	}
}
