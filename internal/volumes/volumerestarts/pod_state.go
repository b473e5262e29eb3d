package volumerestarts

import (
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/internal/volumes/podvolumes"
	"github.com/sluice-kafka/sluice/internal/volumes/templating"
)

var errEntry = errors.New("its entry in the StrimziPodSet cannot be read")

// comparison says how a pod's volumes compare with the desired ones.
type comparison string

const (
	// current pods have all the volumes that a new pod would get.
	current comparison = "Current"
	// drifted pods would get other volumes if they were recreated.
	drifted comparison = "Drifted"
	// unknown pods cannot be checked; they are not restarted.
	unknown comparison = "Unknown"
)

// life is the phase of a pod's lifecycle.
type life string

const (
	// missing pods do not exist.
	missing life = "Missing"
	// terminating pods are being deleted, or have ended and will be replaced.
	terminating life = "Going"
	// neverStarted pods have not run any of their containers.
	neverStarted life = "NeverStarted"
	ready        life = "Ready"
	// unready pods have run and are not ready.
	unready life = "Unready"
)

// podState is what is known of one pod.
type podState struct {
	Pod
	id    podvolumes.Identity
	state comparison
	life  life
	// applied is the list of templated volumes that applies to the pod. The resource that has the list is the pod's owner.
	applied templating.Applied
	// drift lists the volumes that would differ in a new pod. desired is a hash of all volumes that a new pod would get, and
	// mark is the hash that Sluice's webhook would write to the new pod's annotation sluice.dev/templated-volumes.
	drift   []podvolumes.Difference
	desired string
	mark    string
	// getsVolumes reports whether admission would add a volume to a new pod, or correct one of its mounts.
	getsVolumes bool
	// consent reports whether the user permits Sluice to restart the pod (see apiv1.AnnotationRollVolumes).
	consent bool
	// fault says why the state is unknown.
	fault string
	// overridden are the pod's volumes that are used instead of templated volumes of the same name.
	overridden []podvolumes.Difference
}

func (p *podState) owner() Owner { return Owner{Kind: p.applied.Kind, Name: p.applied.Name} }

// marked reports whether Strimzi was asked to restart the pod.
func (p *podState) marked() bool {
	return p.Live != nil && p.Live.Annotations[apiv1.AnnotationManualRollingUpdate] == "true"
}

// outdated reports whether the pod differs from its entry in the StrimziPodSet, so that Strimzi will replace it.
func (p *podState) outdated() bool {
	return p.Live != nil && p.Entry != nil &&
		p.Live.Annotations[apiv1.AnnotationRevision] != p.Entry.Annotations[apiv1.AnnotationRevision]
}

// stateOf compares a pod's volumes with the volumes that a replacement pod would get.
func stateOf(c *Cluster, pod Pod) *podState {
	v := &podState{Pod: pod, state: unknown, life: lifeOf(pod.Live)}
	given, err := v.admittedVolumes(c)
	switch {
	case err != nil:
		v.fault = err.Error()
	case pod.Live == nil:
		v.fault = "it does not exist"
	default:
		v.state = current
		if v.drift = podvolumes.Differences(pod.Live, given); len(v.drift) > 0 {
			v.state = drifted
		}
	}
	return v
}

// admittedVolumes returns the volumes that admission would add to a new pod. It also fills in the fields of p that it
// computes along the way.
func (p *podState) admittedVolumes(c *Cluster) ([]corev1.Volume, error) {
	if p.Entry == nil {
		return nil, errEntry
	}
	var err error
	if p.id, err = podvolumes.Identify(p.Entry); err != nil {
		return nil, err
	}
	owners := c.of(p.id)
	applied, err := owners.Applied(p.id)
	if errors.Is(err, podvolumes.ErrNoOwner) {
		return nil, err
	}
	p.applied = applied
	if err != nil {
		return nil, err
	}
	p.consent = consent(c, p)
	plan, err := podvolumes.Decide(p.Entry, p.id, owners)
	if err != nil {
		return nil, err
	}
	if !c.ownersAreUnreconciled(p) {
		if p.overridden, err = podvolumes.Overridden(p.Entry, p.id, owners); err != nil {
			return nil, err
		}
	}
	if len(plan.Dangling) > 0 {
		return nil, fmt.Errorf("a new pod would be refused, because the volumes of these mounts do not exist: %s", mounts(plan.Dangling))
	}
	p.mark, p.getsVolumes = plan.Hash, len(plan.Add)+len(plan.Outdated) > 0
	p.desired, err = podvolumes.Hash(plan.Add)
	return plan.Add, err
}

// lifeOf classifies a pod by its status.
func lifeOf(pod *corev1.Pod) life {
	switch {
	case pod == nil:
		return missing
	case pod.DeletionTimestamp != nil || pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed:
		return terminating
	case conditions.PodReady(pod):
		return ready
	case pod.Status.Phase == corev1.PodPending || !everRan(pod.Status.ContainerStatuses):
		return neverStarted
	}
	return unready
}

func everRan(containers []corev1.ContainerStatus) bool {
	for i := range containers {
		s := &containers[i]
		if s.State.Running != nil || s.State.Terminated != nil || s.LastTerminationState.Terminated != nil || s.RestartCount > 0 {
			return true
		}
	}
	return false
}

func mounts(all []podvolumes.Mount) string {
	texts := make([]string, 0, len(all))
	for _, m := range all {
		texts = append(texts, fmt.Sprint(m))
	}
	return strings.Join(texts, ", ")
}

// ownersAreUnreconciled reports whether Strimzi has yet to reconcile a pod's owners, so that the pod's entry in the
// StrimziPodSet may be outdated.
func (c *Cluster) ownersAreUnreconciled(v *podState) bool {
	pool := c.Pools[v.id.Pool]
	return isUnreconciled(c.main()) || pool != nil && isUnreconciled(pool)
}
