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

// Claims returns the PVCs of a node's persistent volumes, sorted by name. If a volume has deleteClaim: true, the Kafka owns
// the PVC, which is then deleted with the Kafka. The PVC also records deleteClaim in AnnotationDeleteClaim, so that the
// setting is still known after the pool has been deleted. Any error wraps ErrInvalid.
func Claims(in Input) ([]*corev1.PersistentVolumeClaim, error) {
	f := &faultCollector{}
	pvcs := renderPVCs(in, f)
	if err := f.err(); err != nil {
		return nil, err
	}
	return pvcs, nil
}

// maxDisks is the maximum number of disks of a node. It bounds the memory that rendering the PVCs takes, since each gets a
// copy of all labels and annotations of the template. No cloud attaches more than 128 volumes to a machine.
const maxDisks = 100

// renderPVCs returns the PVCs of a node, and reports invalid fields to f.
func renderPVCs(in Input, f *faultCollector) []*corev1.PersistentVolumeClaim {
	disks := brokerconfig.Volumes(in.Pool, in.Node)
	if len(disks) > maxDisks {
		f.poolField(in.Pool, "storage").child("volumes").
			report("must have at most %d volumes, and has %d: use fewer, larger ones", maxDisks, len(disks))
		return nil
	}
	labels, annotations := pvcTemplateMetadata(in, f)
	// Record which labels and annotations come from the template, so that they can be removed when the template drops them.
	annotations = merge(annotations, recordTemplateKeys(labels, annotations))
	var pvcs []*corev1.PersistentVolumeClaim
	for _, v := range disks {
		if v.ClaimName != "" {
			pvcs = append(pvcs, renderPVC(in, v, labels, annotations, f))
		}
	}
	slices.SortFunc(pvcs, func(a, b *corev1.PersistentVolumeClaim) int { return strings.Compare(a.Name, b.Name) })
	return pvcs
}

func renderPVC(in Input, v brokerconfig.Volume, labels, annotations map[string]string, f *faultCollector) *corev1.PersistentVolumeClaim {
	spec, path := storageSpecOf(in, v, f)
	pvc := &corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{
			Name:      v.ClaimName,
			Namespace: in.Kafka.Namespace,
			Labels:    merge(labels, nodeLabels(in), roleLabels(in)),
			Annotations: merge(WithArgoCDNoPrune(annotations), clusterIDAnnotation(in), metadataLogAnnotation(v),
				map[string]string{apiv1.AnnotationDeleteClaim: strconv.FormatBool(spec.DeleteClaim)}),
		},
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes:               []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			StorageClassName:          nilIfEmpty(spec.Class),
			VolumeAttributesClassName: nilIfEmpty(spec.VolumeAttributesClass),
		},
	}
	if spec.DeleteClaim {
		pvc.OwnerReferences = []metav1.OwnerReference{ownerReference(in.Kafka)}
	}
	if spec.Size == "" {
		path.child("size").report("required for a PVC: write a size such as 100Gi")
	} else if size := parseQuantity(spec.Size, path.child("size")); size != nil {
		pvc.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceStorage: *size}
	}
	if selector := decodeStringMap(spec.Selector, path.child("selector")); len(selector) > 0 {
		pvc.Spec.Selector = &metav1.LabelSelector{MatchLabels: selector}
	}
	return pvc
}

// clusterIDAnnotation returns the annotation with the ID of the Kafka cluster whose data is on a disk. If the PVC outlives
// its Kafka, a new Kafka of the same name recovers the cluster ID from this annotation.
func clusterIDAnnotation(in Input) map[string]string {
	if in.ClusterID == "" {
		return nil
	}
	return map[string]string{apiv1.AnnotationClusterID: in.ClusterID}
}

// metadataLogAnnotation returns the annotation that marks the PVC with the node's metadata log, or nil for any other volume.
func metadataLogAnnotation(v brokerconfig.Volume) map[string]string {
	if !v.Metadata {
		return nil
	}
	return map[string]string{apiv1.AnnotationMetadataLog: "true"}
}

// PVCWithRolesAndClusterID returns a copy of a live PVC with the node's role labels and the cluster ID annotation added. Existing
// values are kept.
func PVCWithRolesAndClusterID(in Input, live *corev1.PersistentVolumeClaim) *corev1.PersistentVolumeClaim {
	pvc := live.DeepCopy()
	pvc.Labels, pvc.Annotations = merge(roleLabels(in), live.Labels), merge(clusterIDAnnotation(in), live.Annotations)
	return pvc
}

