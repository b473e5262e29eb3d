package plan

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
)

// Verb is what is done to an object.
type Verb string

const (
	// Create creates an object that is not changed afterwards.
	Create Verb = "create"
	// Apply uses server-side apply to create an object, or to change the fields that the operator owns.
	Apply Verb = "apply"
	// Patch changes some fields of an existing object, such as a PVC.
	Patch Verb = "patch"
	// Remove deletes the observed object, but not a later object with the same name.
	Remove Verb = "delete"
)

// Change is a change to one Kubernetes object.
type Change struct {
	Verb Verb
	// Object is the object in its desired state, or the object to delete.
	Object client.Object
	// Live is the observed object; nil if the cluster has none.
	Live client.Object
	// Reason says why the change is made, for the log.
	Reason string
	// WasMounted is set when a PVC is created again: the node has already run with a PVC of the same name.
	WasMounted bool
}

// Changes are the changes to Kubernetes objects that a plan needs.
type Changes struct {
	// Cluster has the changes to the internal Services and the NetworkPolicy. pdb has the changes to the PDB, which is
	// written after the pods.
	Cluster, pdb []Change
	// External has the changes to the Services of external listeners. They do not depend on each other.
	External []Change
	// Certificates has the changes to issuers, certificates and trusted CAs.
	Certificates []Change
	// Kept is a list of patches for the PVCs that are retained after their nodes or volumes are removed. The patches protect
	// these PVCs from deletion, and record which volumes were removed.
	Kept []Change
	// Nodes has the changes to each node's objects, in the order in which they must be made. The key is the index in
	// Plan.Nodes.
	Nodes map[int][]Change
}

// Any reports whether there are any changes.
func (c Changes) Any() bool {
	return len(c.Cluster)+len(c.External)+len(c.Certificates)+len(c.pdb)+len(c.Kept)+len(c.Nodes) > 0
}

// Changes returns the changes that turn the observed Kubernetes objects into the desired objects.
func (p *Plan) Changes(s *State) (Changes, error) {
	out := Changes{Nodes: map[int][]Change{}}
	// While the Kafka or a pool is invalid, the Services, the NetworkPolicy and the PVCs of removed nodes stay as they are.
	if len(p.Problems) == 0 {
		if err := p.clusterChanges(s, &out); err != nil {
			return out, err
		}
		// Collect the patches for the retained PVCs.
		out.Kept = append(p.retainPVCsOfRemovedNodes(s), p.annotateRemovedVolumes(s)...)
		out.Kept = append(out.Kept, p.protectUnusedPVCs(s, out.Kept)...)
	}
	// Certificates are updated even while the resources are invalid, because missing pods cannot be recreated without them.
	var err error
	if out.Certificates, err = p.certificateChanges(s); err != nil {
		return out, err
	}
	for i := range p.Nodes {
		changes, err := p.Nodes[i].changes(s)
		if err != nil {
			return out, err
		}
		if len(changes) > 0 {
			out.Nodes[i] = changes
		}
	}
	return out, nil
}

// clusterChanges adds the changes to the Services, the NetworkPolicy and the PDB.
func (p *Plan) clusterChanges(s *State, out *Changes) error {
	services, err := brokerpod.Services(p.kafka, p.encryption.usesTemporaryPorts())
	if err != nil {
		return err
	}
	// services[0] is the headless Service. Its annotations store two things for later reconciliations:
	//
	//   - Whether the cluster has opted in to settings that an earlier release ignored: external listeners and broker metrics.
	//   - Whether the listener or the Service template takes precedence where both set the same annotation or label.
	for _, annotation := range p.optInAnnotations {
		metav1.SetMetaDataAnnotation(&services[0].ObjectMeta, annotation, "true")
	}
	p.serviceDecisions.recordPrecedence(services[0])
	if out.External, err = p.externalServiceChanges(s); err != nil {
		return err
	}
	for _, desired := range services {
		if err := appendApply(&out.Cluster, desired, liveObject(s.Services, desired.Name)); err != nil {
			return err
		}
	}
	if err := p.networkPolicyChanges(s, &out.Cluster); err != nil {
		return err
	}
	out.pdb, err = p.BudgetChanges(s)
	return err
}

