package brokerpod

import (
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

// tunnelPort is where Istio's ambient mode delivers the connections to all ports of a pod
// (https://istio.io/latest/docs/ambient/usage/networkpolicy). Whoever may use it reaches the ports between nodes.
const tunnelPort = 15008

// operatorLabels are the labels of the operator's pods in the chart.
var operatorLabels = map[string]string{"app.kubernetes.io/name": apiv1.FieldManager}

// userOperatorLabels are the labels that pods of Strimzi's user operator need to connect to the brokers. They
// are those of the pod in which Strimzi runs it.
func userOperatorLabels(cluster string) map[string]string {
	return map[string]string{apiv1.LabelCluster: cluster, apiv1.LabelName: cluster + "-entity-operator"}
}

// NetworkPolicyName is the name of a cluster's NetworkPolicy, as in Strimzi.
func NetworkPolicyName(cluster string) string { return cluster + "-network-policy-kafka" }

// NetworkPolicy returns a policy that admits only the cluster's own pods and those of the operator,
// which runs in the given namespace, to the ports between nodes: these may have no authentication. A
// listener with networkPolicyPeers admits only these peers and the operator. Other listeners and the metrics are
// open to everybody, and all other ports are closed. temporaryPorts are used while the cluster is
// being encrypted. An error is ErrInvalid.
func NetworkPolicy(kafka *apiv1.Kafka, operatorNamespace string, temporaryPorts bool) (*networkingv1.NetworkPolicy, error) {
	f := &faults{}
	policy := networkPolicy(kafka, operatorNamespace, brokerconfig.InternalPorts(temporaryPorts), f)
	if err := f.err(); err != nil {
		return nil, err
	}
	return policy, nil
}

func networkPolicy(kafka *apiv1.Kafka, operatorNamespace string, between []int32, f *faults) *networkingv1.NetworkPolicy {
	operator := networkingv1.NetworkPolicyPeer{
		// Set by the API server on every namespace.
		NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelMetadataName: operatorNamespace}},
		PodSelector:       &metav1.LabelSelector{MatchLabels: operatorLabels},
	}
	rules := []networkingv1.NetworkPolicyIngressRule{{
		Ports: append(tcp(between...), tcp(tunnelPort)...),
		From:  []networkingv1.NetworkPolicyPeer{{PodSelector: &metav1.LabelSelector{MatchLabels: podLabels(kafka.Name)}}, operator},
	}}
	if kafka.Spec.HasUserOperator() {
		rules = append(rules, networkingv1.NetworkPolicyIngressRule{
			Ports: tcp(brokerconfig.ReplicationPort),
			From:  []networkingv1.NetworkPolicyPeer{{PodSelector: &metav1.LabelSelector{MatchLabels: userOperatorLabels(kafka.Name)}}},
		})
	}
	var open []int32
	for i, l := range kafka.Spec.Kafka.Listeners {
		at := f.of(Input{Kafka: kafka}, false, "listeners").index(i).child("networkPolicyPeers")
		peers := object[[]networkingv1.NetworkPolicyPeer](l.NetworkPolicyPeers, at)
		if peers == nil || len(*peers) == 0 {
			open = append(open, int32(l.Port))
			continue
		}
		// The operator uses a listener to manage topics.
		rules = append(rules, networkingv1.NetworkPolicyIngressRule{Ports: tcp(int32(l.Port)), From: append(*peers, operator)})
	}
	if MetricsOf(kafka).Type == JMXExporter {
		open = append(open, metricsPort)
	}
	if len(open) > 0 { // a rule without ports would open them all
		rules = append(rules, networkingv1.NetworkPolicyIngressRule{Ports: tcp(open...)})
	}
	return &networkingv1.NetworkPolicy{
		ObjectMeta: ClusterObject(kafka, NetworkPolicyName(kafka.Name)),
		Spec: networkingv1.NetworkPolicySpec{
			PodSelector: metav1.LabelSelector{MatchLabels: podLabels(kafka.Name)},
			PolicyTypes: []networkingv1.PolicyType{networkingv1.PolicyTypeIngress},
			Ingress:     rules,
		},
	}
}

func tcp(ports ...int32) []networkingv1.NetworkPolicyPort {
	out := make([]networkingv1.NetworkPolicyPort, 0, len(ports))
	for _, port := range ports {
		out = append(out, networkingv1.NetworkPolicyPort{Protocol: ptr.To(corev1.ProtocolTCP), Port: ptr.To(intstr.FromInt32(port))})
	}
	return out
}
