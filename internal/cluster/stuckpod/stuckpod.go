// Package stuckpod reads from a pod and its PVCs why the pod does not run. It needs no Nodes, PersistentVolumes or
// StorageClasses, which neither the operator nor the user of `sluice status` may be allowed to read.
package stuckpod

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
)

// Annotations that Kubernetes puts on a PVC whose volume is provisioned dynamically.
const (
	// AnnotationSelectedNode is the Node for which the volume was created. A network volume also works on other Nodes.
	AnnotationSelectedNode = "volume.kubernetes.io/selected-node"
	// AnnotationProvisioner is the driver that was asked for the volume.
	AnnotationProvisioner = "volume.kubernetes.io/storage-provisioner"
)

func condition(pod *corev1.Pod, kind corev1.PodConditionType) (found corev1.PodCondition) {
	if i := slices.IndexFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == kind }); i >= 0 {
		found = pod.Status.Conditions[i]
	}
	return found
}

// LostItsMachine reports whether Kubernetes has marked a pod as not ready because its Node is not ready. Such a pod has Ready
// false but ContainersReady true, because the node controller changes only Ready (MarkPodsNotReady in its sources), whereas a
// kubelet changes both. An unmet readiness gate gives the same combination, so it is ruled out.
func LostItsMachine(pod *corev1.Pod) bool {
	return condition(pod, corev1.PodReady).Status == corev1.ConditionFalse && condition(pod, corev1.ContainersReady).Status == corev1.ConditionTrue &&
		!slices.ContainsFunc(pod.Spec.ReadinessGates, func(g corev1.PodReadinessGate) bool {
			return condition(pod, g.ConditionType).Status != corev1.ConditionTrue
		})
}

// Refusal returns the scheduler's message for a pod that fits on no Node, and an empty string for any other pod.
func Refusal(pod *corev1.Pod) string {
	c := condition(pod, corev1.PodScheduled)
	if c.Status != corev1.ConditionFalse || c.Reason != corev1.PodReasonUnschedulable {
		return ""
	}
	return strings.TrimSuffix(c.Message, ".")
}

// refusalHas reports whether the scheduler's message contains one of the phrases. It has to match text, because the
// scheduler uses the same reason for every unschedulable pod.
func refusalHas(pod *corev1.Pod, phrases ...string) bool {
	return slices.ContainsFunc(phrases, func(phrase string) bool { return strings.Contains(Refusal(pod), phrase) })
}

// IsTiedByVolume reports whether the scheduler has ruled out Nodes because a volume of the pod is not available there.
// The phrase depends on the version of Kubernetes.
func IsTiedByVolume(pod *corev1.Pod) bool {
	return refusalHas(pod, "PersistentVolume's node affinity", "volume node affinity conflict")
}

// PVCs returns the PVCs that a pod mounts, skipping any that are not in byName.
func PVCs(pod *corev1.Pod, byName map[string]*corev1.PersistentVolumeClaim) (all []*corev1.PersistentVolumeClaim) {
	for _, v := range pod.Spec.Volumes {
		if source := v.PersistentVolumeClaim; source != nil && byName[source.ClaimName] != nil {
			all = append(all, byName[source.ClaimName])
		}
	}
	return all
}

// AwaitedPVC returns the first unbound PVC that keeps a pod from being scheduled; nil if there is none. It also returns nil
// if the scheduler refuses the pod for another reason, such as too little CPU. With the binding mode WaitForFirstConsumer,
// the unbound PVC is then only a symptom.
func AwaitedPVC(pod *corev1.Pod, byName map[string]*corev1.PersistentVolumeClaim) *corev1.PersistentVolumeClaim {
	hasOtherReason := Refusal(pod) != "" && !refusalHas(pod, "unbound immediate PersistentVolumeClaims", "persistent volumes to bind", "enough free storage")
	if pod.Spec.NodeName != "" || hasOtherReason {
		return nil
	}
	for _, pvc := range PVCs(pod, byName) {
		if pvc.Status.Phase == corev1.ClaimPending {
			return pvc
		}
	}
	return nil
}

// DescribeClass names the StorageClass of a PVC.
func DescribeClass(pvc *corev1.PersistentVolumeClaim) string {
	if class := ptr.Deref(pvc.Spec.StorageClassName, ""); class != "" {
		return "StorageClass " + class
	}
	return "no StorageClass"
}
