package v1

import (
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Modes of a rebalance.
const (
	ModeFull          = "full"
	ModeAddBrokers    = "add-brokers"
	ModeRemoveBrokers = "remove-brokers"
	ModeRemoveDisks   = "remove-disks"
)

// RebalanceState is the state of a KafkaRebalance. The status reports it as the type of a condition.
type RebalanceState string

// States of a KafkaRebalance.
const (
	RebalanceNew             RebalanceState = "New"
	RebalancePendingProposal RebalanceState = "PendingProposal"
	RebalanceProposalReady   RebalanceState = "ProposalReady"
	RebalanceRebalancing     RebalanceState = "Rebalancing"
	RebalanceStopped         RebalanceState = "Stopped"
	RebalanceReady           RebalanceState = ConditionReady
	RebalanceNotReady        RebalanceState = ConditionNotReady
	RebalancePaused          RebalanceState = ConditionReconciliationPaused
)

// KafkaRebalance moves replicas between the brokers of a Kafka cluster.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=kr,categories=strimzi
// +kubebuilder:printcolumn:name="Cluster",type=string,JSONPath=`.metadata.labels.strimzi\.io/cluster`,description="The name of the Kafka cluster this resource rebalances"
// +kubebuilder:printcolumn:name="Template",type=string,JSONPath=`.metadata.annotations.strimzi\.io/rebalance-template`,description="If this rebalance resource is a template"
// +kubebuilder:printcolumn:name="Status",type=string,JSONPath=`.status.conditions[*].type`,description="Status of the current rebalancing operation"
// +kubebuilder:printcolumn:name="Moved",type=string,JSONPath=`.status.progress.moved`,description="How much of the data has been moved"
// +kubebuilder:printcolumn:name="Rate",type=string,JSONPath=`.status.progress.rate`,description="How fast data is being moved"
// +kubebuilder:printcolumn:name="Time left",type=string,JSONPath=`.status.progress.timeLeft`,description="How long the rest is expected to take"
// +kubebuilder:printcolumn:name="Waiting for",type=string,JSONPath=`.status.progress.waitingFor`,description="What keeps partitions from being moved"
type KafkaRebalance struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state.
	// +optional
	Spec KafkaRebalanceSpec `json:"spec,omitempty"`
	// Status is the observed state.
	// +optional
	Status KafkaRebalanceStatus `json:"status,omitempty"`
}

// KafkaRebalanceList is a list of KafkaRebalance.
//
// +kubebuilder:object:root=true
type KafkaRebalanceList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []KafkaRebalance `json:"items"`
}

// KafkaRebalanceSpec is the specification of a rebalance.
type KafkaRebalanceSpec struct {
	// Mode is full (the default), add-brokers, remove-brokers or remove-disks.
	// +optional
	Mode string `json:"mode,omitempty"`
	// Brokers are the IDs of the brokers to fill (mode add-brokers) or to empty (mode remove-brokers).
	// +optional
	Brokers []int64 `json:"brokers,omitempty"`
	// Goals are the optimization goals of Cruise Control, such as RackAwareGoal.
	// +optional
	Goals []string `json:"goals,omitempty"`
	// SkipHardGoalCheck, if true, allows a list of goals that omits some of Cruise Control's hard goals.
	// +optional
	SkipHardGoalCheck bool `json:"skipHardGoalCheck,omitempty"`
	// RebalanceDisk, if true, moves replicas only between the disks of each broker.
	// +optional
	RebalanceDisk bool `json:"rebalanceDisk,omitempty"`
	// ExcludedTopics is a regular expression. The replicas of topics whose whole name matches it are not moved.
	// +optional
	ExcludedTopics string `json:"excludedTopics,omitempty"`
	// ConcurrentPartitionMovementsPerBroker limits how many replicas are copied to and from a broker at a time.
	// +optional
	ConcurrentPartitionMovementsPerBroker int64 `json:"concurrentPartitionMovementsPerBroker,omitempty"`
	// ConcurrentIntraBrokerPartitionMovements limits how many replicas move between the disks of a broker at a time.
	// +optional
	ConcurrentIntraBrokerPartitionMovements int64 `json:"concurrentIntraBrokerPartitionMovements,omitempty"`
	// ConcurrentLeaderMovements limits how many partitions change their leader at a time.
	// +optional
	ConcurrentLeaderMovements int64 `json:"concurrentLeaderMovements,omitempty"`
	// ReplicationThrottle limits the bytes per second that each broker sends and receives to move replicas. By default,
	// Sluice's built-in engine adapts the throttle to the cluster's spare bandwidth.
	// +optional
	ReplicationThrottle int64 `json:"replicationThrottle,omitempty"`
	// ReplicaMovementStrategies decide the order in which Cruise Control moves replicas.
	// +optional
	ReplicaMovementStrategies []string `json:"replicaMovementStrategies,omitempty"`
	// MoveReplicasOffVolumes lists the disks to empty in mode remove-disks.
	// +optional
	MoveReplicasOffVolumes []BrokerVolumes `json:"moveReplicasOffVolumes,omitempty"`
}

