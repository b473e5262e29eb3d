package topicplan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

func checkConflict(s ActionInput) (ActionPlan, bool) {
	manager, claimed := Manager(s.Claims)
	if !claimed || manager.Resource == keyOf(s.Topic) {
		return ActionPlan{}, false
	}
	return refuse(apiv1.ReasonResourceConflict, fmt.Sprintf(
		"the topic %q is already managed by KafkaTopic %s. Change spec.topicName of this resource, or annotate one of the two %s=false and then delete it",
		s.Topic.ClaimedName(), manager.Resource, apiv1.AnnotationManaged)), true
}

// Claim describes a KafkaTopic that names a topic. If several KafkaTopics name the same topic, Manager compares their claims.
type Claim struct {
	// Resource is the namespace and name of the KafkaTopic.
	Resource types.NamespacedName
	// Created is when the resource was created, to the second.
	Created time.Time
	// Recorded reports whether this process has seen the resource manage the topic.
	Recorded bool
	// Proven reports whether the resource's status says that it manages the topic.
	Proven bool
	// Ready reports whether the resource is ready at its current generation.
	Ready bool
	// Deleting reports whether the resource is being deleted.
	Deleting bool
}

// ClaimOf returns the claim of a resource, or false if the resource is unmanaged. recorded is the UID of the resource that this
// process has seen manage the topic, or empty if there is none.
func ClaimOf(t *apiv1.KafkaTopic, recorded types.UID) (Claim, bool) {
	if !t.Managed() {
		return Claim{}, false
	}
	return Claim{
		Resource: types.NamespacedName{Namespace: t.Namespace, Name: t.Name},
		Created:  t.CreationTimestamp.Time,
		Recorded: recorded != "" && t.UID == recorded,
		Proven:   ProvesOwnership(t),
		Ready:    ReadyNow(t),
		Deleting: t.DeletionTimestamp != nil,
	}, true
}

// Manager chooses which of the resources that claim a topic name manages the topic, and returns false if there are no claims.
// In this order, it prefers a resource that is not being deleted, already manages the topic, is older, was seen to manage the
// topic by this process, is Ready, or sorts first by namespace and name. Age alone does not suffice, because an old resource
// could be given the name of another tenant's topic and then change its configs.
func Manager(claims []Claim) (Claim, bool) {
	if len(claims) == 0 {
		return Claim{}, false
	}
	return slices.MinFunc(claims, compareClaims), true
}

func compareClaims(a, b Claim) int {
	return cmp.Or(
		compareBool(!a.Deleting, !b.Deleting),
		compareBool(a.Recorded || a.Proven, b.Recorded || b.Proven),
		a.Created.Compare(b.Created),
		compareBool(a.Recorded, b.Recorded),
		compareBool(a.Ready, b.Ready),
		strings.Compare(a.Resource.Namespace, b.Resource.Namespace),
		strings.Compare(a.Resource.Name, b.Resource.Name),
	)
}

// compareBool puts true first.
func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	default:
		return 1
	}
}
