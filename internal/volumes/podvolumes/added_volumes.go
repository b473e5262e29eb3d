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

// Decide plans which templated volumes to add to a pod. A templated volume has placeholders, such as {nodeId}, that are
// replaced for each node. The volumes are listed in the pod's owner, such as its Kafka or KafkaNodePool.
//
// A pod gets volumes only if it has a dangling mount, which is a mount whose volume does not exist. The pod then gets every
// volume in the owner's list that it does not have yet. Entries that would make the pod invalid are skipped, and so are
// duplicate names.
//
// A mount may still be dangling after that. If the user has removed the mount from the owner since Strimzi wrote the pod's
// StrimziPodSet, the plan removes the mount, or replaces it with the owner's current mount at the same path. Otherwise the pod
// is not changed at all, and the API server refuses it.
func Decide(pod *corev1.Pod, id Identity, owners Owners) (Plan, error) {
	if len(Dangling(pod)) == 0 {
		// The volume of every mount exists, so there is nothing to add.
		return Plan{Reason: "every mount names a volume"}, nil
	}
	var plan Plan
	volumeList, err := owners.VolumeListFor(id)
	switch {
	case errors.Is(err, ErrNoOwner):
		plan.warn(field.NewPath("metadata", "labels"), err.Error())
	case err != nil:
		plan.warn(field.NewPath(volumeList.Path), appendOwnerName(err.Error(), volumeList))
	}
	desired := plan.expandValidVolumes(pod, id.Node, volumeList)
	resultingVolumes := plan.addMissingVolumes(pod, desired, volumeList)

	volumeNames := volumeNamesOf(pod.Spec.Volumes).Union(volumeNamesOf(plan.Add))
	if err == nil {
		plan.Outdated = outdatedMounts(pod, volumeNames, id, owners)
	}
	if stillDangling := mountsWithoutVolume(pod, volumeNames); len(stillDangling) > len(plan.Outdated) {
		plan.warn(field.NewPath("spec", "volumes"),
			"nothing was added, because the volumes of these mounts would still not exist: "+words.List(stillDangling, 3))
		return Plan{
			Dangling: stillDangling,
			Warnings: plan.Warnings,
			Reason:   "the volume of a mount is neither in the pod nor among the templated volumes",
		}, nil
	}
	hash, err := Hash(resultingVolumes)
	if err != nil {
		return Plan{}, err
	}
	if pod.Annotations[apiv1.AnnotationTemplatedVolumesHash] != hash {
		plan.Hash = hash
	}
	plan.Reason = fmt.Sprintf("adding %d of %d templated volumes of %s %s",
		len(plan.Add), len(volumeList.Volumes), volumeList.Kind, volumeList.Name)
	return plan, nil
}

// Plan describes the changes to a pod.
type Plan struct {
	// Add are the volumes that the pod lacks, in the owner's order.
	Add []corev1.Volume
	// Outdated are the mounts to remove or replace, in the pod's order.
	Outdated []OutdatedMount
	// Hash is the new value of the pod's annotation AnnotationTemplatedVolumesHash, which is a hash of the pod's templated
	// volumes. It is "" if the annotation does not change.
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

// addMissingVolumes adds the desired volumes that the pod lacks to the plan. It returns the desired volumes that the pod will
// have, including those that it already has.
func (p *Plan) addMissingVolumes(
	pod *corev1.Pod, desired []corev1.Volume, volumeList templating.VolumeList,
) (resultingVolumes []corev1.Volume) {
	podVolumes := volumesByName(pod.Spec.Volumes)
	for _, volume := range desired {
		existing, exists := podVolumes[volume.Name]
		switch {
		case !exists:
			p.Add = append(p.Add, volume)
			resultingVolumes = append(resultingVolumes, volume)
		case isSameVolume(*existing, volume):
			resultingVolumes = append(resultingVolumes, volume)
		default:
			p.warn(field.NewPath("spec", "volumes").Key(volume.Name),
				appendOwnerName("the pod already has another volume of this name, which is kept", volumeList))
		}
	}
	return resultingVolumes
}

// expandValidVolumes replaces the placeholders in the owner's templated volumes for one node. It returns the valid volumes, and
// adds a warning to the plan for each invalid or duplicate entry.
func (p *Plan) expandValidVolumes(pod *corev1.Pod, node templating.Node, volumeList templating.VolumeList) (desired []corev1.Volume) {
	ephemeralPVCs := ephemeralPVCNames(pod)
	seen := sets.New[string]()
	for i, entry := range volumeList.Volumes {
		volume := templating.Expand(entry, node)
		msg := explainInvalidVolume(entry, volume, ephemeralPVCs)
		if msg == "" && seen.Has(volume.Name) {
			msg = fmt.Sprintf("%q is a duplicate: the first one is used", volume.Name)
		}
		if msg != "" {
			p.warn(field.NewPath(volumeList.Path).Index(i), appendOwnerName("left out of the pod: "+msg, volumeList))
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

func appendOwnerName(message string, volumeList templating.VolumeList) string {
	return fmt.Sprintf("%s (%s %s)", message, volumeList.Kind, volumeList.Name)
}
