package replicationfactor

import (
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
	// lowers reports that Cruise Control will only remove replicas.
	lowers bool
	// batchSize, if set, limits how many topics are sent to Cruise Control with it.
	batchSize int
	// asked is when somebody last asked for the change or for its progress.
	asked time.Time
	// planned ones are part of the run; left is why some of their partitions are not.
	planned bool
	left    string
	// ended is when everything possible was done; zero before. why, if set, says why the rest
	// could not be done.
	ended time.Time
	why   string
}

// open reports whether the change is still requested and not complete.
func (r *request) open(now time.Time) bool {
	return r.ended.IsZero() && now.Sub(r.asked) < abandoned
}

func (r *request) end(why string, now time.Time) {
	r.ended, r.why, r.planned, r.left = now, why, false, ""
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

// Withdraw drops a change that is no longer desired, unless it is part of the builtin engine's run.
func (b *Engine) Withdraw(topic string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if d := b.delegation; d != nil && d.Factors[topic] != 0 {
		d.reverted = true
	}
	if r := b.requests[topic]; r != nil && !r.planned && r.ended.IsZero() {
		delete(b.requests, topic)
	}
}

// underway reports whether a change is in progress, and why it cannot be now.
func (b *Engine) underway(topic string, s session) (yes bool, why string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	r := b.requests.of(topic, s, b.opts.Clock.Now())
	if r == nil {
		return false, ""
	}
	return r.why == "", r.why
}
