package index

import (
	"iter"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/sluice-kafka/sluice/internal/topic/batch"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// Subject is one KafkaTopic of a batch, with everything that the index knows about it.
type Subject struct {
	topicplan.ActionInput
	Priority batch.Priority
	// Manager is the index's record that this resource manages its topic, or the zero value if there is no such record.
	Manager Manager
	// Unconfirmed reports that the resource seems to be deleted, but that the watch missed the delete event, so the API server
	// has to be asked.
	Unconfirmed bool
}

// Snapshot returns a consistent view of the resources of a batch. A key normally yields the existing resource of that name. But
// if earlier resources of that name were deleted and their topics still have to be deleted, the key yields the oldest of those.
// A key is omitted if it is unknown, or if its topic name has changed since the batch was formed.
func (x *Index) Snapshot(b batch.Batch[types.NamespacedName]) []Subject {
	subjects := make([]Subject, 0, len(b.Keys))
	for s := range x.Subjects(b) {
		s.Claims = slices.Clone(s.Claims)
		subjects = append(subjects, s)
	}
	return subjects
}

// Subjects is like Snapshot, but iterates without copying. The index is locked during the iteration, and the Claims of a
// subject are valid only until the next subject is yielded.
func (x *Index) Subjects(b batch.Batch[types.NamespacedName]) iter.Seq[Subject] {
	return func(yield func(Subject) bool) {
		x.mu.Lock()
		defer x.mu.Unlock()
		var claims []topicplan.Claim
		for i, k := range b.Keys {
			s := Subject{Priority: b.Priorities[i]}
			if deleted := x.deleted[k]; len(deleted) > 0 {
				s.ActionInput, s.Manager, s.Unconfirmed = x.deletedSubject(deleted[0]), deleted[0].manager, deleted[0].unconfirmed
			} else if e := x.entries.get(k); e != nil {
				s.ActionInput, s.Manager = x.subject(e, claims[:0]), e.manager()
				claims = s.Claims
			}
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
		subjects = append(subjects, Subject{ActionInput: x.subject(e, nil)})
	}
	return subjects
}

// subject returns the planning input for an entry. It appends to claims, so that callers can reuse the slice.
func (x *Index) subject(e *entry, claims []topicplan.Claim) topicplan.ActionInput {
	return topicplan.ActionInput{
		Topic: e.topic, Selected: !e.releasing, Moved: x.moved[e.key()] == e.topic.UID, Claims: x.appendClaims(claims, e.claims),
		ProtectedBy: e.claims.protector(e.topic),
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
