package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
)

// This file remembers the configuration that each Kafka node last ran with, so that a missing pod is recreated as it was.
//
// A node's "parts" are its ConfigMap, its PVCs and its pod. They are stored in a ControllerRevision as soon as the pod exists.
// Before a node is stopped for a change, its new parts are stored in a second ControllerRevision. So a node without a pod has
// two ControllerRevisions if it is being restarted, and only one if its pod went missing for another reason.
//
// A pod's "revision annotation" is a different thing from a ControllerRevision: it is a hash that identifies the pod's
// configuration, and brokerpod.Revision reads it. s.Revisions has the ControllerRevisions, by pod name.

// controllerRevisionsOf returns the ControllerRevisions with a node's stored parts, the latest first.
func (s *State) controllerRevisionsOf(pod string) []*appsv1.ControllerRevision {
	var all []*appsv1.ControllerRevision
	for _, r := range s.Revisions[pod] {
		if metav1.IsControlledBy(r, s.Kafka) {
			all = append(all, r)
		}
	}
	slices.SortFunc(all, func(a, b *appsv1.ControllerRevision) int {
		return cmp.Or(cmp.Compare(b.Revision, a.Revision), cmp.Compare(a.Name, b.Name))
	})
	return all
}

// ownsPod reports whether a pod belongs to the cluster. A pod without an owner counts too, and is adopted later. Pods have no
// owner after a restore from a backup, or after their Kafka was deleted with --cascade=orphan and applied again.
func (s *State) ownsPod(pod *corev1.Pod) bool {
	return len(pod.OwnerReferences) == 0 || metav1.IsControlledBy(pod, s.Kafka)
}

// Adoptions returns the changes that make the Kafka the owner of pods that have no owner. Such pods would outlive the Kafka,
// and kubectl drain refuses to evict them.
func (s *State) Adoptions() []Change {
	var changes []Change
	for _, name := range slices.Sorted(maps.Keys(s.Pods)) {
		if pod := s.Pods[name]; IsLive(pod) && len(pod.OwnerReferences) == 0 {
			changes = append(changes, Change{Verb: Patch, Object: brokerpod.Parts{Pod: pod}.OwnedBy(s.Kafka).Pod, Live: pod, Reason: "it has no owner"})
		}
	}
	return changes
}

// unknownRevision stands in for the revision annotation of a pod if the original value cannot be recovered.
const unknownRevision = "unknown"

// RestoreRevisions restores the revision annotation of the pods in s.Pods that have lost it, for example to a mutating webhook.
// Without the annotation, a pod would look outdated and be restarted again and again. The annotations are copied from the pod in
// the stored parts. Only s is changed, and nothing is written to Kubernetes.
func (s *State) RestoreRevisions() {
	for name, pod := range s.Pods {
		if brokerpod.Revision(pod) != "" {
			continue
		}
		s.Unannotated = append(s.Unannotated, name)
		annotations := map[string]string{apiv1.AnnotationRevision: unknownRevision}
		if revisions := s.controllerRevisionsOf(name); len(revisions) > 0 {
			// Use the oldest ControllerRevision, because the latest may describe the pod that is going to replace this pod.
			if parts, err := brokerpod.DecodeControllerRevision(revisions[len(revisions)-1]); err == nil {
				maps.Copy(annotations, parts.Pod.Annotations)
			}
		}
		maps.Copy(annotations, pod.Annotations)
		s.Pods[name] = pod.DeepCopy()
		s.Pods[name].Annotations = annotations
	}
	slices.Sort(s.Unannotated)
}

// lastPartsWithOwnerSet returns the result of lastPartsOf, and sets this Kafka as the owner of the parts. Their Pod is nil if no
// parts are known.
func (s *State) lastPartsWithOwnerSet(name string) brokerpod.Parts {
	return s.lastPartsOf(name).OwnedBy(s.Kafka)
}

