package autorebalance

import (
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// stateDuring is the state while a KafkaRebalance of a mode exists. Strimzi's CRD refuses the whole status
// for any other than these three, so a cluster that is being balanced is Idle.
func stateDuring(mode string) string {
	switch mode {
	case apiv1.ModeRemoveBrokers:
		return apiv1.AutoRebalanceOnScaleDown
	case apiv1.ModeAddBrokers:
		return apiv1.AutoRebalanceOnScaleUp
	}
	return apiv1.AutoRebalanceIdle
}

// storedState is the state in a status, if it may be written again.
func storedState(s *apiv1.AutoRebalanceStatus) string {
	if s != nil && (s.State == apiv1.AutoRebalanceOnScaleDown || s.State == apiv1.AutoRebalanceOnScaleUp) {
		return s.State
	}
	return apiv1.AutoRebalanceIdle
}

// status of the Kafka after this decision.
func (m *machine) status() *apiv1.AutoRebalanceStatus {
	before := m.in.Kafka.Status.AutoRebalance
	now := &apiv1.AutoRebalanceStatus{State: m.state, LastTransitionTime: m.in.Observed.At.UTC().Format(time.RFC3339)}
	if before != nil && before.State == m.state && m.Action.Verb == "" {
		now.LastTransitionTime = before.LastTransitionTime
		if since := m.restingSince(); !since.IsZero() {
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
