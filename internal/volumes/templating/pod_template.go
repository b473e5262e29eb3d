package templating

import apiv1 "github.com/sluice-kafka/sluice/api/v1"

// Paths of a list of templated volumes within its object.
const (
	pathInKafka      = "spec.kafka.template.pod.templatedVolumes"
	pathInOtherKinds = "spec.template.pod.templatedVolumes"
	pathInAnnotation = "metadata.annotations[" + apiv1.AnnotationPodTemplatedVolumes + "]"
)

// VolumeList is the list of templated volumes that applies to a pod, together with its owner, which is the resource that has the
// list. The placeholders in the volumes, such as {nodeId}, are not replaced yet.
type VolumeList struct {
	// Volumes in the owner's order.
	Volumes []apiv1.TemplatedVolume
	// Kind and Name of the owner.
	Kind, Name string
	// Path of the list in the owner.
	Path string
}

// InAnnotation reports whether the list comes from the annotation sluice.dev/pod-templated-volumes rather than from the field
// template.pod.templatedVolumes.
func (a VolumeList) InAnnotation() bool { return a.Path == pathInAnnotation }

// ForKafkaNode returns the list that applies to the pods of a pool. The pool's list replaces the Kafka's as a whole if the pool
// has a pod template (even an empty one) or the annotation sluice.dev/pod-templated-volumes. The only possible error is
// ErrAnnotation, in which case the result still names the owner of the invalid list.
func ForKafkaNode(kafka *apiv1.Kafka, pool *apiv1.KafkaNodePool) (VolumeList, error) {
	if pool != nil {
		pod := podTemplate(pool.Spec.Template)
		a, fromAnnotation, err := readTemplatedVolumes(apiv1.KindKafkaNodePool, pool.Name, pathInOtherKinds, pod, pool.Annotations)
		if pod != nil || fromAnnotation {
			return a, err
		}
	}
	if kafka == nil {
		return VolumeList{}, nil
	}
	a, _, err := readTemplatedVolumes(apiv1.KindKafka, kafka.Name, pathInKafka, podTemplate(kafka.Spec.Kafka.Template), kafka.Annotations)
	return a, err
}

// ForConnect returns the list that applies to the workers of a KafkaConnect. It fails in the same way as ForKafkaNode.
func ForConnect(c *apiv1.KafkaConnect) (VolumeList, error) {
	return forWorkers(apiv1.KindKafkaConnect, c.Name, c.Spec.Template, c.Annotations)
}

// ForMirrorMaker2 returns the list that applies to the workers of a KafkaMirrorMaker2. It fails in the same way as
// ForKafkaNode.
func ForMirrorMaker2(m *apiv1.KafkaMirrorMaker2) (VolumeList, error) {
	return forWorkers(apiv1.KindKafkaMirrorMaker2, m.Name, m.Spec.Template, m.Annotations)
}

func forWorkers(kind, name string, t *apiv1.ConnectTemplate, annotations map[string]string) (VolumeList, error) {
	var pod *apiv1.PodTemplate
	if t != nil {
		pod = t.Pod
	}
	a, _, err := readTemplatedVolumes(kind, name, pathInOtherKinds, pod, annotations)
	return a, err
}

// readTemplatedVolumes reads the templated volumes of one resource. The bool result reports whether they come from the
// annotation.
func readTemplatedVolumes(kind, name, path string, pod *apiv1.PodTemplate, annotations map[string]string) (VolumeList, bool, error) {
	var field []apiv1.TemplatedVolume
	if pod != nil {
		field = pod.TemplatedVolumes
	}
	list, fromAnnotation, err := FromFieldOrAnnotation(field, annotations[apiv1.AnnotationPodTemplatedVolumes])
	if fromAnnotation {
		path = pathInAnnotation
	}
	return VolumeList{Volumes: list, Kind: kind, Name: name, Path: path}, fromAnnotation, err
}

// PodTemplate returns the pod template that applies to the pods of a pool, and whether it is the pool's own: a pool's
// template.pod, even if it is {}, replaces the Kafka's as a whole. Unlike ForKafkaNode, it ignores the annotation
// sluice.dev/pod-templated-volumes.
func PodTemplate(kafka, pool *apiv1.KafkaTemplate) (t *apiv1.PodTemplate, fromPool bool) {
	return preferPool(podTemplate(kafka), podTemplate(pool))
}

// KafkaContainer returns the template of the container "kafka" for the pods of a pool, and whether it is the pool's own. The
// pool's template.kafkaContainer replaces the Kafka's, whether or not the pool also has a pod template.
func KafkaContainer(kafka, pool *apiv1.KafkaTemplate) (t *apiv1.ContainerTemplate, fromPool bool) {
	getField := func(t *apiv1.KafkaTemplate) *apiv1.ContainerTemplate { return t.KafkaContainer }
	return preferPool(fieldOrNil(kafka, getField), fieldOrNil(pool, getField))
}

// InitContainer is like KafkaContainer, for the init container "kafka-init" (template.initContainer).
func InitContainer(kafka, pool *apiv1.KafkaTemplate) (t *apiv1.ContainerTemplate, fromPool bool) {
	getField := func(t *apiv1.KafkaTemplate) *apiv1.ContainerTemplate { return t.InitContainer }
	return preferPool(fieldOrNil(kafka, getField), fieldOrNil(pool, getField))
}

func podTemplate(t *apiv1.KafkaTemplate) *apiv1.PodTemplate {
	return fieldOrNil(t, func(t *apiv1.KafkaTemplate) *apiv1.PodTemplate { return t.Pod })
}

func fieldOrNil[T any](t *apiv1.KafkaTemplate, getField func(*apiv1.KafkaTemplate) *T) *T {
	if t == nil {
		return nil
	}
	return getField(t)
}

func preferPool[T any](kafka, pool *T) (t *T, fromPool bool) {
	if pool != nil {
		return pool, true
	}
	return kafka, false
}
