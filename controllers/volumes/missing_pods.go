package volumes

import (
	"context"
	"fmt"
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/volumes/volumerestarts"
)

// Sluice's webhook adds per-pod volumes to some of Strimzi's pods. While Sluice is down, the API server refuses to create such
// a pod. Strimzi then tries again only when the StrimziPodSet or one of its pods changes, or after five minutes (see its
// StrimziPodSetController). To shorten the outage, this controller makes Strimzi try again sooner, by changing an
// annotation of the StrimziPodSet.

// podCreationRetryTimes are the times after a pod went missing at which Strimzi is asked to try again. There are several, because
// the webhook may start to answer later than this controller starts. After the last of them, Strimzi soon retries by itself.
var podCreationRetryTimes = []time.Duration{10 * time.Second, 30 * time.Second, time.Minute, 2 * time.Minute}

// missingPodKey identifies a missing pod.
type missingPodKey struct {
	cluster clusterKey
	pod     string
}

// missingPodState records since when a pod has been missing, and how many requests to create it were sent to Strimzi.
type missingPodState struct {
	missingSince time.Time
	sent         int
}

// askStrimziToCreatePods asks Strimzi to try again to create each missing pod of a cluster for which a retry is due. It returns
// the time until the next retry, or zero if there is none.
func (r *reconciler) askStrimziToCreatePods(
	ctx context.Context, k clusterKey, observed *volumerestarts.Cluster, missing []volumerestarts.MissingPod,
) (next time.Duration, err error) {
	// Rebuild the cluster's entries: a pod that is still missing keeps its state, and a pod that exists again is dropped.
	previous := maps.Clone(r.missingPods)
	maps.DeleteFunc(r.missingPods, func(podKey missingPodKey, _ *missingPodState) bool { return podKey.cluster == k })
	for _, pod := range missing {
		podKey := missingPodKey{k, pod.Name}
		if r.missingPods[podKey] = previous[podKey]; previous[podKey] == nil {
			r.missingPods[podKey] = &missingPodState{missingSince: r.clock.Now()}
		}
	}
	for _, pod := range missing {
		state := r.missingPods[missingPodKey{k, pod.Name}]
		if state.sent < len(podCreationRetryTimes) && r.clock.Since(state.missingSince) >= podCreationRetryTimes[state.sent] {
			if err := r.touchPodSet(ctx, k, observed, pod); err != nil {
				return 0, err
			}
			state.sent++
		}
		if state.sent < len(podCreationRetryTimes) {
			next = earliestDelay(next, max(time.Second, podCreationRetryTimes[state.sent]-r.clock.Since(state.missingSince)))
		}
	}
	return next, nil
}

// touchPodSet changes an annotation of a missing pod's StrimziPodSet, which makes Strimzi reconcile the pod set.
func (r *reconciler) touchPodSet(
	ctx context.Context, k clusterKey, observed *volumerestarts.Cluster, pod volumerestarts.MissingPod,
) error {
	ctrl.LoggerFrom(ctx).Info("Asking Strimzi to try again to create a pod", "pod", pod.Name, "podSet", pod.Set)
	set := newPodSet(r.live.podSetGVK)
	set.SetNamespace(k.namespace)
	set.SetName(pod.Set)
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%q}}}`, apiv1.AnnotationRetriedAt, r.clock.Now().UTC().Format(time.RFC3339))
	if err := r.writer.Patch(ctx, set, client.RawPatch(types.MergePatchType, patch), client.FieldOwner(apiv1.FieldManager)); err != nil {
		return client.IgnoreNotFound(fmt.Errorf("annotating StrimziPodSet %s/%s: %w", k.namespace, pod.Set, err))
	}
	if owner, ok := observed.Object(pod.Owner).(runtime.Object); ok {
		// The reasons of this controller's Events begin with its name, "Volumes".
		r.recorder.Eventf(owner, nil, corev1.EventTypeWarning, "VolumesPodMissing", "Remind",
			"Pod %s is missing, and cannot be created while Sluice's webhook does not answer. Asked Strimzi to try again. "+
				"If the pod is still missing, the status of StrimziPodSet %s says why", pod.Name, pod.Set)
	}
	return nil
}

// earliestDelay returns the shorter of two delays. Zero means that nothing is scheduled.
func earliestDelay(a, b time.Duration) time.Duration {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}
