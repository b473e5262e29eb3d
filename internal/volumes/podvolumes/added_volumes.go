package podvolumes

import (
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apimachinery/pkg/util/validation/field"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/volumes/templating"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Decide plans which templated volumes to add to a pod. The volumes are listed in the pod's owner, such as its Kafka or
// KafkaNodePool. A pod gets volumes only if it has a dangling mount, which is a mount whose volume does not exist. It then gets
// every volume in the owner's list that it does not have yet. Entries that would make the pod invalid are skipped, and so are
// duplicate names.
//
// A mount may still be dangling after that. If the owner no longer has that mount either, the mount is outdated, and is removed
// or replaced. Otherwise the pod is not changed at all, and the API server refuses it.
func Decide(pod *corev1.Pod, id Identity, owners Owners) (Plan, error) {
	if len(Dangling(pod)) == 0 {
		return Plan{Reason: "every mount names a volume"}, nil
	}
	var plan Plan
	applied, err := owners.Applied(id)
	switch {
	case errors.Is(err, ErrNoOwner):
		plan.warn(field.NewPath("metadata", "labels"), err.Error())
	case err != nil:
		plan.warn(field.NewPath(applied.Path), ofOwner(err.Error(), applied))
	}
	desired := plan.expand(pod, id.Node, applied)
	carried := plan.complete(pod, desired, applied)

	volumes := names(pod.Spec.Volumes).Union(names(plan.Add))
	if err == nil {
		plan.Outdated = outdatedMounts(pod, volumes, id, owners)
	}
	if left := dangling(pod, volumes); len(left) > len(plan.Outdated) {
		plan.warn(field.NewPath("spec", "volumes"), "nothing was added, because the volumes of these mounts would still not exist: "+words.List(left, 3))
		return Plan{
			Dangling: left,
			Warnings: plan.Warnings,
			Reason:   "a mount names neither a volume of the pod nor a templated one",
		}, nil
	}
	h, err := Hash(carried)
	if err != nil {
		return Plan{}, err
	}
	if pod.Annotations[apiv1.AnnotationTemplatedVolumesHash] != h {
		plan.Hash = h
	}
	plan.Reason = fmt.Sprintf("adding %d of %d templated volumes of %s %s",
		len(plan.Add), len(applied.Volumes), applied.Kind, applied.Name)
	return plan, nil
}

// Plan describes the changes to a pod.
type Plan struct {
	// Add are the volumes that the pod lacks, in the owner's order.
	Add []corev1.Volume
	// Outdated are the mounts to remove or replace, in the pod's order.
	Outdated []OutdatedMount
	// Hash is the new value of AnnotationTemplatedVolumesHash; "" if it does not change.
	Hash string
	// Dangling are the mounts whose volume would still not exist; if there are any, nothing is
	// added.
	Dangling []Mount
	// Warnings say what was skipped and why. A warning's Path is a field of the pod, or the field of the owner that lists the
	// volumes.
	Warnings []Warning
	// Reason explains the plan in a few words.
	Reason string
}

// Warning says what was skipped at a path, and why.
type Warning struct {
	Path    *field.Path
	Message string
}

// Empty reports whether the pod stays as it is.
func (p Plan) Empty() bool { return len(p.Add) == 0 && len(p.Outdated) == 0 && p.Hash == "" }

// complete adds the desired volumes that the pod lacks to the plan. It returns the desired volumes that the pod will have,
// including those that it already has.
func (p *Plan) complete(pod *corev1.Pod, desired []corev1.Volume, applied templating.Applied) (carried []corev1.Volume) {
	have := byName(pod.Spec.Volumes)
	for _, w := range desired {
		own, there := have[w.Name]
		switch {
		case !there:
			p.Add = append(p.Add, w)
			carried = append(carried, w)
		case sameVolume(*own, w):
			carried = append(carried, w)
		default:
			p.warn(field.NewPath("spec", "volumes").Key(w.Name),
				ofOwner("the pod already has another volume of this name, which is kept", applied))
		}
	}
	return carried
}

// expand expands the templated volumes for a node. It returns the valid volumes, and adds a warning for each invalid or
// duplicate entry.
func (p *Plan) expand(pod *corev1.Pod, node templating.Node, applied templating.Applied) (desired []corev1.Volume) {
	claims := ephemeralClaims(pod)
	seen := sets.New[string]()
	for i, entry := range applied.Volumes {
		volume := templating.Expand(entry, node)
		msg := fault(entry, volume, claims)
		if msg == "" && seen.Has(volume.Name) {
			msg = fmt.Sprintf("%q is a duplicate: the first one is used", volume.Name)
		}
		if msg != "" {
			p.warn(field.NewPath(applied.Path).Index(i), ofOwner("left out of the pod: "+msg, applied))
			continue
		}
		seen.Insert(volume.Name)
		desired = append(desired, volume)
	}
	return desired
}

func (p *Plan) warn(path *field.Path, message string) {
	p.Warnings = append(p.Warnings, Warning{Path: path, Message: message})
}

func ofOwner(message string, applied templating.Applied) string {
	return fmt.Sprintf("%s (%s %s)", message, applied.Kind, applied.Name)
}
