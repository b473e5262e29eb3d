package autorebalance

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// Name of the KafkaRebalance that empties or fills brokers of a cluster, as Strimzi has it.
func Name(cluster, mode string) string { return cluster + "-auto-rebalancing-" + mode }

func (m *machine) create(op Operation) {
	r := &apiv1.KafkaRebalance{ObjectMeta: metav1.ObjectMeta{
		Namespace: m.in.Kafka.Namespace, Name: Name(m.in.Kafka.Name, op.Mode),
		Labels:      map[string]string{apiv1.LabelCluster: m.in.Kafka.Name},
		Annotations: map[string]string{apiv1.AnnotationRebalanceAutoApproval: "true"},
		Finalizers:  []string{apiv1.FinalizerAutoRebalance},
		OwnerReferences: []metav1.OwnerReference{{
			APIVersion: apiv1.GroupVersion.String(), Kind: apiv1.KindKafka, Name: m.in.Kafka.Name, UID: m.in.Kafka.UID, Controller: ptr.To(true),
		}},
	}}
	if m.applyTemplate(r, op.Mode, op.Brokers) {
		m.work(Create, r, op, "has been created")
	}
}

func (m *machine) refresh(r *apiv1.KafkaRebalance, op Operation) {
	changed := r.DeepCopy()
	changed.Annotations[apiv1.AnnotationRebalance] = apiv1.RebalanceRefresh
	m.work(Refresh, changed, op, "is planned again")
}

func (m *machine) work(do Verb, r *apiv1.KafkaRebalance, op Operation, done string) {
	r.Spec.Mode, r.Spec.Brokers = specMode(op.Mode), int64s(op.Brokers)
	if op.Mode == apiv1.ModeRemoveBrokers {
		r.Annotations[apiv1.AnnotationPlannedFor] = JoinIDs(op.Among)
	}
	m.Action = Action{Verb: do, Rebalance: r, Event: Started, Note: fmt.Sprintf("KafkaRebalance %s %s to %s %s", r.Name, done, verb(op.Mode), list(op.Brokers))}
	m.state, m.Memory.retriedAt = stateDuring(op.Mode), m.in.Observed.At
	m.reportProgress(r)
}

// delete ends a rebalance for a reason; with an empty event nothing is reported.
func (m *machine) delete(r *apiv1.KafkaRebalance, event Event, why string) {
	m.state = apiv1.AutoRebalanceIdle
	m.Action = Action{Verb: Delete, Rebalance: r, Event: event}
	switch event {
	case Finished:
		m.Action.Note = fmt.Sprintf("KafkaRebalance %s has %s %s", r.Name, pastTense(r.Spec.Mode), list(brokerIDs(r.Spec.Brokers)))
	case Stopped:
		m.Action.Note = fmt.Sprintf("KafkaRebalance %s is stopped and deleted: %s", r.Name, why)
	case Failed:
		m.Action.Note = why
	}
}

// moving are the states in which replicas are being moved, or will be soon.
var moving = []apiv1.RebalanceState{apiv1.RebalancePendingProposal, apiv1.RebalanceProposalReady, apiv1.RebalanceRebalancing}

// own returns the cluster's KafkaRebalance of a mode; nil where there is none.
func (m *machine) own(mode string) *apiv1.KafkaRebalance { return m.named(Name(m.in.Kafka.Name, mode)) }

func (m *machine) named(name string) *apiv1.KafkaRebalance {
	i := slices.IndexFunc(m.in.Rebalances, func(r *apiv1.KafkaRebalance) bool { return r.Name == name })
	if i < 0 {
		return nil
	}
	return m.in.Rebalances[i]
}

func (m *machine) isOfCluster(r *apiv1.KafkaRebalance) bool {
	return r.Labels[apiv1.LabelCluster] == m.in.Kafka.Name && !r.IsTemplate()
}

