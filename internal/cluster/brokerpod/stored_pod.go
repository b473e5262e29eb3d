package brokerpod

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Parts are the objects of a node.
type Parts struct {
	ConfigMap *corev1.ConfigMap               `json:"configMap,omitempty"`
	Claims    []*corev1.PersistentVolumeClaim `json:"claims,omitempty"`
	Pod       *corev1.Pod                     `json:"pod"`
}

// OwnedBy returns the parts with a Kafka as their owner, in place of an earlier Kafka of the same
// name: the garbage collector deletes objects whose owner is gone. A claim without an owner outlives
// its Kafka.
func (p Parts) OwnedBy(kafka *apiv1.Kafka) Parts {
	if p.Pod != nil {
		p.Pod = p.Pod.DeepCopy()
		p.Pod.OwnerReferences = []metav1.OwnerReference{owner(kafka)}
	}
	if p.ConfigMap != nil {
		p.ConfigMap = p.ConfigMap.DeepCopy()
		p.ConfigMap.OwnerReferences = []metav1.OwnerReference{owner(kafka)}
	}
	p.Claims = slices.Clone(p.Claims)
	for i, c := range p.Claims {
		if len(c.OwnerReferences) > 0 {
			p.Claims[i] = c.DeepCopy()
			p.Claims[i].OwnerReferences = []metav1.OwnerReference{owner(kafka)}
		}
	}
	return p
}

// AcceptedName is the name of the ControllerRevision that stores the parts of a pod.
func AcceptedName(pod *corev1.Pod) string { return pod.Name + "-" + Revision(pod) }

// StoreAccepted returns the ControllerRevision that stores the parts of a node, from which it is
// recreated while its resources are invalid. Users who could write one could have the operator create
// any pod in their namespace: Kubernetes' roles for users, edit and admin, only allow reading these
// objects
// (plugin/pkg/auth/authorizer/rbac/bootstrappolicy in its sources). Secrets are
// only referenced, as in any pod. The latest revision of a node has the highest number.
func StoreAccepted(kafka *apiv1.Kafka, parts Parts, number int64) (*appsv1.ControllerRevision, error) {
	if parts.ConfigMap != nil {
		parts.ConfigMap = WithRack(parts.ConfigMap, nil) // it is that of the node that the pod runs on
	}
	raw, err := json.Marshal(parts)
	if err != nil {
		return nil, fmt.Errorf("storing pod %s: %w", parts.Pod.Name, err)
	}
	return &appsv1.ControllerRevision{
		ObjectMeta: metav1.ObjectMeta{
			Name:      AcceptedName(parts.Pod),
			Namespace: kafka.Namespace,
			Labels: merge(clusterLabels(kafka.Name), map[string]string{
				apiv1.LabelPoolName: parts.Pod.Labels[apiv1.LabelPoolName],
				apiv1.LabelPodName:  parts.Pod.Name,
			}),
			OwnerReferences: []metav1.OwnerReference{owner(kafka)},
		},
		Data:     runtime.RawExtension{Raw: raw},
		Revision: number,
	}, nil
}

// ReadAccepted returns the parts that a ControllerRevision stores, always in its own namespace.
func ReadAccepted(r *appsv1.ControllerRevision) (Parts, error) {
	var parts Parts
	if err := json.Unmarshal(r.Data.Raw, &parts); err != nil {
		return Parts{}, fmt.Errorf("reading ControllerRevision %s/%s: %w", r.Namespace, r.Name, err)
	}
	if parts.Pod == nil {
		return Parts{}, fmt.Errorf("reading ControllerRevision %s/%s: it has no pod", r.Namespace, r.Name)
	}
	parts.Pod.Namespace = r.Namespace
	if parts.ConfigMap != nil {
		parts.ConfigMap.Namespace = r.Namespace
	}
	for _, c := range parts.Claims {
		c.Namespace = r.Namespace
		// Earlier releases stored some PVCs with a resourceVersion, with which they cannot be created.
		c.ObjectMeta = created(c.ObjectMeta)
	}
	return parts, nil
}

// Recreated returns a running pod in a form in which it can be created again. Fields that admission
// added are kept, so that webhooks recognize them. Annotations that asked for a restart, or permitted
// to format the disk, only applied to the running pod.
func Recreated(running *corev1.Pod) *corev1.Pod {
	pod := &corev1.Pod{ObjectMeta: created(running.ObjectMeta), Spec: *running.Spec.DeepCopy()}
	delete(pod.Annotations, apiv1.AnnotationManualRollingUpdate)
	delete(pod.Annotations, apiv1.AnnotationStart)
	pod.Spec.NodeName = ""
	pod.Spec.EphemeralContainers = nil
	// Velero's init container waits for a file that says that the volumes are restored, and then deletes it.
	pod.Spec.InitContainers = slices.DeleteFunc(pod.Spec.InitContainers, func(c corev1.Container) bool { return c.Name == "restore-wait" })
	// Admission computes these, and refuses other values than its own.
	pod.Spec.Priority, pod.Spec.PreemptionPolicy, pod.Spec.Overhead = nil, nil, nil
	return pod
}

// WithRack returns a node's ConfigMap, which may be a live one, with another rack, ready to be
// applied; nil removes the key.
func WithRack(cm *corev1.ConfigMap, rack *string) *corev1.ConfigMap {
	out := &corev1.ConfigMap{ObjectMeta: created(cm.ObjectMeta), Data: maps.Clone(cm.Data)}
	delete(out.Data, KeyRack)
	if rack != nil {
		out.Data[KeyRack] = *rack
	}
	return out
}

// created leaves out what the API server adds to an object's metadata.
func created(m metav1.ObjectMeta) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Name: m.Name, Namespace: m.Namespace, Labels: maps.Clone(m.Labels), Annotations: maps.Clone(m.Annotations),
		OwnerReferences: m.OwnerReferences,
	}
}
