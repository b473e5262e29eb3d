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

// Name returns the name of a cluster's automatic KafkaRebalance for a mode. Strimzi uses the same names.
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
		m.setPlanAction(Create, r, op, "has been created")
	}
}

func (m *machine) refresh(r *apiv1.KafkaRebalance, op Operation) {
	changed := r.DeepCopy()
	changed.Annotations[apiv1.AnnotationRebalance] = apiv1.RebalanceRefresh
	m.setPlanAction(Refresh, changed, op, "is planned again")
}

// setPlanAction sets the action that creates or refreshes a KafkaRebalance for an operation. done is the part of the Event's
// message that says what happened, such as "has been created".
func (m *machine) setPlanAction(action Verb, r *apiv1.KafkaRebalance, op Operation, done string) {
	r.Spec.Mode = specMode(op.Mode)
	r.Spec.Brokers = int64s(op.Brokers)
	if op.Mode == apiv1.ModeRemoveBrokers {
		r.Annotations[apiv1.AnnotationPlannedFor] = JoinIDs(op.Among)
	}
	m.Action = Action{Verb: action, Rebalance: r, Event: Started, Note: fmt.Sprintf("KafkaRebalance %s %s to %s %s", r.Name, done, verb(op.Mode), describeBrokers(op.Brokers))}
	m.state = stateDuring(op.Mode)
	m.Memory.retriedAt = m.in.Observed.At
	m.reportProgress(r)
}

// delete sets the action that deletes a KafkaRebalance. If event is empty, the deletion is not reported.
func (m *machine) delete(r *apiv1.KafkaRebalance, event Event, why string) {
	m.state = apiv1.AutoRebalanceIdle
	m.Action = Action{Verb: Delete, Rebalance: r, Event: event}
	switch event {
	case Finished:
		m.Action.Note = fmt.Sprintf("KafkaRebalance %s has %s %s", r.Name, pastTense(r.Spec.Mode), describeBrokers(brokerIDs(r.Spec.Brokers)))
	case Stopped:
		m.Action.Note = fmt.Sprintf("KafkaRebalance %s is stopped and deleted: %s", r.Name, why)
	case Failed:
		m.Action.Note = why
	}
}

// activeStates are the states in which replicas are being moved, or will be soon.
var activeStates = []apiv1.RebalanceState{apiv1.RebalancePendingProposal, apiv1.RebalanceProposalReady, apiv1.RebalanceRebalancing}

// rebalanceFor returns the cluster's automatic KafkaRebalance for a mode, or nil if there is none.
func (m *machine) rebalanceFor(mode string) *apiv1.KafkaRebalance {
	return m.rebalanceNamed(Name(m.in.Kafka.Name, mode))
}

func (m *machine) rebalanceNamed(name string) *apiv1.KafkaRebalance {
	i := slices.IndexFunc(m.in.Rebalances, func(r *apiv1.KafkaRebalance) bool { return r.Name == name })
	if i < 0 {
		return nil
	}
	return m.in.Rebalances[i]
}

func (m *machine) isOfCluster(r *apiv1.KafkaRebalance) bool {
	return r.Labels[apiv1.LabelCluster] == m.in.Kafka.Name && !r.IsTemplate()
}

// hasUnprocessedChange reports whether the rebalance controller has yet to process an annotation or a change of the
// spec.
func hasUnprocessedChange(r *apiv1.KafkaRebalance) bool {
	return r.Annotations[apiv1.AnnotationRebalance] != "" || r.Status.ObservedGeneration < r.Generation
}

// stateOf returns the state of a KafkaRebalance, or New if its status is older than its latest change.
func stateOf(r *apiv1.KafkaRebalance) apiv1.RebalanceState {
	if hasUnprocessedChange(r) {
		return apiv1.RebalanceNew
	}
	return r.State()
}

