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

// This file renders the "parts" of each Kafka node: its ConfigMap, PVCs and pod. A node has two sets of parts:
//
//   - Its next parts are rendered from the current Kafka and pool resources.
//   - Its stored parts are the parts that it last ran with. They are kept in a ControllerRevision.
//
// A node gets its next parts only when the operator restarts it. Until then it keeps its stored parts, even if its pod goes
// missing and is recreated. A change that keeps pods from starting therefore affects only one node.

// renderNodes renders the configuration and the objects of each node.
func (p *Plan) renderNodes(s *State, observation observed.Cluster, refusedConfigs map[string]string, opts Options) {
	emptied, listeners := s.logDirsBeingEmptied(), s.listenerNames()
	var controllers []nodepool.Node
	for _, n := range p.Nodes {
		if n.Controller {
			controllers = append(controllers, n.Node)
		}
	}
	files, kafkas := make([]brokerconfig.File, len(p.Nodes)), make([]*apiv1.Kafka, len(p.Nodes))
	for i := range p.Nodes {
		n := &p.Nodes[i]
		// Each node is rendered from its own Kafka: p.kafka, or a copy without the listeners on which the node can get no address.
		kafkas[i] = p.decideAddresses(s, n)
		n.config = brokerconfig.Render(brokerconfig.Input{
			Kafka: kafkas[i], Pool: n.pool, Node: n.Node, Controllers: controllers,
			Version: p.versions.desired, Cordoned: p.Cordoned[n.ID], DirsToEmpty: emptied[n.ID], ListenerNames: listeners,
			Encryption: p.encryption.stage, Advertised: n.advertisedAddresses,
		})
		n.podWaitsFor = cmp.Or(n.podWaitsFor, s.describeMissingCertificate(n.Pod, brokerconfig.Endpoints(n.config.Configs)))
		files[i] = n.config
	}
	// In the files that nodes start with, a changed dynamic config keeps its old value until the running brokers have the new value.
	startupFiles := p.startupFiles(s, files, observation, refusedConfigs)
	p.pendingConfigs = pendingConfigs(files, startupFiles, refusedConfigs)
	rulesOf := p.metricsRules(s, opts.ExporterImage)
	for i := range p.Nodes {
		n := &p.Nodes[i]
		// opts.AssignsUsers means that the platform, such as OpenShift, chooses the Unix user IDs of pods.
		n.input = brokerpod.Input{
			Kafka: kafkas[i], Pool: n.pool, Node: n.Node, Version: p.versions.desired,
			ClusterID: s.Kafka.Status.ClusterID, ConfigurationHash: startupFiles[i].Hash(),
			PlatformAssignsUIDs: opts.AssignsUsers, AllowPrivileged: opts.AllowPrivileged, Encryption: p.encryption.stage,
			NeedsNodeAddress: brokerconfig.HasNodePlaceholder(n.config.Configs[brokerconfig.AdvertisedListeners]),
			MetricsRules:     rulesOf(n.Pod), ExporterImage: opts.ExporterImage,
		}
		p.chooseParts(s, n, startupFiles[i], observation)
		p.compareAddresses(s, n, startupFiles[i], observation)
	}
}

