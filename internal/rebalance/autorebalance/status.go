package autorebalance

import (
	"cmp"
	"fmt"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// stateDuring returns the state to report while a KafkaRebalance of a mode exists. Strimzi's CRD allows only the three states
// that are returned here, so a cluster that is being balanced is reported as Idle.
func stateDuring(mode string) string {
	switch mode {
	case apiv1.ModeRemoveBrokers:
		return apiv1.AutoRebalanceOnScaleDown
	case apiv1.ModeAddBrokers:
		return apiv1.AutoRebalanceOnScaleUp
	}
	return apiv1.AutoRebalanceIdle
}

// storedState returns the state in a status, or Idle if Strimzi's CRD does not allow that state.
func storedState(s *apiv1.AutoRebalanceStatus) string {
	if s != nil && (s.State == apiv1.AutoRebalanceOnScaleDown || s.State == apiv1.AutoRebalanceOnScaleUp) {
		return s.State
	}
	return apiv1.AutoRebalanceIdle
}

// status returns the status.autoRebalance of the Kafka after this decision.
func (m *machine) status() *apiv1.AutoRebalanceStatus {
	before := m.in.Kafka.Status.AutoRebalance
	now := &apiv1.AutoRebalanceStatus{State: m.state, LastTransitionTime: m.in.Observed.At.UTC().Format(time.RFC3339)}
	if before != nil && before.State == m.state && m.Action.Verb == "" {
		now.LastTransitionTime = before.LastTransitionTime
		if since := m.idleSince(); !since.IsZero() {
			now.LastTransitionTime = since.UTC().Format(time.RFC3339)
		}
	}
	if len(m.scaling.Leaving) > 0 && !m.in.NoRebalancer {
		now.Modes = append(now.Modes, apiv1.AutoRebalanceModeStatus{Mode: apiv1.ModeRemoveBrokers, Brokers: int64s(m.scaling.Leaving)})
	}
	if len(m.scaling.Gained) > 0 {
		now.Modes = append(now.Modes, apiv1.AutoRebalanceModeStatus{Mode: apiv1.ModeAddBrokers, Brokers: int64s(m.scaling.Gained)})
	}
	return now
}

// progressInterval is how often to check a rebalance that is in progress, or new brokers that are overdue.
const progressInterval = 30 * time.Second

// Reasons of the condition Rebalancing.
const (
	reasonRemoving  = "RemovingBrokers"
	reasonAdding    = "AddingBrokers"
	reasonBalancing = "BalancingBrokers"
)

// reportProgress puts the progress of a KafkaRebalance into the Rebalancing condition.
func (m *machine) reportProgress(r *apiv1.KafkaRebalance) {
	what, reason := activity(r.Spec.Mode)
	m.RequeueAfter = cmp.Or(m.RequeueAfter, progressInterval)
	m.MovingFor = reason
	m.Moving = fmt.Sprintf("%s %s: %s (KafkaRebalance %s)", what, describeBrokers(brokerIDs(r.Spec.Brokers)), progressMessage(r), r.Name)
}

func activity(mode string) (what, reason string) {
	switch mode {
	case apiv1.ModeRemoveBrokers:
		return "Removing", reasonRemoving
	case apiv1.ModeAddBrokers:
		return "Adding", reasonAdding
	}
	return "Balancing", reasonBalancing
}

// progressMessage describes the progress of a KafkaRebalance in figures. It returns the message of the KafkaRebalance instead
// if there are no figures, or if its state condition has a reason: a reason indicates a delay, which only the message
// explains.
func progressMessage(r *apiv1.KafkaRebalance) string {
	state := stateOf(r)
	switch {
	case state == apiv1.RebalanceNew:
		return "waiting for a plan"
	case state == apiv1.RebalanceReady:
		return "all replicas of the plan have been moved"
	case state != apiv1.RebalanceRebalancing || stateCondition(r).Reason != "":
		return cmp.Or(stateMessage(r), "planning")
	}
	p := r.Status.Progress
	if p == nil || p.Moved == "" {
		return cmp.Or(stateMessage(r), "moving replicas")
	}
	text := p.Moved + " moved"
	if p.Rate != "" {
		text += ", " + p.Rate
	}
	if p.TimeLeft != "" {
		text += ", " + p.TimeLeft + " left"
	}
	if p.WaitingFor != "" {
		text += ", waiting for " + p.WaitingFor
	}
	return text
}

// stateCondition returns the condition whose type is the current state.
func stateCondition(r *apiv1.KafkaRebalance) apiv1.Condition {
	for _, c := range r.Status.Conditions {
		if c.Type == string(r.State()) {
			return c
		}
	}
	return apiv1.Condition{}
}

func stateMessage(r *apiv1.KafkaRebalance) string { return stateCondition(r).Message }

// verb is what a mode does to brokers.
func verb(mode string) string {
	switch mode {
	case apiv1.ModeRemoveBrokers:
		return "empty"
	case apiv1.ModeAddBrokers:
		return "fill"
	}
	return "balance"
}

func pastTense(mode string) string {
	switch mode {
	case apiv1.ModeRemoveBrokers:
		return "emptied"
	case apiv1.ModeAddBrokers:
		return "filled"
	}
	return "balanced"
}