// lastPartsOf returns the parts of a node's existing pod or, if the pod is missing, its latest stored parts. The owner of the
// parts may still be an earlier Kafka of the same name. Older versions of the operator stored no parts, so the parts of their
// pods are derived from the pod itself.
func (s *State) lastPartsOf(name string) brokerpod.Parts {
	pod, revisions := s.Pods[name], s.controllerRevisionsOf(name)
	if pod != nil && s.ownsPod(pod) {
		i := slices.IndexFunc(revisions, func(r *appsv1.ControllerRevision) bool { return r.Name == brokerpod.ControllerRevisionName(pod) })
		if i < 0 {
			return s.partsOfRunningPod(pod)
		}
		revisions = revisions[i:]
	}
	for _, r := range revisions {
		if parts, err := brokerpod.DecodeControllerRevision(r); err == nil && parts.Pod.Name == name {
			return parts
		}
	}
	return brokerpod.Parts{}
}

// partsOfRunningPod returns the parts of a running pod for which this Kafka owns no ControllerRevision. They are normally
// derived from the live pod. But after a restore from a backup, the pod's ControllerRevision may exist without an owner. The
// pod stored there is preferred, because the restore may have added init containers to the live pod that can complete only
// once.
func (s *State) partsOfRunningPod(pod *corev1.Pod) brokerpod.Parts {
	running := brokerpod.Parts{ConfigMap: s.ConfigMaps[pod.Name], Pod: brokerpod.CopyForRecreation(pod)}
	for _, r := range s.Revisions[pod.Name] {
		if len(r.OwnerReferences) > 0 || r.Name != brokerpod.ControllerRevisionName(pod) {
			continue
		}
		if parts, err := brokerpod.DecodeControllerRevision(r); err == nil && parts.Pod.Name == pod.Name {
			running.Pod = parts.Pod
		}
	}
	return running
}

// removeUnownedRevisions returns the changes that delete a node's ControllerRevisions without an owner, which would outlive
// this Kafka. owned has the node's other ControllerRevisions.
func (s *State) removeUnownedRevisions(pod string) (owned []*appsv1.ControllerRevision, changes []Change) {
	for _, r := range s.Revisions[pod] {
		if len(r.OwnerReferences) > 0 {
			owned = append(owned, r)
		} else {
			changes = append(changes, Change{Verb: Remove, Object: r, Reason: "it belongs to an earlier Kafka"})
		}
	}
	return owned, changes
}

// partsToStore returns the parts that must be stored for a node:
//
//   - The parts of its running pod, or of the pod that is being created. A terminating pod is skipped if the node has stored
//     parts, because the stored parts already describe its replacement.
//   - The parts that the node gets with its next restart, if a user has annotated the pod for a restart. If the restart has to
//     wait and the user deletes the pod by hand, the new pod still gets these parts.
func (n *Node) partsToStore(s *State) []brokerpod.Parts {
	pod := s.Pods[n.Pod]
	if pod != nil && !s.ownsPod(pod) {
		return nil
	}
	var all []brokerpod.Parts
	if pod == nil || IsLive(pod) || len(s.controllerRevisionsOf(n.Pod)) == 0 {
		all = append(all, n.parts)
	}
	// n.Incomplete means that the next pod still lacks an address, a certificate or another object that it needs.
	if pod != nil && pod.Annotations[apiv1.AnnotationManualRollingUpdate] == "true" && n.Next.Pod != nil && !n.Incomplete && !n.lacksCertificate {
		all = append(all, n.Next)
	}
	return all
}

