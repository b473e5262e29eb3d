package volumerestarts

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Decide chooses the next pod to restart in one cluster. A pod needs a restart if it has "drifted", which means that a new pod
// would get templated volumes that differ from the ones that the pod has. (Templated volumes have per-node placeholders such as
// {nodeId}.) At most one pod is restarted at a time:
//
//   - A pod that never started goes first, because it may keep other pods from becoming ready. Its restart waits only while
//     another pod is being replaced. It does not wait for Strimzi to reconcile the resources, because Strimzi writes a Kafka's
//     status only after it has waited for all of its pods (podsReady in its KafkaReconciler).
//   - A ready pod is restarted only if Strimzi has reconciled the latest resources and has no pod to replace, and all other
//     pods are ready.
//
// Each restart is first written to a restart record. That is an annotation on the pod's owner, the resource that lists its
// templated volumes. If the new pod still lacks the desired volumes, the restart counts as failed, and Sluice restarts no more
// pods of that owner until the desired volumes change or the record is removed. However, a pod's first restart does not count
// as failed if the new pod got the owner's previous volumes, because Sluice's pod webhook may not have seen the owner's latest
// change yet. That pod is restarted once more.
func Decide(c *Cluster) Decision {
	if why := skipReason(c); why != "" {
		return Decision{Action: Wait, Skipped: true, Reason: why}
	}
	states := podStatesOf(c)
	records := readRecords(c, states)
	d := Decision{Action: Wait, Warnings: collectWarnings(c, states, records), Missing: missingPods(states)}
	chosen, action, reason := choosePodToRestart(c, states, records)
	if action != Wait {
		d.Action, d.Pod, d.Owner, d.Change = action, chosen.Live, chosen.owner(), describeDifferences(chosen.drift)
		records.recordRestart(chosen)
	}
	d.RestartAnnotations = records.changedRecords()
	d.Reason = reason
	return d
}

// Decision is what to do next about one cluster.
type Decision struct {
	// Action is what to do with Pod. Owner is the resource whose list of volumes applies to the pod.
	Action Action
	Pod    *corev1.Pod
	Owner  Owner
	// Change describes the difference that the restart fixes.
	Change string
	// RestartAnnotations are the restart records to write before the action. An empty record removes the annotation.
	RestartAnnotations []OwnerRecord
	// Warnings are to be reported as Events on the owners. The list has all current warnings, unless Skipped is true.
	Warnings []Warning
	// Missing are the pods that do not exist, and that get volumes from Sluice when they are created.
	Missing []MissingPod
	// Skipped reports that the cluster was skipped, because its resource is gone or being deleted, or because Sluice's
	// webhooks are turned off in its namespace.
	Skipped bool
	// Reason explains the decision.
	Reason string
}

// Writes reports whether carrying out the decision changes a pod or a restart record.
func (d Decision) Writes() bool { return d.Action != Wait || len(d.RestartAnnotations) > 0 }

// Action is what to do with one pod.
type Action string

const (
	// Wait means to do nothing.
	Wait Action = "Wait"
	// Mark means to annotate a ready pod with AnnotationManualRollingUpdate, which asks Strimzi to restart it.
	Mark Action = "Mark"
	// Delete deletes a pod that never started: Strimzi refuses to restart a stuck pod (isPodStuck in its KafkaRoller), and
	// deleting a pod that never ran disrupts nothing.
	Delete Action = "Delete"
)

// OwnerRecord is a restart record, with the resource in whose annotation it is to be stored.
type OwnerRecord struct {
	Owner    Owner
	Restarts Record
}

// MissingPod is a pod that Strimzi has yet to create.
type MissingPod struct {
	// Name is the name of the pod, and Set is the name of its StrimziPodSet.
	Name, Set string
	// Owner is the resource that lists the pod's templated volumes.
	Owner Owner
}

func missingPods(states []*podState) []MissingPod {
	var out []MissingPod
	for _, pod := range states {
		// Strimzi cannot create a missing pod while an unrelated pod has the same name.
		if pod.phase == podMissing && !pod.NameTaken && pod.needsWebhook {
			out = append(out, MissingPod{Name: pod.Name, Set: pod.Set, Owner: pod.owner()})
		}
	}
	return out
}

// skipReason says why a cluster is not checked, or returns "" if the cluster is checked.
func skipReason(c *Cluster) string {
	m := c.clusterResource()
	switch {
	case m == nil:
		return "its resource does not exist"
	case m.GetDeletionTimestamp() != nil:
		return "its resource is being deleted"
	case c.AdmissionDisabled:
		return "the namespace has the label " + apiv1.LabelAdmission + "=" + apiv1.AdmissionDisabled
	}
	return ""
}

