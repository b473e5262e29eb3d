package brokerpod

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
)

// Claims returns the PVCs of a node's persistent volumes, sorted by name. With deleteClaim, the Kafka owns the PVC, which is
// then deleted with the Kafka. The PVC also records deleteClaim in AnnotationDeleteClaim, so that the setting is still known
// after the pool has been deleted. Any error wraps ErrInvalid.
func Claims(in Input) ([]*corev1.PersistentVolumeClaim, error) {
	f := &faults{}
	all := claims(in, f)
	if err := f.err(); err != nil {
		return nil, err
	}
	return all, nil
}

// maxDisks is the maximum number of disks of a node. It bounds the memory that rendering the PVCs takes, since each gets a
// copy of all labels and annotations of the template. No cloud attaches more than 128 volumes to a machine.
const maxDisks = 100

func claims(in Input, f *faults) []*corev1.PersistentVolumeClaim {
	disks := brokerconfig.Volumes(in.Pool, in.Node)
	if len(disks) > maxDisks {
		f.of(in, true, "storage").child("volumes").fault("must have at most %d volumes, and has %d: use fewer, larger ones", maxDisks, len(disks))
		return nil
	}
	labels, annotations := claimMetadata(in, f)
	annotations = merge(annotations, recordKeys(labels, annotations))
	var all []*corev1.PersistentVolumeClaim
	for _, v := range disks {
		if v.ClaimName != "" {
			all = append(all, claim(in, v, labels, annotations, f))
		}
	}
	slices.SortFunc(all, func(a, b *corev1.PersistentVolumeClaim) int { return strings.Compare(a.Name, b.Name) })
	return all
}

func claim(in Input, v brokerconfig.Volume, labels, annotations map[string]string, f *faults) *corev1.PersistentVolumeClaim {
	spec, at := specOf(in, v, f)
	c := &corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{
			Name:        v.ClaimName,
			Namespace:   in.Kafka.Namespace,
			Labels:      merge(labels, nodeLabels(in), roleLabels(in)),
			Annotations: merge(NotPruned(annotations), clusterID(in), metadataLog(v), map[string]string{apiv1.AnnotationDeleteClaim: strconv.FormatBool(spec.DeleteClaim)}),
		},
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes:               []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			StorageClassName:          nilIfEmpty(spec.Class),
			VolumeAttributesClassName: nilIfEmpty(spec.VolumeAttributesClass),
		},
	}
	if spec.DeleteClaim {
		c.OwnerReferences = []metav1.OwnerReference{owner(in.Kafka)}
	}
	if spec.Size == "" {
		at.child("size").fault("required for a persistent claim: write a size such as 100Gi")
	} else if size := quantity(spec.Size, at.child("size")); size != nil {
		c.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceStorage: *size}
	}
	if selector := stringMap(spec.Selector, at.child("selector")); len(selector) > 0 {
		c.Spec.Selector = &metav1.LabelSelector{MatchLabels: selector}
	}
	return c
}

// clusterID returns the annotation with the ID of the Kafka cluster whose data is on a disk. If the PVC outlives its Kafka,
// a new Kafka of the same name recovers the cluster ID from this annotation.
func clusterID(in Input) map[string]string {
	if in.ClusterID == "" {
		return nil
	}
	return map[string]string{apiv1.AnnotationClusterID: in.ClusterID}
}

// metadataLog returns the annotation that marks the PVC with the node's metadata log, or nil for any other volume.
func metadataLog(v brokerconfig.Volume) map[string]string {
	if !v.Metadata {
		return nil
	}
	return map[string]string{apiv1.AnnotationMetadataLog: "true"}
}

// IdentifiedClaim returns a copy of a live PVC with the node's role labels and the cluster ID annotation added. Existing
// values are kept.
func IdentifiedClaim(in Input, live *corev1.PersistentVolumeClaim) *corev1.PersistentVolumeClaim {
	c := live.DeepCopy()
	c.Labels, c.Annotations = merge(roleLabels(in), live.Labels), merge(clusterID(in), live.Annotations)
	return c
}

// claimMetadata returns the labels and annotations of the PVC template. If the pool has such a template, it replaces the
// Kafka's template as a whole.
func claimMetadata(in Input, f *faults) (labels, annotations map[string]string) {
	if t := in.Pool.Spec.Template; t != nil && t.PersistentVolumeClaim != nil {
		return metadata(t.PersistentVolumeClaim.Metadata, f.of(in, true, "template", "persistentVolumeClaim"))
	}
	if t := in.Kafka.Spec.Kafka.Template; t != nil && t.PersistentVolumeClaim != nil {
		return metadata(t.PersistentVolumeClaim.Metadata, f.of(in, false, "template", "persistentVolumeClaim"))
	}
	return nil, nil
}

