package events

import (
	"maps"
	"sync"
)

// Once remembers which ongoing states have been reported, so that each state causes only one Event. K identifies the subject of
// a state, such as the reason of the Event. The zero value is ready to use, and is safe for concurrent use.
type Once[K comparable] struct {
	mu     sync.Mutex
	states map[K]string
}

// IsNew stores the state of a subject, and reports whether it differs from the previous state, in which case an Event is due.
// An empty state clears the previous state, and is never new.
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

// Lasts reports whether a state is stored for a subject, which means that the state was reported and has not ended since.
func (o *Once[K]) Lasts(subject K) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.states[subject] != ""
}

// End clears the state of a subject, so that the state is reported again if it recurs.
func (o *Once[K]) End(subject K) { o.IsNew(subject, "") }

// EndFunc ends the states of all subjects for which ended returns true.
func (o *Once[K]) EndFunc(ended func(subject K) bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	maps.DeleteFunc(o.states, func(subject K, _ string) bool { return ended(subject) })
}
