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

// The address of a Kubernetes node or a load balancer can change while a broker runs, and Kafka reads its advertised listeners
// only at its start. The broker is therefore restarted for a new address, except in these cases:
//
//   - The address changed before Sluice was upgraded, and an upgrade of Sluice must not restart brokers. Earlier releases did
//     not write apiv1.AnnotationAddressTypes, so such a broker is recognized by a ConfigMap without that annotation. Sluice
//     adds the annotation when the pod is replaced, or once the broker reports that it advertises the right addresses.
//   - The new address has another type than the old address. For example, the Kubernetes node has lost its ExternalIP, and has
//     only an InternalIP left.
//   - The new address has not lasted for addressStableTime.
//   - The broker's certificate does not cover the new address yet.
//   - The pod is not ready. Its Kubernetes node may be down, and then the pod would not terminate.
//   - The pod has the cluster's metadata on an ephemeral volume, so a restart would lose the metadata.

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
	podUID     types.UID
	// causesRestart reports that the broker is going to be restarted to pick up the new address.
	causesRestart bool
	// since is when the difference was first seen. isRecent reports that this was less than addressStableTime ago. isDue
	// reports that addressStableTime has passed and that the certificate covers the new address.
	since           time.Time
	isRecent, isDue bool
}

// isDueFor reports whether it is time to restart a pod for the change. The pod must be ready, and must be the same pod in which
// the change was observed.
func (c addressChange) isDueFor(pod *corev1.Pod) bool {
	return c.isDue && podIsReady(pod) && pod.UID == c.podUID
}

// compareAddresses compares the addresses that a running broker advertises with the addresses that it should advertise, and
// sets n.addressChange and n.addressTypes. file is the configuration file that the broker would get with a restart.
//
// It uses three lists of endpoints, which differ only for node port listeners:
//
//   - configuredEndpoints are in the broker's configuration file, with a placeholder for the Kubernetes node's address.
//   - endpointsAtStart have the address that the Kubernetes node had when the pod started. Sluice wrote them to the ConfigMap.
//   - resolvedEndpoints have the address that the Kubernetes node has now.
func (p *Plan) compareAddresses(s *State, n *Node, file brokerconfig.File, observation observed.Cluster) {
	if !n.Broker || n.configMap == nil {
		return
	}
	pod, endpointsAtStart := s.Pods[n.Pod], s.endpointsInConfigMap(n.Pod)
	if !IsLive(pod) || n.needsNodeAddress() && endpointsAtStart == nil {
		n.addressTypes = p.addressTypes(s, n) // the broker has yet to start
		return
	}
	if cm := s.ConfigMaps[n.Pod]; cm != nil {
		n.addressTypes = cm.Annotations[apiv1.AnnotationAddressTypes]
	}
	running, desired := n.configuredEndpoints(), n.resolvedEndpoints(s)
	if n.needsNodeAddress() {
		running = endpointsAtStart
	}
	if hosts := p.changedLoadBalancers(n, pod, file); hosts != nil {
		// Count the pod as up to date, so that it is restarted only under the rules at the top of this file.
		n.targetRevision = brokerpod.Revision(pod)
		desired = withHosts(desired, hosts)
	}
	if difference := describeAddressDifference(running, desired); difference != "" {
		restarts := n.addressTypes != "" && !n.restartLosesMetadata && !s.hasLostAddressType(n)
		n.addressChange = addressChange{difference: difference, podUID: pod.UID, causesRestart: restarts}
		return
	}
	// Release 0.3.0 wrote a node's new address to the ConfigMap of a running broker, so the ConfigMap may be wrong about what
	// the broker advertises. Compare with the config that the broker itself reports, too.
	config, _ := observation.Configs[n.ID].Get()
	reported := config[brokerconfig.AdvertisedListeners].Value
	if reported == "" || brokerconfig.HasNodePlaceholder(reported) || !podIsReady(pod) {
		return
	}
	n.addressChange.difference = describeAddressDifference(parseEndpoints(reported), desired)
	if n.addressChange.difference == "" && !slices.ContainsFunc(desired, func(e brokerconfig.Endpoint) bool { return e.Host == "" }) {
		n.addressTypes = p.addressTypes(s, n)
	}
}

