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

// A change reaches a node with its restart. Until then it keeps its ConfigMap and its pod, even if the
// pod goes missing and is created again. So a change with which no pod starts affects one node only.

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

// chooseParts renders the next parts of a node, and decides whether it gets them now.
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
	if len(p.Problems) > 0 || m.Err != nil || m.Incomplete || s.holdsDisks(m, observation) {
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

// holdsDisks reports whether a node must not change because that would harm the data on its disks.
func (s *State) holdsDisks(m *Node, observation observed.Cluster) bool {
	return len(s.terminatingClaims(s.Pods[m.Pod])) > 0 || len(s.volumesInUse(m, observation)) > 0 || len(m.returnedClaims) > 0
}

// usesNext reports whether a node gets its next parts now: a node that has them already, a new node, and
// one that was stopped for a change, of which both the old and the new parts are stored. If the change
// was corrected since then, the node gets the corrected one. A node that is never restarted gets them
// when a user deletes its pod.
func (s *State) usesNext(m *Node) bool {
	if pod := s.Pods[m.Pod]; IsLive(pod) {
		return brokerpod.Revision(pod) == brokerpod.Revision(m.Next.Pod)
	}
	stored, next := s.revisionsOf(m.Pod), brokerpod.AcceptedName(m.Next.Pod)
	// A restart cannot store the next parts if their name is taken, and would be repeated forever.
	return m.losesMetadata || len(stored) != 1 || stored[0].Name == next || s.isUnreadable(next)
}

func (n *Node) useNext() {
	n.parts, n.configMap, n.claims, n.DesiredPod = n.Next, n.Next.ConfigMap, n.Next.Claims, n.Next.Pod
}

// useParts keeps a node's objects as they were, or restores them. Without a pod in the parts, none are
// created.
func (n *Node) useParts(s *State, parts brokerpod.Parts) {
	n.parts, n.DesiredPod, n.configMap = parts, parts.Pod, parts.ConfigMap
	if n.Controller && n.DesiredPod != nil {
		n.DesiredPod = brokerpod.WithMetadataWait(n.DesiredPod)
	}
	n.claims = n.acceptedClaims(s)
	if live := s.ConfigMaps[n.Pod]; live != nil && (IsLive(s.Pods[n.Pod]) || n.configMap == nil) {
		n.configMap = live // it has the options that were changed at run time since then
	}
	if n.configMap != nil {
		n.configMap = brokerpod.WithRack(n.configMap, s.acceptedRack(n))
		if len(n.configMap.OwnerReferences) == 0 {
			n.configMap = brokerpod.Parts{ConfigMap: n.configMap}.OwnedBy(s.Kafka).ConfigMap
		}
	}
}

// fallbacks are alternatives for a node whose pod is missing and whose objects are refused: the earlier
// parts or, if these are refused too, the desired ones.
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

// acceptedRack is the rack of a node's pod. If the invalid resources no longer name a label for it, or
// the label cannot be read, that of the node's last pod is the best guess.
func (s *State) acceptedRack(m *Node) *string {
	if brokerpod.RackKey(m.input) != "" && !s.RacksUnreadable {
		return s.rackFor(m)
	}
	if rack, ok := s.WrittenRack(m.Pod); ok {
		return &rack
	}
	return nil
}

// acceptedClaims are the claims that a node has or had. They are still resized, because a full disk has to
// grow even if something else is refused. New claims are created only for the next pod.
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

// Alternatives are the changes to create a node in other ways if its objects are refused, best first.
func (n *Node) Alternatives(s *State) [][]Change {
	unwritten := *s
	unwritten.ConfigMaps = nil // the node's may have been written since
	var all [][]Change
	for _, other := range n.fallbacks(s) {
		if changes, err := other.changes(&unwritten); err == nil {
			all = append(all, changes)
		}
	}
	return all
}
