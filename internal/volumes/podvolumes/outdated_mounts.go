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
// KafkaMirrorMaker2). The lag occurs because Strimzi performs manual restarts, and finishes a rolling restart, before it
// updates the StrimziPodSet (reconcile in its KafkaReconciler).
//
// Suppose that a user removes or renames a templated volume (a volume with per-node placeholders such as {nodeId}) and its
// mount during that time. A new pod still has the old mount, but gets no volume for it. The API server would refuse that pod,
// and the node would stay down until Strimzi gives up waiting for it. To prevent that, Sluice removes the old mount, or
// replaces it with the owners' current mount. Strimzi restarts the pod again when it has updated the StrimziPodSet.

// OutdatedMount is a mount that was removed from the owners' templates together with its volume.
type OutdatedMount struct {
	// Init reports whether Container is an index into the pod's init containers rather than its containers. Index is the
	// index of the mount in that container.
	Init             bool
	Container, Index int
	// Replacement is what the owners now mount at the same path; nil if they mount nothing there.
	Replacement *corev1.VolumeMount
}

// outdatedMounts returns the mounts of a pod whose volume is not in volumeNames. It returns them only if they are all outdated,
// which means that the owners dropped them in a change that Strimzi has not reconciled yet. Otherwise it returns nil.
func outdatedMounts(pod *corev1.Pod, volumeNames sets.Set[string], podIdentity Identity, owners Owners) []OutdatedMount {
	mainTemplate, initTemplate, hasUnreconciledChange := owners.containerTemplates(podIdentity)
	if !hasUnreconciledChange {
		return nil
	}
	var outdated []OutdatedMount
	for _, group := range []struct {
		init        bool
		containers  []corev1.Container
		ownerMounts []corev1.VolumeMount
	}{{true, pod.Spec.InitContainers, mountsOf(initTemplate)}, {false, pod.Spec.Containers, mountsOf(mainTemplate)}} {
		for i := range group.containers {
			for j, m := range group.containers[i].VolumeMounts {
				if volumeNames.Has(m.Name) {
					continue
				}
				// A mount that the owners still have is not outdated. Neither is a mount outside /mnt, which cannot come from a
				// template, because Strimzi accepts only paths below /mnt there.
				if !strings.HasPrefix(m.MountPath, "/mnt") ||
					slices.ContainsFunc(group.ownerMounts, func(c corev1.VolumeMount) bool { return c.Name == m.Name }) {
					return nil
				}
				o := OutdatedMount{Init: group.init, Container: i, Index: j}
				if at := slices.IndexFunc(group.ownerMounts, func(c corev1.VolumeMount) bool { return c.MountPath == m.MountPath }); at >= 0 {
					if o.Replacement = &group.ownerMounts[at]; !volumeNames.Has(o.Replacement.Name) {
						return nil
					}
				}
				outdated = append(outdated, o)
			}
		}
	}
	return outdated
}

// containerTemplates returns the templates of a pod's containers, and whether an owner has a change that Strimzi has not
// reconciled. The owners must exist.
func (o Owners) containerTemplates(podIdentity Identity) (mainTemplate, initTemplate *apiv1.ContainerTemplate, hasUnreconciledChange bool) {
	// Generation 1 is the creation of the resource and not a change, so no mount can be outdated yet.
	isUnreconciled := func(generation, observed int64) bool { return generation > max(observed, 1) }
	var t *apiv1.ConnectTemplate
	switch podIdentity.Component {
	case apiv1.ComponentKafkaConnect:
		t, hasUnreconciledChange = o.Connect.Spec.Template, isUnreconciled(o.Connect.Generation, o.Connect.Status.ObservedGeneration)
	case apiv1.ComponentMirrorMaker2:
		t, hasUnreconciledChange = o.MirrorMaker2.Spec.Template,
			isUnreconciled(o.MirrorMaker2.Generation, o.MirrorMaker2.Status.ObservedGeneration)
	default:
		mainTemplate, _ = templating.KafkaContainer(o.Kafka.Spec.Kafka.Template, o.Pool.Spec.Template)
		initTemplate, _ = templating.InitContainer(o.Kafka.Spec.Kafka.Template, o.Pool.Spec.Template)
		hasUnreconciledChange = isUnreconciled(o.Kafka.Generation, o.Kafka.Status.ObservedGeneration) ||
			isUnreconciled(o.Pool.Generation, o.Pool.Status.ObservedGeneration)
	}
	if t != nil {
		mainTemplate, initTemplate = t.ConnectContainer, t.InitContainer
	}
	return mainTemplate, initTemplate, hasUnreconciledChange
}

func mountsOf(t *apiv1.ContainerTemplate) []corev1.VolumeMount {
	if t == nil {
		return nil
	}
	return t.VolumeMounts
}
