package brokerpod

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// This file keeps a controller with an empty disk from starting until it has permission. Such a controller can vote like any
// other. If a majority of the controllers lost their disks, they would elect a leader without the cluster's metadata. Brokers
// would then discard the partitions that this leader does not know (LogManager.isStrayKraftReplica in Kafka's sources). So a
// controller formats an empty disk only if its pod has AnnotationStart set to "true". The operator sets that annotation in a
// new cluster, and when the controllers that have the metadata log are a majority of the voters (see package emptydisks). A
// user can also set it.

// awaitContainerName names the init container in which a controller with an empty disk waits.
const awaitContainerName = "await-metadata"

// Containers read AnnotationStart from a downward API file, which the kubelet updates when the annotation changes
// (https://kubernetes.io/docs/concepts/storage/volumes/#downwardapi).
const (
	volumeDownwardAPI = "sluice-pod"
	downwardAPIDir    = "/opt/kafka/pod"
	startFile         = "start"
)

// scriptPrelude is the common beginning of awaitScript and of the Kafka container's start script. It reads the node's roles
// and log directories from the config file, and defines two shell functions:
//
//   - "annotated VALUE" succeeds if AnnotationStart has that value.
//   - "mayStart" succeeds if the node is not a controller, has a metadata log, or has AnnotationStart set to "true".
//
// The script fails if a log directory is not on a volume, because Kafka would then write to the container's own file system.
// That happens if a volume was added to the config file and the pod has not been recreated yet.
const scriptPrelude = `set -eu
file=` + configDir + `/` + KeyServerConfig + `
roles= dirs= metadata=
while IFS='=' read -r option value; do
  case "$option" in
    process.roles) roles=$value ;;
    log.dirs) dirs=$value ;;
    metadata.log.dir) metadata=$value ;;
  esac
done < "$file"
IFS=,
for dir in $dirs; do
  if [ ! -d "${dir%/*}" ]; then
    echo "log.dirs in $file has $dir, and this pod has no volume there: delete the pod, and it is recreated with the volume" >&2
    exit 1
  fi
done
unset IFS
annotated() {
  start=
  read -r start < ` + downwardAPIDir + `/` + startFile + ` || :
  [ "$start" = "$1" ]
}
mayStart() {
  case "$roles" in *controller*) ;; *) return 0 ;; esac
  [ -d "$metadata/__cluster_metadata-0" ] || annotated true
}
trap 'exit 1' TERM
`

// awaitScript is the script of the init container. It exits at once if the metadata log exists, and otherwise waits until
// AnnotationStart is true. The operator sets the annotation once a majority of the controllers has the metadata log. While
// the script waits, a user may copy a metadata log to the disk, and annotate the pod when the copy is complete.
const awaitScript = scriptPrelude + `if mayStart; then exit 0; fi
echo "$metadata has no metadata log. This node starts when most other controllers have the cluster's metadata, or when this pod is annotated ` + apiv1.AnnotationStart + `=true"
until annotated true; do sleep 1 & wait $!; done
`

var downwardAPIMount = corev1.VolumeMount{Name: volumeDownwardAPI, MountPath: downwardAPIDir, ReadOnly: true}

// downwardAPIVolume returns the downward API volume with the file that says whether the node may start.
func downwardAPIVolume() corev1.Volume {
	return corev1.Volume{Name: volumeDownwardAPI, VolumeSource: corev1.VolumeSource{DownwardAPI: &corev1.DownwardAPIVolumeSource{
		Items: []corev1.DownwardAPIVolumeFile{{
			Path:     startFile,
			FieldRef: &corev1.ObjectFieldSelector{FieldPath: "metadata.annotations['" + apiv1.AnnotationStart + "']"},
		}},
	}}}
}

// awaitMetadataContainer returns the init container in which a controller waits. It has the resources of the Kafka container,
// because a ResourceQuota may require limits. This does not increase the pod's total requests, because an init container ends
// before the other containers start.
func awaitMetadataContainer(kafka corev1.Container, mounts []corev1.VolumeMount) corev1.Container {
	return corev1.Container{
		Name:            awaitContainerName,
		Image:           kafka.Image,
		Command:         []string{"/bin/sh", "-c", awaitScript},
		Resources:       kafka.Resources,
		VolumeMounts:    mounts,
		SecurityContext: kafka.SecurityContext,
	}
}

// WithMetadataLogInitContainer returns a controller's pod with the init container that waits for the metadata log. Pods that older
// versions of Sluice created lack this container.
func WithMetadataLogInitContainer(pod *corev1.Pod) *corev1.Pod {
	hasName := func(name string) func(corev1.Container) bool {
		return func(c corev1.Container) bool { return c.Name == name }
	}
	i := slices.IndexFunc(pod.Spec.Containers, hasName(containerName))
	if i < 0 || slices.ContainsFunc(pod.Spec.InitContainers, hasName(awaitContainerName)) {
		return pod
	}
	pod = pod.DeepCopy()
	kafka := pod.Spec.Containers[i]
	pod.Spec.Volumes = append(pod.Spec.Volumes, downwardAPIVolume())
	pod.Spec.InitContainers = slices.Insert(pod.Spec.InitContainers, 0,
		awaitMetadataContainer(kafka, append(slices.Clone(kafka.VolumeMounts), downwardAPIMount)))
	return pod
}

// AwaitsMetadata reports whether a controller's pod has no metadata log, and is waiting for permission to start with an
// empty disk.
func AwaitsMetadata(pod *corev1.Pod) bool {
	_, waits := AwaitsMetadataSince(pod)
	return waits
}

// AwaitsMetadataSince is like AwaitsMetadata, but also returns when the init container started. That container runs briefly
// in every controller's pod, so only a longer wait shows that the disk is empty.
func AwaitsMetadataSince(pod *corev1.Pod) (since time.Time, waits bool) {
	for _, s := range pod.Status.InitContainerStatuses {
		if s.Name == awaitContainerName && s.State.Running != nil {
			return s.State.Running.StartedAt.Time, pod.Annotations[apiv1.AnnotationStart] != "true"
		}
	}
	return since, false
}
