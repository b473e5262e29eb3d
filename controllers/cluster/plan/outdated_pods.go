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

// This file decides which pods need a restart, and why. A revision is a hash that identifies a pod's configuration. A pod is
// outdated if its revision differs from Node.targetRevision, the revision that the Kafka and the pool ask for. Normally that is
// also the revision of Node.Next.Pod, the pod that would replace the outdated pod. But while the node must not change, Next.Pod
// is nil and only targetRevision is set. The pod is then reported as outdated, but is not restarted.

// outdatedPods names the pods that have yet to be restarted.
func (p *Plan) outdatedPods(s *State) []string {
	var outdated []string
	for _, n := range p.Nodes {
		pod := s.Pods[n.Pod]
		if IsLive(pod) && !n.restartLosesMetadata && n.targetRevision != "" && n.targetRevision != brokerpod.Revision(pod) ||
			s.isRestartRequested(n) || n.addressChange.causesRestart {
			outdated = append(outdated, n.Pod)
		}
	}
	return outdated
}

// NeedsRestart reports whether any node's pod differs from the desired pod.
func (p *Plan) NeedsRestart(s *State) bool {
	return slices.ContainsFunc(p.Nodes, func(n Node) bool {
		pod := s.Pods[n.Pod]
		return IsLive(pod) && (brokerpod.Revision(pod) != n.revisionAfterRestart(pod) || s.isRestartRequested(n))
	})
}

// revisionAfterRestart returns the revision that a node's pod will have after its next restart. Normally that is the revision
// of the next pod. It is the current revision, which means that no restart is due, if a restart would lose the cluster's
// metadata, or if the next pod cannot be created yet. For example, n.Incomplete means that the next pod lacks an address, a
// certificate or another object that it needs.
func (n Node) revisionAfterRestart(pod *corev1.Pod) string {
	if pod != nil && (n.Next.Pod == nil || n.Incomplete || n.lacksCertificate || n.restartLosesMetadata ||
		n.targetRevision == brokerpod.Revision(pod)) {
		return brokerpod.Revision(pod)
	}
	if n.Next.Pod == nil {
		return ""
	}
	return brokerpod.Revision(n.Next.Pod)
}

// isRestartRequested reports whether a node must be restarted even if its configuration is unchanged: because its address has
// changed, or because a user annotated its pod with strimzi.io/manual-rolling-update.
//
// The annotation is ignored if the replacement pod would have it too, for example from a template, because the node would be
// restarted forever. A pod with a terminating PVC is not restarted, because Kubernetes deletes the PVC once the pod stops.
func (s *State) isRestartRequested(n Node) bool {
	pod := s.Pods[n.Pod]
	if !IsLive(pod) || n.Next.Pod == nil || n.Incomplete || n.lacksCertificate || len(s.terminatingPVCs(pod)) > 0 {
		return false
	}
	return n.addressChange.isDueFor(pod) ||
		pod.Annotations[apiv1.AnnotationManualRollingUpdate] == "true" && n.Next.Pod.Annotations[apiv1.AnnotationManualRollingUpdate] != "true"
}

// restartReason says why a node is restarted, in terms of the user's resources. The result is empty if the configuration with
// which the pod was created is unknown, because older versions of the operator did not store it.
func (s *State) restartReason(n Node) string {
	pod, previous := s.Pods[n.Pod], s.lastPartsOf(n.Pod) // previous has the pod and the ConfigMap that the node started with
	switch {
	case n.addressChange.isDueFor(pod):
		return "it " + n.addressChange.difference
	case brokerpod.Revision(pod) == n.revisionAfterRestart(pod):
		return fmt.Sprintf("pod %s has the annotation %s", n.Pod, apiv1.AnnotationManualRollingUpdate)
	case previous.Pod == nil || n.Next.Pod == nil:
		return ""
	}
	configChange := ""
	if previous.ConfigMap != nil {
		configChange = n.config.DescribeChange(previous.ConfigMap.Data[brokerpod.KeyServerConfig])
	}
	return truncate(cmp.Or(brokerpod.DescribeChange(previous.Pod, n.Next.Pod, configChange),
		"its pod template changed, or this version of Sluice renders it differently"))
}

// awaitsCreation reports whether a node is new and could not be created.
func (s *State) awaitsCreation(n Node) bool {
	return s.Pods[n.Pod] == nil && n.Incomplete && !s.hadPod(n.Pod)
}

// podCleanupTimeout is how long a kubelet may take to remove a deleted pod after the pod's grace period has ended, which is at
// its deletionTimestamp.
const podCleanupTimeout = 30 * time.Second

// NodesToRoll combines the plan's nodes with the pods in s, in the form that package rolling needs to order the restarts.
func (p *Plan) NodesToRoll(s *State, now time.Time) []rolling.Node {
	nodes := make([]rolling.Node, 0, len(p.Nodes))
	for _, n := range p.Nodes {
		if s.awaitsCreation(n) {
			continue // other restarts do not wait for it
		}
		pod := s.Pods[n.Pod]
		// Requested means that the node must be restarted even if its revision stays the same.
		entry := rolling.Node{
			ID: n.ID, Pod: n.Pod, Broker: n.Broker, Controller: n.Controller, State: podState(pod),
			DesiredRevision: n.revisionAfterRestart(pod), Requested: s.isRestartRequested(n),
		}
		if pod != nil {
			entry.Broker, entry.Controller = pod.Labels[apiv1.LabelBrokerRole] == "true", pod.Labels[apiv1.LabelControllerRole] == "true"
			entry.Revision, entry.Starting, entry.Failed = brokerpod.Revision(pod), isStarting(pod, now), isCrashLooping(pod)
			// Overdue means that the pod is stuck terminating. CordonedMachines has the cordoned Kubernetes nodes.
			entry.Overdue, entry.OnCordonedKubernetesNode = isStuckTerminating(pod, now), s.CordonedMachines[pod.Spec.NodeName]
		}
		// Two kinds of pods are not restarted. A pod with a terminating PVC would lose that PVC. A pod that delays the start of
		// Kafka may do so because a user is copying files to its disk, and a restart would interrupt the copy.
		if len(s.terminatingPVCs(pod)) > 0 || isWaitingToStartKafka(pod) {
			entry.DesiredRevision, entry.Requested = entry.Revision, false
		}
		if entry.Requested || entry.Revision != "" && entry.Revision != entry.DesiredRevision {
			entry.Reason = s.restartReason(n)
		}
		nodes = append(nodes, entry)
	}
	return nodes
}
