package autorebalance

import (
	"fmt"
	"slices"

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
