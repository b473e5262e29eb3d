package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/clustercerts"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/words"
)

// This file determines the addresses that brokers advertise. These addresses are in a broker's configuration file, so the
// broker is neither created nor restarted until its Services have addresses and its certificate covers them.
//
// The exception is a node port listener. It advertises the address of the broker's Kubernetes node, which is known only after
// the pod is scheduled, so the configuration file has a placeholder instead. Once the address is known, the operator writes the
// resolved listeners to the key brokerpod.KeyAdvertised of the broker's ConfigMap. The container does not start until that key
// exists.

// advertisedAddresses returns a node's known advertised addresses by listener port. missing describes an address that is not
// known yet.
func (p *Plan) advertisedAddresses(s *State, n nodepool.Node) (_ map[int64]apiv1.ListenerAddress, missing string) {
	all := map[int64]apiv1.ListenerAddress{}
	for _, l := range brokerconfig.Listeners(p.kafka) {
		if !n.Broker || !brokerconfig.IsExternalOrCustomized(l) {
			continue
		}
		override, err := brokerconfig.ConfigurationOf(l).ForBroker(n)
		name := brokerpod.BrokerServiceName(p.kafka.Name, n, l)
		service, a := s.Services[name], apiv1.ListenerAddress{Host: s.podHost(n.Pod), Port: l.Port}
		if brokerconfig.IsExternal(l) {
			a = serviceAddress(service, l)
		}
		if l.Type == apiv1.ListenerLoadBalancer {
			a.Host = chooseLoadBalancerHost(service, hostOfListener(brokerconfig.Endpoints(s.configsOf(n.Pod)), l.Port), a.Host)
		}
		a.Host, a.Port = cmp.Or(override.AdvertisedHost, a.Host), cmp.Or(override.AdvertisedPort, a.Port)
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

// chooseLoadBalancerHost returns current, the host that a broker advertises, if the load balancer still has that host.
// Otherwise, it returns first, the load balancer's first host.
func chooseLoadBalancerHost(service *corev1.Service, current, first string) string {
	if service != nil && current != "" && slices.ContainsFunc(service.Status.LoadBalancer.Ingress, func(i corev1.LoadBalancerIngress) bool {
		return i.Hostname == current || i.IP == current
	}) {
		return current
	}
	return first
}

// hostOfListener returns the host of the endpoint that belongs to the listener with the given port; empty if there is none.
func hostOfListener(endpoints []brokerconfig.Endpoint, port int64) string {
	for _, e := range endpoints {
		if e.ListenerPort() == port {
			return e.Host
		}
	}
	return ""
}

func (s *State) podHost(pod string) string {
	return brokerconfig.PodHost(s.Kafka.Name, s.Kafka.Namespace, pod)
}

// describePendingAddresses returns a warning that says which brokers and listeners wait for an address. It adds advice for a
// possible deadlock: some load balancers get an address only once they have a pod, and the pod waits for that address. The advice
// is to set advertisedHostTemplate, which gives the brokers a host to start with. Unless the user creates DNS records for these
// hosts, the user should remove that setting again once the Services have addresses.
func (p *Plan) describePendingAddresses(s *State) string {
	message := words.List(p.addressAndCertificateWaits, words.DefaultListLimit)
	for _, l := range brokerconfig.Listeners(p.kafka) {
		if l.Type == apiv1.ListenerLoadBalancer && slices.ContainsFunc(p.Nodes, func(n Node) bool { return n.awaitsServiceWithoutEndpoints(s, l) }) {
			message += fmt.Sprintf("; if your load balancers get an address only once they have endpoints, they and the brokers wait for each other: "+
				"set advertisedHostTemplate of listener %s to a name such as kafka-{nodeId}.example.com, and unless you create these DNS names, "+
				"remove it when the Services have addresses", l.Name)
		}
	}
	return message
}

// awaitsServiceWithoutEndpoints reports whether a broker needs the address of a Service that does not select its pod yet.
func (n *Node) awaitsServiceWithoutEndpoints(s *State, l apiv1.KafkaListener) bool {
	service, pod := s.Services[brokerpod.BrokerServiceName(s.Kafka.Name, n.Node, l)], s.Pods[n.Pod]
	if _, known := n.advertisedAddresses[l.Port]; known || service == nil || len(service.Status.LoadBalancer.Ingress) > 0 {
		return false
	}
	return pod == nil || !labels.SelectorFromSet(service.Spec.Selector).Matches(labels.Set(pod.Labels))
}

// provisioningTimeout is how long it may take to create a load balancer and to issue a certificate for its address. A longer
// wait is reported as a problem that will not resolve by itself.
const provisioningTimeout = 10 * time.Minute

// hasAwaitedAddressesFor reports whether the AddressPending warning is at least d old. It uses the condition's timestamp,
// which survives a restart of the operator.
func (s *State) hasAwaitedAddressesFor(d time.Duration, now time.Time) bool {
	return slices.ContainsFunc(s.Kafka.Status.Conditions, func(c apiv1.Condition) bool {
		since, err := time.Parse(time.RFC3339, c.LastTransitionTime)
		return c.Type == apiv1.ConditionWarning && c.Reason == ReasonAddressPending && err == nil && now.Sub(since) >= d
	})
}

// serviceAddress returns a listener's address on a Service, which may be nil. The host or the port is empty if the Service
// does not have it yet.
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

// resolveHost returns the host that a broker should advertise on the listener with the given port. It returns "" if the host is
// the address of the broker's Kubernetes node, and that address is not known yet.
func (s *State) resolveHost(n nodepool.Node, port int64, host string) string {
	if !brokerconfig.HasNodePlaceholder(host) {
		return host
	}
	return s.nodeAddress(n, port, host).Address
}

// nodeAddress picks the address of a broker's Kubernetes node that replaces a placeholder on the listener with the given port.
func (s *State) nodeAddress(n nodepool.Node, port int64, placeholder string) corev1.NodeAddress {
	return brokerconfig.ResolveHost(placeholder, s.nodeAddressesOf(n.Pod), s.ipFamilies(n, port),
		hostOfListener(s.endpointsInConfigMap(n.Pod), port))
}

// nodeAddressesOf returns the addresses of the Kubernetes node that the named pod runs on. If the operator may read Nodes, the
// addresses come from the Node object. Otherwise they are the host IPs in the pod's status.
func (s *State) nodeAddressesOf(name string) []corev1.NodeAddress {
	pod := s.Pods[name]
	switch {
	case !IsLive(pod):
		return nil
	// Racks come from the labels of Nodes, so this case means that the operator may read Nodes.
	case !s.RacksUnreadable:
		return s.NodeAddresses[pod.Spec.NodeName]
	}
	addresses := []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: pod.Status.HostIP}}
	for _, a := range pod.Status.HostIPs {
		addresses = append(addresses, corev1.NodeAddress{Type: corev1.NodeInternalIP, Address: a.IP})
	}
	return addresses
}

