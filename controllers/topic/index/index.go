// Package index has the known state of every KafkaTopic of a Kafka cluster: its latest version, the topic name that it claims,
// and the topic that it manages. A KafkaTopic claims the name in its status.topicName, or else the name that its spec asks for.
// Several KafkaTopics can claim one name, but only one of them manages the topic.
package index

import (
	"slices"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

type key = types.NamespacedName

// Index holds the resources of one cluster by key and by claimed topic name, so that all decisions about a batch of them are
// made from one consistent snapshot. The responses to this process's own writes are stored too, so the index can be ahead of
// the informer.
type Index struct {
	mu sync.Mutex
	// entries has the KafkaTopics that exist, by namespace and name.
	entries sortedMap[key, entry]
	// claims has, for each topic name, the KafkaTopics that claim it.
	claims sortedMap[string, nameClaims]
	// fromOtherCluster has the resources that came from another Kafka cluster and have not managed a topic in this cluster yet.
	fromOtherCluster map[key]types.UID
	// deleted holds, by key and oldest first, the resources that no longer exist and
	// whose topics still have to be deleted.
	deleted map[key][]deletedResource
	// outsideProtectors has the protected KafkaTopics that reach this cluster by another route. See PutProtector.
	outsideProtectors map[key]*apiv1.KafkaTopic
	// countByState counts the resources by state, such as ready or paused, so that a metrics scrape does not iterate over all of
	// them.
	countByState map[topicplan.State]int
}

// entry is the latest known state of a KafkaTopic. The KafkaTopic object is shared with the informer and must not be changed.
type entry struct {
	topic *apiv1.KafkaTopic
	// claims has all claims to the resource's topic name, including this resource's claim.
	claims *nameClaims
	// leftCluster marks a resource that no longer belongs to this cluster, for example because its label was changed. It stays in
	// the index until Sluice's finalizer has been removed. Removing that finalizer is called "releasing" the resource.
	leftCluster bool
	// finalizing marks a resource that was deleted while it had Sluice's finalizer: its topic
	// is deleted before the finalizer is removed.
	finalizing bool
	// state is the key of Index.countByState under which the resource is counted.
	state topicplan.State
}

// New returns an empty index.
func New() *Index {
	return &Index{
		entries:           newSortedMap[key, entry](CompareKeys),
		claims:            newSortedMap[string, nameClaims](strings.Compare),
		fromOtherCluster:  map[key]types.UID{},
		deleted:           map[key][]deletedResource{},
		outsideProtectors: map[key]*apiv1.KafkaTopic{},
		countByState:      map[topicplan.State]int{},
	}
}

// Update describes the effect of storing a new version of a resource.
type Update struct {
	// Old is the state before; nil if the resource was not known.
	Old *apiv1.KafkaTopic
	// WasReleasing reports that the resource had left this cluster, and was waiting for the removal of Sluice's finalizer.
	WasReleasing bool
	// Rivals are other resources that claim the same topic name and must be reconciled again. They are listed if this resource
	// has just claimed the name, given the name up, or stopped protecting the topic from deletion.
	Rivals []types.NamespacedName
}

// Put stores a version of a KafkaTopic that the watch delivered. leftCluster is true if the KafkaTopic has left this cluster and
// only its finalizer remains to be removed. Put returns false if the index already has this version or a newer version, with
// the same value of leftCluster.
func (x *Index) Put(t *apiv1.KafkaTopic, leftCluster bool) (Update, bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	old, known := x.copyOfEntry(client.ObjectKeyFromObject(t))
	if known && old.leftCluster == leftCluster {
		switch order := compareVersions(t, old.topic); {
		case order < 0:
			return Update{}, false
		case order == 0:
			// Replace the index's copy with the informer's copy, so that only one stays in memory.
			x.set(t, leftCluster)
			return Update{}, false
		}
	}
	x.set(t, leftCluster)
	return Update{
		Old: old.topic, WasReleasing: old.leftCluster, Rivals: x.affectedRivals(old, entry{topic: t, leftCluster: leftCluster}),
	}, true
}

// PutWritten stores the API server's response to one of this process's writes, if the response is newer than the version in the
// index. It does nothing if the resource was deleted, replaced or changed in the meantime.
//
// If the index already has the same resource version, the informer's copy is normally kept, to save memory. But for a resource
// that is being deleted, the response is stored: a write that removes the last finalizer is answered with changed content under
// the old resource version (deleteWithoutFinalizers in k8s.io/apiserver's generic registry).
func (x *Index) PutWritten(t *apiv1.KafkaTopic) {
	x.mu.Lock()
	defer x.mu.Unlock()
	old := x.entries.get(client.ObjectKeyFromObject(t))
	if old == nil || old.topic.UID != t.UID {
		return
	}
	if order := compareVersions(t, old.topic); order > 0 || order == 0 && t.DeletionTimestamp != nil {
		x.set(t, old.leftCluster)
	}
}

// copyOfEntry returns a copy of an entry, which later changes do not affect.
func (x *Index) copyOfEntry(k key) (entry, bool) {
	if e := x.entries.get(k); e != nil {
		return *e, true
	}
	return entry{}, false
}

func (e *entry) key() key { return client.ObjectKeyFromObject(e.topic) }

func (x *Index) set(t *apiv1.KafkaTopic, leftCluster bool) {
	k := client.ObjectKeyFromObject(t)
	e := x.entries.get(k)
	if e != nil {
		x.countByState[e.state]--
		x.removeClaim(e)
	} else {
		e = &entry{}
	}
	*e = entry{
		topic: t, leftCluster: leftCluster, state: topicplan.StateOf(t),
		finalizing: isFinalizing(t) || e.finalizing && e.topic.UID == t.UID,
	}
	x.entries.set(k, e)
	x.countByState[e.state]++
	x.addClaim(e)
}

// Remove removes a resource, and returns the others that claim its topic name.
func (x *Index) Remove(k types.NamespacedName) (rivals []types.NamespacedName) {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.affectedRivals(x.remove(k), entry{})
}

// RemoveReleased removes a resource that has left this cluster, once its finalizer is gone. Nothing is removed if the resource
// belongs to this cluster again, or another resource has its name now.
func (x *Index) RemoveReleased(t *apiv1.KafkaTopic) {
	x.mu.Lock()
	defer x.mu.Unlock()
	k := client.ObjectKeyFromObject(t)
	if e := x.entries.get(k); e != nil && e.leftCluster && e.topic.UID == t.UID {
		x.remove(k)
	}
}

func (x *Index) remove(k key) entry {
	old := x.entries.get(k)
	if old == nil {
		return entry{}
	}
	x.entries.delete(k)
	delete(x.fromOtherCluster, k)
	x.countByState[old.state]--
	x.removeClaim(old)
	x.clearManagingKafkaTopic(old.topic.ClaimedName(), old.topic.UID)
	return *old
}

// Get returns the latest known state of a resource.
func (x *Index) Get(k types.NamespacedName) (*apiv1.KafkaTopic, bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	e, known := x.copyOfEntry(k)
	return e.topic, known
}

// Has reports whether a resource is known.
func (x *Index) Has(k types.NamespacedName) bool {
	_, known := x.Get(k)
	return known
}

// Len returns the number of resources, including resources that have left this cluster and wait for the removal of their
// finalizer.
func (x *Index) Len() int {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.entries.len()
}

// Keys returns the keys of all resources, sorted by namespace and name.
func (x *Index) Keys() []types.NamespacedName {
	x.mu.Lock()
	defer x.mu.Unlock()
	keys := make([]key, 0, x.entries.len())
	for k := range x.entries.all() {
		keys = append(keys, k)
	}
	return keys
}

// Topics returns the resources that belong to this cluster, sorted by namespace and name.
func (x *Index) Topics() []*apiv1.KafkaTopic {
	x.mu.Lock()
	defer x.mu.Unlock()
	var topics []*apiv1.KafkaTopic
	for _, e := range x.entries.all() {
		if !e.leftCluster {
			topics = append(topics, e.topic)
		}
	}
	return topics
}

// KeysByUrgency returns all keys in the order of a full resync: resources that are being deleted, then resources with an
// unreconciled change, then all other resources.
func (x *Index) KeysByUrgency() []types.NamespacedName {
	x.mu.Lock()
	defer x.mu.Unlock()
	var deleting, changed []key
	others := make([]key, 0, x.entries.len())
	for k, e := range x.entries.all() {
		switch {
		case e.topic.DeletionTimestamp != nil:
			deleting = append(deleting, k)
		case Urgent(e.topic): // its latest generation has not been reconciled yet
			changed = append(changed, k)
		default:
			others = append(others, k)
		}
	}
	return slices.Insert(others, 0, append(deleting, changed...)...)
}

// CountByState returns how many resources are in each state.
func (x *Index) CountByState() map[string]int {
	x.mu.Lock()
	defer x.mu.Unlock()
	counts := make(map[string]int, len(topicplan.States))
	for _, s := range topicplan.States {
		counts[string(s)] = x.countByState[s]
	}
	return counts
}
