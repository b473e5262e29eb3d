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
	byName map[string]recentWritesEntry
	// nextPinAttempt has, for each config name, the earliest time at which a topic may try to pin that config. To pin a config
	// is to set it on a topic to the value that the topic already inherits, which some Kafka services refuse. The time is zero
	// once Kafka has accepted such a write.
	nextPinAttempt map[string]time.Time
	// lastCleanup is when expired entries were last removed.
	lastCleanup time.Time
}

// recentWritesEntry has the recent writes to a topic, with the UID and generation of the resource for which they were made.
type recentWritesEntry struct {
	topicplan.RecentWrites
	uid        types.UID
	generation int64
}

func newRecentWrites() *recentWrites {
	return &recentWrites{byName: map[string]recentWritesEntry{}, nextPinAttempt: map[string]time.Time{}}
}

// load returns the recent writes to the named topic, whose KafkaTopic is t. Config writes that were made for an older
// generation of t, or for another KafkaTopic, are included only while Kafka may not show them yet. Refused writes are forgotten
// after a day, so that they are retried.
func (r *recentWrites) load(name string, t *apiv1.KafkaTopic, now time.Time) topicplan.RecentWrites {
	r.mu.Lock()
	defer r.mu.Unlock()
	entry := r.byName[name]
	if entry.Expired(now) {
		return topicplan.RecentWrites{} // even if removeExpired has not removed the entry yet
	}
	entry.Writes = maps.Clone(entry.Writes)
	// A replication factor change that Sluice has started is remembered only until the status has its session ID, which
	// identifies the change.
	if entry.StartedReplicasChange != nil && entry.StartedReplicasChange.SessionID == topicplan.ReplicasChangeSessionID(t.Status.ReplicasChange) {
		entry.StartedReplicasChange = nil
	}
	resourceChanged := entry.uid != t.UID || entry.generation != t.Generation
	if resourceChanged {
		entry.PartitionCountAtRefusal, entry.AddPartitionsError = 0, "" // forget that Kafka refused to add partitions
	}
	maps.DeleteFunc(entry.Writes, func(_ string, w topicplan.Write) bool {
		return resourceChanged && !w.MayBePropagating(now) || w.Refused && now.Sub(w.At) >= 24*time.Hour
	})
	return entry.RecentWrites
}

// store stores the recent writes to a topic, or removes them if they have expired.
func (r *recentWrites) store(name string, t *apiv1.KafkaTopic, writes topicplan.RecentWrites, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if writes.Expired(now) {
		delete(r.byName, name)
		return
	}
	r.byName[name] = recentWritesEntry{RecentWrites: writes, uid: t.UID, generation: t.Generation}
}

// removeExpired removes expired entries. It scans at most once per topicplan.MaxPropagationDelay, which is how long a write is normally
// remembered, so that the cost of a batch does not grow with the total number of topics.
func (r *recentWrites) removeExpired(now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Sub(r.lastCleanup) < topicplan.MaxPropagationDelay {
		return
	}
	r.lastCleanup = now
	maps.DeleteFunc(r.byName, func(_ string, entry recentWritesEntry) bool { return entry.Expired(now) })
}

// mayPinDefault reports whether a topic may try to pin a config to the cluster's default value. Until Kafka has accepted such a
// write once, only one topic per hour may try.
func (r *recentWrites) mayPinDefault(config string, now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	nextAttempt, tried := r.nextPinAttempt[config]
	if now.Before(nextAttempt) {
		return false
	}
	if !tried || !nextAttempt.IsZero() {
		r.nextPinAttempt[config] = now.Add(time.Hour)
	}
	return true
}

// recordPinAccepted records that Kafka accepted setting a config to its default value.
func (r *recentWrites) recordPinAccepted(config string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.nextPinAttempt[config] = time.Time{}
}

// saveRecentWrites stores a topic's recent writes immediately, so that they survive if the rest of the batch fails.
func (r *reconciliation) saveRecentWrites(w *workItem) {
	r.recentWrites.store(w.name, w.topic, w.recentWrites, r.now)
}
