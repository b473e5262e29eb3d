package autorebalance

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// progressInterval is how often to check a rebalance that fills brokers.
const progressInterval = 30 * time.Second

// Reasons of the condition Rebalancing.
const (
	reasonRemoving  = "RemovingBrokers"
	reasonAdding    = "AddingBrokers"
	reasonBalancing = "BalancingBrokers"
)

// reportProgress says how far a rebalance is.
func (m *machine) reportProgress(r *apiv1.KafkaRebalance) {
	what, reason := "Balancing", reasonBalancing
	switch r.Spec.Mode {
	case apiv1.ModeRemoveBrokers:
		what, reason = "Removing", reasonRemoving
	case apiv1.ModeAddBrokers:
		what, reason = "Adding", reasonAdding
	}
	m.RequeueAfter = cmp.Or(m.RequeueAfter, progressInterval)
	m.MovingFor = reason
	m.Moving = fmt.Sprintf("%s %s: %s (KafkaRebalance %s)", what, list(brokerIDs(r.Spec.Brokers)), progress(r), r.Name)
}

func progress(r *apiv1.KafkaRebalance) string {
	for _, c := range r.Status.Conditions {
		if strings.HasPrefix(c.Reason, "CruiseControl") { // it waits for that engine
			return c.Message
		}
	}
	return stage(r)
}

func stage(r *apiv1.KafkaRebalance) string {
	switch stateOf(r) {
	case apiv1.RebalanceNew:
		return "waiting for a plan"
	case apiv1.RebalancePendingProposal, apiv1.RebalanceProposalReady:
		return "planning"
	case apiv1.RebalanceReady:
		return "all replicas of the plan have been moved"
	}
	p := r.Status.Progress
	if p == nil || p.Moved == "" {
		return orElse(message(r), "moving replicas")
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

// message of the condition that has the state.
func message(r *apiv1.KafkaRebalance) string {
	for _, c := range r.Status.Conditions {
		if c.Type == string(r.State()) {
			return c.Message
		}
	}
	return ""
}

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

func orElse(text, other string) string {
	if text == "" {
		return other
	}
	return text
}