// chooseParts renders a node's next parts, and decides whether the node gets them now.
func (p *Plan) chooseParts(s *State, n *Node, file brokerconfig.File, observation observed.Cluster) {
	if pod := s.Pods[n.Pod]; pod != nil {
		// A scheduled pod waits only this long for a certificate with the address of its Kubernetes node.
		n.mayAwaitCertificate = observation.At.Sub(scheduledAt(pod)) < certificateTimeout
	}
	// Incomplete means that the next pod cannot be created yet, in this case because it lacks an address or a certificate.
	n.Incomplete = n.podWaitsFor != ""
	if n.pvcs, n.Err = brokerpod.Claims(n.input); n.Err == nil {
		n.Next.Pod, n.Err = brokerpod.Pod(n.input)
	}
	if n.Err == nil {
		n.targetRevision = brokerpod.Revision(n.Next.Pod)
	}
	n.pvcsOfVolumesAddedBack = s.pvcsOfVolumesAddedBack(n)
	if len(p.Problems) > 0 || n.Err != nil || n.Incomplete || s.changeEndangersDisks(n, observation) {
		n.Next.Pod = nil
		// The node keeps its stored parts, with this Kafka set as their owner.
		n.useParts(s, s.lastPartsWithOwnerSet(n.Pod))
		return
	}
	n.Next.Claims = n.pvcs
	n.Next.ConfigMap = brokerpod.ConfigMap(n.input, file.Content(), p.versions.metadata, s.rackFor(n))
	n.lacksCertificate = s.lacksCertificate(n, observation.At)
	if s.shouldUseNextParts(n) {
		n.useNextParts()
	} else if parts := s.lastPartsWithOwnerSet(n.Pod); parts.Pod != nil {
		n.useParts(s, parts)
	} else {
		n.useNextParts()
	}
}

// changeEndangersDisks reports whether a node must not change because that would harm the data on its disks.
func (s *State) changeEndangersDisks(n *Node, observation observed.Cluster) bool {
	return len(s.terminatingPVCs(s.Pods[n.Pod])) > 0 || len(s.removedVolumesWithReplicas(n, observation)) > 0 || len(n.pvcsOfVolumesAddedBack) > 0
}

// shouldUseNextParts reports whether a node gets its next parts now, rather than keeping its stored parts. That is the case
// for:
//
//   - A node whose pod already runs with the next parts.
//   - A new node, which has no stored parts.
//   - A node that the operator stopped for a change. Such a node has two ControllerRevisions: one with the parts that it last
//     ran with, and one with its next parts as they were when it was stopped. If the user has corrected the change since then,
//     the node gets the corrected parts.
//   - A controller with the cluster's metadata on an ephemeral volume, once a user has deleted its pod. The operator never
//     restarts such a controller itself.
func (s *State) shouldUseNextParts(n *Node) bool {
	if pod := s.Pods[n.Pod]; IsLive(pod) {
		return brokerpod.Revision(pod) == brokerpod.Revision(n.Next.Pod)
	}
	stored, next := s.controllerRevisionsOf(n.Pod), brokerpod.ControllerRevisionName(n.Next.Pod)
	// The last condition is for an unreadable ControllerRevision that occupies the name for the next parts. A restart cannot
	// store the next parts then, so without this condition the node would come back with its old parts and be restarted
	// forever.
	return n.restartLosesMetadata || len(stored) != 1 || stored[0].Name == next || s.isRevisionUnreadable(next)
}

func (n *Node) useNextParts() {
	n.parts, n.configMap, n.pvcs, n.DesiredPod = n.Next, n.Next.ConfigMap, n.Next.Claims, n.Next.Pod
}

// useParts makes the given parts the node's desired objects. If the parts have no pod, no objects are created.
func (n *Node) useParts(s *State, parts brokerpod.Parts) {
	n.parts, n.DesiredPod, n.configMap = parts, parts.Pod, parts.ConfigMap
	if n.Controller && n.DesiredPod != nil {
		n.DesiredPod = brokerpod.WithMetadataLogInitContainer(n.DesiredPod)
	}
	n.pvcs = n.pvcsWithStoredParts(s)
	if live := s.ConfigMaps[n.Pod]; live != nil && (IsLive(s.Pods[n.Pod]) || n.configMap == nil) {
		n.configMap = live // the live ConfigMap has the dynamic configs that changed after the parts were stored
	}
	if n.configMap != nil {
		n.configMap = brokerpod.WithRack(n.configMap, s.rackWithStoredParts(n))
		if len(n.configMap.OwnerReferences) == 0 {
			n.configMap = brokerpod.Parts{ConfigMap: n.configMap}.OwnedBy(s.Kafka).ConfigMap
		}
	}
}

