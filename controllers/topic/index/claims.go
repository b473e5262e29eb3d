package index

import (
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// nameClaims has the KafkaTopics that claim one topic name, and records which of them manages the topic. A KafkaTopic claims the
// name in its status.topicName, or else the name that its spec asks for.
type nameClaims struct {
	// claimants lists the resources that claim the name, sorted by key. There is nearly always just one, and a map would take
	// as much memory as the resource itself.
	claimants []*entry
	// manager is the zero value unless a resource is known to manage the topic.
	manager Manager
	// outsideProtectors are the entries of Index.outsideProtectors with this topic name.
	outsideProtectors []*apiv1.KafkaTopic
}

// getOrCreateClaims returns the record of the claims to a topic name, and creates an empty record if there is none.
func (x *Index) getOrCreateClaims(name string) *nameClaims {
	c := x.claims.get(name)
	if c == nil {
		c = &nameClaims{}
		x.claims.set(name, c)
	}
	return c
}

func (x *Index) dropIfUnused(name string, c *nameClaims) {
	if len(c.claimants) == 0 && len(c.outsideProtectors) == 0 && c.manager == (Manager{}) {
		x.claims.delete(name)
	}
}

func (x *Index) addClaim(e *entry) {
	e.claims = x.getOrCreateClaims(e.topic.ClaimedName())
	i, _ := slices.BinarySearchFunc(e.claims.claimants, e, func(a, b *entry) int { return CompareKeys(a.key(), b.key()) })
	e.claims.claimants = slices.Insert(e.claims.claimants, i, e)
}

func (x *Index) removeClaim(e *entry) {
	e.claims.claimants = slices.DeleteFunc(e.claims.claimants, func(other *entry) bool { return other == e })
	x.dropIfUnused(e.topic.ClaimedName(), e.claims)
}

// appendClaims appends a topicplan.Claim to all for each KafkaTopic in c. It skips the KafkaTopics that are unmanaged or have
// left this Kafka cluster. c may be nil.
func (x *Index) appendClaims(all []topicplan.Claim, c *nameClaims) []topicplan.Claim {
	if c == nil {
		return all
	}
	for _, e := range c.claimants {
		if e.leftCluster {
			continue
		}
		if claim, ok := topicplan.ClaimOf(e.topic, c.manager.UID); ok {
			// A claim is Proven if the KafkaTopic's status says that it manages the topic. A status that was written for
			// another Kafka cluster does not count.
			claim.Proven = claim.Proven && x.fromOtherCluster[e.key()] != e.topic.UID
			all = append(all, claim)
		}
	}
	return all
}

// protectingResource returns the KafkaTopic that protects the topic with the annotation sluice.dev/deletion-policy: protect.
// That is t itself if it has the annotation, or else another KafkaTopic of this cluster that claims the same name. It returns
// nil if the topic is unprotected. c may be nil.
func (c *nameClaims) protectingResource(t *apiv1.KafkaTopic) *apiv1.KafkaTopic {
	if t.Protected() {
		return t
	}
	if c != nil {
		for _, e := range c.claimants {
			if e.topic != t && !e.leftCluster && e.topic.Protected() {
				return e.topic
			}
		}
		if len(c.outsideProtectors) > 0 {
			return c.outsideProtectors[0]
		}
	}
	return nil
}

// activeTopicName returns the topic name that the resource claims. It returns false for a resource that is deleted, is unmanaged,
// or has left this Kafka cluster.
func (e *entry) activeTopicName() (string, bool) {
	if e.topic == nil || e.leftCluster || e.topic.DeletionTimestamp != nil || !e.topic.Managed() {
		return "", false
	}
	return e.topic.ClaimedName(), true
}

// affectedRivals returns the other KafkaTopics with the same topic name that must be reconciled after one KafkaTopic has
// changed from before to after. There are two reasons:
//   - The changed KafkaTopic has claimed or given up the name, so a different KafkaTopic may be chosen to manage the topic.
//   - The changed KafkaTopic has stopped protecting the topic, which may unblock the config changes of the others.
func (x *Index) affectedRivals(before, after entry) []key {
	oldName, hadClaim := before.activeTopicName()
	newName, hasClaim := after.activeTopicName()
	var rivals []key
	if before.topic.Protected() && !after.topic.Protected() {
		rivals = x.otherClaimants(before.topic.ClaimedName(), before.key())
	}
	if hadClaim == hasClaim && oldName == newName {
		return rivals
	}
	if hadClaim {
		rivals = append(rivals, x.otherClaimants(oldName, before.key())...)
	}
	if hasClaim {
		rivals = append(rivals, x.otherClaimants(newName, after.key())...)
	}
	return rivals
}

// otherClaimants returns the sorted keys of the KafkaTopics that claim a topic name. It leaves out the key in except.
func (x *Index) otherClaimants(name string, except key) []key {
	c := x.claims.get(name)
	if c == nil {
		return nil
	}
	var others []key
	for _, e := range c.claimants {
		if e.key() != except {
			others = append(others, e.key())
		}
	}
	return others
}
