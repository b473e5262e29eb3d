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

// CheckKafka returns the faults in a Kafka that would make Kubernetes reject the rendered objects, such as invalid
// quantities and invalid fields that are stored as raw JSON. It does not detect conflicts between fields.
func CheckKafka(kafka *apiv1.Kafka) []Fault {
	pool := &apiv1.KafkaNodePool{}
	pool.Spec.Storage = &apiv1.Storage{SingleVolume: apiv1.SingleVolume{Type: apiv1.StoragePersistentClaim, Size: "1Gi"}}
	f := &faults{}
	checkNode(sampleInput(kafka, pool), f)
	services(kafka, f)
	checkListeners(sampleInput(kafka, pool), f)
	externalServices(kafka, []Input{sampleInput(kafka, pool)}, f)
	disruptionBudget(kafka, 0, f)
	networkPolicy(kafka, "", nil, f)
	return f.only(apiv1.KindKafka)
}

// CheckPool returns the same kinds of faults as CheckKafka, but for a KafkaNodePool.
func CheckPool(pool *apiv1.KafkaNodePool) []Fault {
	f := &faults{}
	checkNode(sampleInput(&apiv1.Kafka{}, pool), f)
	return f.only(apiv1.KindKafkaNodePool)
}

// sampleInput returns the input for a made-up broker 0 of a pool. Rendering that broker reveals the faults in the resources.
func sampleInput(kafka *apiv1.Kafka, pool *apiv1.KafkaNodePool) Input {
	return Input{
		Kafka: kafka, Pool: pool,
		Node: nodepool.Node{Pool: pool.Name, Pod: nodepool.PodName(kafka.Name, pool.Name, 0), Broker: true},
	}
}

// checkNode renders the parts of a node that depend on user input, only to collect their faults in f.
func checkNode(in Input, f *faults) {
	container(in, f)
	plainVolumes(in, f)
	applyTemplate(in, &corev1.PodSpec{}, f)
	claims(in, f)
}

func (f *faults) only(kind string) []Fault {
	return slices.DeleteFunc(f.all, func(one Fault) bool { return one.Kind != kind })
}

// checkIdentity checks the length of the pod's name: it is also a host name and the value of a
// label, which have at most 63 characters.
func checkIdentity(in Input, f *faults) {
	const longest = 63
	if n := len(in.Node.Pod); n > longest {
		f.in(apiv1.KindKafkaNodePool, in.Pool.Name, field.NewPath("metadata", "name")).
			fault("the name of pod %s would have %d characters, and host names have at most %d: give the pool or the Kafka a shorter name",
				in.Node.Pod, n, longest)
	}
}

// checkPorts rejects port numbers that are out of range, which would otherwise be truncated to different ports.
func checkPorts(in Input, f *faults) {
	const highest = 65535
	for i, l := range in.Kafka.Spec.Kafka.Listeners {
		if l.Port < 1 || l.Port > highest {
			f.of(in, false, "listeners").index(i).child("port").fault("%d is not a valid port: write one from 1 to %d", l.Port, highest)
		}
	}
}

// checkStorage rejects storage without volumes, a controller that has lost the volume with its metadata log, and volumes of
// an unknown type, which would otherwise silently become ephemeral.
func checkStorage(in Input, f *faults) {
	at := f.of(in, true, "storage")
	disks := brokerconfig.Volumes(in.Pool, in.Node)
	if len(disks) == 0 {
		at.fault("must have at least one volume: use type %s or %s, or %s with volumes that each have an id",
			apiv1.StoragePersistentClaim, apiv1.StorageEphemeral, apiv1.StorageJBOD)
	}
	if name := in.Node.MetadataVolume; in.Node.Controller && name != "" && !slices.ContainsFunc(disks, func(v brokerconfig.Volume) bool { return v.Name == name }) {
		at.fault("volume %s, which has the metadata log of controller %d, is missing: add it again", name, in.Node.ID)
	}
	for _, v := range disks {
		if v.Type != apiv1.StoragePersistentClaim && v.Type != apiv1.StorageEphemeral {
			_, at := specOf(in, v, f)
			at.child("type").fault("%q is not a supported storage type: write %s or %s", v.Type, apiv1.StoragePersistentClaim, apiv1.StorageEphemeral)
		}
	}
}

// checkMounts finds mounts without a volume and duplicate volumes. The API server would refuse them,
// too, but only after the old pod was deleted.
func checkMounts(in Input, pod *corev1.Pod, f *faults) {
	_, ofPool := templating.PodTemplate(in.Kafka.Spec.Kafka.Template, in.Pool.Spec.Template)
	there := map[string]bool{}
	for _, v := range pod.Spec.Volumes {
		if there[v.Name] {
			f.of(in, ofPool, "template", "pod").fault("pod %s would have two volumes named %q: rename one", pod.Name, v.Name)
		}
		there[v.Name] = true
	}
	_, ofPool = templating.KafkaContainer(in.Kafka.Spec.Kafka.Template, in.Pool.Spec.Template)
	at := f.of(in, ofPool, "template", "kafkaContainer", "volumeMounts")
	paths := map[string]bool{}
	for _, m := range pod.Spec.Containers[0].VolumeMounts {
		if !there[m.Name] {
			at.fault("pod %s has no volume %q to mount at %s: add it to the pod template, or remove the mount", pod.Name, m.Name, m.MountPath)
		}
		if paths[m.MountPath] {
			at.fault("two volumes would be mounted at %s: change one of the paths", m.MountPath)
		}
		paths[m.MountPath] = true
	}
}
