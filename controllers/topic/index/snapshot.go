package index

import (
	"iter"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/sluice-kafka/sluice/internal/topic/batch"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// Subject is one KafkaTopic to reconcile in a batch, together with everything that the index knows about it.
type Subject struct {
	topicplan.ActionInput
	Priority batch.Priority
	// Manager has the UID of this KafkaTopic and the ID of its topic, if this process has seen the KafkaTopic manage the
	// topic. Otherwise it is the zero value. Several KafkaTopics can name the same topic, but only one of them, the manager,
	// may change or delete the topic.
	Manager Manager
	// Unconfirmed reports that the resource seems to be deleted, but that the watch missed the delete event, so the API server
	// has to be asked.
	Unconfirmed bool
}

// Snapshot returns a consistent view of the KafkaTopics of a batch, with at most one Subject for each key:
//   - Normally, the Subject is the existing KafkaTopic with that namespace and name.
//   - If earlier KafkaTopics of that name were deleted and their topics still have to be deleted, the Subject is the oldest of
//     the deleted KafkaTopics.
//   - A key is omitted if it is unknown, or if its topic name has changed since the batch was formed. The batch has locked only
//     the old topic name (b.Locks).
func (x *Index) Snapshot(b batch.Batch[types.NamespacedName]) []Subject {
	subjects := make([]Subject, 0, len(b.Keys))
	for s := range x.Subjects(b) {
		s.Claims = slices.Clone(s.Claims)
		subjects = append(subjects, s)
	}
	return subjects
}

// Subjects is like Snapshot, but iterates without copying. The index is locked during the iteration. Subject.Claims, which
// lists the KafkaTopics that name the same topic, is valid only until the next Subject is yielded.
func (x *Index) Subjects(b batch.Batch[types.NamespacedName]) iter.Seq[Subject] {
	return func(yield func(Subject) bool) {
		x.mu.Lock()
		defer x.mu.Unlock()
		var claims []topicplan.Claim
		for i, k := range b.Keys {
			s := Subject{Priority: b.Priorities[i]}
			if deleted := x.deleted[k]; len(deleted) > 0 {
				s.ActionInput, s.Manager, s.Unconfirmed = x.actionInputForDeleted(deleted[0]),
					deleted[0].manager, deleted[0].unconfirmed
			} else if e := x.entries.get(k); e != nil {
				s.ActionInput, s.Manager = x.actionInput(e, claims[:0]), e.ownManagerRecord()
				claims = s.Claims
			}
			// ClaimedName is the name of the topic in Kafka: status.topicName, or else the name that the spec asks for.
			if s.Topic != nil && s.Topic.ClaimedName() == b.Locks[i] && !yield(s) {
				return
			}
		}
	}
}

// All returns the resources that exist, sorted by namespace and name.
func (x *Index) All() []Subject {
	x.mu.Lock()
	defer x.mu.Unlock()
	subjects := make([]Subject, 0, x.entries.len())
	for _, e := range x.entries.all() {
		subjects = append(subjects, Subject{ActionInput: x.actionInput(e, nil)})
	}
	return subjects
}

// actionInput returns the input from which topicplan decides what to do with a KafkaTopic. The result's Claims are appended to
// claims, so that callers can reuse the slice.
func (x *Index) actionInput(e *entry, claims []topicplan.Claim) topicplan.ActionInput {
	return topicplan.ActionInput{
		Topic: e.topic,
		// Selected means that the KafkaTopic's labels still assign it to this Kafka cluster.
		Selected: !e.leftCluster,
		// Moved means that the KafkaTopic came from another Kafka cluster, and has managed no topic in this cluster yet.
		Moved:  x.fromOtherCluster[e.key()] == e.topic.UID,
		Claims: x.appendClaims(claims, e.claims), ProtectedBy: e.claims.protectingResource(e.topic),
	}
}

// NameOf returns the topic name of the resource that Snapshot would return for a key, or "" if the key is unknown.
func (x *Index) NameOf(k types.NamespacedName) string {
	x.mu.Lock()
	defer x.mu.Unlock()
	if deleted := x.deleted[k]; len(deleted) > 0 {
		return deleted[0].topic.ClaimedName()
	}
	e := x.entries.get(k)
	if e == nil {
		return ""
	}
	return e.topic.ClaimedName()
}