// networkPolicyChanges adds the change that applies or deletes the NetworkPolicy.
func (p *Plan) networkPolicyChanges(s *State, changes *[]Change) error {
	existing := liveObject(s.Policies, brokerpod.NetworkPolicyName(s.Kafka.Name))
	if p.noNetworkPolicy {
		if existing != nil {
			*changes = append(*changes, Change{Verb: Remove, Object: existing, Reason: "network policies are turned off"})
		}
		return nil
	}
	policy, err := brokerpod.NetworkPolicy(p.kafka, p.operatorNamespace, p.encryption.usesTemporaryPorts())
	if err != nil {
		return err
	}
	return appendApply(changes, policy, existing)
}

// liveObject returns the object with the given name, or nil. Indexing the map directly would yield a nil pointer, which is not
// equal to nil once it is converted to client.Object.
func liveObject[T client.Object](objects map[string]T, name string) client.Object {
	if o, ok := objects[name]; ok {
		return o
	}
	return nil
}

// changes returns the changes to a Kafka node's objects. It returns none if the pod cannot be created, which a status condition
// reports. The order matters:
//
//   - The PVCs come before the ConfigMap, which lists the disks that Kafka writes to.
//   - The pod comes after both. It would wait for missing objects, and would start with old configs from an outdated ConfigMap.
func (n *Node) changes(s *State) ([]Change, error) {
	if n.DesiredPod == nil || s.isStrimziPod(n.Pod) {
		return nil, nil
	}
	changes := n.pvcChanges(s)
	if cm, _ := n.configMapWithNodeAddress(s); cm != nil {
		// The annotation records which types of addresses the broker advertises, such as ExternalIP/IPv4.
		if err := appendApply(&changes, n.withAddressTypesAnnotation(cm), liveObject(s.ConfigMaps, cm.Name)); err != nil {
			return nil, err
		}
	}
	switch pod := s.Pods[n.Pod]; {
	case pod == nil:
		changes = append(changes, Change{Verb: Create, Object: n.newPod(s), Reason: "the node has no pod"})
	case IsLive(pod) && hasEnded(pod):
		changes = append(changes, Change{Verb: Remove, Object: pod, Reason: "it has ended: " + pod.Status.Reason})
	}
	// A ControllerRevision keeps a copy of the node's ConfigMap, PVCs and pod, so that a missing pod can be recreated as it was.
	stored, err := n.controllerRevisionChanges(s)
	return append(changes, stored...), err
}

func (n *Node) pvcChanges(s *State) []Change {
	var changes []Change
	for _, desired := range n.pvcs {
		pvc := s.Claims[desired.Name]
		if pvc == nil {
			mounted := slices.ContainsFunc(s.lastPartsOf(n.Pod).Claims, func(c *corev1.PersistentVolumeClaim) bool { return c.Name == desired.Name })
			changes = append(changes, Change{Verb: Create, Object: desired, Reason: "the node's disk has no PVC", WasMounted: mounted})
		} else if resized, why := brokerpod.UpdatedPVC(pvc, desired); resized != nil {
			changes = append(changes, Change{Verb: Patch, Object: resized, Live: pvc, Reason: strings.Join(why, ", ")})
		}
	}
	return changes
}

// protectUnusedPVCs returns the patches that keep Argo CD from pruning the PVCs that have outlived their nodes or volumes. A
// PVC that is already patched in plannedChanges is left for the next reconciliation.
func (p *Plan) protectUnusedPVCs(s *State, plannedChanges []Change) []Change {
	unused := maps.Clone(s.Claims)
	for _, n := range p.Nodes {
		for _, c := range n.pvcs {
			delete(unused, c.Name)
		}
	}
	for _, c := range plannedChanges {
		delete(unused, c.Object.GetName())
	}
	var changes []Change
	for _, name := range slices.Sorted(maps.Keys(unused)) {
		// UpdatedPVC adds the annotations for Argo CD, even if the desired PVC equals the live PVC.
		if patched, why := brokerpod.UpdatedPVC(unused[name], unused[name]); patched != nil && len(patched.OwnerReferences) == 0 {
			changes = append(changes, Change{Verb: Patch, Object: patched, Live: unused[name], Reason: strings.Join(why, ", ")})
		}
	}
	return changes
}

// hasEnded reports whether a pod never runs again, for example because the kubelet evicted it.
func hasEnded(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded
}
