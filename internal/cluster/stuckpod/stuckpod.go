// Package stuckpod reads from a pod and its PVCs why the pod does not run. It does not use Nodes, PersistentVolumes or
// StorageClasses, because the operator and the user of `sluice status` may lack the permission to read them.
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
	// AnnotationProvisioner is the storage driver that is to provision the volume.
	AnnotationProvisioner = "volume.kubernetes.io/storage-provisioner"
)

func podCondition(pod *corev1.Pod, kind corev1.PodConditionType) (found corev1.PodCondition) {
	if i := slices.IndexFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == kind }); i >= 0 {
		found = pod.Status.Conditions[i]
	}
	return found
}

// LostItsMachine reports whether Kubernetes has marked a pod as not ready because its Node is not ready.
//
// Such a pod has the condition Ready false but ContainersReady true. The reason is that the node controller changes only
// Ready (MarkPodsNotReady in its sources), whereas a kubelet changes both. An unmet readiness gate causes the same two
// conditions on a healthy Node, so pods with an unmet gate are excluded.
func LostItsMachine(pod *corev1.Pod) bool {
	return podCondition(pod, corev1.PodReady).Status == corev1.ConditionFalse &&
		podCondition(pod, corev1.ContainersReady).Status == corev1.ConditionTrue &&
		!slices.ContainsFunc(pod.Spec.ReadinessGates, func(g corev1.PodReadinessGate) bool {
			return podCondition(pod, g.ConditionType).Status != corev1.ConditionTrue
		})
}

// UnschedulableMessage returns the scheduler's message for a pod that fits on no Node, and an empty string for any other pod.
func UnschedulableMessage(pod *corev1.Pod) string {
	c := podCondition(pod, corev1.PodScheduled)
	if c.Status != corev1.ConditionFalse || c.Reason != corev1.PodReasonUnschedulable {
		return ""
	}
	return strings.TrimSuffix(c.Message, ".")
}

// schedulerMessageContains reports whether the scheduler's message contains one of the phrases. It has to match text, because
// the scheduler uses the same reason for every unschedulable pod.
func schedulerMessageContains(pod *corev1.Pod, phrases ...string) bool {
	return slices.ContainsFunc(phrases, func(phrase string) bool { return strings.Contains(UnschedulableMessage(pod), phrase) })
}

// IsTiedByVolume reports whether the scheduler has ruled out Nodes because a volume of the pod is not available there. The
// scheduler's wording for this depends on the version of Kubernetes.
func IsTiedByVolume(pod *corev1.Pod) bool {
	return schedulerMessageContains(pod, "PersistentVolume's node affinity", "volume node affinity conflict")
}

// PVCs returns the PVCs that a pod mounts, skipping any that are not in byName.
func PVCs(pod *corev1.Pod, byName map[string]*corev1.PersistentVolumeClaim) (pvcs []*corev1.PersistentVolumeClaim) {
	for _, v := range pod.Spec.Volumes {
		if source := v.PersistentVolumeClaim; source != nil && byName[source.ClaimName] != nil {
			pvcs = append(pvcs, byName[source.ClaimName])
		}
	}
	return pvcs
}

// AwaitedPVC returns the first unbound PVC that keeps a pod from being scheduled; nil if there is none. It also returns nil
// if the scheduler refuses the pod for another reason, such as too little CPU. In that case, the PVC is not the cause: with
// the binding mode WaitForFirstConsumer, a PVC stays unbound until its pod is scheduled.
func AwaitedPVC(pod *corev1.Pod, byName map[string]*corev1.PersistentVolumeClaim) *corev1.PersistentVolumeClaim {
	hasOtherReason := UnschedulableMessage(pod) != "" &&
		!schedulerMessageContains(pod, "unbound immediate PersistentVolumeClaims", "persistent volumes to bind", "enough free storage")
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