// ipFamilies returns the IP families in which a broker's node port is served. It reads them from the Service if that exists,
// because the API server fills in defaults there, and otherwise from the listener.
func (s *State) ipFamilies(n nodepool.Node, port int64) []corev1.IPFamily {
	for _, l := range s.Kafka.Spec.Kafka.Listeners {
		if l.Port != port {
			continue
		}
		if service := s.Services[brokerpod.BrokerServiceName(s.Kafka.Name, n, l)]; service != nil {
			return service.Spec.IPFamilies
		}
		return brokerconfig.ConfigurationOf(l).IPFamilies
	}
	return nil
}

// endpointsInConfigMap returns the endpoints under the key brokerpod.KeyAdvertised of a pod's ConfigMap.
func (s *State) endpointsInConfigMap(pod string) []brokerconfig.Endpoint {
	return parseEndpoints(s.listenersInConfigMap(pod))
}

func (s *State) listenersInConfigMap(pod string) string {
	if cm := s.ConfigMaps[pod]; cm != nil {
		return cm.Data[brokerpod.KeyAdvertised]
	}
	return ""
}

func parseEndpoints(listeners string) []brokerconfig.Endpoint {
	return brokerconfig.Endpoints(map[string]string{brokerconfig.AdvertisedListeners: listeners})
}

func formatEndpoints(endpoints []brokerconfig.Endpoint) string { return words.Join(endpoints, ",") }

// resolvedEndpoints returns the endpoints in the node's configuration file, with placeholders replaced by the current
// address of its Kubernetes node.
func (n *Node) resolvedEndpoints(s *State) []brokerconfig.Endpoint {
	endpoints := n.configuredEndpoints()
	for i, e := range endpoints {
		endpoints[i].Host = s.resolveHost(n.Node, e.ListenerPort(), e.Host)
	}
	return endpoints
}

