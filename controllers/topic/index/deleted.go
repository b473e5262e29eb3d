package index

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// deletedResource is the last state of a KafkaTopic that was deleted without Sluice's finalizer. Nothing else says which topic
// to delete, so this state is kept in memory until the topic is deleted.
type deletedResource struct {
	topic *apiv1.KafkaTopic
	// manager is the index's record that the resource managed its topic, with the topic's ID. It is the zero value if this
	// process has not seen the resource manage the topic.
	manager Manager
	// fromOtherCluster is set if the resource came from another Kafka cluster and never managed a topic in this cluster.
	fromOtherCluster bool
	// unconfirmed is set if the watch missed the delete event, so that the informer only inferred the deletion. The topic is
	// not deleted until the API server has confirmed that the resource is gone: see Confirm.
	unconfirmed bool
}

// Delete removes a KafkaTopic that no longer exists. If the KafkaTopic had Sluice's finalizer when it was deleted, its topic
// has already been dealt with. Otherwise, Delete keeps the last state so that the topic can still be deleted, and kept is true.
//
// unconfirmed is true if the watch missed the delete event. rivals are the other KafkaTopics that name the same topic, which
// must be reconciled again.
func (x *Index) Delete(lastVersion *apiv1.KafkaTopic, unconfirmed bool) (kept bool, rivals []types.NamespacedName) {
	x.mu.Lock()
	defer x.mu.Unlock()
	k := client.ObjectKeyFromObject(lastVersion)
	// The delete event can still show Sluice's finalizer: if the removal of the last finalizer deletes a resource, the event
	// has the state from before that removal.
	finalizing := isFinalizing(lastVersion)
	var manager Manager
	if old := x.entries.get(k); old != nil && old.topic.UID == lastVersion.UID {
		finalizing = finalizing || old.finalizing
		manager = old.ownManagerRecord()
		if compareVersions(lastVersion, old.topic) < 0 {
			// The index has a newer version than the delete event: the response to Sluice's own write. Prefer that version,
			// because its status names the managed topic.
			lastVersion = old.topic
		}
	}
	fromOtherCluster := x.fromOtherCluster[k] == lastVersion.UID
	rivals = x.affectedRivals(x.remove(k), entry{})
	if finalizing {
		return false, rivals
	}
	x.deleted[k] = append(x.deleted[k],
		deletedResource{topic: lastVersion, manager: manager, fromOtherCluster: fromOtherCluster, unconfirmed: unconfirmed})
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
	x.deleted[k] = slices.DeleteFunc(x.deleted[k], func(s deletedResource) bool { return s.topic.UID == uid })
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

// actionInputForDeleted returns the input from which topicplan decides what to do with the topic of a deleted KafkaTopic. Its
// Claims list the KafkaTopics that name this topic. A new KafkaTopic with the same namespace and name is left out, because its
// topic is created only after the old topic has been deleted.
func (x *Index) actionInputForDeleted(s deletedResource) topicplan.ActionInput {
	k := client.ObjectKeyFromObject(s.topic)
	claims := slices.DeleteFunc(x.appendClaims(nil, x.claims.get(s.topic.ClaimedName())),
		func(c topicplan.Claim) bool { return c.Resource == k })
	// The empty argument omits the UID of the topic's manager. ClaimOf needs that UID only for c.Recorded, which is set below.
	if c, ok := topicplan.ClaimOf(s.topic, ""); ok {
		// Recorded means that this process has seen the KafkaTopic manage the topic.
		c.Recorded, c.Deleting = s.manager.UID != "", true
		claims = append(claims, c)
	}
	// Selected is true because the resource matched the label selector when it was deleted. Moved means that the resource came
	// from another Kafka cluster.
	return topicplan.ActionInput{
		Topic: s.topic, Selected: true, Gone: true, Moved: s.fromOtherCluster, Claims: claims,
		ProtectedBy: x.claims.get(s.topic.ClaimedName()).protectingResource(s.topic),
	}
}
