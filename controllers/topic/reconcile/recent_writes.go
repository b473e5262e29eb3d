package reconcile

import (
	"maps"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// recentWrites remembers, by topic name, the writes of this process that Kafka may not show yet.
type recentWrites struct {
	mu     sync.Mutex
	byName map[string]remembered
	// defaults throttles the writes that set a config on a topic to the value which it already inherits, because some Kafka
	// services refuse them. It has, for each config, the earliest time of the next attempt. The time is zero once Kafka has
	// accepted such a write.
	defaults map[string]time.Time
	// swept is when expired entries were last removed.
	swept time.Time
}

// remembered has the recent writes to a topic, with the UID and generation of the resource for which they were made.
type remembered struct {
	topicplan.RecentWrites
	uid        types.UID
	generation int64
}

func newRecentWrites() *recentWrites {
	return &recentWrites{byName: map[string]remembered{}, defaults: map[string]time.Time{}}
}

// recall returns the recent writes to a topic that apply to the current generation of its resource. Writes for another
// generation or resource are included only while Kafka may not show them yet. Refused writes are forgotten after a day, so that
// they are retried.
func (r *recentWrites) recall(name string, t *apiv1.KafkaTopic, now time.Time) topicplan.RecentWrites {
	r.mu.Lock()
	defer r.mu.Unlock()
	known := r.byName[name]
	if known.Expired(now) {
		return topicplan.RecentWrites{} // whether or not it was dropped yet
	}
	known.Writes = maps.Clone(known.Writes)
	if known.Begun != nil && known.Begun.SessionID == topicplan.Session(t.Status.ReplicasChange) {
		known.Begun = nil
	}
	changed := known.uid != t.UID || known.generation != t.Generation
	if changed {
		known.GrowthRefused, known.GrowthError = 0, ""
	}
	maps.DeleteFunc(known.Writes, func(_ string, w topicplan.Write) bool {
		return changed && !w.Unsettled(now) || w.Refused && now.Sub(w.At) >= 24*time.Hour
	})
	return known.RecentWrites
}

// keep stores the recent writes to a topic, or removes them if they have expired.
func (r *recentWrites) keep(name string, t *apiv1.KafkaTopic, memory topicplan.RecentWrites, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if memory.Expired(now) {
		delete(r.byName, name)
		return
	}
	r.byName[name] = remembered{RecentWrites: memory, uid: t.UID, generation: t.Generation}
}

// forgetOld removes expired entries. It scans at most once per topicplan.BeliefTime, which is how long a write is normally
// remembered, so that the cost of a batch does not grow with the total number of topics.
func (r *recentWrites) forgetOld(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Sub(r.swept) < topicplan.BeliefTime {
		return
	}
	r.swept = now
	maps.DeleteFunc(r.byName, func(_ string, known remembered) bool { return known.Expired(now) })
}

// mayKeepDefault reports whether a topic may explicitly set a config to the cluster's default value. Until Kafka has accepted
// such a write once, only one topic per hour may try.
func (r *recentWrites) mayKeepDefault(option string, now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	next, tried := r.defaults[option]
	if now.Before(next) {
		return false
	}
	if !tried || !next.IsZero() {
		r.defaults[option] = now.Add(time.Hour)
	}
	return true
}

// defaultAccepted records that Kafka accepted setting a config to its default value.
func (r *recentWrites) defaultAccepted(option string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.defaults[option] = time.Time{}
}

// remember stores a topic's recent writes immediately, so that they survive if the rest of the batch fails.
func (r *reconciliation) remember(w *work) { r.recent.keep(w.name, w.topic, w.memory, r.now) }