// configuredEndpoints returns the endpoints in the configuration file that the node uses until its next restart.
func (n *Node) configuredEndpoints() []brokerconfig.Endpoint {
	if n.configMap == nil {
		return nil
	}
	return brokerconfig.Endpoints(brokerconfig.ParseContent(n.configMap.Data[brokerpod.KeyServerConfig]))
}

// certificateSecretFor returns the name of the Secret in which cert-manager has to issue a certificate for an endpoint's host.
// It returns "" if the host is the pod's own DNS name, which is covered anyway, or if the endpoint uses no certificate from
// cert-manager.
func (s *State) certificateSecretFor(pod string, e brokerconfig.Endpoint) string {
	switch {
	case e.Host == s.podHost(pod):
	case e.Certificate == brokerconfig.NodeCertificateFile:
		return brokerpod.NodeCertSecretName(pod)
	case e.Certificate == brokerconfig.ListenerCertificateFile:
		return brokerpod.ListenerCertSecretName(pod)
	}
	return ""
}

// describeMissingCertificate describes the first certificate that lacks the host of its endpoint; empty if none does.
func (s *State) describeMissingCertificate(pod string, endpoints []brokerconfig.Endpoint) string {
	for _, e := range endpoints {
		if secret := s.certificateSecretFor(pod, e); secret != "" &&
			!brokerconfig.HasNodePlaceholder(e.Host) && !clustercerts.Covers(s.Secrets[secret], e.Host) {
			return fmt.Sprintf("a certificate for %s in Secret %s", e.Host, secret)
		}
	}
	return ""
}

// certificateTimeout is how long a new pod waits for a certificate with the address of its Kubernetes node. After that, the pod
// starts without such a certificate, so that its replicas and its other listeners are available.
const certificateTimeout = 2 * time.Minute

func scheduledAt(pod *corev1.Pod) time.Time {
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionTrue {
			return c.LastTransitionTime.Time
		}
	}
	return pod.CreationTimestamp.Time
}

// skipWaitForForbiddenCertificates lets a pod start without waiting for its certificate if the CA's name constraints forbid
// one of the pod's hosts. Such a certificate would never be issued.
func (p *Plan) skipWaitForForbiddenCertificates(s *State) {
	for i := range p.Nodes {
		n := &p.Nodes[i]
		n.mayAwaitCertificate = n.mayAwaitCertificate &&
			!slices.ContainsFunc(n.resolvedEndpoints(s), func(e brokerconfig.Endpoint) bool { return p.Certificates.Forbids(e.Host) })
	}
}

func (n *Node) needsNodeAddress() bool {
	return n.configMap != nil && brokerconfig.HasNodePlaceholder(n.configMap.Data[brokerpod.KeyServerConfig])
}

// configMapWithNodeAddress returns the desired ConfigMap of a Kafka node. For a broker that advertises the address of its
// Kubernetes node, it adds the key brokerpod.KeyAdvertised, which lets the container start, when both of these are true:
//
//   - The address is known.
//   - The certificate covers the address, or the pod has stopped waiting for that certificate (see certificateTimeout).
//
// missing describes the address or certificate that the pod still lacks.
//
// The key never changes while the pod exists, so it always shows what the broker advertises, even after the kubelet has
// restarted the container.
func (n *Node) configMapWithNodeAddress(s *State) (_ *corev1.ConfigMap, missing string) {
	if !n.needsNodeAddress() {
		return n.configMap, ""
	}
	cm := n.configMap.DeepCopy()
	delete(cm.Data, brokerpod.KeyAdvertised)
	if !IsLive(s.Pods[n.Pod]) {
		return cm, ""
	}
	written := s.listenersInConfigMap(n.Pod)
	if written != "" {
		cm.Data[brokerpod.KeyAdvertised] = written
	}
	endpoints := n.resolvedEndpoints(s)
	if slices.ContainsFunc(endpoints, func(e brokerconfig.Endpoint) bool { return e.Host == "" }) {
		return cm, "the address of its Kubernetes node"
	}
	if missing = s.describeMissingCertificate(n.Pod, endpoints); written == "" && (missing == "" || !n.mayAwaitCertificate) {
		cm.Data[brokerpod.KeyAdvertised] = formatEndpoints(endpoints)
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
