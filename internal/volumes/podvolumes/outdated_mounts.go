package podvolumes

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/volumes/templating"
)

// Strimzi creates pods from a StrimziPodSet, which can lag behind the pod's owners (the Kafka, KafkaNodePool, KafkaConnect or
// KafkaMirrorMaker2). Strimzi restarts pods that are annotated for a manual restart, and finishes a rolling restart, before it
// updates the pod set (reconcile in its KafkaReconciler). If a templated volume and its mount were removed or renamed
// meanwhile, the new pod still has the old mount, but would get no volume for it. The API server would refuse that pod, and the
// node would stay down until Strimzi gives up waiting for it. Such a pod gets the owners' current mount instead. Strimzi
// restarts the pod again when it has updated the pod set.

// OutdatedMount is a mount that was removed from the owners' templates together with its volume.
type OutdatedMount struct {
	// Init reports whether Container is an index into the pod's init containers rather than its containers. Index is the
	// index of the mount in that container.
	Init             bool
	Container, Index int
	// Replacement is what the owners now mount at the same path; nil if they mount nothing there.
	Replacement *corev1.VolumeMount
}

// outdatedMounts returns the mounts of a pod that have no volume, provided that every one of them is explained by a change of
// the owners that Strimzi has not reconciled yet. Otherwise it returns nil. volumes has the names of the pod's volumes.
func outdatedMounts(pod *corev1.Pod, volumes sets.Set[string], id Identity, owners Owners) []OutdatedMount {
	main, init, changed := owners.containers(id)
	if !changed {
		return nil
	}
	var outdated []OutdatedMount
	for _, group := range []struct {
		init       bool
		containers []corev1.Container
		current    []corev1.VolumeMount
	}{{true, pod.Spec.InitContainers, mountsOf(init)}, {false, pod.Spec.Containers, mountsOf(main)}} {
		for i := range group.containers {
			for j, m := range group.containers[i].VolumeMounts {
				if volumes.Has(m.Name) {
					continue
				}
				// A mount that the owners still have is not outdated. Neither is a mount outside /mnt, which cannot come from a
				// template, because Strimzi accepts only paths below /mnt there.
				if !strings.HasPrefix(m.MountPath, "/mnt") || slices.ContainsFunc(group.current, func(c corev1.VolumeMount) bool { return c.Name == m.Name }) {
					return nil
				}
				o := OutdatedMount{Init: group.init, Container: i, Index: j}
				if at := slices.IndexFunc(group.current, func(c corev1.VolumeMount) bool { return c.MountPath == m.MountPath }); at >= 0 {
					if o.Replacement = &group.current[at]; !volumes.Has(o.Replacement.Name) {
						return nil
					}
				}
				outdated = append(outdated, o)
			}
		}
	}
	return outdated
}

// containers returns the templates of a pod's containers, and whether an owner has a change that Strimzi has not
// reconciled. The owners must exist.
func (o Owners) containers(id Identity) (main, init *apiv1.ContainerTemplate, changed bool) {
	pending := func(generation, observed int64) bool { return generation > max(observed, 1) }
	var t *apiv1.ConnectTemplate
	switch id.Component {
	case apiv1.ComponentKafkaConnect:
		t, changed = o.Connect.Spec.Template, pending(o.Connect.Generation, o.Connect.Status.ObservedGeneration)
	case apiv1.ComponentMirrorMaker2:
		t, changed = o.MirrorMaker2.Spec.Template, pending(o.MirrorMaker2.Generation, o.MirrorMaker2.Status.ObservedGeneration)
	default:
		main, _ = templating.KafkaContainer(o.Kafka.Spec.Kafka.Template, o.Pool.Spec.Template)
		init, _ = templating.InitContainer(o.Kafka.Spec.Kafka.Template, o.Pool.Spec.Template)
		changed = pending(o.Kafka.Generation, o.Kafka.Status.ObservedGeneration) || pending(o.Pool.Generation, o.Pool.Status.ObservedGeneration)
	}
	if t != nil {
		main, init = t.ConnectContainer, t.InitContainer
	}
	return main, init, changed
}

func mountsOf(t *apiv1.ContainerTemplate) []corev1.VolumeMount {
	if t == nil {
		return nil
	}
	return t.VolumeMounts
}
