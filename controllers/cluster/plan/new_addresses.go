package plan

import (
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/rolling"
)

// WithSettling marks the Kafka nodes whose pods got their IP address less than settleTime ago, and returns the same slice.
// Such a pod is "settling": clients may still have its previous address in their DNS cache, so a rolling restart does not stop
// the next pod yet.
func (s *State) WithSettling(nodes []rolling.Node, now time.Time, settleTime time.Duration) []rolling.Node {
	for i, n := range nodes {
		if pod := s.Pods[n.Pod]; pod != nil {
			// Use the absolute value, so that a kubelet whose clock is far ahead does not block restarts until the operator's
			// clock has caught up.
			nodes[i].Settling = now.Sub(ipAssignedAt(pod)).Abs() < settleTime
		}
	}
	return nodes
}

// ipAssignedAt returns when a pod got its IP address. The kubelet sets the condition PodReadyToStartContainers when the pod's
// network is set up. Without that condition, the result is the time at which the pod became ready, or else the pod's creation
// time.
func ipAssignedAt(pod *corev1.Pod) time.Time {
	for _, kind := range []corev1.PodConditionType{corev1.PodReadyToStartContainers, corev1.PodReady} {
		for _, c := range pod.Status.Conditions {
			if c.Type == kind && c.Status == corev1.ConditionTrue && !c.LastTransitionTime.IsZero() {
				return c.LastTransitionTime.Time
			}
		}
	}
	return pod.CreationTimestamp.Time
}
