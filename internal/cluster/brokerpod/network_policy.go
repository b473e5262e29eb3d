package brokerpod

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

// highestPort of TCP, UDP and SCTP.
const highestPort = 65535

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
// listener with networkPolicyPeers admits only these peers and the operator. A policy closes every
// port that it does not list, so all others are listed as open. temporaryPorts are used while the cluster is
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
		Ports: tcp(between...),
		From:  []networkingv1.NetworkPolicyPeer{{PodSelector: &metav1.LabelSelector{MatchLabels: podLabels(kafka.Name)}}, operator},
	}}
	if kafka.Spec.HasUserOperator() {
		rules = append(rules, networkingv1.NetworkPolicyIngressRule{
			Ports: tcp(brokerconfig.ReplicationPort),
			From:  []networkingv1.NetworkPolicyPeer{{PodSelector: &metav1.LabelSelector{MatchLabels: userOperatorLabels(kafka.Name)}}},
		})
	}
	closed, open := between, []int32(nil)
	for i, l := range kafka.Spec.Kafka.Listeners {
		at := f.of(Input{Kafka: kafka}, false, "listeners").index(i).child("networkPolicyPeers")
		peers := object[[]networkingv1.NetworkPolicyPeer](l.NetworkPolicyPeers, at)
		if peers == nil || len(*peers) == 0 {
			open = append(open, int32(l.Port))
			continue
		}
		closed = append(closed, int32(l.Port))
		// The operator uses a listener to manage topics.
		rules = append(rules, networkingv1.NetworkPolicyIngressRule{Ports: tcp(int32(l.Port)), From: append(*peers, operator)})
	}
	// The listeners are listed besides being in the ranges. Network plugins without support for
	// endPort use only the first port of a range, and would cut off all clients
	// (https://kubernetes.io/docs/concepts/services-networking/network-policies/#targeting-a-range-of-ports).
	others := append(tcp(open...), rangesWithout(closed)...)
	for _, protocol := range []corev1.Protocol{corev1.ProtocolUDP, corev1.ProtocolSCTP} {
		others = append(others, portRange(protocol, 1, highestPort))
	}
	return &networkingv1.NetworkPolicy{
		ObjectMeta: ClusterObject(kafka, NetworkPolicyName(kafka.Name)),
		Spec: networkingv1.NetworkPolicySpec{
			PodSelector: metav1.LabelSelector{MatchLabels: podLabels(kafka.Name)},
			PolicyTypes: []networkingv1.PolicyType{networkingv1.PolicyTypeIngress},
			Ingress:     append(rules, networkingv1.NetworkPolicyIngressRule{Ports: others}),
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

// rangesWithout returns all TCP ports except for the given ones.
func rangesWithout(closed []int32) []networkingv1.NetworkPolicyPort {
	var out []networkingv1.NetworkPolicyPort
	from := int32(1)
	for _, port := range append(slices.Sorted(slices.Values(closed)), highestPort+1) {
		if from < port {
			out = append(out, portRange(corev1.ProtocolTCP, from, port-1))
		}
		from = max(from, port+1)
	}
	return out
}

func portRange(protocol corev1.Protocol, from, to int32) networkingv1.NetworkPolicyPort {
	return networkingv1.NetworkPolicyPort{Protocol: ptr.To(protocol), Port: ptr.To(intstr.FromInt32(from)), EndPort: ptr.To(to)}
}
