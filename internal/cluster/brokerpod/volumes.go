package brokerpod

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/volumes/templating"
)

// Names of the volumes that a node has in addition to its disks. Templates cannot use names that begin with "sluice-".
const (
	volumeConfig = "sluice-config"
	volumeTmp    = "sluice-tmp"
)

// IsConfigOrTLSVolume reports whether a volume holds the node's config or its certificates, which Sluice provides.
func IsConfigOrTLSVolume(v corev1.Volume) bool { return v.Name == volumeConfig || v.Name == volumeTLS }

func volumeMounts(in Input) []corev1.VolumeMount {
	var all []corev1.VolumeMount
	for _, v := range brokerconfig.Volumes(in.Pool, in.Node) {
		all = append(all, corev1.VolumeMount{Name: v.Name, MountPath: v.MountPath})
	}
	all = append(all,
		corev1.VolumeMount{Name: volumeConfig, MountPath: configDir, ReadOnly: true},
		corev1.VolumeMount{Name: volumeTmp, MountPath: "/tmp"},
		downwardAPIMount,
	)
	if usesCertificates(in) {
		all = append(all, corev1.VolumeMount{Name: volumeTLS, MountPath: brokerconfig.TLSDir, ReadOnly: true})
	}
	return all
}

// podVolumes returns all volumes of a node's pod, and reports invalid fields to f.
func podVolumes(in Input, f *faultCollector) []corev1.Volume {
	return append(volumesWithoutPlaceholders(in, f), volumesWithPlaceholders(in, f)...)
}

// volumesWithoutPlaceholders returns all volumes except the volumesWithPlaceholders: the node's disks and Sluice's own volumes,
// followed by the volumes that the user's pod template lists for all nodes alike.
func volumesWithoutPlaceholders(in Input, f *faultCollector) []corev1.Volume {
	template, isFromPool := templating.PodTemplate(in.Kafka.Spec.Kafka.Template, in.Pool.Spec.Template)
	path := f.poolOrKafkaField(in, isFromPool, "template", "pod")
	all := dataVolumes(in, f)
	tmp := &corev1.EmptyDirVolumeSource{}
	if template != nil {
		tmp.SizeLimit = parseQuantity(template.TmpDirSizeLimit, path.child("tmpDirSizeLimit"))
	}
	all = append(all,
		corev1.Volume{Name: volumeConfig, VolumeSource: corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{
			LocalObjectReference: corev1.LocalObjectReference{Name: in.Node.Pod},
		}}},
		corev1.Volume{Name: volumeTmp, VolumeSource: corev1.VolumeSource{EmptyDir: tmp}},
		downwardAPIVolume(),
	)
	if usesCertificates(in) {
		all = append(all, certificatesVolume(in))
	}
	if template != nil {
		for i, v := range template.Volumes {
			all = append(all, additionalVolume(v, path.child("volumes").index(i)))
		}
	}
	return all
}

// dataVolumes returns the volumes for Kafka's log directories: a PVC for each persistent disk, and an emptyDir for each
// ephemeral disk.
func dataVolumes(in Input, f *faultCollector) []corev1.Volume {
	var all []corev1.Volume
	for _, v := range brokerconfig.Volumes(in.Pool, in.Node) {
		out := corev1.Volume{Name: v.Name}
		if v.ClaimName != "" {
			out.PersistentVolumeClaim = &corev1.PersistentVolumeClaimVolumeSource{ClaimName: v.ClaimName}
		} else {
			spec, path := storageSpecOf(in, v, f)
			out.EmptyDir = &corev1.EmptyDirVolumeSource{SizeLimit: parseQuantity(spec.SizeLimit, path.child("sizeLimit"))}
		}
		all = append(all, out)
	}
	return all
}

// storageSpecOf returns a disk's entry in the pool's storage spec, and that entry's field path.
func storageSpecOf(in Input, v brokerconfig.Volume, f *faultCollector) (apiv1.SingleVolume, fieldRef) {
	path := f.poolField(in.Pool, "storage")
	storage := in.Pool.Spec.Storage
	if storage.Type != apiv1.StorageJBOD {
		return storage.SingleVolume, path
	}
	for i, entry := range storage.Volumes {
		if entry.ID != nil && *entry.ID == v.ID {
			return entry, path.child("volumes").index(i)
		}
	}
	return apiv1.SingleVolume{}, path
}

// additionalVolume converts a volume of the pod template, which is the same for every node.
func additionalVolume(v apiv1.AdditionalVolume, path fieldRef) corev1.Volume {
	return corev1.Volume{Name: v.Name, VolumeSource: corev1.VolumeSource{
		Secret:                v.Secret.DeepCopy(),
		ConfigMap:             v.ConfigMap.DeepCopy(),
		PersistentVolumeClaim: v.PersistentVolumeClaim.DeepCopy(),
		EmptyDir:              decodeObject[corev1.EmptyDirVolumeSource](v.EmptyDir, path.child("emptyDir")),
		CSI:                   decodeObject[corev1.CSIVolumeSource](v.CSI, path.child("csi")),
		Image:                 decodeObject[corev1.ImageVolumeSource](v.Image, path.child("image")),
	}}
}

// volumesWithPlaceholders returns the user's volumes whose sources have placeholders for the node's ID or pod name, with the
// placeholders filled in. For example, such a volume can mount a different Secret on each node.
func volumesWithPlaceholders(in Input, f *faultCollector) []corev1.Volume {
	volumeList, err := templating.ForKafkaNode(in.Kafka, in.Pool)
	if err != nil {
		// Even after an error, volumeList names the resource and the field that hold the invalid list.
		f.resourceField(volumeList.Kind, volumeList.Name, field.NewPath(volumeList.Path)).report("%v", err)
		return nil
	}
	node := templating.Node{ID: int64(in.Node.ID), PodName: in.Node.Pod}
	var all []corev1.Volume
	for _, v := range volumeList.Volumes {
		all = append(all, templating.Expand(v, node))
	}
	return all
}