// nilIfEmpty returns nil for an empty string.
func nilIfEmpty(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}

// ClaimChange returns the updated PVC and a description of each change, or nil if nothing changes. It makes only changes
// that Kubernetes allows: a PVC can grow but not shrink, and its StorageClass and selector cannot change
// (ValidatePersistentVolumeClaimUpdate in Kubernetes' pkg/apis/core/validation). Labels, annotations and owners that other
// tools have added are kept.
func ClaimChange(live, desired *corev1.PersistentVolumeClaim) (change *corev1.PersistentVolumeClaim, what []string) {
	change, dropped := withoutDroppedKeys(live, desired)
	if len(dropped) > 0 {
		what = append(what, "the removal of "+strings.Join(dropped, ", "))
	}
	if keys := differingKeys(live.Labels, desired.Labels); len(keys) > 0 {
		change.Labels = merge(change.Labels, desired.Labels)
		what = append(what, "labels "+strings.Join(keys, ", "))
	}
	annotations := annotationsOf(change, desired)
	if keys := differingKeys(live.Annotations, annotations); len(keys) > 0 {
		change.Annotations = annotations
		what = append(what, "annotations "+strings.Join(keys, ", "))
	}
	if owners := ownersOf(live, desired); !equality.Semantic.DeepEqual(owners, live.OwnerReferences) {
		change.OwnerReferences = owners
		what = append(what, "owners")
	}
	if size := desired.Spec.Resources.Requests.Storage(); size.Cmp(*live.Spec.Resources.Requests.Storage()) > 0 {
		change.Spec.Resources.Requests = corev1.ResourceList{}
		maps.Copy(change.Spec.Resources.Requests, live.Spec.Resources.Requests)
		change.Spec.Resources.Requests[corev1.ResourceStorage] = *size
		what = append(what, "size "+size.String())
	}
	if class := desired.Spec.VolumeAttributesClassName; class != nil && *class != ptr.Deref(live.Spec.VolumeAttributesClassName, "") {
		change.Spec.VolumeAttributesClassName = class
		what = append(what, "volume attributes class "+*class)
	}
	if len(what) == 0 {
		return nil, nil
	}
	return change, what
}

// annotationsOf merges the desired annotations into the annotations of a live PVC.
func annotationsOf(live, desired *corev1.PersistentVolumeClaim) map[string]string {
	wanted := maps.Clone(desired.Annotations)
	if live.Annotations[apiv1.AnnotationClusterID] != "" {
		delete(wanted, apiv1.AnnotationClusterID) // keep the cluster ID that the disk was formatted with
	}
	// The desired annotations include the Argo CD options that keep the PVC from being pruned. Drop those here, so that they
	// do not overwrite options that the live PVC already has. NotPruned below appends them instead.
	for key, options := range NotPruned(nil) {
		if wanted[key] == options {
			delete(wanted, key)
		}
	}
	return NotPruned(merge(live.Annotations, wanted))
}

// differingKeys returns the keys whose desired value is missing in live, sorted.
func differingKeys(live, desired map[string]string) []string {
	var keys []string
	for _, key := range slices.Sorted(maps.Keys(desired)) {
		if value, ok := live[key]; !ok || value != desired[key] {
			keys = append(keys, key)
		}
	}
	return keys
}

// ownersOf returns the owners that a live PVC should have. A reference to any Kafka other than the desired owner is dropped,
// because a recreated Kafka has a new UID.
func ownersOf(live, desired *corev1.PersistentVolumeClaim) []metav1.OwnerReference {
	owners := slices.DeleteFunc(slices.Clone(live.OwnerReferences), func(o metav1.OwnerReference) bool {
		group, err := schema.ParseGroupVersion(o.APIVersion)
		return err == nil && group.Group == apiv1.GroupVersion.Group && o.Kind == apiv1.KindKafka && !slices.ContainsFunc(desired.OwnerReferences, hasSameUID(o))
	})
	for _, o := range desired.OwnerReferences {
		if !slices.ContainsFunc(owners, hasSameUID(o)) {
			owners = append(owners, o)
		}
	}
	return owners
}

func hasSameUID(a metav1.OwnerReference) func(metav1.OwnerReference) bool {
	return func(b metav1.OwnerReference) bool { return a.UID == b.UID }
}
