package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/objects"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/emptydisks"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// The pod of a KRaft controller that finds no metadata log on its disk waits (see brokerpod.AwaitsMetadata) until the
// annotation sluice.dev/start permits it to format the disk. Otherwise, controllers that lost their disks could form a quorum
// without the cluster's topics. In a new cluster, pods are created with this annotation. The annotation is removed once the pod
// is ready, so that the pod waits again if its disk is lost later.

// metadataCheckTime is the time allowed for a starting controller to find its metadata log and for the kubelet to update the
// status of its pod. A pod that has waited for less time is not yet assumed to have an empty disk.
const metadataCheckTime = 10 * time.Second

// permitDiskFormatting lets KRaft controllers format their empty disks and start, if no data can be lost that way. Otherwise, a
// warning tells the user what to do. It also revokes the permission from pods that are done with it.
func (r *reconciliation) permitDiskFormatting(ctx context.Context) error {
	// waitingPods wait for permission to format their disks. startedPods are ready, but still have that permission.
	waitingPods, startedPods := r.plan.ControllerPods(r.state)
	var errs []error
	for _, pod := range startedPods {
		changed := pod.DeepCopy()
		delete(changed.Annotations, apiv1.AnnotationStart)
		errs = append(errs, r.patchFormatPermission(ctx, changed, pod))
	}
	r.requeueSoon = r.requeueSoon || len(waitingPods) > 0
	waitingPods = slices.DeleteFunc(waitingPods, func(pod *corev1.Pod) bool {
		since, _ := brokerpod.AwaitsMetadataSince(pod)
		return r.opts.Clock.Since(since) < metadataCheckTime
	})
	if len(waitingPods) == 0 {
		return errors.Join(errs...)
	}
	in := r.plan.FormattingInput(r.state, r.observed)
	// in.New is true for a new cluster. Only an existing cluster has a quorum to ask about.
	if !in.New && r.admin != nil && r.observed.Registration.Known() {
		in.Quorum = observed.From(r.admin.Quorum(ctx))
	}
	mayFormat, explanation := emptydisks.Decide(in)
	if !mayFormat {
		// MetadataMissing builds the text that tells the user why the controllers wait, and what to do.
		warningMessage := plan.MetadataMissing(waitingPods, explanation)
		r.warn(plan.ReasonMetadataMissing, "%s", warningMessage)
		return errors.Join(errs...)
	}
	for _, pod := range waitingPods {
		err := r.patchFormatPermission(ctx, plan.PermitFormatting(pod), pod)
		if err == nil && !in.New {
			r.recordEvent(pod, reasonEmptyDiskFormatted, "Controller %s starts with an empty disk: %s", pod.Name, explanation)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// patchFormatPermission grants or revokes the permission to format a disk. The patch fails if the pod has been replaced by
// another pod of the same name.
func (r *reconciliation) patchFormatPermission(ctx context.Context, changed, pod *corev1.Pod) error {
	ctrl.LoggerFrom(ctx).Info("Changing whether a controller may format an empty disk", "pod", pod.Name, "permitted", changed.Annotations[apiv1.AnnotationStart])
	err := r.objects.Patch(ctx, changed, pod)
	if err != nil {
		return fmt.Errorf("annotating pod %s/%s with %s: %w", pod.Namespace, pod.Name, apiv1.AnnotationStart, err)
	}
	return nil
}

// resizePVCs patches a node's existing PVCs. Refusals are returned as messages rather than as errors, because a retry
// would not help.
func (r *reconciliation) resizePVCs(ctx context.Context, changes []plan.Change) (refusals []string, otherErrs error) {
	for _, c := range changes {
		if c.Verb != plan.Patch {
			continue
		}
		err := r.objects.Change(ctx, c)
		if objects.IsRefused(err) {
			refusals = append(refusals, fmt.Sprintf("PersistentVolumeClaim %s: %s was refused, and the node keeps its disk as it is. "+
				"Disks can only grow if their StorageClass has allowVolumeExpansion: true. %v", c.Object.GetName(), c.Reason, err))
			continue
		}
		otherErrs = errors.Join(otherErrs, err)
	}
	return refusals, otherErrs
}

// withoutResizes drops the patches from a node's changes. These are the patches of existing PVCs, which resizePVCs makes.
func withoutResizes(changes []plan.Change) []plan.Change {
	return slices.DeleteFunc(slices.Clone(changes), func(c plan.Change) bool { return c.Verb == plan.Patch })
}
