package batch

import (
	"testing"
	"time"
)

func TestFullResyncIsQueuedBehindEarlierWork(t *testing.T) {
	q, clock := newTestQueue()
	q.Add(PriorityResync, "e")
	q.AddAfter("b", PriorityResync, time.Hour)
	q.AddAll([]string{"a", "b", "c", "d", "e", "f", "g"})
	if got, want := q.Counts(), (Counts{Waiting: 6, Delayed: 1}); got != want || q.Len() != 7 {
		t.Errorf("%+v and %d in all, want %+v", got, q.Len(), want)
	}
	wantKeys(t, take(q), "e", "a", "c")
	clock.Step(time.Minute)
	if age := q.OldestAge(); age != time.Minute {
		t.Errorf("the oldest key has waited for %s, want a minute", age)
	}
	wantKeys(t, take(q), "d", "f", "g")
	wantKeys(t, take(q))
}

func TestUnfinishedResyncIsCompletedBeforeTheNextResyncStarts(t *testing.T) {
	q, _ := newTestQueue()
	q.AddAll([]string{"a", "b", "c", "d", "e"})
	q.Done(mustTake(t, q))
	q.AddAll([]string{"a", "b", "c", "d", "e"})
	wantKeys(t, take(q), "d", "e", "a")
	wantKeys(t, take(q), "b", "c")
}

func TestFullResyncRespectsPrioritiesAndDelays(t *testing.T) {
	q, _ := newTestQueue()
	q.AddAll([]string{"a", "b"})
	q.Add(PriorityChange, "z")
	q.AddAfter("b", PriorityResync, time.Hour)
	wantKeys(t, take(q), "z", "a")
	wantKeys(t, take(q))
	if got, want := q.Counts(), (Counts{Delayed: 1, InFlight: 2}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}

func TestQueueLosesNoItemWhenItFreesUnusedMemory(t *testing.T) {
	q, clock := newTestQueue()
	q.AddAfter("z", PriorityResync, time.Hour)
	q.Add(PriorityResync, "a", "b", "c", "d", "e", "f", "g", "h", "i", "j")
	wantKeys(t, take(q), "a", "b", "c")
	wantKeys(t, take(q), "d", "e", "f")
	q.Add(PriorityResync, "g", "z")
	wantKeys(t, take(q), "g", "h", "i")
	clock.Step(time.Hour)
	wantKeys(t, take(q), "j", "z")
}
