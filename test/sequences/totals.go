package sequences

import "fmt"

// Totals say how much a search has exercised.
type Totals struct {
	Sequences, Refused, HeldBack, Harmless, Intact int
	Exceptions                                     map[Exception]int
}

// Add counts an outcome.
func (t *Totals) Add(o Outcome) {
	t.Sequences, t.Refused, t.HeldBack, t.Harmless = t.Sequences+1, t.Refused+o.Refused, t.HeldBack+o.HeldBack, t.Harmless+o.Harmless
	if o.Intact {
		t.Intact++
	}
	if t.Exceptions == nil {
		t.Exceptions = map[Exception]int{}
	}
	for _, e := range o.Exceptions {
		t.Exceptions[e]++
	}
}

// String returns the totals as a line of a log.
func (t *Totals) String() string {
	return fmt.Sprintf("%d sequences: %d refused steps, %d rounds with a config held back, %d harmless edits applied, %d topics that must have all records; exceptions: %v",
		t.Sequences, t.Refused, t.HeldBack, t.Harmless, t.Intact, t.Exceptions)
}
