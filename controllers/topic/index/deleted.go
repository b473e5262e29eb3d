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
	// manager is the zero value unless this process observed the resource manage its
	// topic.
	manager Manager
	// moved is set if the resource came from another Kafka cluster and never managed a topic in this cluster.
	moved bool
	// unconfirmed reports that the deletion itself was not observed.
	unconfirmed bool
}

// Delete removes a resource that no longer exists. Unless its topic was deleted before our
// finalizer was removed, Delete keeps its last state, and returns true. unconfirmed marks a
// deletion that was not observed. rivals are the other resources that claim the topic name.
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
			// The response to Sluice's own write arrived before the watch event, and it has the name of the managed topic.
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

// Confirm records that a deleted resource does not exist.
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

// Deleted returns the last states of the resources that no longer exist and whose topics
// still have to be deleted, in order.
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
