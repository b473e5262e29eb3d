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

// Sluice keeps a copy of each node's last valid pod, ConfigMap and PVCs in a ControllerRevision. If a pod is deleted while
// the Kafka or its pool is invalid, the node is recreated from the copy.

// Parts holds the Kubernetes objects of one node.
type Parts struct {
	ConfigMap *corev1.ConfigMap               `json:"configMap,omitempty"`
	Claims    []*corev1.PersistentVolumeClaim `json:"claims,omitempty"`
	Pod       *corev1.Pod                     `json:"pod"`
}

// OwnedBy returns a copy of the parts with kafka as their owner. The stored owner may be an earlier Kafka of the same name,
// and the garbage collector would delete objects whose owner is gone. A PVC that was stored without an owner stays without
// one, because it is meant to outlive its Kafka.
func (p Parts) OwnedBy(kafka *apiv1.Kafka) Parts {
	if p.Pod != nil {
		p.Pod = p.Pod.DeepCopy()
		p.Pod.OwnerReferences = []metav1.OwnerReference{ownerReference(kafka)}
	}
	if p.ConfigMap != nil {
		p.ConfigMap = p.ConfigMap.DeepCopy()
		p.ConfigMap.OwnerReferences = []metav1.OwnerReference{ownerReference(kafka)}
	}
	p.Claims = slices.Clone(p.Claims)
	for i, c := range p.Claims {
		if len(c.OwnerReferences) > 0 {
			p.Claims[i] = c.DeepCopy()
			p.Claims[i].OwnerReferences = []metav1.OwnerReference{ownerReference(kafka)}
		}
	}
	return p
}

// ControllerRevisionName is the name of the ControllerRevision that stores the parts of a pod.
func ControllerRevisionName(pod *corev1.Pod) string { return pod.Name + "-" + Revision(pod) }

// EncodeControllerRevision returns a ControllerRevision that stores a node's last valid objects. number orders the copies of a node: the
// latest has the highest number. The copy refers to Secrets by name, and has none of their contents.
//
// The copy must be protected, because anyone who could write the copy could have the operator create any pod in the
// namespace. A ControllerRevision gives that protection: Kubernetes' edit and admin roles can read this kind, but not write
// it (plugin/pkg/auth/authorizer/rbac/bootstrappolicy in Kubernetes' sources).
func EncodeControllerRevision(kafka *apiv1.Kafka, parts Parts, number int64) (*appsv1.ControllerRevision, error) {
	if parts.ConfigMap != nil {
		parts.ConfigMap = WithRack(parts.ConfigMap, nil) // the rack depends on where the pod is scheduled
	}
	raw, err := json.Marshal(parts)
	if err != nil {
		return nil, fmt.Errorf("storing pod %s: %w", parts.Pod.Name, err)
	}
	return &appsv1.ControllerRevision{
		ObjectMeta: metav1.ObjectMeta{
			Name:      ControllerRevisionName(parts.Pod),
			Namespace: kafka.Namespace,
			Labels: merge(clusterLabels(kafka.Name), map[string]string{
				apiv1.LabelPoolName: parts.Pod.Labels[apiv1.LabelPoolName],
				apiv1.LabelPodName:  parts.Pod.Name,
			}),
			OwnerReferences: []metav1.OwnerReference{ownerReference(kafka)},
		},
		Data:     runtime.RawExtension{Raw: raw},
		Revision: number,
	}, nil
}

// DecodeControllerRevision returns the parts that a ControllerRevision stores. Their namespace is set to that of the ControllerRevision,
// whatever the stored data says.
func DecodeControllerRevision(r *appsv1.ControllerRevision) (Parts, error) {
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
		c.ObjectMeta = withoutServerFields(c.ObjectMeta)
	}
	return parts, nil
}

// CopyForRecreation returns a copy of a running pod that can be created again. Fields that admission webhooks added are kept, so that
// the webhooks see that they have already changed the pod. The annotations that requested a restart or permitted formatting
// the disk are removed, because they applied only to the running pod.
func CopyForRecreation(running *corev1.Pod) *corev1.Pod {
	pod := &corev1.Pod{ObjectMeta: withoutServerFields(running.ObjectMeta), Spec: *running.Spec.DeepCopy()}
	delete(pod.Annotations, apiv1.AnnotationManualRollingUpdate)
	delete(pod.Annotations, apiv1.AnnotationStart) // "true" permits a controller to format an empty disk and start
	pod.Spec.NodeName = ""
	pod.Spec.EphemeralContainers = nil
	// The init container that Velero adds to a restored pod would hang: it waits for a file that marks the volumes as
	// restored, and it deleted that file on its first run.
	pod.Spec.InitContainers = slices.DeleteFunc(pod.Spec.InitContainers, func(c corev1.Container) bool { return c.Name == "restore-wait" })
	// The API server's admission plugins compute these fields, and reject a pod in which they have other values.
	pod.Spec.Priority, pod.Spec.PreemptionPolicy, pod.Spec.Overhead = nil, nil, nil
	return pod
}

// WithRack returns a copy of a node's desired or live ConfigMap with the given rack, ready to be applied. A nil rack removes
// the key.
func WithRack(cm *corev1.ConfigMap, rack *string) *corev1.ConfigMap {
	out := &corev1.ConfigMap{ObjectMeta: withoutServerFields(cm.ObjectMeta), Data: maps.Clone(cm.Data)}
	delete(out.Data, KeyRack)
	if rack != nil {
		out.Data[KeyRack] = *rack
	}
	return out
}

// withoutServerFields returns an object's metadata without the fields that the API server adds.
func withoutServerFields(m metav1.ObjectMeta) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Name: m.Name, Namespace: m.Namespace, Labels: maps.Clone(m.Labels), Annotations: maps.Clone(m.Annotations),
		OwnerReferences: m.OwnerReferences,
	}
}
