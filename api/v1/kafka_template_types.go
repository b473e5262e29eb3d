package v1

import apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

// KafkaTemplate customizes the Kubernetes objects that are generated for Kafka nodes.
type KafkaTemplate struct {
	// Pod customizes the Kafka pods.
	// +optional
	Pod *PodTemplate `json:"pod,omitempty"`
	// KafkaContainer customizes the container named kafka.
	// +optional
	KafkaContainer *ContainerTemplate `json:"kafkaContainer,omitempty"`
	// InitContainer customizes Strimzi's kafka-init container.
	// +optional
	InitContainer *ContainerTemplate `json:"initContainer,omitempty"`
	// PodSet customizes the StrimziPodSet.
	// +optional
	PodSet *apiextensionsv1.JSON `json:"podSet,omitempty"`
	// BootstrapService customizes the Service that clients first connect to.
	// +optional
	BootstrapService *InternalServiceTemplate `json:"bootstrapService,omitempty"`
	// BrokersService customizes the headless Service that gives pods their DNS names.
	// +optional
	BrokersService *InternalServiceTemplate `json:"brokersService,omitempty"`
	// PersistentVolumeClaim customizes the nodes' PVCs.
	// +optional
	PersistentVolumeClaim *ResourceTemplate `json:"persistentVolumeClaim,omitempty"`
	// PodDisruptionBudget customizes the nodes' PDB.
	// +optional
	PodDisruptionBudget *PodDisruptionBudgetTemplate `json:"podDisruptionBudget,omitempty"`
	// ServiceAccount customizes the pods' ServiceAccount.
	// +optional
	ServiceAccount *apiextensionsv1.JSON `json:"serviceAccount,omitempty"`
	// ExternalBootstrapService customizes external bootstrap Services.
	// +optional
	ExternalBootstrapService *apiextensionsv1.JSON `json:"externalBootstrapService,omitempty"`
	// PerPodService customizes each broker's external Services.
	// +optional
	PerPodService *apiextensionsv1.JSON `json:"perPodService,omitempty"`
	// ExternalBootstrapRoute customizes OpenShift bootstrap Routes.
	// +optional
	ExternalBootstrapRoute *apiextensionsv1.JSON `json:"externalBootstrapRoute,omitempty"`
	// PerPodRoute customizes each broker's Routes.
	// +optional
	PerPodRoute *apiextensionsv1.JSON `json:"perPodRoute,omitempty"`
	// ExternalBootstrapIngress customizes bootstrap Ingresses.
	// +optional
	ExternalBootstrapIngress *apiextensionsv1.JSON `json:"externalBootstrapIngress,omitempty"`
	// PerPodIngress customizes each broker's Ingresses.
	// +optional
	PerPodIngress *apiextensionsv1.JSON `json:"perPodIngress,omitempty"`
	// ClusterCACert customizes the Secret with the cluster CA certificate.
	// +optional
	ClusterCACert *apiextensionsv1.JSON `json:"clusterCaCert,omitempty"`
	// JMXSecret customizes the Secret with the JMX credentials.
	// +optional
	JMXSecret *apiextensionsv1.JSON `json:"jmxSecret,omitempty"`
	// ClusterRoleBinding customizes the binding that lets pods look up their rack.
	// +optional
	ClusterRoleBinding *apiextensionsv1.JSON `json:"clusterRoleBinding,omitempty"`
}

// InternalServiceTemplate customizes a Service for clients inside Kubernetes.
type InternalServiceTemplate struct {
	ResourceTemplate `json:",inline"`
	// IPFamilyPolicy is SingleStack, PreferDualStack or RequireDualStack.
	// +optional
	IPFamilyPolicy string `json:"ipFamilyPolicy,omitempty"`
	// IPFamilies are IPv4, IPv6 or both.
	// +optional
	IPFamilies []string `json:"ipFamilies,omitempty"`
}

// PodDisruptionBudgetTemplate customizes a PodDisruptionBudget.
type PodDisruptionBudgetTemplate struct {
	ResourceTemplate `json:",inline"`
	// MaxUnavailable is how many pods may be unavailable at the same time.
	// +optional
	MaxUnavailable *apiextensionsv1.JSON `json:"maxUnavailable,omitempty"`
}
