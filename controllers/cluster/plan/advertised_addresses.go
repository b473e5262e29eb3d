package plan

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// The address of a Kubernetes node or a load balancer can change while a broker runs, and Kafka reads its advertised
// listeners only at its start. The broker is restarted for a new address, except in these cases:
//
//   - The address changed under an earlier release of Sluice, and upgrading Sluice must not restart brokers. Such a broker's
//     ConfigMap lacks apiv1.AnnotationAddressTypes. The ConfigMap gets that annotation with a new pod, or once the broker
//     reports that it advertises the right addresses.
//   - There is no new address of the same type. That includes a Kubernetes node that has lost its ExternalIP, say, and has only
//     an InternalIP left.
//   - The new address has not lasted for addressStableTime.
//   - The broker's certificate does not have the new address yet.
//   - The pod is not ready. Its machine may be down, and then the pod would not terminate.
//   - The cluster's metadata would be lost with the pod.

// Reasons of the warnings about advertised addresses.
const (
	ReasonAddressOutdated = "AddressOutdated"
	ReasonAddressShared   = "AddressShared"
)

// addressStableTime is how long a new address must last before a broker is restarted for it. The wait starts over when the
// operator restarts.
const addressStableTime = 2 * time.Minute

// addressChange is a difference between the addresses that a running broker advertises and the addresses at which it can now
// be reached.
type addressChange struct {
	// difference is a text such as "advertises a:9094 instead of b:9094". It is empty if the addresses are the same.
	difference string
	pod        types.UID
	// restarts reports that the broker is going to be restarted to pick up the new address.
	restarts bool
	// since is when the difference was first seen. isRecent reports that this was less than addressStableTime ago. isDue
	// reports that addressStableTime has passed and that the certificate covers the new address.
	since           time.Time
	isRecent, isDue bool
}

func (c addressChange) isDueFor(pod *corev1.Pod) bool {
	return c.isDue && podIsReady(pod) && pod.UID == c.pod
}

// compareAddresses compares the addresses that a running broker advertises with the addresses that it should advertise, and
// sets m.addressChange and m.addressTypes. file is the configuration file that the broker would get with a restart.
func (p *Plan) compareAddresses(s *State, m *Node, file brokerconfig.File, observation observed.Cluster) {
	if !m.Broker || m.configMap == nil {
		return
	}
	pod, written := s.Pods[m.Pod], s.writtenEndpoints(m.Pod)
	if !IsLive(pod) || m.needsNodeAddress() && written == nil {
		m.addressTypes = p.addressTypes(s, m) // the broker has yet to start
		return
	}
	if cm := s.ConfigMaps[m.Pod]; cm != nil {
		m.addressTypes = cm.Annotations[apiv1.AnnotationAddressTypes]
	}
	running, desired := m.configuredEndpoints(), m.resolvedEndpoints(s)
	if m.needsNodeAddress() {
		running = written
	}
	if hosts := p.changedLoadBalancers(m, pod, file); hosts != nil {
		m.desired = brokerpod.Revision(pod) // count the pod as up to date, so that the rules at the top of this file decide
		desired = withHosts(desired, hosts)
	}
	if difference := addressDifference(running, desired); difference != "" {
		restarts := m.addressTypes != "" && !m.losesMetadata && !s.lostAddressType(m)
		m.addressChange = addressChange{difference: difference, pod: pod.UID, restarts: restarts}
		return
	}
	// Release 0.3.0 wrote a node's new address to the ConfigMap of a running broker, so the ConfigMap may be wrong about what
	// the broker advertises. Compare with the config that the broker itself reports, too.
	config, _ := observation.Configs[m.ID].Get()
	reported := config[brokerconfig.AdvertisedListeners].Value
	if reported == "" || brokerconfig.HasNodePlaceholder(reported) || !podIsReady(pod) {
		return
	}
	m.addressChange.difference = addressDifference(parseEndpoints(reported), desired)
	if m.addressChange.difference == "" && !slices.ContainsFunc(desired, func(e brokerconfig.Endpoint) bool { return e.Host == "" }) {
		m.addressTypes = p.addressTypes(s, m)
	}
}

