package plan

import (
	"cmp"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// A change reaches a node only when the node is restarted. Until then, the node keeps its ConfigMap and its pod spec, even if
// the pod goes missing and is recreated. A change that keeps pods from starting therefore affects only one node.
//
// A node's "parts" are its ConfigMap, PVCs and pod. Its next parts are rendered from the current Kafka and pool. Its stored, or
// accepted, parts are those that it last ran with, and are kept in a ControllerRevision.

// composeNodes renders the configuration and the objects of each node.
func (p *Plan) composeNodes(s *State, observation observed.Cluster, refused map[string]string, opts Options) {
	emptied, listeners := s.emptiedDirs(), s.listenerNames()
	var controllers []nodepool.Node
	for _, m := range p.Nodes {
		if m.Controller {
			controllers = append(controllers, m.Node)
		}
	}
	files, kafkas := make([]brokerconfig.File, len(p.Nodes)), make([]*apiv1.Kafka, len(p.Nodes))
	for i := range p.Nodes {
		m := &p.Nodes[i]
		kafkas[i] = p.decideAddresses(s, m)
		m.config = brokerconfig.Render(brokerconfig.Input{
			Kafka: kafkas[i], Pool: m.pool, Node: m.Node, Controllers: controllers,
			Version: p.versions.desired, Cordoned: p.Cordoned[m.ID], EmptiedDirs: emptied[m.ID], ListenerNames: listeners,
			Encryption: p.encryption.stage, Advertised: m.advertised,
		})
		m.awaitsAddress = cmp.Or(m.awaitsAddress, s.missingCertificate(m.Pod, brokerconfig.Endpoints(m.config.Options)))
		files[i] = m.config
	}
	accepted := p.acceptedFiles(s, files, observation, refused)
	p.pendingOptions = pendingOptions(files, accepted, refused)
	rulesOf := p.metricsRules(s, opts.ExporterImage)
	for i := range p.Nodes {
		m := &p.Nodes[i]
		m.input = brokerpod.Input{
			Kafka: kafkas[i], Pool: m.pool, Node: m.Node, Version: p.versions.desired,
			ClusterID: s.Kafka.Status.ClusterID, ConfigurationHash: accepted[i].Hash(),
			AssignsUsers: opts.AssignsUsers, AllowPrivileged: opts.AllowPrivileged, Encryption: p.encryption.stage,
			NeedsNodeAddress: brokerconfig.HasNodePlaceholder(m.config.Options[brokerconfig.AdvertisedListeners]),
			MetricsRules:     rulesOf(m.Pod), ExporterImage: opts.ExporterImage,
		}
		p.chooseParts(s, m, accepted[i], observation)
		p.compareAddresses(s, m, accepted[i], observation)
	}
}

// chooseParts renders a node's next parts (its ConfigMap, PVCs and pod), and decides whether the node gets them now.
func (p *Plan) chooseParts(s *State, m *Node, file brokerconfig.File, observation observed.Cluster) {
	if pod := s.Pods[m.Pod]; pod != nil {
		m.mayAwaitCertificate = observation.At.Sub(scheduledAt(pod)) < certificateTime
	}
	m.Incomplete = m.awaitsAddress != ""
	if m.claims, m.Err = brokerpod.Claims(m.input); m.Err == nil {
		m.Next.Pod, m.Err = brokerpod.Pod(m.input)
	}
	if m.Err == nil {
		m.desired = brokerpod.Revision(m.Next.Pod)
	}
	m.returnedClaims = s.returnedClaims(m)
	if len(p.Problems) > 0 || m.Err != nil || m.Incomplete || s.changeEndangersDisks(m, observation) {
		m.Next.Pod = nil
		m.useParts(s, s.accepted(m.Pod))
		return
	}
	m.Next.Claims = m.claims
	m.Next.ConfigMap = brokerpod.ConfigMap(m.input, file.Content(), p.versions.metadata, s.rackFor(m))
	m.lacksCertificate = s.lacksCertificate(m, observation.At)
	if s.usesNext(m) {
		m.useNext()
	} else if parts := s.accepted(m.Pod); parts.Pod != nil {
		m.useParts(s, parts)
	} else {
		m.useNext()
	}
}

// changeEndangersDisks reports whether a node must not change because that would harm the data on its disks.
func (s *State) changeEndangersDisks(m *Node, observation observed.Cluster) bool {
	return len(s.terminatingClaims(s.Pods[m.Pod])) > 0 || len(s.volumesInUse(m, observation)) > 0 || len(m.returnedClaims) > 0
}

// usesNext reports whether a node gets its next parts now, rather than keeping its stored parts. That is the case for:
//
//   - A node whose pod already runs with the next parts.
//   - A new node, which has no stored parts.
//   - A node that the operator stopped for a change, which has both its old and its new parts stored. If the user has corrected
//     the change since then, the node gets the corrected parts.
//   - A controller that the operator never restarts because the cluster's metadata would be lost, once a user has deleted its
//     pod.
func (s *State) usesNext(m *Node) bool {
	if pod := s.Pods[m.Pod]; IsLive(pod) {
		return brokerpod.Revision(pod) == brokerpod.Revision(m.Next.Pod)
	}
	stored, next := s.revisionsOf(m.Pod), brokerpod.AcceptedName(m.Next.Pod)
	// The last condition covers an unreadable ControllerRevision that has the name under which the next parts would be stored.
	// A restart cannot store them then, so the node would come back with its old parts and be restarted forever.
	return m.losesMetadata || len(stored) != 1 || stored[0].Name == next || s.isUnreadable(next)
}

func (n *Node) useNext() {
	n.parts, n.configMap, n.claims, n.DesiredPod = n.Next, n.Next.ConfigMap, n.Next.Claims, n.Next.Pod
}

// useParts keeps or restores a node's objects as the given parts describe them. If the parts have no pod, no objects are
// created.
func (n *Node) useParts(s *State, parts brokerpod.Parts) {
	n.parts, n.DesiredPod, n.configMap = parts, parts.Pod, parts.ConfigMap
	if n.Controller && n.DesiredPod != nil {
		n.DesiredPod = brokerpod.WithMetadataWait(n.DesiredPod)
	}
	n.claims = n.acceptedClaims(s)
	if live := s.ConfigMaps[n.Pod]; live != nil && (IsLive(s.Pods[n.Pod]) || n.configMap == nil) {
		n.configMap = live // the live ConfigMap has the dynamic configs that changed after the parts were stored
	}
	if n.configMap != nil {
		n.configMap = brokerpod.WithRack(n.configMap, s.acceptedRack(n))
		if len(n.configMap.OwnerReferences) == 0 {
			n.configMap = brokerpod.Parts{ConfigMap: n.configMap}.OwnedBy(s.Kafka).ConfigMap
		}
	}
}

// fallbacks returns the alternatives for a node whose pod is missing and whose objects the API server refuses: first the
// node's earlier parts, and then its desired parts.
func (n *Node) fallbacks(s *State) []Node {
	var all []Node
	for _, r := range s.revisionsOf(n.Pod) {
		parts, err := brokerpod.ReadAccepted(r)
		if err != nil || parts.Pod.Name != n.Pod || n.Next.Pod != nil && r.Name == brokerpod.AcceptedName(n.Next.Pod) {
			continue
		}
		before := *n
		before.Next.Pod = nil
		before.useParts(s, parts.OwnedBy(s.Kafka))
		all = append(all, before)
	}
	if n.Next.Pod != nil && brokerpod.Revision(n.DesiredPod) != brokerpod.Revision(n.Next.Pod) {
		desired := *n
		desired.useNext()
		all = append(all, desired)
	}
	return all
}

// rackFor is the rack of a node's pod; nil if there is none, or if it is not known yet.
func (s *State) rackFor(m *Node) *string {
	pod := s.Pods[m.Pod]
	if brokerpod.RackKey(m.input) == "" || !IsLive(pod) || pod.Spec.NodeName == "" {
		return nil
	}
	if rack, ok := s.WrittenRack(m.Pod); ok {
		return &rack
	}
	if rack, ok := s.Racks[pod.Spec.NodeName]; ok {
		return &rack
	}
	return nil
}

// WrittenRack is the rack in the ConfigMap of a pod, and whether there is one.
func (s *State) WrittenRack(pod string) (string, bool) {
	cm := s.ConfigMaps[pod]
	if cm == nil {
		return "", false
	}
	rack, ok := cm.Data[brokerpod.KeyRack]
	return rack, ok
}

// acceptedRack returns the rack of a pod that runs with its stored parts. If the resources are invalid and no longer name a
// rack label, or if the label cannot be read, the rack of the node's last pod is the best guess.
func (s *State) acceptedRack(m *Node) *string {
	if brokerpod.RackKey(m.input) != "" && !s.RacksUnreadable {
		return s.rackFor(m)
	}
	if rack, ok := s.WrittenRack(m.Pod); ok {
		return &rack
	}
	return nil
}

// acceptedClaims returns the PVCs that a node has or had. They get the size that the pool asks for even while the node keeps
// its stored parts, because a full disk must be able to grow while another change is refused. PVCs of new volumes are included
// only if the node's next pod could be rendered.
func (n *Node) acceptedClaims(s *State) []*corev1.PersistentVolumeClaim {
	all := map[string]*corev1.PersistentVolumeClaim{}
	for _, c := range n.parts.Claims {
		all[c.Name] = c
	}
	for name, c := range s.Claims {
		if c.Labels[apiv1.LabelPodName] == n.Pod {
			all[name] = brokerpod.IdentifiedClaim(n.input, c)
		}
	}
	for _, c := range n.claims {
		if all[c.Name] != nil || n.Next.Pod != nil {
			all[c.Name] = c
		}
	}
	claims := make([]*corev1.PersistentVolumeClaim, 0, len(all))
	for _, name := range slices.Sorted(maps.Keys(all)) {
		claims = append(claims, all[name])
	}
	return claims
}

// Alternatives returns other sets of changes that create the node, best first, for use when the API server refuses its
// objects.
func (n *Node) Alternatives(s *State) [][]Change {
	unwritten := *s
	unwritten.ConfigMaps = nil // the node's ConfigMap may have been written since the state was read
	var all [][]Change
	for _, other := range n.fallbacks(s) {
		if changes, err := other.changes(&unwritten); err == nil {
			all = append(all, changes)
		}
	}
	return all
}
