package v1

import (
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// KafkaTopic is a topic in a Kafka cluster.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=kt,categories=strimzi
// +kubebuilder:printcolumn:name="Cluster",type=string,JSONPath=`.metadata.labels.strimzi\.io/cluster`,description="The name of the Kafka cluster this topic belongs to"
// +kubebuilder:printcolumn:name="Partitions",type=integer,JSONPath=`.spec.partitions`,description="The desired number of partitions in the topic"
// +kubebuilder:printcolumn:name="Replication factor",type=integer,JSONPath=`.spec.replicas`,description="The desired number of replicas of each partition"
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`,description="The state of the custom resource"
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[*].reason`,description="Why the topic is not ready or not managed, or a warning"
// +kubebuilder:printcolumn:name="Observed partitions",type=integer,JSONPath=`.status.partitions`,description="The partitions that the topic has in Kafka",priority=1
// +kubebuilder:printcolumn:name="Observed replicas",type=integer,JSONPath=`.status.replicas`,description="The replicas that each partition has in Kafka",priority=1
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[*].message`,description="What the reason means, and what to do",priority=1
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type KafkaTopic struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state.
	// +optional
	Spec KafkaTopicSpec `json:"spec,omitempty"`
	// Status is the observed state.
	// +optional
	Status KafkaTopicStatus `json:"status,omitempty"`
}

// KafkaTopicList is a list of KafkaTopic.
//
// +kubebuilder:object:root=true
type KafkaTopicList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []KafkaTopic `json:"items"`
}

// KafkaTopicSpec is the specification of a topic.
type KafkaTopicSpec struct {
	// TopicName is the name of the topic in Kafka. The default is metadata.name.
	// +optional
	TopicName *string `json:"topicName,omitempty"`
	// Partitions is the number of partitions. The default is the broker config num.partitions.
	// +optional
	Partitions *int64 `json:"partitions,omitempty"`
	// Replicas is the replication factor. The default is the broker config default.replication.factor.
	// +optional
	Replicas *int64 `json:"replicas,omitempty"`
	// Config holds topic configs, such as retention.ms.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Config Config `json:"config,omitempty"`
}

// KafkaTopicStatus is the observed state of a topic.
type KafkaTopicStatus struct {
	// Conditions of the topic. The first is its state, such as Ready. Warnings follow.
	// +optional
	Conditions []Condition `json:"conditions,omitempty"`
	// ObservedGeneration is the generation that was last reconciled.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// TopicName is the name of the topic in Kafka. It is set once this resource manages the topic.
	// +optional
	TopicName string `json:"topicName,omitempty"`
	// TopicID is Kafka's ID of the topic. It changes only if the topic is deleted and created again.
	// +optional
	TopicID string `json:"topicId,omitempty"`
	// Partitions is the number of partitions in Kafka.
	// +optional
	Partitions int64 `json:"partitions,omitempty"`
	// Replicas is the replication factor in Kafka.
	// +optional
	Replicas int64 `json:"replicas,omitempty"`
	// ReplicasChange is the progress of a replication factor change.
	// +optional
	ReplicasChange *ReplicasChange `json:"replicasChange,omitempty"`
}

// ReplicasChange is the progress of a replication factor change.
type ReplicasChange struct {
	// TargetReplicas is the new replication factor.
	// +optional
	TargetReplicas int64 `json:"targetReplicas,omitempty"`
	// State is pending until the change starts, and then ongoing.
	// +optional
	State string `json:"state,omitempty"`
	// Message explains an error or a delay.
	// +optional
	Message string `json:"message,omitempty"`
	// SessionID identifies the change once it has started.
	// +optional
	SessionID string `json:"sessionId,omitempty"`
}

// Config maps the names of Kafka configs to their values, as the user wrote them. A null value has empty Raw bytes.
type Config map[string]apiextensionsv1.JSON
