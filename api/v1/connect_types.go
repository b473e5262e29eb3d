package v1

import (
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utiljson "k8s.io/apimachinery/pkg/util/json"
)

// KafkaConnect is a Kafka Connect cluster that Strimzi runs. Sluice validates the resource and adds templated (per-pod)
// volumes to the pods.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:subresource:scale:specpath=.spec.replicas,statuspath=.status.replicas,selectorpath=.status.labelSelector
// +kubebuilder:resource:shortName=kc,categories=strimzi
// +kubebuilder:printcolumn:name="Desired replicas",type=integer,JSONPath=`.spec.replicas`,description="The desired number of Kafka Connect replicas"
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`,description="The state of the custom resource"
type KafkaConnect struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state.
	// +optional
	Spec ConnectSpec `json:"spec,omitempty"`
	// Status is the observed state.
	// +optional
	Status ConnectStatus `json:"status,omitempty"`
}

// KafkaConnectList is a list of KafkaConnect.
//
// +kubebuilder:object:root=true
type KafkaConnectList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []KafkaConnect `json:"items"`
}

// KafkaMirrorMaker2 is a MirrorMaker 2 cluster that Strimzi runs in Kafka Connect. Sluice treats it like a KafkaConnect.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:subresource:scale:specpath=.spec.replicas,statuspath=.status.replicas,selectorpath=.status.labelSelector
// +kubebuilder:resource:path=kafkamirrormaker2s,shortName=kmm2,categories=strimzi
// +kubebuilder:printcolumn:name="Desired replicas",type=integer,JSONPath=`.spec.replicas`,description="The desired number of Kafka MirrorMaker 2 replicas"
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`,description="The state of the custom resource"
type KafkaMirrorMaker2 struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state.
	// +optional
	Spec ConnectSpec `json:"spec,omitempty"`
	// Status is the observed state.
	// +optional
	Status ConnectStatus `json:"status,omitempty"`
}

// KafkaMirrorMaker2List is a list of KafkaMirrorMaker2.
//
// +kubebuilder:object:root=true
type KafkaMirrorMaker2List struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []KafkaMirrorMaker2 `json:"items"`
}

// ConnectSpec is the spec of both KafkaConnect and KafkaMirrorMaker2. From tls, authentication, target and mirrors, Sluice
// reads only Secret names and cluster aliases. Strimzi before 1.2 names volumes after them, and a user's volumes must not have
// the same names.
type ConnectSpec struct {
	// Replicas is the number of workers.
	// +optional
	Replicas *int64 `json:"replicas,omitempty"`
	// TLS configures the encryption of the connection to Kafka.
	// +optional
	TLS *apiextensionsv1.JSON `json:"tls,omitempty"`
	// Authentication configures how the workers authenticate to Kafka.
	// +optional
	Authentication *apiextensionsv1.JSON `json:"authentication,omitempty"`
	// Target is the Kafka cluster that MirrorMaker 2 copies to.
	// +optional
	Target *apiextensionsv1.JSON `json:"target,omitempty"`
	// Mirrors list the Kafka clusters that MirrorMaker 2 copies from.
	// +optional
	Mirrors *apiextensionsv1.JSON `json:"mirrors,omitempty"`
	// Template customizes the generated resources.
	// +optional
	Template *ConnectTemplate `json:"template,omitempty"`

	// Written is the whole spec as the user wrote it: the raw JSON that this struct was decoded from. It is never encoded.
	// ConnectSpec declares only a few of the spec's fields, so that an invalid value in any other field cannot make the
	// resource fail to decode. The admission rules read those other fields from Written.
	Written string `json:"-"`
}

// UnmarshalJSON implements json.Unmarshaler, and keeps the raw JSON in s.Written.
func (s *ConnectSpec) UnmarshalJSON(data []byte) error {
	type withoutUnmarshaler ConnectSpec
	s.Written = string(data)
	return utiljson.Unmarshal(data, (*withoutUnmarshaler)(s))
}

// ConnectTemplate customizes the pods and containers of Connect workers.
type ConnectTemplate struct {
	// Pod customizes the worker pods.
	// +optional
	Pod *PodTemplate `json:"pod,omitempty"`
	// ConnectContainer customizes the worker's container.
	// +optional
	ConnectContainer *ContainerTemplate `json:"connectContainer,omitempty"`
	// InitContainer customizes the init container named kafka-init.
	// +optional
	InitContainer *ContainerTemplate `json:"initContainer,omitempty"`
	// BuildPod customizes the pod that builds the Connect image. Unlike a worker pod, it cannot have templated volumes, so
	// it has the reduced type OtherPodTemplate instead of PodTemplate.
	// +optional
	BuildPod *OtherPodTemplate `json:"buildPod,omitempty"`
}

// ConnectStatus is the observed state of the workers.
type ConnectStatus struct {
	// Conditions of the workers.
	// +optional
	Conditions []Condition `json:"conditions,omitempty"`
	// ObservedGeneration is the generation that was last reconciled.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Replicas is the number of workers that exist.
	// +optional
	Replicas int64 `json:"replicas,omitempty"`
	// LabelSelector selects the pods of the workers.
	// +optional
	LabelSelector string `json:"labelSelector,omitempty"`
}
