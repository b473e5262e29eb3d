package plan

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

// uncertifiedNodePort has one broker with a TLS node port on a Kubernetes node at 192.0.2.2, and no certificate for that address.
func uncertifiedNodePort() (*Plan, *State) {
	file := "advertised.listeners=OUT-9095://" + brokerconfig.NodePlaceholder("") + ":32000\n" +
		"listener.name.out-9095.ssl.keystore.location=/tls/" + brokerconfig.NodeCertificateFile + "\n"
	cm := &corev1.ConfigMap{Data: map[string]string{brokerpod.KeyServerConfig: file}}
	return &Plan{Nodes: []Node{{Node: nodepool.Node{Pod: "b-0", Broker: true}, configMap: cm, mayAwaitCertificate: true}}}, &State{
		Kafka:         &apiv1.Kafka{},
		Pods:          map[string]*corev1.Pod{"b-0": {Spec: corev1.PodSpec{NodeName: "a"}}},
		NodeAddresses: map[string][]corev1.NodeAddress{"a": {{Type: corev1.NodeInternalIP, Address: "192.0.2.2"}}},
	}
}

func TestBrokerStartsWithoutWaitingWhenCANameConstraintsForbidItsAddress(t *testing.T) {
	t.Parallel()
	for forbidden, want := range map[string]string{"192.0.2.2": "OUT-9095://192.0.2.2:32000", "192.0.2.3": ""} {
		p, s := uncertifiedNodePort()
		p.Certificates.ForbiddenHosts = []string{forbidden}
		p.skipWaitForForbiddenCertificates(s)
		if cm, missing := p.Nodes[0].configMapWithNodeAddress(s); cm.Data[brokerpod.KeyAdvertised] != want || missing == "" {
			t.Errorf("with %s forbidden, the pod gets %q and lacks %q", forbidden, cm.Data[brokerpod.KeyAdvertised], missing)
		}
	}
}

func TestBrokerIsNotRestartedUntilItsCertificateCoversItsNewAddress(t *testing.T) {
	t.Parallel()
	p, s := uncertifiedNodePort()
	p.Nodes[0].addressChange = addressChange{difference: "another address", causesRestart: true}
	start := time.Now()
	p.updateAddressChangeTimers(s, nil, start)
	p.updateAddressChangeTimers(s, p.addressChanges(), start.Add(time.Hour))
	if c := p.Nodes[0].addressChange; c.isDue || c.isRecent {
		t.Errorf("after an hour, the change is %+v", c)
	}
}

func TestIPv6NodePortAdvertisesThePodsHostIPIfKubernetesNodesCannotBeRead(t *testing.T) {
	t.Parallel()
	p, s := uncertifiedNodePort()
	s.RacksUnreadable = true
	s.Pods["b-0"].Status = corev1.PodStatus{HostIP: "192.0.2.1", HostIPs: []corev1.HostIP{{IP: "192.0.2.1"}, {IP: "2001:db8::1"}}}
	s.Kafka.Spec.Kafka.Listeners = []apiv1.KafkaListener{{Name: "out", Port: 9095}}
	name := brokerpod.BrokerServiceName("", p.Nodes[0].Node, s.Kafka.Spec.Kafka.Listeners[0])
	s.Services = map[string]*corev1.Service{name: {Spec: corev1.ServiceSpec{IPFamilies: []corev1.IPFamily{corev1.IPv6Protocol}}}}
	if got := p.Nodes[0].resolvedEndpoints(s)[0].Host; got != "2001:db8::1" {
		t.Errorf("the broker advertises %s", got)
	}
}
