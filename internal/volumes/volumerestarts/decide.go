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
// would get other templated volumes. At most one pod is restarted at a time:
//
//   - A pod that never started goes first, because it may keep other pods from becoming ready. It waits only while another pod
//     is being replaced. It does not wait for Strimzi to reconcile the resources, because Strimzi writes a Kafka's status only
//     after it has waited for all of its pods (podsReady in its KafkaReconciler).
//   - A ready pod is restarted only if Strimzi has reconciled the latest resources and has no pod to replace, and all other
//     pods are ready.
//
// Each restart is first recorded in an annotation of the pod's owner, the resource that lists its templated volumes. If the new
// pod still lacks the desired volumes, no other pod of that owner is restarted until the desired volumes change or the record
// is removed. The exception is a pod to which the webhook gave an outdated list of volumes, which is restarted once more.
func Decide(c *Cluster) Decision {
	if why := skipReason(c); why != "" {
		return Decision{Action: Wait, Undecided: true, Reason: why}
	}
	states := statesOf(c)
	records := readRecords(c, states)
	d := Decision{Action: Wait, Notes: notes(c, states, records), Missing: missingPods(states)}
	chosen, action, reason := choose(c, states, records)
	if action != Wait {
		d.Action, d.Pod, d.Owner, d.Change = action, chosen.Live, chosen.owner(), describe(chosen.drift)
		records.begin(chosen)
	}
	d.Records = records.changes()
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
	// Records are the restart records to write before the action. An empty record removes the annotation.
	Records []OwnerRecord
	// Notes are reported as Events on the owners. The list is complete unless Undecided is true.
	Notes []Note
	// Missing are the pods that do not exist, and that get volumes from Sluice when they are created.
	Missing []MissingPod
	// Undecided reports that the cluster was skipped, because its resource is gone or being deleted, or because Sluice's
	// webhooks are turned off in its namespace.
	Undecided bool
	// Reason explains the decision.
	Reason string
}

// Writes reports whether anything must be written.
func (d Decision) Writes() bool { return d.Action != Wait || len(d.Records) > 0 }

// Action is what to do with one pod.
type Action string

const (
	// Wait means to do nothing.
	Wait Action = "Wait"
	// Mark asks Strimzi to restart a ready pod, by AnnotationManualRollingUpdate.
	Mark Action = "Mark"
	// Delete deletes a pod that never started: Strimzi refuses to restart a stuck pod (isPodStuck in its KafkaRoller), and
	// deleting a pod that never ran disrupts nothing.
	Delete Action = "Delete"
)

// OwnerRecord is a record to be stored with an owner.
type OwnerRecord struct {
	Owner  Owner
	Record Record
}

// MissingPod is a pod that Strimzi has yet to create.
type MissingPod struct {
	// Name of the pod, and of its pod set.
	Name, Set string
	// Owner is the resource that lists the pod's templated volumes.
	Owner Owner
}

func missingPods(states []*podState) []MissingPod {
	var out []MissingPod
	for _, v := range states {
		if v.life == missing && !v.NameTaken && v.getsVolumes {
			out = append(out, MissingPod{Name: v.Name, Set: v.Set, Owner: v.owner()})
		}
	}
	return out
}

// skipReason says why a cluster is not checked, or "".
func skipReason(c *Cluster) string {
	m := c.main()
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

func statesOf(c *Cluster) []*podState {
	states := make([]*podState, 0, len(c.Pods))
	for _, p := range c.Pods {
		states = append(states, stateOf(c, p))
	}
	slices.SortFunc(states, func(a, b *podState) int {
		return cmp.Or(cmp.Compare(a.id.Node.ID, b.id.Node.ID), cmp.Compare(a.Name, b.Name))
	})
	return states
}

// choose picks the pod to restart and the action, or returns Wait. The string explains the choice.
func choose(c *Cluster, states []*podState, records *restartRecords) (*podState, Action, string) {
	if !slices.ContainsFunc(states, func(v *podState) bool { return v.state == drifted }) {
		return nil, Wait, "no pod has drifted"
	}
	if slices.ContainsFunc(c.owners(), func(o Owner) bool { return apiv1.Paused(c.Object(o)) }) {
		return nil, Wait, "its reconciliation is paused"
	}
	hanging, running := candidates(states, records)
	if hanging != nil {
		if name := records.underWay(states); name != "" {
			return nil, Wait, fmt.Sprintf("pod %s is being replaced", name)
		}
		return hanging, Delete, fmt.Sprintf("pod %s never started and has drifted", hanging.Name)
	}
	if running == nil {
		return nil, Wait, "no drifted pod may be restarted"
	}
	if why := blocker(c, states, running); why != "" {
		return nil, Wait, why
	}
	return running, Mark, fmt.Sprintf("pod %s has drifted and all others are ready", running.Name)
}

// candidates returns two drifted pods that may be restarted: the first pod that never started and that Strimzi will not
// replace anyway, and the first ready pod. Each is nil if there is no such pod.
func candidates(states []*podState, records *restartRecords) (hanging, running *podState) {
	for _, v := range states {
		if v.state != drifted || !v.consent || records.stopped(v.owner()) {
			continue
		}
		switch {
		case hanging == nil && v.life == neverStarted && !v.outdated():
			hanging = v
		case running == nil && v.life == ready:
			running = v
		}
	}
	return hanging, running
}

// blocker says why no ready pod may be restarted, or "".
func blocker(c *Cluster, states []*podState, chosen *podState) string {
	for _, o := range c.owners() {
		if isUnreconciled(c.Object(o)) {
			return fmt.Sprintf("%s %s has a generation that was not reconciled yet", o.Kind, o.Name)
		}
	}
	for _, v := range states {
		switch {
		case v.outdated():
			return fmt.Sprintf("pod %s is not of its pod set's revision", v.Name)
		case v.marked():
			return fmt.Sprintf("pod %s is marked to be restarted", v.Name)
		case v != chosen && v.life != ready:
			return fmt.Sprintf("pod %s is not ready (%s)", v.Name, v.life)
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

// consent reports whether Sluice may restart a pod. AnnotationRollVolumes on the pool or on the cluster's resource decides.
// Without it, Sluice restarts the pod only if the list of volumes is in an annotation, because nothing else restarts pods
// when that annotation changes.
func consent(c *Cluster, v *podState) bool {
	if pool := c.Pools[v.id.Pool]; pool != nil {
		if value, ok := pool.Annotations[apiv1.AnnotationRollVolumes]; ok {
			return value == "true"
		}
	}
	if m := c.main(); m != nil {
		if value, ok := m.GetAnnotations()[apiv1.AnnotationRollVolumes]; ok {
			return value == "true"
		}
	}
	return v.applied.InAnnotation()
}
