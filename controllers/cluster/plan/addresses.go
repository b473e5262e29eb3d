package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/clustercerts"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
)

// A broker's advertised addresses are in its file, so it is neither created nor restarted until its Services have them,
// and its certificate does, too. Only the address of its Kubernetes node comes later, while its container waits.

// advertisedAddresses are those of a node that are known, by the port of the listener.
func (p *Plan) advertisedAddresses(s *State, n nodepool.Node) (_ map[int64]apiv1.ListenerAddress, missing string) {
	all := map[int64]apiv1.ListenerAddress{}
	for _, l := range brokerconfig.Listeners(p.kafka) {
		if !n.Broker || !brokerconfig.NeedsExternalAccess(l) {
			continue
		}
		own, err := brokerconfig.ConfigurationOf(l).Of(n)
		name := brokerpod.BrokerServiceName(p.kafka.Name, n, l)
		service, a := s.Services[name], apiv1.ListenerAddress{Host: s.podHost(n.Pod), Port: l.Port}
		if brokerconfig.IsExternal(l) {
			a = serviceAddress(service, l)
		}
		a.Host, a.Port = cmp.Or(own.AdvertisedHost, a.Host), cmp.Or(own.AdvertisedPort, a.Port)
		switch {
		case err != nil:
			missing = fmt.Sprintf("a valid address on listener %s: %v", l.Name, err)
		case a.Host == "" || a.Port == 0:
			missing = "the address of Service " + name
		default:
			all[l.Port] = a
		}
	}
	return all, missing
}

func (s *State) podHost(pod string) string {
	return brokerconfig.PodHost(s.Kafka.Name, s.Kafka.Namespace, pod)
}

// provisioningTime is how long a cloud may take to create a load balancer, and an issuer to certify it. A longer wait is a fault.
const provisioningTime = 10 * time.Minute

// hasAwaitedAddressesFor measures by the warning, which outlasts a restart of the operator.
func (s *State) hasAwaitedAddressesFor(d time.Duration, now time.Time) bool {
	return slices.ContainsFunc(s.Kafka.Status.Conditions, func(c apiv1.Condition) bool {
		since, err := time.Parse(time.RFC3339, c.LastTransitionTime)
		return c.Type == apiv1.ConditionWarning && c.Reason == ReasonAddressPending && err == nil && now.Sub(since) >= d
	})
}

// serviceAddress leaves out the parts that a Service, which may be nil, does not have yet.
func serviceAddress(service *corev1.Service, l apiv1.KafkaListener) (a apiv1.ListenerAddress) {
	service = cmp.Or(service, &corev1.Service{})
	if l.Type == apiv1.ListenerLoadBalancer {
		a.Port = l.Port
		for _, ingress := range service.Status.LoadBalancer.Ingress {
			a.Host = cmp.Or(a.Host, ingress.Hostname, ingress.IP)
		}
		return a
	}
	a.Host = brokerconfig.NodePlaceholder(brokerconfig.ConfigurationOf(l).PreferredAddressType)
	for _, port := range service.Spec.Ports {
		if int64(port.Port) == l.Port {
			a.Port = int64(port.NodePort)
		}
	}
	return a
}

// resolveHost returns the host that a pod really advertises; empty while its Kubernetes node is not known.
func (s *State) resolveHost(name, host string) string {
	var addresses []corev1.NodeAddress
	if pod := s.Pods[name]; IsLive(pod) {
		addresses = s.NodeAddresses[pod.Spec.NodeName]
		if s.RacksUnreadable {
			addresses = []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: pod.Status.HostIP}}
		}
	}
	return brokerconfig.ResolveHost(host, addresses)
}

// issuedSecret names the Secret in which cert-manager has to certify an endpoint in addition to the pod's own names;
// empty if it does not.
func (s *State) issuedSecret(pod string, e brokerconfig.Endpoint) string {
	switch {
	case e.Host == s.podHost(pod):
	case e.Certificate == brokerconfig.FileNode:
		return brokerpod.NodeCertificate(pod)
	case e.Certificate == brokerconfig.FileListeners:
		return brokerpod.ListenerCertificate(pod)
	}
	return ""
}

// missingCertificate describes the first certificate that lacks the host of its endpoint; empty if none does.
func (s *State) missingCertificate(pod string, endpoints []brokerconfig.Endpoint) string {
	for _, e := range endpoints {
		if secret := s.issuedSecret(pod, e); secret != "" && !brokerconfig.HasNodePlaceholder(e.Host) && !clustercerts.Covers(s.Secrets[secret], e.Host) {
			return fmt.Sprintf("a certificate for %s in Secret %s", e.Host, secret)
		}
	}
	return ""
}

// certificateTime is how long a new pod waits for a certificate with the address of its Kubernetes node. Then it starts
// without one, for the sake of its replicas and its other listeners.
const certificateTime = 2 * time.Minute

func scheduledAt(pod *corev1.Pod) time.Time {
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionTrue {
			return c.LastTransitionTime.Time
		}
	}
	return pod.CreationTimestamp.Time
}

// withNodeAddress returns the node's ConfigMap with brokerpod.KeyAdvertised if its pod needs that and may start, and
// says what is missing.
func (n *Node) withNodeAddress(s *State) (_ *corev1.ConfigMap, missing string) {
	if n.configMap == nil || !brokerconfig.HasNodePlaceholder(n.configMap.Data[brokerpod.KeyServerConfig]) {
		return n.configMap, ""
	}
	cm := n.configMap.DeepCopy()
	delete(cm.Data, brokerpod.KeyAdvertised)
	if !IsLive(s.Pods[n.Pod]) {
		return cm, ""
	}
	if live := s.ConfigMaps[n.Pod]; live != nil && live.Data[brokerpod.KeyAdvertised] != "" {
		cm.Data[brokerpod.KeyAdvertised] = live.Data[brokerpod.KeyAdvertised]
	}
	endpoints := brokerconfig.Endpoints(brokerconfig.ParseContent(cm.Data[brokerpod.KeyServerConfig]))
	texts := make([]string, len(endpoints))
	for i, e := range endpoints {
		if e.Host = s.resolveHost(n.Pod, e.Host); e.Host == "" {
			return cm, "the address of its Kubernetes node"
		}
		endpoints[i], texts[i] = e, e.String()
	}
	if missing = s.missingCertificate(n.Pod, endpoints); missing == "" || !n.mayAwaitCertificate {
		cm.Data[brokerpod.KeyAdvertised] = strings.Join(texts, ",")
	}
	return cm, missing
}

// NeedsNodeAddress reports whether a pod advertises the address of its Kubernetes node, or will after its restart.
func (s *State) NeedsNodeAddress(pod *corev1.Pod) bool {
	if cm := s.ConfigMaps[pod.Name]; cm != nil && brokerconfig.HasNodePlaceholder(cm.Data[brokerpod.KeyServerConfig]) {
		return true
	}
	return pod.Labels[apiv1.LabelBrokerRole] == "true" &&
		slices.ContainsFunc(s.Kafka.Spec.Kafka.Listeners, func(l apiv1.KafkaListener) bool { return l.Type == apiv1.ListenerNodePort })
}
