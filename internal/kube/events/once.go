package events

import (
	"maps"
	"sync"
)

// Once has the lasting states that were reported, so that each is reported once. K is what a state is
// about, such as the reason of the Event. The zero value is ready, also for concurrent use.
type Once[K comparable] struct {
	mu     sync.Mutex
	states map[K]string
}

// IsNew stores the state of a subject, and reports whether an Event is due: whether the state differs
// from the last one. An empty state ends the last one, and is never new.
func (o *Once[K]) IsNew(subject K, state string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if state == "" {
		delete(o.states, subject)
		return false
	}
	if o.states == nil {
		o.states = map[K]string{}
	}
	before := o.states[subject]
	o.states[subject] = state
	return state != before
}

// Lasts reports whether a subject has a state that has not ended.
func (o *Once[K]) Lasts(subject K) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.states[subject] != ""
}

// End ends the state of a subject: if it returns, it is reported again.
func (o *Once[K]) End(subject K) { o.IsNew(subject, "") }

// EndFunc ends the states of all subjects for which ended returns true.
func (o *Once[K]) EndFunc(ended func(subject K) bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	maps.DeleteFunc(o.states, func(subject K, _ string) bool { return ended(subject) })
}