// changedLoadBalancers returns the new hosts of a broker's load balancers by listener port, if these hosts are the only
// difference between the running pod and the next pod. Otherwise it returns nil, because any other change restarts the
// broker anyway.
func (p *Plan) changedLoadBalancers(n *Node, pod *corev1.Pod, file brokerconfig.File) map[int64]string {
	if n.targetRevision == brokerpod.Revision(pod) {
		return nil
	}
	running, oldHosts, newHosts := n.configuredEndpoints(), map[int64]string{}, map[int64]string{}
	for _, l := range brokerconfig.Listeners(p.kafka) {
		override, _ := brokerconfig.ConfigurationOf(l).ForBroker(n.Node)
		oldHost, newHost := hostOfListener(running, l.Port), n.advertisedAddresses[l.Port].Host
		if l.Type == apiv1.ListenerLoadBalancer && override.AdvertisedHost == "" && oldHost != "" && newHost != "" && oldHost != newHost {
			oldHosts[l.Port], newHosts[l.Port] = oldHost, newHost
		}
	}
	if len(newHosts) == 0 {
		return nil
	}
	// Render the next pod with the old hosts. If the result equals the running pod, nothing but the hosts has changed.
	file.Configs = maps.Clone(file.Configs)
	file.Configs[brokerconfig.AdvertisedListeners] = formatEndpoints(withHosts(brokerconfig.Endpoints(file.Configs), oldHosts))
	in := n.input
	in.ConfigurationHash = file.Hash()
	if unchanged, err := brokerpod.Pod(in); err != nil || brokerpod.Revision(unchanged) != brokerpod.Revision(pod) {
		return nil
	}
	return newHosts
}

// withHosts replaces the hosts of endpoints in place. hosts has the new hosts by listener port.
func withHosts(endpoints []brokerconfig.Endpoint, hosts map[int64]string) []brokerconfig.Endpoint {
	for i, e := range endpoints {
		if host, ok := hosts[e.ListenerPort()]; ok {
			endpoints[i].Host = host
		}
	}
	return endpoints
}

