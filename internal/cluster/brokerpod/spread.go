package brokerpod

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// The scheduler adds up these weights for each matching pod that already runs on a Kubernetes node or in its zone.
const (
	machineWeight = 100
	zoneWeight    = 50
)

// spread asks the scheduler to keep a broker away from the machines and zones of the cluster's other brokers, and a
// controller away from those of the other controllers. A node with both roles avoids both. spread does nothing if the
// template has its own topology spread constraints or pod anti-affinity.
//
// The scheduler's default is not enough: it counts only the pods that match all Services of a pod (DefaultSelector in
// pkg/scheduler/framework/plugins/helper), and with an external listener each broker has a Service of its own.
//
// Topology spread constraints would not work either. The scheduler gives no score to a machine that lacks the label of any
// one constraint (requireAllTopologies in the plugin podtopologyspread), so without zone labels nothing would be spread. The
// terms of an anti-affinity, in contrast, are scored independently.
func spread(in Input, spec *corev1.PodSpec) {
	if len(spec.TopologySpreadConstraints) > 0 || spec.Affinity != nil && spec.Affinity.PodAntiAffinity != nil {
		return
	}
	var terms []corev1.WeightedPodAffinityTerm
	if in.Node.Broker {
		terms = append(terms, awayFrom(in.Kafka.Name, apiv1.LabelBrokerRole)...)
	}
	if in.Node.Controller {
		terms = append(terms, awayFrom(in.Kafka.Name, apiv1.LabelControllerRole)...)
	}
	if spec.Affinity == nil {
		spec.Affinity = &corev1.Affinity{}
	}
	spec.Affinity.PodAntiAffinity = &corev1.PodAntiAffinity{PreferredDuringSchedulingIgnoredDuringExecution: terms}
}

// awayFrom returns the terms that avoid the pods with a role, in all pools of a cluster.
func awayFrom(cluster, roleLabel string) []corev1.WeightedPodAffinityTerm {
	peers := &metav1.LabelSelector{MatchLabels: merge(podLabels(cluster), map[string]string{roleLabel: "true"})}
	return []corev1.WeightedPodAffinityTerm{
		{Weight: machineWeight, PodAffinityTerm: corev1.PodAffinityTerm{TopologyKey: corev1.LabelHostname, LabelSelector: peers}},
		{Weight: zoneWeight, PodAffinityTerm: corev1.PodAffinityTerm{TopologyKey: corev1.LabelTopologyZone, LabelSelector: peers}},
	}
}
