package autorebalance

import (
	"fmt"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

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
	return stopped || action == apiv1.RebalanceStop || r.Annotations[apiv1.AnnotationPauseReconciliation] == "true"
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
