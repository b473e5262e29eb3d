package v1

import (
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Roles of a Kafka node.
const (
	RoleBroker     = "broker"
	RoleController = "controller"
)

// Storage types.
const (
	StorageEphemeral       = "ephemeral"
	StoragePersistentClaim = "persistent-claim"
	StorageJBOD            = "jbod"
)

// KafkaNodePool is a set of Kafka nodes (brokers or controllers) with the same configuration.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:subresource:scale:specpath=.spec.replicas,statuspath=.status.replicas,selectorpath=.status.labelSelector
// +kubebuilder:resource:shortName=knp,categories=strimzi
// +kubebuilder:printcolumn:name="Desired replicas",type=integer,JSONPath=`.spec.replicas`,description="The desired number of replicas"
// +kubebuilder:printcolumn:name="Roles",type=string,JSONPath=`.status.roles`,description="Roles of the nodes in the pool"
// +kubebuilder:printcolumn:name="NodeIds",type=string,JSONPath=`.status.nodeIds`,description="Node IDs used by Kafka nodes in this pool"
// +kubebuilder:printcolumn:name="Replicas",type=integer,JSONPath=`.status.replicas`,description="The number of nodes that exist"
// +kubebuilder:printcolumn:name="Warnings",type=string,JSONPath=`.status.conditions[?(@.type=="Warning")].status`,description="Warnings related to the custom resource"
// +kubebuilder:printcolumn:name="Reasons",type=string,priority=1,JSONPath=`.status.conditions[*].reason`,description="What the pool waits for, and what to know"
// +kubebuilder:printcolumn:name="Messages",type=string,priority=1,JSONPath=`.status.conditions[*].message`,description="The reasons in full"
type KafkaNodePool struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state.
	// +optional
	Spec KafkaNodePoolSpec `json:"spec,omitempty"`
	// Status is the observed state.
	// +optional
	Status KafkaNodePoolStatus `json:"status,omitempty"`
}

// KafkaNodePoolList is a list of KafkaNodePool.
//
// +kubebuilder:object:root=true
type KafkaNodePoolList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []KafkaNodePool `json:"items"`
}

// KafkaNodePoolSpec is the specification of a pool.
type KafkaNodePoolSpec struct {
	// Replicas is the number of nodes.
	// +optional
	Replicas *int64 `json:"replicas,omitempty"`
	// Roles of the nodes: broker, controller or both.
	// +optional
	Roles []string `json:"roles,omitempty"`
	// Resources are the CPU and memory requests and limits of each node.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Resources *apiextensionsv1.JSON `json:"resources,omitempty"`
	// JVMOptions configure the JVM of each node. If set, they replace all of the Kafka's spec.kafka.jvmOptions.
	// +optional
	JVMOptions *JVMOptions `json:"jvmOptions,omitempty"`
	// Storage configures the disks of each node.
	// +optional
	Storage *Storage `json:"storage,omitempty"`
	// Template customizes the generated resources.
	// +optional
	Template *KafkaTemplate `json:"template,omitempty"`
}

// Storage configures the disks of a node: one volume, or several with type jbod.
type Storage struct {
	SingleVolume `json:",inline"`
	// Volumes lists the node's disks if type is jbod.
	// +optional
	Volumes []SingleVolume `json:"volumes,omitempty"`
}

// SingleVolume is one disk of a node.
type SingleVolume struct {
	// ID of the volume, unique within a node. The volumes of jbod storage require it.
	// +optional
	ID *int64 `json:"id,omitempty"`
	// Type is ephemeral, persistent-claim or jbod. An entry of volumes cannot be jbod.
	// +optional
	Type string `json:"type,omitempty"`
	// Size of the PersistentVolumeClaim (PVC), such as 100Gi.
	// +optional
	Size string `json:"size,omitempty"`
	// DeleteClaim, if true, deletes the PVC when its Kafka node is removed.
	// +optional
	DeleteClaim bool `json:"deleteClaim,omitempty"`
	// Class is the StorageClass of the PVC.
	// +optional
	Class string `json:"class,omitempty"`
	// Selector lists the labels that a PersistentVolume needs to be bound to the PVC.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Selector *apiextensionsv1.JSON `json:"selector,omitempty"`
	// VolumeAttributesClass of the PVC.
	// +optional
	VolumeAttributesClass string `json:"volumeAttributesClass,omitempty"`
	// SizeLimit of an ephemeral volume, such as 10Gi.
	// +optional
	SizeLimit string `json:"sizeLimit,omitempty"`
	// KraftMetadata, if set to "shared", puts the KRaft metadata log on this volume.
	// +optional
	KraftMetadata string `json:"kraftMetadata,omitempty"`
}

// KafkaNodePoolStatus is the observed state of a pool.
type KafkaNodePoolStatus struct {
	// Conditions of the pool.
	// +optional
	Conditions []Condition `json:"conditions,omitempty"`
	// ObservedGeneration is the generation that was last reconciled.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// NodeIDs are the IDs of the pool's Kafka nodes.
	// +optional
	NodeIDs []int64 `json:"nodeIds,omitempty"`
	// ClusterID is Kafka's own cluster ID.
	// +optional
	ClusterID string `json:"clusterId,omitempty"`
	// Roles of the nodes.
	// +optional
	Roles []string `json:"roles,omitempty"`
	// Replicas is the number of nodes that exist.
	// +optional
	Replicas int64 `json:"replicas,omitempty"`
	// LabelSelector selects the pods of the pool.
	// +optional
	LabelSelector string `json:"labelSelector,omitempty"`
}