// BrokerVolumes names disks of one broker.
type BrokerVolumes struct {
	// BrokerID is the ID of the broker.
	// +optional
	BrokerID *int64 `json:"brokerId,omitempty"`
	// VolumeIDs are the IDs of the broker's JBOD volumes.
	// +optional
	VolumeIDs []int64 `json:"volumeIds,omitempty"`
}

// KafkaRebalanceStatus is the observed state of a rebalance.
type KafkaRebalanceStatus struct {
	// Conditions of the rebalance. Its state, such as ProposalReady, is the type of a condition.
	// +optional
	Conditions []Condition `json:"conditions,omitempty"`
	// ObservedGeneration is the generation that was last reconciled.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// SessionID identifies the rebalance proposal, or the Cruise Control task.
	// +optional
	SessionID string `json:"sessionId,omitempty"`
	// Progress of the rebalance.
	// +optional
	Progress *RebalanceProgress `json:"progress,omitempty"`
	// OptimizationResult is a summary of the proposal.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	OptimizationResult *apiextensionsv1.JSON `json:"optimizationResult,omitempty"`
}

// RebalanceProgress is the progress of a rebalance. Strimzi's CRD has only the field rebalanceProgressConfigMap. If that CRD is
// installed, the other values are in the condition's message.
type RebalanceProgress struct {
	// RebalanceProgressConfigMap names the ConfigMap with the progress.
	// +optional
	RebalanceProgressConfigMap string `json:"rebalanceProgressConfigMap,omitempty"`
	// Moved is the percentage of the data that has been moved, such as 42%.
	// +optional
	Moved string `json:"moved,omitempty"`
	// Rate at which data is being moved, such as 95 MB/s.
	// +optional
	Rate string `json:"rate,omitempty"`
	// TimeLeft is the estimated remaining time, such as 2h10m.
	// +optional
	TimeLeft string `json:"timeLeft,omitempty"`
	// WaitingFor says why partitions cannot be moved at the moment.
	// +optional
	WaitingFor string `json:"waitingFor,omitempty"`
}

// IsTemplate reports whether the KafkaRebalance is only a template for automatic rebalances. A template never runs.
func (r *KafkaRebalance) IsTemplate() bool {
	return r.Annotations[AnnotationRebalanceTemplate] == "true"
}

// State returns the state that the conditions report, or RebalanceNew if they report none.
func (r *KafkaRebalance) State() RebalanceState {
	for _, c := range r.Status.Conditions {
		switch s := RebalanceState(c.Type); s {
		case RebalanceNew, RebalancePendingProposal, RebalanceProposalReady, RebalanceRebalancing,
			RebalanceStopped, RebalanceReady, RebalanceNotReady, RebalancePaused:
			if c.Status != string(metav1.ConditionFalse) {
				return s
			}
		}
	}
	return RebalanceNew
}
