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

// istioTunnelPort is the port on which Istio's ambient mode delivers the connections for all ports of a pod
// (https://istio.io/latest/docs/ambient/usage/networkpolicy). Anyone who may connect to it can also reach the ports between
// nodes, so it is restricted like them.
const istioTunnelPort = 15008

// operatorLabels are the labels of the operator's pods in Sluice's Helm chart. The app name is "sluice", which is also the value
// of apiv1.FieldManager.
var operatorLabels = map[string]string{"app.kubernetes.io/name": apiv1.FieldManager}

// userOperatorLabels returns the labels that a pod of Strimzi's user operator needs in order to connect to the brokers.
// Strimzi puts the same labels on its entity operator pod.
func userOperatorLabels(cluster string) map[string]string {
	return map[string]string{apiv1.LabelCluster: cluster, apiv1.LabelName: cluster + "-entity-operator"}
}

// NetworkPolicyName is the name of a cluster's NetworkPolicy, as in Strimzi.
func NetworkPolicyName(cluster string) string { return cluster + "-network-policy-kafka" }

// NetworkPolicy returns the NetworkPolicy of a cluster:
//
//   - The ports between nodes may have no authentication. So they admit only the cluster's own pods and the operator, which
//     runs in operatorNamespace. The replication port also admits Strimzi's user operator, if the Kafka has one.
//   - A listener with networkPolicyPeers admits only those peers and the operator.
//   - The other listeners and the metrics port are open to everyone.
//   - All remaining ports are closed.
//
// If withTemporaryPorts is true, the policy also covers the extra ports that nodes use while a running cluster is switched to
// TLS. Any error wraps ErrInvalid.
func NetworkPolicy(kafka *apiv1.Kafka, operatorNamespace string, withTemporaryPorts bool) (*networkingv1.NetworkPolicy, error) {
	f := &faultCollector{}
	policy := networkPolicy(kafka, operatorNamespace, brokerconfig.InternalPorts(withTemporaryPorts), f)
	if err := f.err(); err != nil {
		return nil, err
	}
	return policy, nil
}

func networkPolicy(kafka *apiv1.Kafka, operatorNamespace string, internalPorts []int32, f *faultCollector) *networkingv1.NetworkPolicy {
	operator := networkingv1.NetworkPolicyPeer{
		// The API server sets this label on every namespace.
		NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelMetadataName: operatorNamespace}},
		PodSelector:       &metav1.LabelSelector{MatchLabels: operatorLabels},
	}
	rules := []networkingv1.NetworkPolicyIngressRule{{
		Ports: append(tcpPorts(internalPorts...), tcpPorts(istioTunnelPort)...),
		From:  []networkingv1.NetworkPolicyPeer{{PodSelector: &metav1.LabelSelector{MatchLabels: podLabels(kafka.Name)}}, operator},
	}}
	if kafka.Spec.HasUserOperator() {
		rules = append(rules, networkingv1.NetworkPolicyIngressRule{
			Ports: tcpPorts(brokerconfig.ReplicationPort),
			From:  []networkingv1.NetworkPolicyPeer{{PodSelector: &metav1.LabelSelector{MatchLabels: userOperatorLabels(kafka.Name)}}},
		})
	}
	var unrestrictedPorts []int32
	for i, l := range kafka.Spec.Kafka.Listeners {
		// A field reference is tied to the faultCollector that created it, so decodeObject can report invalid JSON in the field
		// to f.
		path := f.kafkaField(kafka, "listeners").index(i).child("networkPolicyPeers")
		peers := decodeObject[[]networkingv1.NetworkPolicyPeer](l.NetworkPolicyPeers, path)
		if peers == nil || len(*peers) == 0 {
			unrestrictedPorts = append(unrestrictedPorts, int32(l.Port))
			continue
		}
		// The operator is admitted too, because it manages topics through one of these listeners.
		rules = append(rules, networkingv1.NetworkPolicyIngressRule{Ports: tcpPorts(int32(l.Port)), From: append(*peers, operator)})
	}
	if MetricsOf(kafka).Type == JMXExporter {
		unrestrictedPorts = append(unrestrictedPorts, metricsPort)
	}
	if len(unrestrictedPorts) > 0 { // a rule with an empty list of ports would open every port
		rules = append(rules, networkingv1.NetworkPolicyIngressRule{Ports: tcpPorts(unrestrictedPorts...)})
	}
	return &networkingv1.NetworkPolicy{
		ObjectMeta: ObjectMetaForKafka(kafka, NetworkPolicyName(kafka.Name)),
		Spec: networkingv1.NetworkPolicySpec{
			PodSelector: metav1.LabelSelector{MatchLabels: podLabels(kafka.Name)},
			PolicyTypes: []networkingv1.PolicyType{networkingv1.PolicyTypeIngress},
			Ingress:     rules,
		},
	}
}

func tcpPorts(ports ...int32) []networkingv1.NetworkPolicyPort {
	out := make([]networkingv1.NetworkPolicyPort, 0, len(ports))
	for _, port := range ports {
		out = append(out, networkingv1.NetworkPolicyPort{Protocol: ptr.To(corev1.ProtocolTCP), Port: ptr.To(intstr.FromInt32(port))})
	}
	return out
}