// fallbacks returns copies of the node with other parts, to try if its pod is missing and the API server refuses its objects.
// The copies with stored parts come first, and then the copy with the next parts.
func (n *Node) fallbacks(s *State) []Node {
	var all []Node
	for _, r := range s.controllerRevisionsOf(n.Pod) {
		parts, err := brokerpod.DecodeControllerRevision(r)
		if err != nil || parts.Pod.Name != n.Pod || n.Next.Pod != nil && r.Name == brokerpod.ControllerRevisionName(n.Next.Pod) {
			continue
		}
		before := *n
		before.Next.Pod = nil
		before.useParts(s, parts.OwnedBy(s.Kafka))
		all = append(all, before)
	}
	if n.Next.Pod != nil && brokerpod.Revision(n.DesiredPod) != brokerpod.Revision(n.Next.Pod) {
		desired := *n
		desired.useNextParts()
		all = append(all, desired)
	}
	return all
}

// rackFor returns the rack of a node's pod: the rack that is already in its ConfigMap, or else the rack of its Kubernetes node.
// It returns nil if the cluster uses no racks, or if the rack is not known yet.
func (s *State) rackFor(n *Node) *string {
	pod := s.Pods[n.Pod]
	if brokerpod.RackKey(n.input) == "" || !IsLive(pod) || pod.Spec.NodeName == "" {
		return nil
	}
	if rack, ok := s.WrittenRack(n.Pod); ok {
		return &rack
	}
	if rack, ok := s.Racks[pod.Spec.NodeName]; ok {
		return &rack
	}
	return nil
}

// WrittenRack returns the rack in the ConfigMap of a pod, and whether the ConfigMap has a rack.
func (s *State) WrittenRack(pod string) (string, bool) {
	cm := s.ConfigMaps[pod]
	if cm == nil {
		return "", false
	}
	rack, ok := cm.Data[brokerpod.KeyRack]
	return rack, ok
}

// rackWithStoredParts returns the rack of a node that keeps its stored parts. The stored parts may need a rack although the
// current resources name no rack label, or although the label cannot be read. The rack of the node's last pod is then the best
// guess.
func (s *State) rackWithStoredParts(n *Node) *string {
	if brokerpod.RackKey(n.input) != "" && !s.RacksUnreadable {
		return s.rackFor(n)
	}
	if rack, ok := s.WrittenRack(n.Pod); ok {
		return &rack
	}
	return nil
}

// pvcsWithStoredParts returns the desired PVCs of a node that keeps its stored parts: the PVCs that the node has or had. They
// still get the size that the pool asks for, because a full disk must be able to grow while another change is refused. PVCs of
// new volumes are included only if the node's next pod could be rendered.
func (n *Node) pvcsWithStoredParts(s *State) []*corev1.PersistentVolumeClaim {
	all := map[string]*corev1.PersistentVolumeClaim{}
	for _, c := range n.parts.Claims {
		all[c.Name] = c
	}
	for name, c := range s.Claims {
		if c.Labels[apiv1.LabelPodName] == n.Pod {
			all[name] = brokerpod.PVCWithRolesAndClusterID(n.input, c)
		}
	}
	for _, c := range n.pvcs {
		if all[c.Name] != nil || n.Next.Pod != nil {
			all[c.Name] = c
		}
	}
	pvcs := make([]*corev1.PersistentVolumeClaim, 0, len(all))
	for _, name := range slices.Sorted(maps.Keys(all)) {
		pvcs = append(pvcs, all[name])
	}
	return pvcs
}

// Alternatives returns other sets of changes that create the node, best first, for use when the API server refuses its
// objects.
func (n *Node) Alternatives(s *State) [][]Change {
	withoutConfigMaps := *s
	withoutConfigMaps.ConfigMaps = nil // the node's ConfigMap may have been written since the state was read
	var all [][]Change
	for _, fallback := range n.fallbacks(s) {
		if changes, err := fallback.changes(&withoutConfigMaps); err == nil {
			all = append(all, changes)
		}
	}
	return all
}
