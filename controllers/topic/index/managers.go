package index

import (
	"slices"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	kafkav1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topicplan"
)

// Manager is what this process knows about the resource that manages a topic.
type Manager struct {
	UID types.UID
	// TopicID is the ID of the topic; empty if this Kafka has no topic IDs.
	TopicID string
	// Heir marks a resource that was given the topic by another one and has not taken it over yet.
	Heir bool
}

// SetManager records that a resource manages the topic with a name, even if the resource was
// deleted since the batch began.
func (x *Index) SetManager(name string, m Manager, t *kafkav1.KafkaTopic) {
	x.mu.Lock()
	defer x.mu.Unlock()
	k := client.ObjectKeyFromObject(t)
	if e, known := x.entries[k]; known && e.topic.UID == t.UID {
		x.managers[name] = m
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
	if x.managers[name].UID == uid {
		delete(x.managers, name)
	}
}

// HandOver records that a resource manages the topic with this name and ID from now on.
// It returns false if the resource was deleted or no longer claims the name.
func (x *Index) HandOver(name, topicID string, to types.NamespacedName) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	e := x.entries[to]
	if claimed, claims := e.claim(); !claims || claimed != name {
		return false
	}
	x.managers[name] = Manager{UID: e.topic.UID, TopicID: topicID, Heir: true}
	return true
}

// SetMoved records that a resource comes from another cluster.
func (x *Index) SetMoved(t *kafkav1.KafkaTopic) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.moved[client.ObjectKeyFromObject(t)] = t.UID
}

// managerIs returns the zero value unless the resource is known to manage its topic.
func (x *Index) managerIs(t *kafkav1.KafkaTopic) Manager {
	if m := x.managers[t.ClaimedName()]; m.UID == t.UID {
		return m
	}
	return Manager{}
}

// claim returns the topic name that other resources must not have.
func (e entry) claim() (string, bool) {
	if e.topic == nil || e.releasing || e.topic.DeletionTimestamp != nil || !e.topic.Managed() {
		return "", false
	}
	return e.topic.ClaimedName(), true
}

// rivals returns the other resources that claim a name when a resource releases or claims it: one
// of them may be older than the manager.
func (x *Index) rivals(before, after entry) []key {
	was, claimed := before.claim()
	is, claims := after.claim()
	if claimed == claims && was == is {
		return nil
	}
	var rivals []key
	if claimed {
		rivals = append(rivals, x.claimants(was, client.ObjectKeyFromObject(before.topic))...)
	}
	if claims {
		rivals = append(rivals, x.claimants(is, client.ObjectKeyFromObject(after.topic))...)
	}
	return rivals
}

// claimants returns the resources that claim a name, except for one, in order.
func (x *Index) claimants(name string, except key) []key {
	return slices.DeleteFunc(slices.Clone(x.claims[name]), func(k key) bool { return k == except })
}

func (x *Index) addClaim(k key, name string) {
	if i, found := slices.BinarySearchFunc(x.claims[name], k, CompareKeys); !found {
		x.claims[name] = slices.Insert(x.claims[name], i, k)
	}
}

func (x *Index) removeClaim(k key, name string) {
	x.claims[name] = slices.DeleteFunc(x.claims[name], func(other key) bool { return other == k })
	if len(x.claims[name]) == 0 {
		delete(x.claims, name)
	}
}

func (x *Index) claimsTo(name string) []topicplan.Claim {
	claims := make([]topicplan.Claim, 0, len(x.claims[name]))
	for _, k := range x.claims[name] {
		e := x.entries[k]
		if e.releasing {
			continue
		}
		if c, ok := topicplan.ClaimOf(e.topic, x.managers[name].UID); ok {
			c.Proven = c.Proven && x.moved[k] != e.topic.UID // else it is another cluster's status
			claims = append(claims, c)
		}
	}
	return claims
}