// changedLoadBalancers returns the new hosts of a broker's load balancers by listener port, if these hosts are the only
// difference between the running pod and the next pod. Otherwise it returns nil, because any other change restarts the
// broker anyway.
func (p *Plan) changedLoadBalancers(m *Node, pod *corev1.Pod, file brokerconfig.File) map[int64]string {
	if m.desired == brokerpod.Revision(pod) {
		return nil
	}
	running, before, now := m.configuredEndpoints(), map[int64]string{}, map[int64]string{}
	for _, l := range brokerconfig.Listeners(p.kafka) {
		own, _ := brokerconfig.ConfigurationOf(l).Of(m.Node)
		was, is := hostOn(running, l.Port), m.advertised[l.Port].Host
		if l.Type == apiv1.ListenerLoadBalancer && own.AdvertisedHost == "" && was != "" && is != "" && was != is {
			before[l.Port], now[l.Port] = was, is
		}
	}
	if len(now) == 0 {
		return nil
	}
	file.Options = maps.Clone(file.Options)
	file.Options[brokerconfig.AdvertisedListeners] = formatEndpoints(withHosts(brokerconfig.Endpoints(file.Options), before))
	in := m.input
	in.ConfigurationHash = file.Hash()
	if unchanged, err := brokerpod.Pod(in); err != nil || brokerpod.Revision(unchanged) != brokerpod.Revision(pod) {
		return nil
	}
	return now
}

// withHosts replaces the hosts of endpoints, by the port of the listener.
func withHosts(endpoints []brokerconfig.Endpoint, hosts map[int64]string) []brokerconfig.Endpoint {
	for i, e := range endpoints {
		if host, ok := hosts[e.ListenerPort()]; ok {
			endpoints[i].Host = host
		}
	}
	return endpoints
}

// addressDifference describes the hosts that differ. A missing host is no difference.
func addressDifference(running, desired []brokerconfig.Endpoint) string {
	var all []string
	for _, e := range desired {
		if was := hostOn(running, e.ListenerPort()); was != "" && e.Host != "" && was != e.Host {
			all = append(all, net.JoinHostPort(was, e.Port)+" instead of "+net.JoinHostPort(e.Host, e.Port))
		}
	}
	if len(all) == 0 {
		return ""
	}
	return "advertises " + strings.Join(all, " and ")
}

// loadBalancerType is the type of a load balancer's address in apiv1.AnnotationAddressTypes.
const loadBalancerType = "LoadBalancer"

// addressType returns the type of a Kubernetes node's address as apiv1.AnnotationAddressTypes lists it, such as
// ExternalIP/IPv4.
func addressType(a corev1.NodeAddress) string {
	return strings.TrimSuffix(string(a.Type)+"/"+string(brokerconfig.FamilyOf(a.Address)), "/")
}

// addressTypes lists the types of the addresses that a broker would get now.
func (p *Plan) addressTypes(s *State, m *Node) string {
	var all []string
	if slices.ContainsFunc(brokerconfig.Listeners(p.kafka), func(l apiv1.KafkaListener) bool { return l.Type == apiv1.ListenerLoadBalancer }) {
		all = append(all, loadBalancerType)
	}
	for _, e := range m.configuredEndpoints() {
		if brokerconfig.HasNodePlaceholder(e.Host) {
			all = append(all, addressType(s.nodeAddress(m.Node, e.ListenerPort(), e.Host)))
		}
	}
	return strings.TrimSpace(strings.Join(slices.Compact(slices.Sorted(slices.Values(all))), " "))
}

// lostAddressType reports whether a broker's Kubernetes node has no address left of a type that the broker advertises.
func (s *State) lostAddressType(m *Node) bool {
	return slices.ContainsFunc(strings.Fields(m.addressTypes), func(used string) bool {
		return used != loadBalancerType && !slices.ContainsFunc(s.nodeAddressesOf(m.Pod), func(a corev1.NodeAddress) bool { return addressType(a) == used })
	})
}

// withAddressTypes returns the ConfigMap with the annotation that records the types of the broker's advertised addresses.
func (n *Node) withAddressTypes(cm *corev1.ConfigMap) *corev1.ConfigMap {
	if n.addressTypes != "" {
		cm = cm.DeepCopy()
		metav1.SetMetaDataAnnotation(&cm.ObjectMeta, apiv1.AnnotationAddressTypes, n.addressTypes)
	}
	return cm
}

