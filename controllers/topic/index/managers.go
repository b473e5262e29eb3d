package index

import (
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Manager records which KafkaTopic manages a topic. Several KafkaTopics can name ("claim") the same topic, but only its manager
// may change or delete it.
type Manager struct {
	// UID is the UID of the managing KafkaTopic.
	UID types.UID
	// TopicID is the ID of the topic; empty if this Kafka has no topic IDs.
	TopicID string
	// Heir is true if this KafkaTopic has inherited the topic from a deleted manager, and has not been reconciled as the new
	// manager yet.
	Heir bool
}

// SetManager records that the KafkaTopic t manages the named topic.
//
// If t was deleted while it was being reconciled, the index still has t's last state, whose status may lack the topic's ID. m is
// then stored with that state, so that the deletion knows that t managed the topic, and which topic ID to delete.
func (x *Index) SetManager(name string, m Manager, t *apiv1.KafkaTopic) {
	x.mu.Lock()
	defer x.mu.Unlock()
	k := client.ObjectKeyFromObject(t)
	if e := x.entries.get(k); e != nil && e.topic.UID == t.UID {
		if m.TopicID == e.topic.Status.TopicID {
			m.TopicID = e.topic.Status.TopicID // share the string to save memory
		}
		// e.claims has the KafkaTopics with the same topic name as t (ClaimedName), and their manager.
		c := e.claims
		if e.topic.ClaimedName() != name {
			c = x.getOrCreateClaims(name)
		}
		c.manager = m
		if t.Status.TopicName == name && t.Status.TopicID == m.TopicID {
			delete(x.fromOtherCluster, k) // the status now describes the topic in this cluster, not in the previous cluster
		}
	}
	for i, s := range x.deleted[k] {
		if s.topic.UID == t.UID {
			x.deleted[k][i].manager = m
		}
	}
}

// RemoveManager records that the KafkaTopic with this UID has stopped managing the named topic.
func (x *Index) RemoveManager(name string, uid types.UID) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.clearManagingKafkaTopic(name, uid)
}

func (x *Index) clearManagingKafkaTopic(name string, uid types.UID) {
	if c := x.claims.get(name); c != nil && c.manager.UID == uid {
		c.manager = Manager{}
		x.dropIfUnused(name, c)
	}
}

// HandOver makes the KafkaTopic heir the manager of a topic whose previous manager was deleted. It returns false if heir was
// deleted too, or has stopped naming this topic.
func (x *Index) HandOver(name, topicID string, heir types.NamespacedName) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	e, _ := x.copyOfEntry(heir)
	if claimed, ok := e.activeTopicName(); !ok || claimed != name {
		return false
	}
	e.claims.manager = Manager{UID: e.topic.UID, TopicID: topicID, Heir: true}
	return true
}

// SetMoved records that a resource previously belonged to another Kafka cluster, so that its status says nothing about the
// topics of this cluster.
func (x *Index) SetMoved(t *apiv1.KafkaTopic) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.fromOtherCluster[client.ObjectKeyFromObject(t)] = t.UID
}

// ownManagerRecord returns the topic's Manager if the entry's KafkaTopic is that manager, and otherwise the zero value.
func (e *entry) ownManagerRecord() Manager {
	if m := e.claims.manager; m.UID == e.topic.UID {
		return m
	}
	return Manager{}
}