// pvcTemplateMetadata returns the labels and annotations of the PVC template. If the pool has such a template, it replaces
// the Kafka's template as a whole.
func pvcTemplateMetadata(in Input, f *faultCollector) (labels, annotations map[string]string) {
	if t := in.Pool.Spec.Template; t != nil && t.PersistentVolumeClaim != nil {
		return decodeMetadata(t.PersistentVolumeClaim.Metadata, f.poolField(in.Pool, "template", "persistentVolumeClaim"))
	}
	if t := in.Kafka.Spec.Kafka.Template; t != nil && t.PersistentVolumeClaim != nil {
		return decodeMetadata(t.PersistentVolumeClaim.Metadata, f.kafkaField(in.Kafka, "template", "persistentVolumeClaim"))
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

// UpdatedPVC returns the updated PVC and a description of each change, or nil if nothing changes. It makes only changes
// that Kubernetes allows: a PVC can grow but not shrink, and its StorageClass and selector cannot change
// (ValidatePersistentVolumeClaimUpdate in Kubernetes' pkg/apis/core/validation). Labels, annotations and owners that other
// tools have added are kept.
func UpdatedPVC(live, desired *corev1.PersistentVolumeClaim) (updated *corev1.PersistentVolumeClaim, descriptions []string) {
	updated, dropped := withoutMetadataRemovedFromTemplate(live, desired)
	if len(dropped) > 0 {
		descriptions = append(descriptions, "the removal of "+strings.Join(dropped, ", "))
	}
	if keys := differingKeys(live.Labels, desired.Labels); len(keys) > 0 {
		updated.Labels = merge(updated.Labels, desired.Labels)
		descriptions = append(descriptions, "labels "+strings.Join(keys, ", "))
	}
	annotations := mergedAnnotations(updated, desired)
	if keys := differingKeys(live.Annotations, annotations); len(keys) > 0 {
		updated.Annotations = annotations
		descriptions = append(descriptions, "annotations "+strings.Join(keys, ", "))
	}
	if owners := updatedOwners(live, desired); !equality.Semantic.DeepEqual(owners, live.OwnerReferences) {
		updated.OwnerReferences = owners
		descriptions = append(descriptions, "owners")
	}
	if size := desired.Spec.Resources.Requests.Storage(); size.Cmp(*live.Spec.Resources.Requests.Storage()) > 0 {
		updated.Spec.Resources.Requests = corev1.ResourceList{}
		maps.Copy(updated.Spec.Resources.Requests, live.Spec.Resources.Requests)
		updated.Spec.Resources.Requests[corev1.ResourceStorage] = *size
		descriptions = append(descriptions, "size "+size.String())
	}
	if class := desired.Spec.VolumeAttributesClassName; class != nil && *class != ptr.Deref(live.Spec.VolumeAttributesClassName, "") {
		updated.Spec.VolumeAttributesClassName = class
		descriptions = append(descriptions, "volume attributes class "+*class)
	}
	if len(descriptions) == 0 {
		return nil, nil
	}
	return updated, descriptions
}

// mergedAnnotations returns the annotations of a live PVC, with the desired annotations merged in.
func mergedAnnotations(live, desired *corev1.PersistentVolumeClaim) map[string]string {
	wanted := maps.Clone(desired.Annotations)
	if live.Annotations[apiv1.AnnotationClusterID] != "" {
		delete(wanted, apiv1.AnnotationClusterID) // keep the cluster ID that the disk was formatted with
	}
	// The desired annotations include Argo CD's sync and compare options, which keep Argo CD from pruning the PVC. Merging
	// them would overwrite other Argo CD options on the live PVC. So remove them here, and let the last call of WithArgoCDNoPrune
	// append them to the live options.
	for key, options := range WithArgoCDNoPrune(nil) {
		if wanted[key] == options {
			delete(wanted, key)
		}
	}
	return WithArgoCDNoPrune(merge(live.Annotations, wanted))
}

// differingKeys returns the sorted keys of desired that are missing in live or have another value there.
func differingKeys(live, desired map[string]string) []string {
	var keys []string
	for _, key := range slices.Sorted(maps.Keys(desired)) {
		if value, ok := live[key]; !ok || value != desired[key] {
			keys = append(keys, key)
		}
	}
	return keys
}

// updatedOwners returns the owners that a live PVC should have. A reference to any Kafka other than the desired owner is
// dropped, because a recreated Kafka has a new UID.
func updatedOwners(live, desired *corev1.PersistentVolumeClaim) []metav1.OwnerReference {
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
