package events

import (
	"maps"
	"sync"
)

// Once keeps a controller from recording the same Event on every reconciliation while a problem lasts. It stores the last
// reported state of each subject. For example, the subject (of type K) can be an Event's reason, and the state can be that
// Event's message. The zero value is ready to use, and is safe for concurrent use.
type Once[K comparable] struct {
	mu     sync.Mutex
	states map[K]string
}

// IsNew stores the state of a subject, and reports whether it differs from the previous state. If so, the caller should
// record an Event. An empty state means that the problem has ended: IsNew then forgets the subject and returns false.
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

// IsOngoing reports whether a subject has an ongoing state: a state that was passed to IsNew and has not ended since.
func (o *Once[K]) IsOngoing(subject K) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.states[subject] != ""
}

// Forget clears the state of a subject, so that the state is reported again if it recurs.
func (o *Once[K]) Forget(subject K) { o.IsNew(subject, "") }

// ForgetFunc ends the states of all subjects for which ended returns true.
func (o *Once[K]) ForgetFunc(ended func(subject K) bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	maps.DeleteFunc(o.states, func(subject K, _ string) bool { return ended(subject) })
}