func podStatesOf(c *Cluster) []*podState {
	states := make([]*podState, 0, len(c.Pods))
	for _, p := range c.Pods {
		states = append(states, newPodState(c, p))
	}
	slices.SortFunc(states, func(a, b *podState) int {
		return cmp.Or(cmp.Compare(a.id.Node.ID, b.id.Node.ID), cmp.Compare(a.Name, b.Name))
	})
	return states
}

// choosePodToRestart picks the pod to restart and the action, or returns Wait. The string explains the choice.
func choosePodToRestart(c *Cluster, states []*podState, records *restartRecords) (*podState, Action, string) {
	if !slices.ContainsFunc(states, func(pod *podState) bool { return pod.volumeStatus == volumesDrifted }) {
		return nil, Wait, "no pod has drifted"
	}
	if slices.ContainsFunc(c.owners(), func(o Owner) bool { return apiv1.Paused(c.Object(o)) }) {
		return nil, Wait, "its reconciliation is paused"
	}
	neverStartedPod, readyPod := restartCandidates(states, records)
	if neverStartedPod != nil {
		if name := records.podBeingReplaced(states); name != "" {
			return nil, Wait, fmt.Sprintf("pod %s is being replaced", name)
		}
		return neverStartedPod, Delete, fmt.Sprintf("pod %s never started and has drifted", neverStartedPod.Name)
	}
	if readyPod == nil {
		return nil, Wait, "no drifted pod may be restarted"
	}
	if why := explainWhyRestartMustWait(c, states, readyPod); why != "" {
		return nil, Wait, why
	}
	return readyPod, Mark, fmt.Sprintf("pod %s has drifted and all others are ready", readyPod.Name)
}

// restartCandidates returns two drifted pods that may be restarted: the first pod that never started and that Strimzi will not
// replace anyway, and the first ready pod. Each is nil if there is no such pod.
func restartCandidates(states []*podState, records *restartRecords) (neverStartedPod, readyPod *podState) {
	for _, pod := range states {
		if pod.volumeStatus != volumesDrifted || !pod.restartAllowed || records.areRestartsStopped(pod.owner()) {
			continue
		}
		switch {
		case neverStartedPod == nil && pod.phase == podNeverStarted && !pod.differsFromPodSet():
			neverStartedPod = pod
		case readyPod == nil && pod.phase == podReady:
			readyPod = pod
		}
	}
	return neverStartedPod, readyPod
}

// explainWhyRestartMustWait says why the chosen ready pod cannot be restarted yet, or returns "" if it can.
func explainWhyRestartMustWait(c *Cluster, states []*podState, chosen *podState) string {
	for _, o := range c.owners() {
		if isUnreconciled(c.Object(o)) {
			return fmt.Sprintf("%s %s has a generation that was not reconciled yet", o.Kind, o.Name)
		}
	}
	for _, pod := range states {
		switch {
		case pod.differsFromPodSet():
			return fmt.Sprintf("pod %s is not of its pod set's revision", pod.Name)
		case pod.isMarkedForRestart():
			return fmt.Sprintf("pod %s is marked to be restarted", pod.Name)
		case pod != chosen && pod.phase != podReady:
			return fmt.Sprintf("pod %s is not ready (%s)", pod.Name, pod.phase)
		}
	}
	return ""
}

// isUnreconciled reports whether a resource has a generation that its operator has not reconciled yet.
func isUnreconciled(o metav1.Object) bool {
	var observed int64
	switch o := o.(type) {
	case *apiv1.Kafka:
		observed = o.Status.ObservedGeneration
	case *apiv1.KafkaNodePool:
		observed = o.Status.ObservedGeneration
	case *apiv1.KafkaConnect:
		observed = o.Status.ObservedGeneration
	case *apiv1.KafkaMirrorMaker2:
		observed = o.Status.ObservedGeneration
	}
	return observed != o.GetGeneration()
}

// isRestartAllowed reports whether the user permits Sluice to restart a pod. The annotation AnnotationRollVolumes decides, and
// the pool's value overrides the cluster's. By default, restarts are allowed only if the templated volumes are listed in an
// annotation instead of the spec, because nothing else restarts pods when that annotation changes.
func isRestartAllowed(c *Cluster, pod *podState) bool {
	if pool := c.Pools[pod.id.Pool]; pool != nil {
		if value, ok := pool.Annotations[apiv1.AnnotationRollVolumes]; ok {
			return value == "true"
		}
	}
	if m := c.clusterResource(); m != nil {
		if value, ok := m.GetAnnotations()[apiv1.AnnotationRollVolumes]; ok {
			return value == "true"
		}
	}
	return pod.volumeList.InAnnotation()
}