// describeAddressDifference describes the hosts that differ. A host that is unknown on either side is skipped.
func describeAddressDifference(running, desired []brokerconfig.Endpoint) string {
	var all []string
	for _, e := range desired {
		if oldHost := hostOfListener(running, e.ListenerPort()); oldHost != "" && e.Host != "" && oldHost != e.Host {
			all = append(all, net.JoinHostPort(oldHost, e.Port)+" instead of "+net.JoinHostPort(e.Host, e.Port))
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

// addressTypes lists the types of the addresses that a broker would advertise after a restart, separated by spaces.
func (p *Plan) addressTypes(s *State, n *Node) string {
	var all []string
	if slices.ContainsFunc(brokerconfig.Listeners(p.kafka), func(l apiv1.KafkaListener) bool { return l.Type == apiv1.ListenerLoadBalancer }) {
		all = append(all, loadBalancerType)
	}
	for _, e := range n.configuredEndpoints() {
		if brokerconfig.HasNodePlaceholder(e.Host) {
			all = append(all, addressType(s.nodeAddress(n.Node, e.ListenerPort(), e.Host)))
		}
	}
	return strings.TrimSpace(strings.Join(slices.Compact(slices.Sorted(slices.Values(all))), " "))
}

// hasLostAddressType reports whether a broker's Kubernetes node has no address left of a type that the broker advertises.
func (s *State) hasLostAddressType(n *Node) bool {
	return slices.ContainsFunc(strings.Fields(n.addressTypes), func(used string) bool {
		return used != loadBalancerType &&
			!slices.ContainsFunc(s.nodeAddressesOf(n.Pod), func(a corev1.NodeAddress) bool { return addressType(a) == used })
	})
}

// withAddressTypesAnnotation returns the ConfigMap with an annotation that lists the types of the advertised addresses.
func (n *Node) withAddressTypesAnnotation(cm *corev1.ConfigMap) *corev1.ConfigMap {
	if n.addressTypes != "" {
		cm = cm.DeepCopy()
		metav1.SetMetaDataAnnotation(&cm.ObjectMeta, apiv1.AnnotationAddressTypes, n.addressTypes)
	}
	return cm
}

// updateAddressChangeTimers tracks how long each new address has lasted, and decides which restarts are due. earlier has the
// address changes that the previous reconciliation found, by pod name.
func (p *Plan) updateAddressChangeTimers(s *State, earlier map[string]addressChange, now time.Time) {
	for i := range p.Nodes {
		n := &p.Nodes[i]
		c := &n.addressChange
		if !c.causesRestart {
			continue
		}
		c.since = now
		if before := earlier[n.Pod]; before.difference == c.difference {
			c.since = before.since
		}
		c.isRecent = now.Sub(c.since) < addressStableTime
		_, missingAddressOrCertificate := n.configMapWithNodeAddress(s)
		c.isDue = !c.isRecent && missingAddressOrCertificate == ""
	}
}

// addressChanges returns the address changes for which brokers are going to be restarted, by pod name.
func (p *Plan) addressChanges() map[string]addressChange {
	all := map[string]addressChange{}
	for _, n := range p.Nodes {
		if n.addressChange.causesRestart {
			all[n.Pod] = n.addressChange
		}
	}
	return all
}

// describeOutdatedAddresses names the brokers that advertise a wrong address, and says what happens next.
func (p *Plan) describeOutdatedAddresses(s *State) string {
	var automatic, manual, pods, ephemeral, wrongFamily []string
	for _, n := range p.Nodes {
		switch text := fmt.Sprintf("broker %d %s", n.ID, n.addressChange.difference); {
		case n.addressChange.difference == "":
			wrongFamily = append(wrongFamily, s.describeWrongFamilyAddresses(n)...)
		case n.addressChange.causesRestart:
			automatic = append(automatic, text)
		case n.restartLosesMetadata:
			ephemeral = append(ephemeral, text)
		default:
			manual, pods = append(manual, text), append(pods, n.Pod)
		}
	}
	var messages []string
	add := func(brokers []string, next string) {
		if len(brokers) > 0 {
			messages = append(messages, words.List(brokers, words.DefaultListLimit)+": "+next)
		}
	}
	add(automatic, "Sluice restarts a broker when its new address has lasted for two minutes and its pod is ready")
	add(ephemeral, "Sluice does not restart it, because the cluster's metadata would be lost with its pod")
	add(wrongFamily, "give the Kubernetes node an address of that family, or set advertisedHostTemplate")
	add(manual, "Sluice does not restart a broker if the address changed before Sluice was upgraded, or if the broker's Kubernetes node "+
		"has no address of the same type left, such as an ExternalIP. "+
		"For a safe restart with the new address, run: "+words.Kubectl("annotate", "pod", pods, s.Kafka.Namespace, apiv1.AnnotationManualRollingUpdate+"=true"))
	return strings.Join(messages, "; ")
}

// describeWrongFamilyAddresses describes the addresses that a broker advertises in the wrong IP family, because its Kubernetes
// node has no address in the family of the node port.
func (s *State) describeWrongFamilyAddresses(n Node) (all []string) {
	if !n.needsNodeAddress() {
		return nil
	}
	for _, e := range n.configuredEndpoints() {
		host, families := s.resolveHost(n.Node, e.ListenerPort(), e.Host), s.ipFamilies(n.Node, e.ListenerPort())
		if brokerconfig.HasNodePlaceholder(e.Host) && !brokerconfig.MatchesIPFamilies(host, families) {
			all = append(all, fmt.Sprintf("broker %d advertises %s, but its node port is served only over %s",
				n.ID, net.JoinHostPort(host, e.Port), families[0]))
		}
	}
	return all
}

// describeSharedAddresses names the addresses that several brokers advertise. KRaft accepts duplicate addresses, but clients then
// reach only one of the brokers.
func (p *Plan) describeSharedAddresses(s *State) string {
	brokers := map[string][]int32{}
	for _, n := range p.Nodes {
		for port, a := range n.advertisedAddresses {
			a.Host = strings.ToLower(s.resolveHost(n.Node, port, a.Host))
			if address := brokerconfig.HostPort(a); a.Host != "" && !slices.Contains(brokers[address], n.ID) {
				brokers[address] = append(brokers[address], n.ID)
			}
		}
	}
	var shared []string
	for _, address := range slices.Sorted(maps.Keys(brokers)) {
		if ids := brokers[address]; len(ids) > 1 {
			shared = append(shared, words.Brokers(ids, words.DefaultListLimit)+" advertise "+address)
		}
	}
	if len(shared) == 0 {
		return ""
	}
	return words.List(shared, words.DefaultListLimit) + ", where clients can reach only one broker: give each broker's load balancer its own address, " +
		"use a listener of type nodeport without advertised ports, or make advertisedHostTemplate or advertisedPortTemplate depend on {nodeId}"
}
