package brokerpod_test

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

func TestNetworkPolicyOpensOnlyTheDeclaredPorts(t *testing.T) {
	t.Parallel()
	in, _ := read(t, "plain")
	in = changed(t, in, `{spec: {entityOperator: {userOperator: {}}, kafka: {listeners: [
		{name: plain, port: 9092, type: internal}, {name: shop, port: 9095, type: internal, networkPolicyPeers: [{podSelector: {matchLabels: {app: shop}}}]}]}}}`, "")
	policy, err := brokerpod.NetworkPolicy(in.Kafka, "sluice", true)
	if err != nil {
		t.Fatal(err)
	}
	// open describes who may connect to each port: everybody, or a number of peers.
	open := func(protocol corev1.Protocol, port int32) (everybody bool, peers int) {
		for _, rule := range policy.Spec.Ingress {
			if !slices.ContainsFunc(rule.Ports, func(p networkingv1.NetworkPolicyPort) bool {
				last := p.Port.IntVal
				if p.EndPort != nil {
					last = *p.EndPort
				}
				return *p.Protocol == protocol && p.Port.IntVal <= port && port <= last
			}) {
				continue
			}
			everybody = everybody || len(rule.From) == 0
			peers += len(rule.From)
		}
		return everybody, peers
	}
	// 9091 is also open to the user operator.
	closed := map[int32]int{9088: 2, 9089: 2, 9090: 2, 9091: 3, 9095: 2, 15008: 2}
	for port := int32(1); port <= 65535; port++ {
		everybody, peers := open(corev1.ProtocolTCP, port)
		if want := closed[port]; peers != want || everybody != (port == 9092) {
			t.Errorf("TCP port %d is open to everybody: %v, to %d peers", port, everybody, peers)
		}
		for _, other := range []corev1.Protocol{corev1.ProtocolUDP, corev1.ProtocolSCTP} {
			if everybody, _ := open(other, port); everybody {
				t.Fatalf("%s port %d is open", other, port)
			}
		}
	}
}

func TestNetworkPolicyHasNoAllowAllRuleIfEveryListenerSetsNetworkPolicyPeers(t *testing.T) {
	t.Parallel()
	in, _ := read(t, "plain")
	in = changed(t, in, `{spec: {kafka: {listeners: [{name: shop, port: 9095, type: internal, networkPolicyPeers: [{podSelector: {}}]}]}}}`, "")
	policy, err := brokerpod.NetworkPolicy(in.Kafka, "sluice", false)
	if err != nil {
		t.Fatal(err)
	}
	for _, rule := range policy.Spec.Ingress {
		if len(rule.From) == 0 || len(rule.Ports) == 0 {
			t.Errorf("the rule %v is for all peers or all ports", rule)
		}
	}
}

func TestInvalidNetworkPolicyPeersAreReportedWithTheirField(t *testing.T) {
	t.Parallel()
	in, _ := read(t, "plain")
	in = changed(t, in, `{spec: {kafka: {listeners: [{name: plain, port: 9092, type: internal, networkPolicyPeers: {app: shop}}]}}}`, "")
	_, err := brokerpod.NetworkPolicy(in.Kafka, "sluice", false)
	if err == nil || !strings.Contains(err.Error(), "spec.kafka.listeners[0].networkPolicyPeers: not a valid list of Kubernetes NetworkPolicyPeer") {
		t.Errorf("got %v", err)
	}
}