// controllerRevisionChanges returns the changes that store the parts of a node's pod and delete the node's obsolete
// ControllerRevisions.
func (n *Node) controllerRevisionChanges(s *State) ([]Change, error) {
	all := n.partsToStore(s)
	if len(all) == 0 {
		return nil, nil
	}
	owned, changes := s.removeUnownedRevisions(n.Pod)
	names := map[string]bool{}
	for _, parts := range all {
		name := brokerpod.ControllerRevisionName(parts.Pod)
		if !names[name] && !s.isRevisionUnreadable(name) &&
			!slices.ContainsFunc(owned, func(r *appsv1.ControllerRevision) bool { return r.Name == name }) {
			store, err := s.Store(parts, int64(len(names)), "the parts of the node's pod are not stored")
			if err != nil {
				return nil, err
			}
			changes = append(changes, store)
		}
		names[name] = true
	}
	if pod := s.Pods[n.Pod]; pod != nil && !IsLive(pod) {
		return changes, nil
	}
	for _, r := range s.controllerRevisionsOf(n.Pod) {
		if !names[r.Name] {
			changes = append(changes, Change{Verb: Remove, Object: r, Reason: "the node's pod was replaced"})
		}
	}
	return changes, nil
}

// Store returns the change that stores parts as a node's latest ControllerRevision. pending is the number of
// ControllerRevisions that the caller has already planned for the node, so that each gets its own revision number.
func (s *State) Store(parts brokerpod.Parts, pending int64, reason string) (Change, error) {
	number := 1 + pending
	if stored := s.controllerRevisionsOf(parts.Pod.Name); len(stored) > 0 {
		number += stored[0].Revision
	}
	r, err := brokerpod.EncodeControllerRevision(s.Kafka, parts, number)
	return Change{Verb: Create, Object: r, Reason: reason}, err
}

// PausedPlan returns the plan for a paused cluster. It keeps the nodes in the pools' statuses running with the
// configuration that they last ran with.
func PausedPlan(s *State) *Plan {
	p := &Plan{Problems: []string{"paused"}}
	for _, pool := range s.Pools {
		for _, id := range slices.Sorted(slices.Values(nodepool.ValidIDs(pool.Status.NodeIDs))) {
			n := Node{pool: pool, Node: nodepool.Node{
				ID: id, Pool: pool.Name, Pod: nodepool.PodName(s.Kafka.Name, pool.Name, id), Broker: s.wasBroker(pool), Controller: s.wasController(pool),
			}}
			n.input = brokerpod.Input{Kafka: s.Kafka, Pool: pool, Node: n.Node, ClusterID: s.Kafka.Status.ClusterID}
			n.useParts(s, s.lastPartsWithOwnerSet(n.Pod))
			p.Nodes = append(p.Nodes, n)
		}
	}
	return p
}

// PausedMessage returns the status message of a paused cluster: which work waits until the pause ends, and which pods are down.
func (p *Plan) PausedMessage(s *State, reconcileErr error) string {
	message := fmt.Sprintf("changes of the Kafka and its node pools, rebalances, scaling and restarts wait until the annotation %s is removed; "+
		"pods that go missing are recreated as they were", apiv1.AnnotationPauseReconciliation)
	for _, r := range s.Rebalances {
		if kafkarebalance.KafkaOf(r) == s.Kafka.Name && r.State() == apiv1.RebalanceRebalancing {
			message += "; the moves of KafkaRebalance " + r.Name + " are stopped, and its status says when they have ended"
		}
	}
	var unready, lost []string
	for _, n := range p.Nodes {
		pod := s.Pods[n.Pod]
		switch {
		case pod == nil && n.DesiredPod == nil:
			lost = append(lost, n.Pod)
		case !podIsReady(pod):
			unready = append(unready, n.Pod+s.notReadyReason(n, pod))
		}
	}
	if len(unready) > 0 {
		message += "; these pods are not ready: " + strings.Join(unready, ", ")
	}
	if len(lost) > 0 {
		// "Until then" means until the pause ends.
		message += "; these pods stay down until then because their last configuration is not known: " + strings.Join(lost, ", ")
	}
	if unreadable := s.describeUnreadableRevisions(); unreadable != "" {
		message += "; " + unreadable
	}
	if reconcileErr != nil {
		message += "; " + reconcileErr.Error()
	}
	return message
}
