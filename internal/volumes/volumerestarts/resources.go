package volumerestarts

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/volumes/podvolumes"
)

// Cluster is the observed state of one Kafka, KafkaConnect or KafkaMirrorMaker2.
// Its pods are restarted one at a time, across all of its node pools.
type Cluster struct {
	// Component says which of the three kinds the cluster is, as a value such as apiv1.ComponentKafka.
	Component string
	// Owners has the cluster's resource in Owners.Kafka, Owners.Connect or Owners.MirrorMaker2. All three are nil if the
	// resource does not exist.
	// Owners.Pool is not used, because a cluster can have several pools.
	Owners podvolumes.Owners
	// Pools of a Kafka, by name.
	Pools map[string]*apiv1.KafkaNodePool
	// Pods are the pods that the cluster's StrimziPodSets list.
	Pods []Pod
	// AdmissionDisabled reports whether the namespace has the label that turns off Sluice's admission webhooks in an
	// emergency.
	AdmissionDisabled bool
}

// Pod is an entry of a StrimziPodSet, with the pod that was created from it.
type Pod struct {
	// Name is the name of both the entry and the pod.
	Name string
	// DesiredPod is the desired pod; nil if it could not be read.
	DesiredPod *corev1.Pod
	// Live is the existing pod; nil if there is none.
	Live *corev1.Pod
	// Set is the name of the StrimziPodSet.
	Set string
	// NameTaken reports that an unrelated pod, which was not created from the StrimziPodSet, has this name.
	NameTaken bool
}

// Owner names a resource that can list templated volumes (volumes with per-node placeholders such as {nodeId}): a Kafka,
// KafkaNodePool, KafkaConnect or KafkaMirrorMaker2. It is unrelated to Kubernetes owner references. An Owner only names one
// resource, whereas podvolumes.Owners has the objects themselves.
type Owner struct {
	Kind, Name string
}

// clusterResource returns the cluster's Kafka, KafkaConnect or KafkaMirrorMaker2, or nil if that resource does not exist.
func (c *Cluster) clusterResource() metav1.Object {
	switch {
	case c.Component == apiv1.ComponentKafkaConnect && c.Owners.Connect != nil:
		return c.Owners.Connect
	case c.Component == apiv1.ComponentMirrorMaker2 && c.Owners.MirrorMaker2 != nil:
		return c.Owners.MirrorMaker2
	case c.Component == apiv1.ComponentKafka && c.Owners.Kafka != nil:
		return c.Owners.Kafka
	}
	return nil
}

// Object returns the resource that an Owner names, or nil.
func (c *Cluster) Object(o Owner) metav1.Object {
	if o.Kind == apiv1.KindKafkaNodePool {
		if pool := c.Pools[o.Name]; pool != nil {
			return pool
		}
		return nil
	}
	if m := c.clusterResource(); m != nil && m.GetName() == o.Name && c.clusterKind() == o.Kind {
		return m
	}
	return nil
}

func (c *Cluster) clusterKind() string {
	switch c.Component {
	case apiv1.ComponentKafkaConnect:
		return apiv1.KindKafkaConnect
	case apiv1.ComponentMirrorMaker2:
		return apiv1.KindKafkaMirrorMaker2
	}
	return apiv1.KindKafka
}

// owners returns all resources that may have a list of templated volumes, in a fixed order.
func (c *Cluster) owners() []Owner {
	var out []Owner
	if m := c.clusterResource(); m != nil {
		out = append(out, Owner{Kind: c.clusterKind(), Name: m.GetName()})
	}
	for _, name := range sortedKeys(c.Pools) {
		out = append(out, Owner{Kind: apiv1.KindKafkaNodePool, Name: name})
	}
	return out
}

// possibleOwnersOf returns the resources that can list the templated volumes of one pod.
func (c *Cluster) possibleOwnersOf(id podvolumes.Identity) podvolumes.Owners {
	owners := c.Owners
	owners.Pool = c.Pools[id.Pool]
	return owners
}

func sortedKeys[T any](m map[string]T) []string { return slices.Sorted(maps.Keys(m)) }
