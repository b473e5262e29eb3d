package index

import (
	"iter"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/sluice-kafka/sluice/internal/topic/batch"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// Subject is a resource of a batch, with everything that is known about it.
type Subject struct {
	topicplan.ActionInput
	Priority batch.Priority
	// Manager is the zero value unless the resource is known to manage its topic.
	Manager Manager
	// Unconfirmed reports that the resource no longer exists, but that its deletion was not
	// observed.
	Unconfirmed bool
}

// Snapshot returns the state at one moment, from which a batch is decided. If resources with a key
// were deleted and their topics still have to be, the key stands for the first of them, and
// otherwise for the existing resource. Unknown keys are omitted, and those that now stand for
// another topic name than in the batch.
func (x *Index) Snapshot(b batch.Batch[types.NamespacedName]) []Subject {
	subjects := make([]Subject, 0, len(b.Keys))
	for s := range x.Subjects(b) {
		s.Claims = slices.Clone(s.Claims)
		subjects = append(subjects, s)
	}
	return subjects
}

// Subjects is Snapshot without its memory. The index is locked during the loop, and the claims of a subject
// are valid only until the next one.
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

// All returns the resources that exist, in order.
func (x *Index) All() []Subject {
	x.mu.Lock()
	defer x.mu.Unlock()
	subjects := make([]Subject, 0, x.entries.len())
	for _, e := range x.entries.all() {
		subjects = append(subjects, Subject{ActionInput: x.subject(e, nil)})
	}
	return subjects
}

// subject appends the claims to a list.
func (x *Index) subject(e *entry, claims []topicplan.Claim) topicplan.ActionInput {
	return topicplan.ActionInput{
		Topic: e.topic, Selected: !e.releasing, Moved: x.moved[e.key()] == e.topic.UID, Claims: x.appendClaims(claims, e.claims),
		ProtectedBy: e.claims.protector(e.topic),
	}
}

// NameOf is the topic name that a key stands for, as in Snapshot. It is empty if nothing
// is known.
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
