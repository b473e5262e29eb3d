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

// IsOwnVolume reports whether a volume holds the node's config or its certificates, which Sluice provides.
func IsOwnVolume(v corev1.Volume) bool { return v.Name == volumeConfig || v.Name == volumeTLS }

func mounts(in Input) []corev1.VolumeMount {
	var all []corev1.VolumeMount
	for _, v := range brokerconfig.Volumes(in.Pool, in.Node) {
		all = append(all, corev1.VolumeMount{Name: v.Name, MountPath: v.MountPath})
	}
	all = append(all,
		corev1.VolumeMount{Name: volumeConfig, MountPath: configDir, ReadOnly: true},
		corev1.VolumeMount{Name: volumeTmp, MountPath: "/tmp"},
		podMount,
	)
	if usesCertificates(in) {
		all = append(all, corev1.VolumeMount{Name: volumeTLS, MountPath: brokerconfig.TLSDir, ReadOnly: true})
	}
	return all
}

// volumes returns the node's own volumes, then the volumes of the pod template in their order, and then the templated
// volumes, whose sources have placeholders for the node's ID or pod name.
func volumes(in Input, f *faults) []corev1.Volume {
	return append(plainVolumes(in, f), templatedVolumes(in, f)...)
}

func plainVolumes(in Input, f *faults) []corev1.Volume {
	template, ofPool := templating.PodTemplate(in.Kafka.Spec.Kafka.Template, in.Pool.Spec.Template)
	at := f.of(in, ofPool, "template", "pod")
	all := disks(in, f)
	tmp := &corev1.EmptyDirVolumeSource{}
	if template != nil {
		tmp.SizeLimit = quantity(template.TmpDirSizeLimit, at.child("tmpDirSizeLimit"))
	}
	all = append(all,
		corev1.Volume{Name: volumeConfig, VolumeSource: corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{
			LocalObjectReference: corev1.LocalObjectReference{Name: in.Node.Pod},
		}}},
		corev1.Volume{Name: volumeTmp, VolumeSource: corev1.VolumeSource{EmptyDir: tmp}},
		podVolume(),
	)
	if usesCertificates(in) {
		all = append(all, certificates(in))
	}
	if template != nil {
		for i, v := range template.Volumes {
			all = append(all, additionalVolume(v, at.child("volumes").index(i)))
		}
	}
	return all
}

func disks(in Input, f *faults) []corev1.Volume {
	var all []corev1.Volume
	for _, v := range brokerconfig.Volumes(in.Pool, in.Node) {
		out := corev1.Volume{Name: v.Name}
		if v.ClaimName != "" {
			out.PersistentVolumeClaim = &corev1.PersistentVolumeClaimVolumeSource{ClaimName: v.ClaimName}
		} else {
			spec, at := specOf(in, v, f)
			out.EmptyDir = &corev1.EmptyDirVolumeSource{SizeLimit: quantity(spec.SizeLimit, at.child("sizeLimit"))}
		}
		all = append(all, out)
	}
	return all
}

// specOf returns a disk's entry in the pool's storage spec, and that entry's field path.
func specOf(in Input, v brokerconfig.Volume, f *faults) (apiv1.SingleVolume, fieldRef) {
	at := f.of(in, true, "storage")
	storage := in.Pool.Spec.Storage
	if storage.Type != apiv1.StorageJBOD {
		return storage.SingleVolume, at
	}
	for i, one := range storage.Volumes {
		if one.ID != nil && *one.ID == v.ID {
			return one, at.child("volumes").index(i)
		}
	}
	return apiv1.SingleVolume{}, at
}

// additionalVolume converts a volume of the pod template, which is the same for every node.
func additionalVolume(v apiv1.AdditionalVolume, at fieldRef) corev1.Volume {
	return corev1.Volume{Name: v.Name, VolumeSource: corev1.VolumeSource{
		Secret:                v.Secret.DeepCopy(),
		ConfigMap:             v.ConfigMap.DeepCopy(),
		PersistentVolumeClaim: v.PersistentVolumeClaim.DeepCopy(),
		EmptyDir:              decodeObject[corev1.EmptyDirVolumeSource](v.EmptyDir, at.child("emptyDir")),
		CSI:                   decodeObject[corev1.CSIVolumeSource](v.CSI, at.child("csi")),
		Image:                 decodeObject[corev1.ImageVolumeSource](v.Image, at.child("image")),
	}}
}

func templatedVolumes(in Input, f *faults) []corev1.Volume {
	applied, err := templating.ForKafkaNode(in.Kafka, in.Pool)
	if err != nil {
		f.in(applied.Kind, applied.Name, field.NewPath(applied.Path)).fault("%v", err)
		return nil
	}
	node := templating.Node{ID: int64(in.Node.ID), PodName: in.Node.Pod}
	var all []corev1.Volume
	for _, v := range applied.Volumes {
		all = append(all, templating.Expand(v, node))
	}
	return all
}
