package index

import (
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Manager is what this process knows about the resource that manages a topic.
type Manager struct {
	UID types.UID
	// TopicID is the ID of the topic; empty if this Kafka has no topic IDs.
	TopicID string
	// Heir is set if a deleted resource has handed the topic to this resource, which has not adopted the topic yet.
	Heir bool
}

// SetManager records that a resource manages the topic with a name, even if the resource was
// deleted since the batch began.
func (x *Index) SetManager(name string, m Manager, t *apiv1.KafkaTopic) {
	x.mu.Lock()
	defer x.mu.Unlock()
	k := client.ObjectKeyFromObject(t)
	if e := x.entries.get(k); e != nil && e.topic.UID == t.UID {
		if m.TopicID == e.topic.Status.TopicID {
			m.TopicID = e.topic.Status.TopicID // share the string to save memory
		}
		c := e.claims
		if e.topic.ClaimedName() != name {
			c = x.claimsTo(name)
		}
		c.manager = m
		if t.Status.TopicName == name && t.Status.TopicID == m.TopicID {
			delete(x.moved, k) // the status is of this cluster by now
		}
	}
	for i, s := range x.deleted[k] {
		if s.topic.UID == t.UID {
			x.deleted[k][i].manager = m
		}
	}
}

// RemoveManager records that a resource no longer manages the topic with a name.
func (x *Index) RemoveManager(name string, uid types.UID) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.removeManager(name, uid)
}

func (x *Index) removeManager(name string, uid types.UID) {
	if c := x.claims.get(name); c != nil && c.manager.UID == uid {
		c.manager = Manager{}
		x.dropIfUnused(name, c)
	}
}

// HandOver records that a resource manages the topic with this name and ID from now on.
// It returns false if the resource was deleted or no longer claims the name.
func (x *Index) HandOver(name, topicID string, to types.NamespacedName) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	e, _ := x.entry(to)
	if claimed, ok := e.claim(); !ok || claimed != name {
		return false
	}
	e.claims.manager = Manager{UID: e.topic.UID, TopicID: topicID, Heir: true}
	return true
}

// SetMoved records that a resource comes from another cluster.
func (x *Index) SetMoved(t *apiv1.KafkaTopic) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.moved[client.ObjectKeyFromObject(t)] = t.UID
}

// manager returns the zero value unless the resource is known to manage its topic.
func (e *entry) manager() Manager {
	if m := e.claims.manager; m.UID == e.topic.UID {
		return m
	}
	return Manager{}
}
