package brokerpod

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Weights of the preferred anti-affinity terms. The scheduler lowers the score of a machine (a Kubernetes node) by
// machineWeight for each matching pod on that machine, and by zoneWeight for each matching pod in its zone.
const (
	machineWeight = 100
	zoneWeight    = 50
)

// addDefaultAntiAffinity asks the scheduler to keep a broker away from the machines and zones of the cluster's other brokers,
// and a controller away from those of the other controllers. A Kafka node with both roles avoids both brokers and
// controllers. Nothing is added if the user's pod template has its own topology spread constraints or pod anti-affinity.
//
// The scheduler's default spreading is not enough. It keeps a pod away only from the pods that are behind all of the same
// Services (DefaultSelector in pkg/scheduler/framework/plugins/helper). With an external listener, each broker has a Service
// of its own, so there are no such pods.
//
// Topology spread constraints would not work either. The scheduler scores a machine only if it has the topology labels of all
// constraints (requireAllTopologies in the plugin podtopologyspread). So in a cluster without zone labels, the pods would not
// even be spread across machines. The terms of an anti-affinity, in contrast, are scored independently.
func addDefaultAntiAffinity(in Input, spec *corev1.PodSpec) {
	if len(spec.TopologySpreadConstraints) > 0 || spec.Affinity != nil && spec.Affinity.PodAntiAffinity != nil {
		return
	}
	var terms []corev1.WeightedPodAffinityTerm
	if in.Node.Broker {
		terms = append(terms, antiAffinityTerms(in.Kafka.Name, apiv1.LabelBrokerRole)...)
	}
	if in.Node.Controller {
		terms = append(terms, antiAffinityTerms(in.Kafka.Name, apiv1.LabelControllerRole)...)
	}
	if spec.Affinity == nil {
		spec.Affinity = &corev1.Affinity{}
	}
	spec.Affinity.PodAntiAffinity = &corev1.PodAntiAffinity{PreferredDuringSchedulingIgnoredDuringExecution: terms}
}

// antiAffinityTerms returns the terms that avoid the pods with a role, in all pools of a cluster.
func antiAffinityTerms(cluster, roleLabel string) []corev1.WeightedPodAffinityTerm {
	peers := &metav1.LabelSelector{MatchLabels: merge(podLabels(cluster), map[string]string{roleLabel: "true"})}
	return []corev1.WeightedPodAffinityTerm{
		{Weight: machineWeight, PodAffinityTerm: corev1.PodAffinityTerm{TopologyKey: corev1.LabelHostname, LabelSelector: peers}},
		{Weight: zoneWeight, PodAffinityTerm: corev1.PodAffinityTerm{TopologyKey: corev1.LabelTopologyZone, LabelSelector: peers}},
	}
}
