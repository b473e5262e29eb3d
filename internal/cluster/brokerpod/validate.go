package brokerpod

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/volumes/templating"
)

// This file validates a Kafka and a KafkaNodePool. Most invalid fields ("faults") are found by rendering the Kubernetes
// objects and discarding them: the rendering functions report each fault to the faultCollector that they are given.

// CheckKafka returns the faults in a Kafka that would make Kubernetes reject the rendered objects, such as invalid
// quantities and invalid fields that are stored as raw JSON. It does not detect conflicts between fields.
func CheckKafka(kafka *apiv1.Kafka) []Fault {
	pool := &apiv1.KafkaNodePool{}
	pool.Spec.Storage = &apiv1.Storage{SingleVolume: apiv1.SingleVolume{Type: apiv1.StoragePersistentClaim, Size: "1Gi"}}
	f := &faultCollector{}
	checkNode(sampleInput(kafka, pool), f)
	internalServices(kafka, f)
	checkListeners(sampleInput(kafka, pool), f)
	externalServices(kafka, []Input{sampleInput(kafka, pool)}, f)
	disruptionBudget(kafka, 0, f)
	networkPolicy(kafka, "", nil, f)
	return f.ofKind(apiv1.KindKafka)
}

// CheckPool returns the same kinds of faults as CheckKafka, but for a KafkaNodePool.
func CheckPool(pool *apiv1.KafkaNodePool) []Fault {
	f := &faultCollector{}
	checkNode(sampleInput(&apiv1.Kafka{}, pool), f)
	return f.ofKind(apiv1.KindKafkaNodePool)
}

// sampleInput returns the input for a made-up broker 0 of a pool. Rendering that broker reveals the faults in the resources.
func sampleInput(kafka *apiv1.Kafka, pool *apiv1.KafkaNodePool) Input {
	return Input{
		Kafka: kafka, Pool: pool,
		Node: nodepool.Node{Pool: pool.Name, Pod: nodepool.PodName(kafka.Name, pool.Name, 0), Broker: true},
	}
}

// checkNode renders the parts of a node that depend on user input, only to collect their faults in f.
func checkNode(in Input, f *faultCollector) {
	renderKafkaContainer(in, f)
	volumesWithoutPlaceholders(in, f)
	applyTemplate(in, &corev1.PodSpec{}, f)
	renderPVCs(in, f)
}

// ofKind returns the faults in resources of one kind, Kafka or KafkaNodePool.
func (f *faultCollector) ofKind(kind string) []Fault {
	return slices.DeleteFunc(f.all, func(fault Fault) bool { return fault.Kind != kind })
}

// checkPodNameLength checks that the pod's name has at most 63 characters, because the name is also used as a host name and
// as a label value.
func checkPodNameLength(in Input, f *faultCollector) {
	const maxLength = 63
	if n := len(in.Node.Pod); n > maxLength {
		f.resourceField(apiv1.KindKafkaNodePool, in.Pool.Name, field.NewPath("metadata", "name")).
			report("the name of pod %s would have %d characters, and host names have at most %d: give the pool or the Kafka a shorter name",
				in.Node.Pod, n, maxLength)
	}
}

// checkPorts rejects port numbers that are out of range, which would otherwise be truncated to different ports.
func checkPorts(in Input, f *faultCollector) {
	const maxPort = 65535
	for i, l := range in.Kafka.Spec.Kafka.Listeners {
		if l.Port < 1 || l.Port > maxPort {
			f.kafkaField(in.Kafka, "listeners").index(i).child("port").
				report("%d is not a valid port: write one from 1 to %d", l.Port, maxPort)
		}
	}
}

// checkStorage rejects:
//
//   - Storage without volumes.
//   - Storage that lacks the volume on which an existing controller has its metadata log.
//   - A volume of an unknown type, which would otherwise silently become ephemeral.
func checkStorage(in Input, f *faultCollector) {
	path := f.poolField(in.Pool, "storage")
	disks := brokerconfig.Volumes(in.Pool, in.Node)
	if len(disks) == 0 {
		path.report("must have at least one volume: use type %s or %s, or %s with volumes that each have an id",
			apiv1.StoragePersistentClaim, apiv1.StorageEphemeral, apiv1.StorageJBOD)
	}
	if name := in.Node.MetadataVolume; in.Node.Controller && name != "" &&
		!slices.ContainsFunc(disks, func(v brokerconfig.Volume) bool { return v.Name == name }) {
		path.report("volume %s, which has the metadata log of controller %d, is missing: add it again", name, in.Node.ID)
	}
	for _, v := range disks {
		if v.Type != apiv1.StoragePersistentClaim && v.Type != apiv1.StorageEphemeral {
			_, path := storageSpecOf(in, v, f)
			path.child("type").report("%q is not a supported storage type: write %s or %s",
				v.Type, apiv1.StoragePersistentClaim, apiv1.StorageEphemeral)
		}
	}
}

// checkMounts finds mounts without a volume and duplicate volumes. The API server would refuse them,
// too, but only after the old pod was deleted.
func checkMounts(in Input, pod *corev1.Pod, f *faultCollector) {
	_, isFromPool := templating.PodTemplate(in.Kafka.Spec.Kafka.Template, in.Pool.Spec.Template)
	volumeNames := map[string]bool{}
	for _, v := range pod.Spec.Volumes {
		if volumeNames[v.Name] {
			f.poolOrKafkaField(in, isFromPool, "template", "pod").report("pod %s would have two volumes named %q: rename one", pod.Name, v.Name)
		}
		volumeNames[v.Name] = true
	}
	_, isFromPool = templating.KafkaContainer(in.Kafka.Spec.Kafka.Template, in.Pool.Spec.Template)
	path := f.poolOrKafkaField(in, isFromPool, "template", "kafkaContainer", "volumeMounts")
	mountPaths := map[string]bool{}
	for _, m := range pod.Spec.Containers[0].VolumeMounts {
		if !volumeNames[m.Name] {
			path.report("pod %s has no volume %q to mount at %s: add it to the pod template, or remove the mount",
				pod.Name, m.Name, m.MountPath)
		}
		if mountPaths[m.MountPath] {
			path.report("two volumes would be mounted at %s: change one of the paths", m.MountPath)
		}
		mountPaths[m.MountPath] = true
	}
}
