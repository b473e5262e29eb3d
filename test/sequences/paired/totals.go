package paired

import (
	"fmt"
	"maps"
	"slices"
)

// Totals say how much a search has exercised.
type Totals struct {
	Stories, Refusals, Harmless, Saved int
	Excuses                            map[Excuse]int
}

// Add counts an outcome.
func (t *Totals) Add(o Outcome) {
	t.Stories, t.Refusals, t.Harmless, t.Saved = t.Stories+1, t.Refusals+o.Refusals, t.Harmless+o.Harmless, t.Saved+o.Saved
	if t.Excuses == nil {
		t.Excuses = map[Excuse]int{}
	}
	for _, e := range o.Excuses {
		t.Excuses[e]++
	}
}

// String returns the totals as lines of a log.
func (t *Totals) String() string {
	text := fmt.Sprintf("%d stories: %d refused requests, %d harmless changes, %d topics whose records a guard saved; excused losses:",
		t.Stories, t.Refusals, t.Harmless, t.Saved)
	for _, e := range slices.Sorted(maps.Keys(t.Excuses)) {
		text += fmt.Sprintf("\n%6d %s", t.Excuses[e], e)
	}
	return text
}
