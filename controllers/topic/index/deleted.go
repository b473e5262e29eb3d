package index

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// lastState is the last state of a resource that was deleted without Sluice's finalizer. Only this state says which topic to delete,
// so it is kept in memory until the topic is deleted.
type lastState struct {
	topic *apiv1.KafkaTopic
	// manager is the index's record that the resource managed its topic, with the topic's ID. It is the zero value if this
	// process has not seen the resource manage the topic.
	manager Manager
	// moved is set if the resource came from another Kafka cluster and never managed a topic in this cluster.
	moved bool
	// unconfirmed is set if the watch missed the delete event, so that the informer only inferred the deletion. The topic is
	// not deleted until the API server has confirmed that the resource is gone: see Confirm.
	unconfirmed bool
}

// Delete removes a KafkaTopic that no longer exists; final is its last state. If the KafkaTopic had Sluice's finalizer when it
// was deleted, its topic has already been dealt with. Otherwise, Delete keeps the last state so that the topic can still be
// deleted, and kept is true.
//
// unconfirmed is true if the watch missed the delete event. rivals are the other KafkaTopics that claim the same topic name,
// which must be reconciled again.
func (x *Index) Delete(final *apiv1.KafkaTopic, unconfirmed bool) (kept bool, rivals []types.NamespacedName) {
	x.mu.Lock()
	defer x.mu.Unlock()
	k := client.ObjectKeyFromObject(final)
	// If Sluice's finalizer was the last finalizer, the delete event has the state from before its removal.
	finalizing := isFinalizing(final)
	var manager Manager
	if old := x.entries.get(k); old != nil && old.topic.UID == final.UID {
		finalizing = finalizing || old.finalizing
		manager = old.manager()
		if compareAge(final, old.topic) < 0 {
			// The index has a newer version than the delete event: the response to Sluice's own write. Prefer that version,
			// because its status names the managed topic.
			final = old.topic
		}
	}
	moved := x.moved[k] == final.UID
	rivals = x.rivals(x.remove(k), entry{})
	if finalizing {
		return false, rivals
	}
	x.deleted[k] = append(x.deleted[k], lastState{topic: final, manager: manager, moved: moved, unconfirmed: unconfirmed})
	return true, rivals
}

// Confirm marks a deletion that the watch had missed as confirmed, which allows the topic to be deleted. It is called after the
// API server has answered that the KafkaTopic does not exist.
func (x *Index) Confirm(k types.NamespacedName, uid types.UID) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for i, s := range x.deleted[k] {
		if s.topic.UID == uid {
			x.deleted[k][i].unconfirmed = false
		}
	}
}

// Forget drops the last state of a deleted resource, because nothing is left to do for it.
func (x *Index) Forget(k types.NamespacedName, uid types.UID) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.deleted[k] = slices.DeleteFunc(x.deleted[k], func(s lastState) bool { return s.topic.UID == uid })
	if len(x.deleted[k]) == 0 {
		delete(x.deleted, k)
	}
}

// Deleted returns the last states of the resources that no longer exist and whose topics still have to be deleted, sorted by
// namespace and name.
func (x *Index) Deleted() []*apiv1.KafkaTopic {
	x.mu.Lock()
	defer x.mu.Unlock()
	var topics []*apiv1.KafkaTopic
	for _, k := range slices.SortedFunc(maps.Keys(x.deleted), CompareKeys) {
		for _, s := range x.deleted[k] {
			topics = append(topics, s.topic)
		}
	}
	return topics
}

// deletedSubject returns the planning input for a deleted resource. It ignores the claim of a new resource with the same name,
// whose topic is created after the old topic has been deleted.
func (x *Index) deletedSubject(s lastState) topicplan.ActionInput {
	k := client.ObjectKeyFromObject(s.topic)
	claims := slices.DeleteFunc(x.appendClaims(nil, x.claims.get(s.topic.ClaimedName())), func(c topicplan.Claim) bool { return c.Resource == k })
	if c, ok := topicplan.ClaimOf(s.topic, ""); ok {
		c.Recorded, c.Deleting = s.manager.UID != "", true
		claims = append(claims, c)
	}
	// The resource matched the selector when it was deleted.
	return topicplan.ActionInput{
		Topic: s.topic, Selected: true, Gone: true, Moved: s.moved, Claims: claims, ProtectedBy: x.claims.get(s.topic.ClaimedName()).protector(s.topic),
	}
}
