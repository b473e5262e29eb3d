package v1

// AnnotationAutoRebalance on a Kafka lists the modes of the rebalances that Sluice starts automatically, such as
// "add-brokers,remove-brokers". Without the annotation, the modes come from spec.cruiseControl.autoRebalance. If neither is
// set, add-brokers and remove-brokers are enabled.
const AnnotationAutoRebalance = "sluice.dev/auto-rebalance"

// AutoRebalanceNone is the value of AnnotationAutoRebalance that disables automatic rebalances.
const AutoRebalanceNone = "none"

// AnnotationPlannedFor is set by Sluice on the KafkaRebalance of a scale-down. It lists the remaining brokers that the plan
// took into account, which excludes new brokers that failed to start in time. When a broker appears that is not in the list,
// Sluice plans the scale-down again.
const AnnotationPlannedFor = "sluice.dev/planned-for-brokers"

// FinalizerAutoRebalance keeps the KafkaRebalance of an automatic rebalance until Sluice is done with it.
const FinalizerAutoRebalance = "strimzi.io/auto-rebalancing"

// ConditionRebalancing is the condition of a Kafka that reports the progress of an automatic rebalance.
const ConditionRebalancing = "Rebalancing"

// ModeImbalance is the mode of auto-rebalance that balances a cluster whose load has become uneven. It is not a valid mode of
// a KafkaRebalance.
const ModeImbalance = "imbalance"

// Values of AutoRebalanceStatus.State.
const (
	AutoRebalanceIdle        = "Idle"
	AutoRebalanceOnScaleDown = "RebalanceOnScaleDown"
	AutoRebalanceOnScaleUp   = "RebalanceOnScaleUp"
	// AutoRebalanceOnImbalance is never written by Sluice, because Strimzi's CRD refuses this state. Sluice reads it as Idle.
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
	// Modes lists the automatic rebalances that are running or waiting.
	// +optional
	Modes []AutoRebalanceModeStatus `json:"modes,omitempty"`
}

// AutoRebalanceModeStatus is an automatic rebalance that is running or waiting.
type AutoRebalanceModeStatus struct {
	// Mode is add-brokers or remove-brokers.
	// +optional
	Mode string `json:"mode,omitempty"`
	// Brokers are the IDs of the brokers to fill or to empty.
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