// pending reports whether the latest request was not processed yet.
func pending(r *apiv1.KafkaRebalance) bool {
	return r.Annotations[apiv1.AnnotationRebalance] != "" || r.Status.ObservedGeneration < r.Generation
}

// stateOf is the state of the latest request.
func stateOf(r *apiv1.KafkaRebalance) apiv1.RebalanceState {
	if pending(r) {
		return apiv1.RebalanceNew
	}
	return r.State()
}

// invalid says why a rebalance cannot be used; empty if it can. It may have been edited, or
// created by somebody else.
func (m *machine) invalid(r *apiv1.KafkaRebalance, mode string) string {
	switch {
	case !Enabled(m.in.Kafka, mode):
		return "auto-rebalancing is disabled"
	case r.Spec.Mode != specMode(mode), !m.isOfCluster(r), r.Annotations[apiv1.AnnotationRebalanceAutoApproval] != "true":
		return "it was changed and no longer matches what Sluice created"
	}
	return ""
}

// specMode is the mode of the KafkaRebalance that does what a mode of auto-rebalance is for.
func specMode(mode string) string {
	if mode == apiv1.ModeImbalance {
		return apiv1.ModeFull
	}
	return mode
}

// applyTemplate copies the template of a mode, if it has one. It returns false if that does not exist.
func (m *machine) applyTemplate(r *apiv1.KafkaRebalance, mode string, brokers []int32) bool {
	name := templateOf(m.in.Kafka, mode)
	if name == "" {
		return true
	}
	template := m.named(name)
	if template == nil || !template.IsTemplate() {
		m.Warning = Warning{ReasonTemplateMissing, fmt.Sprintf("cannot %s %s: there is no KafkaRebalance %s with the annotation %s: \"true\", "+
			"which spec.cruiseControl.autoRebalance names as the template; create it, or remove the template's name", verb(specMode(mode)), list(brokers), name, apiv1.AnnotationRebalanceTemplate)}
		return false
	}
	r.Spec = *template.Spec.DeepCopy()
	for _, annotation := range []string{apiv1.AnnotationBalance, apiv1.AnnotationTraffic} {
		if value, set := template.Annotations[annotation]; set {
			r.Annotations[annotation] = value
		}
	}
	return true
}

// templateOf is the name of the template of a mode; empty without one.
func templateOf(k *apiv1.Kafka, mode string) string {
	for _, a := range configured(k) {
		if a.Mode == mode && a.Template != nil {
			return a.Template.Name
		}
	}
	return ""
}

// leaveStopped warns that a user stopped a rebalance, and says how to continue it. One that fills brokers
// is not in the way of a removal.
func (m *machine) leaveStopped(r *apiv1.KafkaRebalance) {
	if r.Spec.Mode == apiv1.ModeAddBrokers && m.next.Mode == apiv1.ModeRemoveBrokers {
		m.begin()
		return
	}
	m.Warning = Warning{ReasonStopped, fmt.Sprintf("KafkaRebalance %s, which should %s %s, was stopped or paused: "+
		"to continue, annotate it with %s=%s, or delete it", r.Name, verb(r.Spec.Mode), list(brokerIDs(r.Spec.Brokers)), apiv1.AnnotationRebalance, apiv1.RebalanceRefresh)}
}

// stoppedByUser reports whether a user stopped or paused it. Sluice itself deletes what it
// stops.
func stoppedByUser(r *apiv1.KafkaRebalance) bool {
	action := r.Annotations[apiv1.AnnotationRebalance]
	stopped := r.State() == apiv1.RebalanceStopped && action != apiv1.RebalanceRefresh
	return stopped || action == apiv1.RebalanceStop || apiv1.Paused(r)
}

