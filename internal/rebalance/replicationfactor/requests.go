package replicationfactor

import (
	"cmp"
	"maps"
	"time"
)

const (
	// settle is how long a broker's metadata may be behind the controller's. With 5,000 new
	// topics it was more than half a second.
	settle = 30 * time.Second
	// abandoned is how long after the last question about a change it is dropped: its KafkaTopic
	// was deleted, or has the old factor again.
	abandoned = 5 * time.Minute
)

// requests are the topics whose replication factor is being changed. They need not outlast the process: an
// unknown change is requested again.
type requests map[string]*request

// request is a requested change of one topic.
type request struct {
	session
	// since is when it was first requested.
	since time.Time
	// adds reports that partitions have to get replicas.
	adds bool
	// removal is set while partitions may have to lose replicas.
	removal *removal
	// batchSize, if set, limits how many topics are sent to Cruise Control with it.
	batchSize int
	// asked is when somebody last asked for the change or for its progress.
	asked time.Time
	// planned ones are part of the run; left is why some of their partitions are not.
	planned bool
	left    string
	// failure says why its last run has failed; nothing is copied for it before retryAt.
	failure string
	retryAt time.Time
	// ended is when everything possible was done; zero before. why, if set, says why the rest
	// could not be done.
	ended time.Time
	why   string
}

// open reports whether the change is still requested and not complete.
func (r *request) open(now time.Time) bool {
	return r.ended.IsZero() && now.Sub(r.asked) < abandoned
}

// copies reports whether replicas have to be copied for it now.
func (r *request) copies(now time.Time) bool {
	return r.adds && r.open(now) && !now.Before(r.retryAt)
}

func (r *request) end(why string, now time.Time) {
	r.ended, r.why, r.planned, r.left, r.removal = now, why, false, "", nil
}

// endCopies and endRemoval each end one part of a request, and the request with the last.
func (r *request) endCopies(why string, now time.Time) {
	r.adds, r.planned, r.left = false, false, why
	if r.removal == nil {
		r.end(why, now)
	}
}

func (r *request) endRemoval(why string, now time.Time) {
	r.removal = nil
	if !r.adds {
		r.end(cmp.Or(why, r.left), now)
	}
}

// of returns the request of a session, and records that somebody asked for it; nil if it is not known.
func (r requests) of(topic string, s session, now time.Time) *request {
	request := r[topic]
	if request == nil || request.session != s || !request.ended.IsZero() && now.Sub(request.ended) >= settle {
		return nil
	}
	request.asked = now
	return request
}

// forget removes old requests, except for those that are still part of the run.
func (r requests) forget(now time.Time) {
	maps.DeleteFunc(r, func(_ string, request *request) bool {
		return !request.planned && !request.open(now) && (request.ended.IsZero() || now.Sub(request.ended) >= settle)
	})
}

// Withdraw drops a change that is no longer desired, except for copies that are part of the builtin engine's run.
func (e *Engine) Withdraw(topic string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if d := e.delegation; d != nil && d.Factors[topic] != 0 {
		d.reverted = true
	}
	switch r := e.requests[topic]; {
	case r == nil || !r.ended.IsZero():
	case r.planned:
		r.removal = nil
	default:
		delete(e.requests, topic)
	}
}

// underway reports whether a change is in progress, and why it cannot be now.
func (e *Engine) underway(topic string, s session) (yes bool, why string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	r := e.requests.of(topic, s, e.opts.Clock.Now())
	if r == nil {
		return false, ""
	}
	return r.why == "", r.why
}
