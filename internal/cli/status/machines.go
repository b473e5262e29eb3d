package status

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/stuckpod"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// This file finds out whether a pod is down because of its Kubernetes Node. The code and the messages say "machine", because
// Kafka also calls its brokers and controllers nodes.

// machine is the Kubernetes Node that a pod runs on. For an unscheduled pod, it is the Node that holds the pod's local volume.
// The name is empty if no such Node is known.
type machine struct {
	name string
	// node is the result of reading the Node. It is unknown if the request has failed, and a known nil if the Node was deleted.
	node observed.Value[*corev1.Node]
	// pinnedPVC is the PVC whose local volume ties an unscheduled pod to this machine. It is nil for a scheduled pod.
	pinnedPVC *corev1.PersistentVolumeClaim
}

func readMachine(ctx context.Context, r *reader, pod *corev1.Pod, pvcs []*corev1.PersistentVolumeClaim) machine {
	if name := pod.Spec.NodeName; name != "" {
		return machine{name: name, node: get[corev1.Node](ctx, r, Query{Resource: "nodes", Name: name})}
	}
	for _, pvc := range pvcs {
		if m := readMachineOfVolume(ctx, r, pvc); m.name != "" {
			return m
		}
	}
	return machine{}
}

// readMachineOfVolume returns the machine to which a PVC's local volume is pinned. It returns an empty machine for a volume that
// can be attached anywhere in a zone, even if the zone has only one Node.
func readMachineOfVolume(ctx context.Context, r *reader, pvc *corev1.PersistentVolumeClaim) machine {
	if pvc.Spec.VolumeName == "" {
		return machine{}
	}
	pv, _ := get[corev1.PersistentVolume](ctx, r, Query{Resource: "persistentvolumes", Name: pvc.Spec.VolumeName}).Get()
	m := machine{pinnedPVC: pvc}
	for key, value := range requiredLabels(pv) {
		// Look for a label that selects a single Node. Usually that is the hostname label. CSI drivers for local disks use their
		// own label instead, whose value is the name of the Node that the scheduler selected for the PVC.
		if key == corev1.LabelHostname || value == pvc.Annotations[stuckpod.AnnotationSelectedNode] {
			m.name = value
			// Find the Node by its label, because the hostname label can differ from the name of the Node.
			var nodes corev1.NodeList
			switch wasRead := r.list(ctx, Query{Resource: "nodes", Labels: map[string]string{key: value}}, &nodes); {
			case len(nodes.Items) > 0:
				m.name, m.node = nodes.Items[0].Name, observed.Known(&nodes.Items[0])
			case wasRead: // no Node has the label, perhaps because the CSI driver has not set it yet, so try the name
				m.node = get[corev1.Node](ctx, r, Query{Resource: "nodes", Name: value})
			}
			break
		}
	}
	return m
}

// requiredLabels returns the labels that a volume's node affinity requires of every Node. pv may be nil.
func requiredLabels(pv *corev1.PersistentVolume) map[string]string {
	if pv == nil || pv.Spec.NodeAffinity == nil || pv.Spec.NodeAffinity.Required == nil || len(pv.Spec.NodeAffinity.Required.NodeSelectorTerms) != 1 {
		return nil
	}
	labels := map[string]string{}
	for _, e := range pv.Spec.NodeAffinity.Required.NodeSelectorTerms[0].MatchExpressions {
		if e.Operator == corev1.NodeSelectorOpIn && len(e.Values) == 1 {
			labels[e.Key] = e.Values[0]
		}
	}
	return labels
}

func readyCondition(node *corev1.Node) (found corev1.NodeCondition) {
	for _, c := range node.Status.Conditions {
		if c.Type == corev1.NodeReady {
			found = c
		}
	}
	return found
}

// machineCause explains why a pod is down if its machine is gone, down or cordoned, and returns an empty cause otherwise. If
// linkToGuides is true, the advice also links to the recovery guide, which covers only the pods of a Kafka that Sluice runs.
func (k kubectl) machineCause(pod downPod, now time.Time, linkToGuides bool) cause {
	m := pod.machine
	node, known := m.node.Get()
	item := Item{Reason: "MachineDown", Object: "Node/" + m.name}
	item.Next = []Step{k.clusterScopedStep("Start the machine, or repair its network. To see what Kubernetes knows about it:", "describe", "node", m.name)}
	guide := "If the machine is gone for good, follow docs/guides/lost-machine.md."
	switch {
	case m.name == "":
		return cause{}
	case known && node == nil:
		item.Reason, item.Message = "MachineGone", "this Node no longer exists"
		item.Next = []Step{{Advice: "If the machine still exists, restart its kubelet, which registers the Node again."}}
	case known && readyCondition(node).Status != corev1.ConditionTrue:
		ready := readyCondition(node)
		item.Since = ready.LastTransitionTime.UTC()
		item.Message = "the machine is down or cut off: its kubelet has stopped reporting"
		if ready.Status == corev1.ConditionFalse {
			item.Message = "the machine is not ready: " + ready.Message
		}
	case known && node.Spec.Unschedulable && m.pinnedPVC != nil:
		item.Reason, item.Message = "MachineCordoned", "the machine is cordoned, as after a drain"
		item.Next = []Step{k.clusterScopedStep("When its maintenance is over:", "uncordon", m.name)}
		guide = "Until its pods run again, a drain of another machine has to wait. To retire the machine instead, replace the disks as described in docs/guides/lost-machine.md."
	// The Node could not be read, so infer its state from the pod.
	case !known && m.pinnedPVC == nil && (stuckpod.LostItsMachine(pod.Pod) || isStuckTerminating(pod.Pod, now) && len(pod.Finalizers) == 0):
		item.Message = "the machine seems to be down or cut off: its kubelet no longer updates its pods"
	default:
		return cause{}
	}
	if m.pinnedPVC != nil {
		item.Message += ", and no other machine has its volumes"
	}
	if linkToGuides {
		item.Next = append(item.Next, Step{Advice: guide})
	}
	return cause{Item: item, key: item.Object}
}
