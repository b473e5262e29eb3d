package replicationfactor

import (
	"cmp"
	"maps"
	"time"
)

const (
	// maxMetadataLag is how long a broker's metadata may be behind the controller's. It is a generous bound: a lag of more
	// than half a second was measured after 5,000 topics were created.
	maxMetadataLag = 30 * time.Second
	// requestLifetime is how long a request is kept after its progress was last polled. Polling stops when the KafkaTopic is
	// deleted or has its old factor again.
	requestLifetime = 5 * time.Minute
)

// requests holds the requested changes of replication factors, by topic. They are kept only in memory: after a restart, the
// caller finds that its change is unknown, and requests it again.
type requests map[string]*request

// request is the requested replication factor of one topic. The work can have two parts, because some partitions may have too
// few replicas and others too many: adding replicas, and removing replicas.
type request struct {
	// changeID has the ID of the topic and the requested replication factor.
	changeID
	// requestedAt is when the change was first requested.
	requestedAt time.Time
	// addsReplicas reports that partitions have to get replicas.
	addsReplicas bool
	// replicaRemoval is set while partitions may have to lose replicas.
	replicaRemoval *replicaRemoval
	// batchSize, if set, limits how many topics are sent to Cruise Control together with this one. It is halved after each
	// failed batch, to isolate the topic that causes the failure.
	batchSize int
	// polledAt is when somebody last asked for the change or for its progress.
	polledAt time.Time
	// isPlanned reports that the request's new replicas are part of the plan that Sluice is executing. leftOutReason says why that
	// plan leaves out some partitions of the topic.
	isPlanned     bool
	leftOutReason string
	// failure says why the last plan with this request failed. No replicas are copied for the request before retryAt.
	failure string
	retryAt time.Time
	// endedAt is when the work on the request ended, and is zero until then. endReason is empty if the work was completed,
	// and otherwise says why some partitions could not be changed.
	endedAt   time.Time
	endReason string
}

// isOpen reports whether the change is still requested and not complete.
func (r *request) isOpen(now time.Time) bool {
	return r.endedAt.IsZero() && now.Sub(r.polledAt) < requestLifetime
}

// needsNewReplicas reports whether replicas have to be copied for the request now.
func (r *request) needsNewReplicas(now time.Time) bool {
	return r.addsReplicas && r.isOpen(now) && !now.Before(r.retryAt)
}

func (r *request) end(why string, now time.Time) {
	r.endedAt = now
	r.endReason = why
	r.isPlanned = false
	r.leftOutReason = ""
	r.replicaRemoval = nil
}

// endAddingReplicas ends the part of a request that adds replicas. It ends the whole request if no removal is pending.
func (r *request) endAddingReplicas(why string, now time.Time) {
	r.addsReplicas = false
	r.isPlanned = false
	r.leftOutReason = why
	if r.replicaRemoval == nil {
		r.end(why, now)
	}
}

// endRemovingReplicas ends the part of a request that deletes replicas. It ends the whole request if no replicas are left to add.
func (r *request) endRemovingReplicas(why string, now time.Time) {
	r.replicaRemoval = nil
	if !r.addsReplicas {
		r.end(cmp.Or(why, r.leftOutReason), now)
	}
}

// lookUp returns the request for a topic, and records that it was polled. It returns nil if no request matches id. A request
// that has ended is still returned for maxMetadataLag, because brokers may not show its result yet.
func (r requests) lookUp(topic string, id changeID, now time.Time) *request {
	request := r[topic]
	if request == nil || request.changeID != id || !request.endedAt.IsZero() && now.Sub(request.endedAt) >= maxMetadataLag {
		return nil
	}
	request.polledAt = now
	return request
}

// dropExpired removes the requests that nobody has polled for requestLifetime, and those that ended at least maxMetadataLag
// ago. Requests in the running plan are kept.
func (r requests) dropExpired(now time.Time) {
	maps.DeleteFunc(r, func(_ string, request *request) bool {
		return !request.isPlanned && !request.isOpen(now) && (request.endedAt.IsZero() || now.Sub(request.endedAt) >= maxMetadataLag)
	})
}

// Withdraw drops the change of a topic that is no longer desired. New replicas that are already part of Sluice's own running
// plan are still copied, but no more replicas are removed. If Cruise Control is removing replicas of the topic, its task is
// stopped.
func (e *Engine) Withdraw(topic string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if batch := e.cruiseControlBatch; batch != nil && batch.Factors[topic] != 0 {
		batch.isWithdrawn = true
	}
	switch r := e.requests[topic]; {
	case r == nil || !r.endedAt.IsZero():
	case r.isPlanned:
		r.replicaRemoval = nil
	default:
		delete(e.requests, topic)
	}
}

// isInProgress reports whether the given change of a topic was already requested and has not failed. If it has failed
// recently, failure says why.
func (e *Engine) isInProgress(topic string, id changeID) (inProgress bool, failure string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	r := e.requests.lookUp(topic, id, e.opts.Clock.Now())
	if r == nil {
		return false, ""
	}
	return r.endReason == "", r.endReason
}