// whyUnusable says why a KafkaRebalance cannot be used, for example because somebody else edited or created it. It
// returns an empty string if the KafkaRebalance can be used.
func (m *machine) whyUnusable(r *apiv1.KafkaRebalance, mode string) string {
	switch {
	case !Enabled(m.in.Kafka, mode):
		return "auto-rebalancing is disabled"
	case r.Spec.Mode != specMode(mode), !m.isOfCluster(r), r.Annotations[apiv1.AnnotationRebalanceAutoApproval] != "true":
		return "it was changed and no longer matches what Sluice created"
	}
	return ""
}

// specMode returns the spec.mode of the KafkaRebalance for an auto-rebalance mode.
func specMode(mode string) string {
	if mode == apiv1.ModeImbalance {
		return apiv1.ModeFull
	}
	return mode
}

// applyTemplate copies the template that the Kafka names for a mode, if any, into r. It returns false if the named
// template does not exist.
func (m *machine) applyTemplate(r *apiv1.KafkaRebalance, mode string, brokers []int32) bool {
	name := TemplateOf(m.in.Kafka, mode)
	if name == "" {
		return true
	}
	template := m.rebalanceNamed(name)
	if template == nil || !template.IsTemplate() {
		m.Warning = Warning{ReasonTemplateMissing, fmt.Sprintf("cannot %s %s: there is no KafkaRebalance %s with the annotation %s: \"true\", "+
			"which spec.cruiseControl.autoRebalance names as the template; create it, or remove the template's name",
			verb(specMode(mode)), describeBrokers(brokers), name, apiv1.AnnotationRebalanceTemplate)}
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

// TemplateOf returns the name of the template for a mode, or an empty string if the Kafka names none.
func TemplateOf(k *apiv1.Kafka, mode string) string {
	for _, a := range configuredModes(k) {
		if a.Mode == mode && a.Template != nil {
			return a.Template.Name
		}
	}
	return ""
}

// handleStoppedByUser warns that a user stopped a rebalance, and says how to continue it. A stopped add-brokers
// rebalance does not keep a remove-brokers rebalance from starting.
func (m *machine) handleStoppedByUser(r *apiv1.KafkaRebalance) {
	if r.Spec.Mode == apiv1.ModeAddBrokers && m.next.Mode == apiv1.ModeRemoveBrokers {
		m.startNext()
		return
	}
	m.Warning = Warning{ReasonStopped, fmt.Sprintf("KafkaRebalance %s, which should %s %s, was stopped or paused: "+
		"to continue, annotate it with %s=%s, or delete it",
		r.Name, verb(r.Spec.Mode), describeBrokers(brokerIDs(r.Spec.Brokers)), apiv1.AnnotationRebalance, apiv1.RebalanceRefresh)}
}

// stoppedByUser reports whether a user stopped or paused a KafkaRebalance. Sluice stops its own KafkaRebalances by
// deleting them, so every other stop comes from a user.
func stoppedByUser(r *apiv1.KafkaRebalance) bool {
	action := r.Annotations[apiv1.AnnotationRebalance]
	stopped := r.State() == apiv1.RebalanceStopped && action != apiv1.RebalanceRefresh
	return stopped || action == apiv1.RebalanceStop || apiv1.Paused(r)
}

// awaitDeletion removes the finalizer of a rebalance that is being deleted. Nothing else
// begins before it is gone, because its moves must stop first.
func (m *machine) awaitDeletion(r *apiv1.KafkaRebalance) {
	if m.next.Mode == apiv1.ModeRemoveBrokers {
		m.MovingFor = reasonRemoving
		m.Moving = fmt.Sprintf("Removing %s: waiting until KafkaRebalance %s has stopped", describeBrokers(m.next.Brokers), r.Name)
	}
	if slices.Contains(r.Finalizers, apiv1.FinalizerAutoRebalance) {
		m.Action = Action{Verb: Delete, Rebalance: r}
	} else if m.in.Observed.At.Sub(r.DeletionTimestamp.Time) > rebalanceStopTimeout {
		m.Warning = Warning{ReasonStopped, fmt.Sprintf("KafkaRebalance %s is being deleted and has not stopped yet: its finalizers are %v", r.Name, r.Finalizers)}
	}
}

const (
	// initialBackoff is how long to wait after a rebalance that did not reach its goal. The wait doubles with each failure,
	// up to maxBackoff. Kafka's metadata may be seconds old, so the first observation after a rebalance may not show its
	// result yet.
	initialBackoff = 5 * time.Second
	maxBackoff     = 5 * time.Minute
	// failureWarningPeriod is how long the warning about a failure stays after the next attempt has started.
	failureWarningPeriod = 2 * time.Minute
)

// Pause returns the backoff after the given number of consecutive failures.
func Pause(failures int) time.Duration {
	return min(initialBackoff<<min(max(failures-1, 0), 10), maxBackoff)
}

// fail deletes a failed KafkaRebalance, so that a new one is created after a backoff. If its brokers need no more
// moves, no failure is reported; package scaledown decides whether empty brokers can be removed.
func (m *machine) fail(r *apiv1.KafkaRebalance, running Operation) {
	if !m.hasBrokersLeft(running.Mode) {
		m.delete(r, "", "")
		return
	}
	m.recordFailure(fmt.Sprintf("KafkaRebalance %s could not %s %s: %s",
		r.Name, verb(running.Mode), describeBrokers(running.Brokers), cmp.Or(stateMessage(r), "no reason given")))
	m.warnOfFailure()
	m.delete(r, Failed, m.Warning.Message)
}

// scheduleRetry handles leaving brokers that have replicas although their KafkaRebalance is Ready. It starts a backoff
// unless one is running, and reports whether the backoff is over.
func (m *machine) scheduleRetry(r *apiv1.KafkaRebalance) bool {
	if !m.lastAttemptFailed() || !m.Memory.retriedAt.IsZero() {
		failure := ""
		if m.lastAttemptFailed() {
			failure = fmt.Sprintf("KafkaRebalance %s has emptied %s, but replicas keep arriving: stop creating topics and partitions for a while",
				r.Name, describeBrokers(m.next.Brokers))
		}
		m.recordFailure(failure)
	}
	return m.checkBackoff()
}

// lastAttemptFailed reports whether the recorded failures are for the operation that is needed next, with the same mode and
// brokers.
func (m *machine) lastAttemptFailed() bool {
	return m.Memory.failures > 0 && m.Memory.failedOperation.Mode == m.next.Mode && slices.Equal(m.Memory.failedOperation.Brokers, m.next.Brokers)
}

// checkBackoff reports whether the next attempt may start. If not, it sets RequeueAfter to the rest of the backoff.
func (m *machine) checkBackoff() bool {
	wait := m.Memory.retryAt.Sub(m.in.Observed.At)
	if wait <= 0 || !m.lastAttemptFailed() {
		return true
	}
	m.RequeueAfter = wait
	return false
}

// recordFailure counts a failure of the operation in m.next, and starts the backoff. If the message failure is empty, no
// warning is shown.
func (m *machine) recordFailure(failure string) {
	if !m.lastAttemptFailed() {
		m.Memory.failures = 0
	}
	a := &m.Memory
	a.failures++
	a.failedOperation = m.next.Operation
	a.failureMessage = failure
	a.retryAt = m.in.Observed.At.Add(Pause(a.failures))
	a.retriedAt = time.Time{}
}

// warnOfFailure reports why the last attempt failed. The next attempt may fail within seconds for the same reason, so
// the warning stays for failureWarningPeriod after that attempt has started.
func (m *machine) warnOfFailure() {
	a := &m.Memory
	switch {
	case !m.lastAttemptFailed() || a.failureMessage == "":
	case a.retriedAt.IsZero():
		m.Warning = Warning{ReasonFailed, a.failureMessage + "; trying again at " + a.retryAt.UTC().Format(time.RFC3339)}
	case m.in.Observed.At.Sub(a.retriedAt) < failureWarningPeriod:
		m.Warning = Warning{ReasonFailed, a.failureMessage + "; trying again"}
	}
}

func (a *Attempts) resetFailures() { a.failures = 0 }
