package plan

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/rolling"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// mainCondition returns the Ready condition, which is true only if no change is outstanding, because scripts wait for it
// after a change. A blocked scale-down does not count as outstanding: a warning reports it, as with Strimzi. fault reports
// that the cluster will not become ready by itself.
func (p *Plan) mainCondition(s *State, observation observed.Cluster, failed error) (_ apiv1.Condition, fault bool) {
	if len(p.Problems) > 0 {
		message := strings.Join(p.Problems, "; ")
		if slices.ContainsFunc(p.Nodes, func(m Node) bool { return m.DesiredPod != nil }) {
			message += "; until this is corrected, the pods keep the last accepted configuration, and missing pods are recreated from it"
		}
		return conditions.Unready(apiv1.ReasonInvalidResourceException, message), !p.LacksPools
	}
	if p.NotStarted != nil {
		return conditions.Unready(ReasonClusterNotStarted, p.NotStarted.Error()), !errors.Is(p.NotStarted, ErrLeftovers)
	}
	if p.versions.refusal != "" {
		return conditions.Unready(ReasonUnsupportedVersion, p.versions.refusal), true
	}
	if failed != nil {
		return conditions.Unready(ReasonReconciliationFailed, failed.Error()), true
	}
	if unready := p.unreadyPods(s, observation.At); len(unready) > 0 {
		return conditions.Unready(ReasonPodsNotReady, "these pods are not ready: "+strings.Join(unready, ", ")), p.hasStuckNode(s, observation.At)
	}
	if err := observation.Quorum.Err(); errors.Is(err, observed.ErrNoActiveController) {
		return conditions.Unready(ReasonNoActiveController, err.Error()+". "+p.controllersToCheck()), false
	}
	if len(p.services.held) > 0 {
		return conditions.Unready(reasonLoadBalancerHeld, "clients cannot connect through these Services, which are held back: "+words.List(p.services.held, words.Few)), true
	}
	if len(p.addressWaits) > 0 {
		return conditions.Unready(ReasonAddressPending, words.List(p.addressWaits, words.Few)), p.addressOverdue
	}
	if outstanding := p.outstanding(s, observation); len(outstanding) > 0 {
		return conditions.Unready(apiv1.ReasonRollingUpdate, strings.Join(outstanding, "; ")), false
	}
	return Condition(apiv1.ConditionReady, "", ""), false
}

// hasStuckNode reports whether the pod of a node is not expected to become ready by itself.
func (p *Plan) hasStuckNode(s *State, now time.Time) bool {
	return slices.ContainsFunc(p.Nodes, func(m Node) bool {
		pod := s.Pods[m.Pod]
		switch state := podState(pod); {
		case m.Err != nil, m.awaitsHeldService:
			return true
		case state == rolling.Missing && m.awaitsAddress != "":
			return p.addressOverdue
		case state == rolling.Missing:
			return m.awaitsIssuer != notIssued && (m.DesiredPod == nil || m.Incomplete)
		case state == rolling.Terminating:
			return now.Sub(pod.DeletionTimestamp.Time) >= startTime
		case state == rolling.Unschedulable: // an autoscaler may add a machine
			return now.Sub(pod.CreationTimestamp.Time) >= startTime
		default:
			return state == rolling.Unready && !isStarting(pod, now)
		}
	})
}

// awaitsUser reports whether a warning describes a problem that blocks a node until a user acts.
func awaitsUser(w Warning) bool {
	return slices.Contains([]string{ReasonPodInvalid, ReasonDiskReturned, ReasonDiskTerminating, ReasonVolumesHoldReplicas, ReasonMetadataMissing}, w.Reason)
}

// unreadyPods names the pods that are not ready, with the reasons.
func (p *Plan) unreadyPods(s *State, now time.Time) []string {
	var unready []string
	for _, m := range p.Nodes {
		if pod := s.Pods[m.Pod]; !podIsReady(pod) || m.Err != nil {
			unready = append(unready, m.Pod+cmp.Or(overdueReason(pod, now), s.notReadyReason(m, pod)))
		}
	}
	return unready
}

// outstanding lists the desired changes that are not made yet although all pods are ready.
func (p *Plan) outstanding(s *State, observation observed.Cluster) []string {
	var all []string
	if outdated := p.outdatedPods(s); len(outdated) > 0 {
		all = append(all, "these pods have yet to be restarted: "+words.List(outdated, words.Few))
	}
	leaving := maps.Clone(s.Pods)
	for _, m := range p.Nodes {
		delete(leaving, m.Pod)
	}
	if len(leaving) > 0 {
		all = append(all, "these pods are being removed: "+words.List(slices.Sorted(maps.Keys(leaving)), words.Few))
	}
	if pools := p.layout.waiting; len(pools) > 0 {
		all = append(all, "these node pools wait for new nodes: "+words.List(pools, words.Few))
	}
	if options := p.pendingOptions; len(options) > 0 {
		all = append(all, "these options have yet to be changed: "+words.List(options, words.Few))
	}
	if version := p.versions.raise(observation.Features, true); version != "" {
		all = append(all, "the metadata version has yet to be raised to "+version)
	}
	return all
}

// startTime is how long it may take to create the containers of a pod. It is also the time within which Kafka exits if it
// cannot run with its configuration.
const startTime = 5 * time.Minute

// isStarting reports whether a pod that is not ready may become ready without a change.
func isStarting(pod *corev1.Pod, now time.Time) bool {
	if podState(pod) != rolling.Unready || hasFailed(pod) {
		return false
	}
	running := len(pod.Status.ContainerStatuses) > 0
	for _, c := range containersOf(pod) {
		if c.State.Waiting != nil {
			running = false
			if !slices.Contains([]string{"", "ContainerCreating", "PodInitializing", "CrashLoopBackOff"}, c.State.Waiting.Reason) && !awaitsKey(c, brokerpod.KeyRack) &&
				!awaitsKey(c, brokerpod.KeyAdvertised) {
				return false
			}
		}
	}
	// Once it runs, Kafka may recover its logs for hours.
	return running || now.Sub(pod.CreationTimestamp.Time) < startTime
}

// hasFailed reports whether a container of a pod has repeatedly exited soon after its start. A single exit is no sign of a
// fault, because Kafka also exits after a minute if it finds no controller quorum.
func hasFailed(pod *corev1.Pod) bool {
	return podState(pod) == rolling.Unready && slices.ContainsFunc(containersOf(pod), func(c corev1.ContainerStatus) bool {
		ended := cmp.Or(c.State.Terminated, c.LastTerminationState.Terminated)
		return c.RestartCount > 2 && ended != nil && ended.FinishedAt.Sub(ended.StartedAt.Time) < startTime
	})
}

func containersOf(pod *corev1.Pod) []corev1.ContainerStatus {
	return slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses)
}

func podState(pod *corev1.Pod) rolling.PodState {
	switch {
	case pod == nil:
		return rolling.Missing
	case pod.DeletionTimestamp != nil:
		return rolling.Terminating
	case podIsReady(pod):
		return rolling.Ready
	}
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse && c.Reason == corev1.PodReasonUnschedulable {
			return rolling.Unschedulable
		}
	}
	return rolling.Unready
}
