package brokerpod

import (
	"maps"
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

// componentName is the value of LabelName for a cluster's nodes, as in Strimzi.
func componentName(cluster string) string { return cluster + "-kafka" }

// podLabels select all pods of a cluster, and nothing else.
func podLabels(cluster string) map[string]string {
	return map[string]string{
		apiv1.LabelCluster: cluster,
		apiv1.LabelKind:    apiv1.KindKafka,
		apiv1.LabelName:    componentName(cluster),
	}
}

// clusterLabels returns the labels of every object of a cluster. None of them depends on the operator's version, because an
// upgrade of the operator would then restart every node.
func clusterLabels(cluster string) map[string]string {
	return merge(podLabels(cluster), map[string]string{
		apiv1.LabelComponentType:     apiv1.ComponentKafka,
		"app.kubernetes.io/name":     apiv1.ComponentKafka,
		"app.kubernetes.io/instance": cluster,
		"app.kubernetes.io/part-of":  cluster,
		apiv1.LabelManagedBy:         apiv1.FieldManager,
	})
}

// nodeLabels returns the labels of every object of a node. They never change.
func nodeLabels(in Input) map[string]string {
	return merge(clusterLabels(in.Kafka.Name), map[string]string{
		apiv1.LabelPoolName: in.Node.Pool,
		apiv1.LabelPodName:  in.Node.Pod,
	})
}

// roleLabels returns the labels that record a node's roles.
func roleLabels(in Input) map[string]string {
	return map[string]string{
		apiv1.LabelBrokerRole:     strconv.FormatBool(in.Node.Broker),
		apiv1.LabelControllerRole: strconv.FormatBool(in.Node.Controller),
	}
}

// ObjectMetaForKafka returns the metadata that every object of a cluster has.
func ObjectMetaForKafka(kafka *apiv1.Kafka, name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Name:            name,
		Namespace:       kafka.Namespace,
		Labels:          clusterLabels(kafka.Name),
		OwnerReferences: []metav1.OwnerReference{ownerReference(kafka)},
	}
}

// ObjectMetaForKafkaNode returns the metadata that every object of a node has.
func ObjectMetaForKafkaNode(kafka *apiv1.Kafka, node nodepool.Node, name string) metav1.ObjectMeta {
	m := ObjectMetaForKafka(kafka, name)
	m.Labels = nodeLabels(Input{Kafka: kafka, Node: node})
	return m
}

// ownerReference returns the owner reference for a cluster's objects. The owner is the Kafka rather than the pool, because
// deleting a pool would otherwise delete all of its brokers without the checks of a scale-down. blockOwnerDeletion is not
// set, because it would require permission to update the Kafka's finalizers.
func ownerReference(kafka *apiv1.Kafka) metav1.OwnerReference {
	return metav1.OwnerReference{
		APIVersion: apiv1.GroupVersion.String(),
		Kind:       apiv1.KindKafka,
		Name:       kafka.Name,
		UID:        kafka.UID,
		Controller: ptr.To(true),
	}
}

// merge returns a new map with the entries of all given maps. If several have a key, the last of them wins.
func merge(all ...map[string]string) map[string]string {
	out := map[string]string{}
	for _, m := range all {
		maps.Copy(out, m)
	}
	return out
}