// awaitDeletion removes the finalizer of a rebalance that is being deleted. Nothing else
// begins before it is gone, because its moves must stop first.
func (m *machine) awaitDeletion(r *apiv1.KafkaRebalance) {
	if m.next.Mode == apiv1.ModeRemoveBrokers {
		m.MovingFor, m.Moving = reasonRemoving, fmt.Sprintf("Removing %s: waiting until KafkaRebalance %s has stopped", list(m.next.Brokers), r.Name)
	}
	if slices.Contains(r.Finalizers, apiv1.FinalizerAutoRebalance) {
		m.Action = Action{Verb: Delete, Rebalance: r}
	} else if m.in.Observed.At.Sub(r.DeletionTimestamp.Time) > endingTime {
		m.Warning = Warning{ReasonStopped, fmt.Sprintf("KafkaRebalance %s is being deleted and has not stopped yet: its finalizers are %v", r.Name, r.Finalizers)}
	}
}

const (
	// firstPause is how long to wait after a rebalance that did not reach its goal; it
	// doubles each time, up to lastPause. Kafka's metadata may be seconds old, so the
	// first observation after the end of a rebalance proves nothing.
	firstPause = 5 * time.Second
	lastPause  = 5 * time.Minute
	// provingTime is how long another attempt has to move replicas until the last failure is not shown any more.
	provingTime = 2 * time.Minute
)

// Pause returns how long to wait after so many failures in a row.
func Pause(failures int) time.Duration {
	return min(firstPause<<min(max(failures-1, 0), 10), lastPause)
}

// fail gives up a failed rebalance; a new one is tried after a pause. Whether brokers without
// replicas can be removed is for the package scaledown to say.
func (m *machine) fail(r *apiv1.KafkaRebalance, begun Operation) {
	if !m.needs(begun.Mode) {
		m.delete(r, "", "")
		return
	}
	m.postpone(fmt.Sprintf("KafkaRebalance %s could not %s %s: %s", r.Name, verb(begun.Mode), list(begun.Brokers), cmp.Or(message(r), "no reason given")))
	m.warnOfFailure()
	m.delete(r, Failed, m.Warning.Message)
}

// retry reports whether to empty brokers again now, which hold replicas although their rebalance is Ready.
func (m *machine) retry(r *apiv1.KafkaRebalance) bool {
	if !m.failed() || !m.Memory.retriedAt.IsZero() {
		failure := ""
		if m.failed() {
			failure = fmt.Sprintf("KafkaRebalance %s has emptied %s, but replicas keep arriving: stop creating topics and partitions for a while", r.Name, list(m.next.Brokers))
		}
		m.postpone(failure)
	}
	return m.due()
}

// failed reports whether the last attempt at the next step has failed.
func (m *machine) failed() bool {
	return m.Memory.failures > 0 && m.Memory.failedAt.Mode == m.next.Mode && slices.Equal(m.Memory.failedAt.Brokers, m.next.Brokers)
}

// due reports whether the pause after a failure is over.
func (m *machine) due() bool {
	wait := m.Memory.retryAt.Sub(m.in.Observed.At)
	if wait <= 0 || !m.failed() {
		return true
	}
	m.RequeueAfter = wait
	return false
}

func (m *machine) postpone(failure string) {
	if !m.failed() {
		m.Memory.failures = 0
	}
	a := &m.Memory
	a.failures++
	a.failedAt, a.failure, a.retryAt, a.retriedAt = m.next.Operation, failure, m.in.Observed.At.Add(Pause(a.failures)), time.Time{}
}

// warnOfFailure shows why the last attempt has failed. The next one may fail within seconds for the same
// cause, so the warning stays while that begins.
func (m *machine) warnOfFailure() {
	switch a := &m.Memory; {
	case !m.failed() || a.failure == "":
	case a.retriedAt.IsZero():
		m.Warning = Warning{ReasonFailed, a.failure + "; trying again at " + a.retryAt.UTC().Format(time.RFC3339)}
	case m.in.Observed.At.Sub(a.retriedAt) < provingTime:
		m.Warning = Warning{ReasonFailed, a.failure + "; trying again"}
	}
}

func (a *Attempts) succeed() { a.failures = 0 }