// timeAddressChanges decides which restarts for a new address are due. earlier has the address changes of the previous plan,
// by pod name.
func (p *Plan) timeAddressChanges(s *State, earlier map[string]addressChange, now time.Time) {
	for i := range p.Nodes {
		m := &p.Nodes[i]
		c := &m.addressChange
		if !c.restarts {
			continue
		}
		c.since = now
		if before := earlier[m.Pod]; before.difference == c.difference {
			c.since = before.since
		}
		c.isRecent = now.Sub(c.since) < addressStableTime
		_, missing := m.withNodeAddress(s)
		c.isDue = !c.isRecent && missing == ""
	}
}

// addressChanges returns the address changes for which brokers are going to be restarted, by pod name.
func (p *Plan) addressChanges() map[string]addressChange {
	all := map[string]addressChange{}
	for _, m := range p.Nodes {
		if m.addressChange.restarts {
			all[m.Pod] = m.addressChange
		}
	}
	return all
}

// outdatedAddresses names the brokers that advertise a wrong address, and says what happens next.
func (p *Plan) outdatedAddresses(s *State) string {
	var automatic, manual, pods, ephemeral, unserved []string
	for _, m := range p.Nodes {
		switch text := fmt.Sprintf("broker %d %s", m.ID, m.addressChange.difference); {
		case m.addressChange.difference == "":
			unserved = append(unserved, s.unservedAddresses(m)...)
		case m.addressChange.restarts:
			automatic = append(automatic, text)
		case m.losesMetadata:
			ephemeral = append(ephemeral, text)
		default:
			manual, pods = append(manual, text), append(pods, m.Pod)
		}
	}
	var messages []string
	add := func(brokers []string, next string) {
		if len(brokers) > 0 {
			messages = append(messages, words.List(brokers, words.Few)+": "+next)
		}
	}
	add(automatic, "Sluice restarts a broker when its new address has lasted for two minutes and its pod is ready")
	add(ephemeral, "Sluice does not restart it, because the cluster's metadata would be lost with its pod")
	add(unserved, "give the Kubernetes node an address of that family, or set advertisedHostTemplate")
	add(manual, "Sluice restarts no broker for a difference from before its own upgrade, or for an address that a Kubernetes node has lost. "+
		"For a safe restart with the new address, run: "+words.Kubectl("annotate", "pod", pods, s.Kafka.Namespace, apiv1.AnnotationManualRollingUpdate+"=true"))
	return strings.Join(messages, "; ")
}

// unservedAddresses describes the addresses that a broker advertises in the wrong IP family, because its Kubernetes node has
// no address in the family of the node port.
func (s *State) unservedAddresses(m Node) (all []string) {
	if !m.needsNodeAddress() {
		return nil
	}
	for _, e := range m.configuredEndpoints() {
		host, families := s.resolveHost(m.Node, e.ListenerPort(), e.Host), s.ipFamilies(m.Node, e.ListenerPort())
		if brokerconfig.HasNodePlaceholder(e.Host) && !brokerconfig.IsServed(host, families) {
			all = append(all, fmt.Sprintf("broker %d advertises %s, but its node port is served only over %s", m.ID, net.JoinHostPort(host, e.Port), families[0]))
		}
	}
	return all
}

// sharedAddresses names the addresses that several brokers advertise. KRaft accepts duplicate addresses, but clients then
// reach only one of the brokers.
func (p *Plan) sharedAddresses(s *State) string {
	brokers := map[string][]int32{}
	for _, m := range p.Nodes {
		for port, a := range m.advertised {
			a.Host = strings.ToLower(s.resolveHost(m.Node, port, a.Host))
			if address := brokerconfig.HostPort(a); a.Host != "" && !slices.Contains(brokers[address], m.ID) {
				brokers[address] = append(brokers[address], m.ID)
			}
		}
	}
	var shared []string
	for _, address := range slices.Sorted(maps.Keys(brokers)) {
		if ids := brokers[address]; len(ids) > 1 {
			shared = append(shared, words.Brokers(ids, words.Few)+" advertise "+address)
		}
	}
	if len(shared) == 0 {
		return ""
	}
	return words.List(shared, words.Few) + ", where clients can reach only one broker: give each broker's load balancer its own address, " +
		"use a listener of type nodeport without advertised ports, or make advertisedHostTemplate or advertisedPortTemplate depend on {nodeId}"
}
