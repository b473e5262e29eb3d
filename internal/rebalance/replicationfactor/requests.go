package replicationfactor

import (
	"cmp"
	"maps"
	"time"
)

const (
	// maxMetadataLag is how long a broker's metadata may be behind the controller's. With 5,000 new
	// topics it was more than half a second.
	maxMetadataLag = 30 * time.Second
	// requestLifetime is how long after the last poll of a change that change is dropped: its KafkaTopic
	// was deleted, or has the old factor again.
	requestLifetime = 5 * time.Minute
)

// requests are the topics whose replication factor is being changed. They need not outlast the process: an
// unknown change is requested again.
type requests map[string]*request

// request is a requested change of one topic.
type request struct {
	session
	// requestedAt is when it was first requested.
	requestedAt time.Time
	// addsReplicas reports that partitions have to get replicas.
	addsReplicas bool
	// removal is set while partitions may have to lose replicas.
	removal *removal
	// batchSize, if set, limits how many topics are sent to Cruise Control with it.
	batchSize int
	// polledAt is when somebody last asked for the change or for its progress.
	polledAt time.Time
	// isPlanned reports that it is part of the running plan, and leftOutReason says why some partitions are not.
	isPlanned     bool
	leftOutReason string
	// failure says why its last run has failed; nothing is copied for it before retryAt.
	failure string
	retryAt time.Time
	// endedAt is when everything possible was done; zero before. endReason, if set, says why the rest
	// could not be done.
	endedAt   time.Time
	endReason string
}

// isOpen reports whether the change is still requested and not complete.
func (r *request) isOpen(now time.Time) bool {
	return r.endedAt.IsZero() && now.Sub(r.polledAt) < requestLifetime
}

// needsCopies reports whether replicas have to be copied for it now.
func (r *request) needsCopies(now time.Time) bool {
	return r.addsReplicas && r.isOpen(now) && !now.Before(r.retryAt)
}

func (r *request) end(why string, now time.Time) {
	r.endedAt = now
	r.endReason = why
	r.isPlanned = false
	r.leftOutReason = ""
	r.removal = nil
}

// endCopies and endRemoval each end one part of a request, and the whole request if the other part has ended.
func (r *request) endCopies(why string, now time.Time) {
	r.addsReplicas = false
	r.isPlanned = false
	r.leftOutReason = why
	if r.removal == nil {
		r.end(why, now)
	}
}

func (r *request) endRemoval(why string, now time.Time) {
	r.removal = nil
	if !r.addsReplicas {
		r.end(cmp.Or(why, r.leftOutReason), now)
	}
}

// lookUp returns the request of a session, and records that somebody asked for it; nil if it is not known.
func (r requests) lookUp(topic string, s session, now time.Time) *request {
	request := r[topic]
	if request == nil || request.session != s || !request.endedAt.IsZero() && now.Sub(request.endedAt) >= maxMetadataLag {
		return nil
	}
	request.polledAt = now
	return request
}

// dropExpired removes old requests, except for those that are still part of the run.
func (r requests) dropExpired(now time.Time) {
	maps.DeleteFunc(r, func(_ string, request *request) bool {
		return !request.isPlanned && !request.isOpen(now) && (request.endedAt.IsZero() || now.Sub(request.endedAt) >= maxMetadataLag)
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
	case r == nil || !r.endedAt.IsZero():
	case r.isPlanned:
		r.removal = nil
	default:
		delete(e.requests, topic)
	}
}

// isInProgress reports whether a change is in progress, or else why its last attempt has just failed.
func (e *Engine) isInProgress(topic string, s session) (yes bool, why string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	r := e.requests.lookUp(topic, s, e.opts.Clock.Now())
	if r == nil {
		return false, ""
	}
	return r.endReason == "", r.endReason
}
