package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/brokerpod"
	"github.com/sluice-kafka/sluice/internal/cluster/rolling"
)

// outdatedPods names the pods that have yet to be restarted.
func (p *Plan) outdatedPods(s *State) []string {
	var outdated []string
	for _, m := range p.Nodes {
		pod := s.Pods[m.Pod]
		if IsLive(pod) && !m.losesMetadata && m.desired != "" && m.desired != brokerpod.Revision(pod) || s.isRestartRequested(m) || m.addressChange.restarts {
			outdated = append(outdated, m.Pod)
		}
	}
	return outdated
}

// NeedsRestart reports whether any node's pod differs from the desired pod.
func (p *Plan) NeedsRestart(s *State) bool {
	return slices.ContainsFunc(p.Nodes, func(m Node) bool {
		pod := s.Pods[m.Pod]
		return IsLive(pod) && (brokerpod.Revision(pod) != m.revisionAfter(pod) || s.isRestartRequested(m))
	})
}

// revisionAfter returns the revision, which identifies a pod's configuration, that a node's pod will have after its next
// restart. That is the current revision if no other pod can be created, or if the cluster's metadata would be lost with the
// current pod.
func (n Node) revisionAfter(pod *corev1.Pod) string {
	if pod != nil && (n.Next.Pod == nil || n.Incomplete || n.lacksCertificate || n.losesMetadata || n.desired == brokerpod.Revision(pod)) {
		return brokerpod.Revision(pod)
	}
	if n.Next.Pod == nil {
		return ""
	}
	return brokerpod.Revision(n.Next.Pod)
}

// isRestartRequested reports whether a node must be restarted even if its configuration is unchanged: because its address has
// changed, or because a user annotated its pod with strimzi.io/manual-rolling-update. The annotation is ignored if the
// replacement pod would have it too, for example from a template, because the node would be restarted forever. A pod with a
// terminating PVC is not restarted, because the PVC would be deleted with it.
func (s *State) isRestartRequested(m Node) bool {
	pod := s.Pods[m.Pod]
	if !IsLive(pod) || m.Next.Pod == nil || m.Incomplete || m.lacksCertificate || len(s.terminatingClaims(pod)) > 0 {
		return false
	}
	return m.addressChange.isDueFor(pod) ||
		pod.Annotations[apiv1.AnnotationManualRollingUpdate] == "true" && m.Next.Pod.Annotations[apiv1.AnnotationManualRollingUpdate] != "true"
}

// restartReason says why a node is restarted, in terms of the user's resources. The result is empty if the configuration with
// which the pod was created is unknown, because older versions of the operator did not store it.
func (s *State) restartReason(m Node) string {
	pod, was := s.Pods[m.Pod], s.lastParts(m.Pod)
	switch {
	case m.addressChange.isDueFor(pod):
		return "it " + m.addressChange.difference
	case brokerpod.Revision(pod) == m.revisionAfter(pod):
		return fmt.Sprintf("pod %s has the annotation %s", m.Pod, apiv1.AnnotationManualRollingUpdate)
	case was.Pod == nil || m.Next.Pod == nil:
		return ""
	}
	option := ""
	if was.ConfigMap != nil {
		option = m.config.Change(was.ConfigMap.Data[brokerpod.KeyServerConfig])
	}
	return truncate(cmp.Or(brokerpod.Change(was.Pod, m.Next.Pod, option), "its pod template changed, or this version of Sluice renders it differently"))
}

// awaitsCreation reports whether a node is new and could not be created.
func (s *State) awaitsCreation(m Node) bool {
	return s.Pods[m.Pod] == nil && m.Incomplete && !s.hadPod(m.Pod)
}

// cleanupTime is how long a kubelet may take to remove a pod after its grace period, which ends at its
// deletionTimestamp.
const cleanupTime = 30 * time.Second

// NodesToRoll combines the plan's nodes with the pods in s, in the form that package rolling needs to order the restarts.
func (p *Plan) NodesToRoll(s *State, now time.Time) []rolling.Node {
	nodes := make([]rolling.Node, 0, len(p.Nodes))
	for _, m := range p.Nodes {
		if s.awaitsCreation(m) {
			continue // other restarts do not wait for it
		}
		pod := s.Pods[m.Pod]
		n := rolling.Node{
			ID: m.ID, Pod: m.Pod, Broker: m.Broker, Controller: m.Controller, State: podState(pod), DesiredRevision: m.revisionAfter(pod),
			Requested: s.isRestartRequested(m),
		}
		if pod != nil {
			n.Broker, n.Controller = pod.Labels[apiv1.LabelBrokerRole] == "true", pod.Labels[apiv1.LabelControllerRole] == "true"
			n.Revision, n.Starting, n.Failed = brokerpod.Revision(pod), isStarting(pod, now), hasFailed(pod)
			n.Overdue, n.Draining = isOverdue(pod, now), s.CordonedMachines[pod.Spec.NodeName]
		}
		// A restart would delete the pod's terminating PVC, or interrupt a user who is copying files to its disk.
		if len(s.terminatingClaims(pod)) > 0 || awaitsFiles(pod) {
			n.DesiredRevision, n.Requested = n.Revision, false
		}
		if n.Requested || n.Revision != "" && n.Revision != n.DesiredRevision {
			n.Reason = s.restartReason(m)
		}
		nodes = append(nodes, n)
	}
	return nodes
}
