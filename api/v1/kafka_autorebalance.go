package v1

// AnnotationAutoRebalance on a Kafka lists the modes in which Sluice moves replicas when the cluster is scaled, such as
// "add-brokers,remove-brokers". Without the annotation, the modes come from spec.cruiseControl.autoRebalance. By default, both
// of these modes are enabled.
const AnnotationAutoRebalance = "sluice.dev/auto-rebalance"

// AutoRebalanceNone is the value of AnnotationAutoRebalance that disables automatic rebalances.
const AutoRebalanceNone = "none"

// AnnotationPlannedFor on the KafkaRebalance of a scale-down lists the brokers that stay in the cluster, as far as Sluice knew
// of them and they had started when the removal was planned. Sluice sets the annotation, and plans the removal again when a
// broker appears that is not in the list.
const AnnotationPlannedFor = "sluice.dev/planned-for-brokers"

// FinalizerAutoRebalance is on the KafkaRebalances that start when a cluster is scaled.
const FinalizerAutoRebalance = "strimzi.io/auto-rebalancing"

// ConditionRebalancing of a Kafka has the progress of an automatic rebalance.
const ConditionRebalancing = "Rebalancing"

// ModeImbalance is the mode of auto-rebalance that balances a cluster whose load has become uneven. It is not a valid mode of
// a KafkaRebalance.
const ModeImbalance = "imbalance"

// States of auto-rebalance.
const (
	AutoRebalanceIdle        = "Idle"
	AutoRebalanceOnScaleDown = "RebalanceOnScaleDown"
	AutoRebalanceOnScaleUp   = "RebalanceOnScaleUp"
	// AutoRebalanceOnImbalance is never written by Sluice, because Strimzi's CRD refuses this state. If a status has it,
	// Sluice treats it as Idle.
	AutoRebalanceOnImbalance = "RebalanceOnImbalance"
)

// AutoRebalanceStatus is the state of the rebalances that start when the cluster is scaled.
type AutoRebalanceStatus struct {
	// State is Idle, RebalanceOnScaleDown or RebalanceOnScaleUp.
	// +optional
	State string `json:"state,omitempty"`
	// LastTransitionTime is when a rebalance last began or ended.
	// +optional
	LastTransitionTime string `json:"lastTransitionTime,omitempty"`
	// Modes that are running or waiting.
	// +optional
	Modes []AutoRebalanceModeStatus `json:"modes,omitempty"`
}

// AutoRebalanceModeStatus has the brokers of one mode.
type AutoRebalanceModeStatus struct {
	// Mode is add-brokers or remove-brokers.
	// +optional
	Mode string `json:"mode,omitempty"`
	// Brokers to fill or to empty.
	// +optional
	Brokers []int64 `json:"brokers,omitempty"`
}

// BrokersOf returns the brokers that the status lists for a mode. It returns nil if the status is nil or lacks the mode.
func (s *AutoRebalanceStatus) BrokersOf(mode string) []int64 {
	if s == nil {
		return nil
	}
	for _, m := range s.Modes {
		if m.Mode == mode {
			return m.Brokers
		}
	}
	return nil
}
