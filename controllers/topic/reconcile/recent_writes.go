package reconcile

import (
	"maps"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// recentWrites has, by topic name, the writes of this process to topics that Kafka may not show
// yet.
type recentWrites struct {
	mu     sync.Mutex
	byName map[string]remembered
	// defaults has when the next topic may try to set an option that is the cluster's default; the zero
	// time if Kafka has accepted it.
	defaults map[string]time.Time
	// swept is when old memories were last dropped.
	swept time.Time
}

// remembered is the memory of a topic. What was refused or written counts only for the spec
// that it was written for.
type remembered struct {
	topicplan.RecentWrites
	uid        types.UID
	generation int64
}

func newRecentWrites() *recentWrites {
	return &recentWrites{byName: map[string]remembered{}, defaults: map[string]time.Time{}}
}

// recall returns what is remembered of a topic for the current generation of its resource. What was
// written for another generation, or for another resource, still counts if Kafka may not show it
// yet. What was refused is tried again after a day.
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

// keep stores the memory of a topic, or drops it if it is no longer needed.
func (r *recentWrites) keep(name string, t *apiv1.KafkaTopic, memory topicplan.RecentWrites, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if memory.Expired(now) {
		delete(r.byName, name)
		return
	}
	r.byName[name] = remembered{RecentWrites: memory, uid: t.UID, generation: t.Generation}
}

// forgetOld drops the memories that are no longer needed. It does not look after every batch, or the cost
// of a batch would grow with the number of all topics.
func (r *recentWrites) forgetOld(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Sub(r.swept) < topicplan.BeliefTime {
		return
	}
	r.swept = now
	maps.DeleteFunc(r.byName, func(_ string, known remembered) bool { return known.Expired(now) })
}

// mayKeepDefault reports whether to set an option on a topic that has it as the cluster's default. Until
// Kafka has accepted that once, only one topic an hour tries it.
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

// keepsDefault records that Kafka accepted such an option.
func (r *recentWrites) keepsDefault(option string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.defaults[option] = time.Time{}
}

// remember stores a write immediately, so that it is not lost with the rest of the batch.
func (r *reconciliation) remember(w *work) { r.recent.keep(w.name, w.topic, w.memory, r.now) }
