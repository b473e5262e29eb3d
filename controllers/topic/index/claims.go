package index

import (
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// claims has the KafkaTopics that claim one topic name, and records which of them manages the topic. A KafkaTopic claims the
// name in its status.topicName, or else the name that its spec asks for.
type claims struct {
	// by lists the resources that claim the name, sorted by key. There is nearly always just one, and a map would take as much
	// memory as the resource itself.
	by []*entry
	// manager is the zero value unless a resource is known to manage the topic.
	manager Manager
}

// claimsTo returns the record of the claims to a topic name, and creates an empty record if there is none.
func (x *Index) claimsTo(name string) *claims {
	c := x.claims.get(name)
	if c == nil {
		c = &claims{}
		x.claims.set(name, c)
	}
	return c
}

func (x *Index) dropIfUnused(name string, c *claims) {
	if len(c.by) == 0 && c.manager == (Manager{}) {
		x.claims.delete(name)
	}
}

func (x *Index) addClaim(e *entry) {
	e.claims = x.claimsTo(e.topic.ClaimedName())
	i, _ := slices.BinarySearchFunc(e.claims.by, e, func(a, b *entry) int { return CompareKeys(a.key(), b.key()) })
	e.claims.by = slices.Insert(e.claims.by, i, e)
}

func (x *Index) removeClaim(e *entry) {
	e.claims.by = slices.DeleteFunc(e.claims.by, func(other *entry) bool { return other == e })
	x.dropIfUnused(e.topic.ClaimedName(), e.claims)
}

// appendClaims extends the slice all with a topicplan.Claim for each KafkaTopic in c, except for those that are unmanaged or
// have left this Kafka cluster. c may be nil.
func (x *Index) appendClaims(all []topicplan.Claim, c *claims) []topicplan.Claim {
	if c == nil {
		return all
	}
	for _, e := range c.by {
		if e.releasing {
			continue
		}
		if claim, ok := topicplan.ClaimOf(e.topic, c.manager.UID); ok {
			claim.Proven = claim.Proven && x.moved[e.key()] != e.topic.UID // a status from another cluster proves nothing here
			all = append(all, claim)
		}
	}
	return all
}

// protector returns the KafkaTopic that protects the topic with the annotation sluice.dev/deletion-policy: protect. That is t
// itself if it has the annotation, or else another KafkaTopic of this cluster that claims the same name. It returns nil if the
// topic is unprotected. c may be nil.
func (c *claims) protector(t *apiv1.KafkaTopic) *apiv1.KafkaTopic {
	if t.Protected() {
		return t
	}
	if c != nil {
		for _, e := range c.by {
			if e.topic != t && !e.releasing && e.topic.Protected() {
				return e.topic
			}
		}
	}
	return nil
}

// claim returns the topic name that the resource claims. It returns false for a resource that is deleted, is unmanaged, or has
// left this Kafka cluster.
func (e *entry) claim() (string, bool) {
	if e.topic == nil || e.releasing || e.topic.DeletionTimestamp != nil || !e.topic.Managed() {
		return "", false
	}
	return e.topic.ClaimedName(), true
}

// rivals returns the other KafkaTopics that must be reconciled after one KafkaTopic has changed from before to after. If it has
// claimed or given up a topic name, the result has the others that claim the name, because a different KafkaTopic may now be
// chosen to manage the topic. They are also returned if it has stopped protecting the topic, because the protection may have
// blocked their config changes.
func (x *Index) rivals(before, after entry) []key {
	was, claimed := before.claim()
	is, claiming := after.claim()
	var rivals []key
	if before.topic.Protected() && !after.topic.Protected() { // protection may have held back their config changes
		rivals = x.claimants(before.topic.ClaimedName(), before.key())
	}
	if claimed == claiming && was == is {
		return rivals
	}
	if claimed {
		rivals = append(rivals, x.claimants(was, before.key())...)
	}
	if claiming {
		rivals = append(rivals, x.claimants(is, after.key())...)
	}
	return rivals
}

// claimants returns the sorted keys of the resources that claim a name, without the key except.
func (x *Index) claimants(name string, except key) []key {
	c := x.claims.get(name)
	if c == nil {
		return nil
	}
	var others []key
	for _, e := range c.by {
		if e.key() != except {
			others = append(others, e.key())
		}
	}
	return others
}
