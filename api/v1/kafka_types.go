package v1

import (
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Types of listeners that Sluice opens.
const (
	// ListenerInternal is for clients inside Kubernetes.
	ListenerInternal = "internal"
	// ListenerNodePort and ListenerLoadBalancer have a Service of that type for each broker.
	ListenerNodePort     = "nodeport"
	ListenerLoadBalancer = "loadbalancer"
)

// Sources of a node's rack.
const (
	RackTopologyLabel       = "topology-label"
	RackEnvironmentVariable = "environment-variable"
)

// Kafka is a Kafka cluster.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=k,categories=strimzi
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`,description="The state of the custom resource"
// +kubebuilder:printcolumn:name="Warnings",type=string,JSONPath=`.status.conditions[?(@.type=="Warning")].status`,description="Warnings related to the custom resource"
// +kubebuilder:printcolumn:name="Kafka version",type=string,JSONPath=`.status.kafkaVersion`,description="The Kafka version used by the cluster"
// +kubebuilder:printcolumn:name="Metadata version",type=string,JSONPath=`.status.kafkaMetadataVersion`,description="The Kafka metadata version used by the cluster"
// +kubebuilder:printcolumn:name="Reasons",type=string,JSONPath=`.status.conditions[*].reason`,description="Reasons of all conditions"
// +kubebuilder:printcolumn:name="Messages",type=string,priority=1,JSONPath=`.status.conditions[*].message`,description="Messages of all conditions"
type Kafka struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state.
	// +optional
	Spec KafkaSpec `json:"spec,omitempty"`
	// Status is the observed state.
	// +optional
	Status KafkaStatus `json:"status,omitempty"`
}

// KafkaList is a list of Kafka.
//
// +kubebuilder:object:root=true
type KafkaList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []Kafka `json:"items"`
}

// KafkaSpec is the specification of a Kafka cluster.
type KafkaSpec struct {
	// Kafka configures the nodes.
	// +optional
	Kafka KafkaClusterSpec `json:"kafka,omitempty"`
	// EntityOperator configures Strimzi's topic and user operators.
	// +optional
	EntityOperator *EntityOperatorSpec `json:"entityOperator,omitempty"`
	// CruiseControl configures Cruise Control.
	// +optional
	CruiseControl *CruiseControlSpec `json:"cruiseControl,omitempty"`
	// KafkaExporter configures the Kafka Exporter.
	// +optional
	KafkaExporter *KafkaExporterSpec `json:"kafkaExporter,omitempty"`
	// ClusterCA configures the CA that issues the certificates of the nodes.
	// +optional
	ClusterCA *apiextensionsv1.JSON `json:"clusterCa,omitempty"`
	// ClientsCA configures the CA that issues the certificates of the users.
	// +optional
	ClientsCA *apiextensionsv1.JSON `json:"clientsCa,omitempty"`
	// MaintenanceTimeWindows are when the auto-rebalance mode imbalance may start.
	// +optional
	MaintenanceTimeWindows *apiextensionsv1.JSON `json:"maintenanceTimeWindows,omitempty"`
}

// Defaults of validityDays and renewalDays in spec.clusterCa and spec.clientsCa (CertificateAuthority in
// Strimzi).
const (
	DefaultValidityDays = 365
	DefaultRenewalDays  = 30
)

// KafkaClusterSpec configures the nodes of a Kafka cluster.
type KafkaClusterSpec struct {
	// Version of Kafka. The default is the newest supported version.
	// +optional
	Version string `json:"version,omitempty"`
	// MetadataVersion is the finalized KRaft metadata version.
	// +optional
	MetadataVersion string `json:"metadataVersion,omitempty"`
	// Image of the nodes' containers.
	// +optional
	Image string `json:"image,omitempty"`
	// Listeners for clients.
	// +optional
	Listeners []KafkaListener `json:"listeners,omitempty"`
	// Config holds broker options.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Config Config `json:"config,omitempty"`
	// Template customises the generated resources. The template.pod of a pool replaces
	// this one completely.
	// +optional
	Template *KafkaTemplate `json:"template,omitempty"`
	// JVMOptions of the nodes. Those of a pool replace them completely.
	// +optional
	JVMOptions *JVMOptions `json:"jvmOptions,omitempty"`
	// Rack is where the rack of a node is configured.
	// +optional
	Rack *Rack `json:"rack,omitempty"`
	// Authorization of clients.
	// +optional
	Authorization *apiextensionsv1.JSON `json:"authorization,omitempty"`
	// BrokerRackInitImage is the image of the container that reads the rack.
	// +optional
	BrokerRackInitImage *apiextensionsv1.JSON `json:"brokerRackInitImage,omitempty"`
	// JMXOptions configure the nodes' JMX port.
	// +optional
	JMXOptions *apiextensionsv1.JSON `json:"jmxOptions,omitempty"`
	// MetricsConfig configures a metrics exporter in the nodes.
	// +optional
	MetricsConfig *apiextensionsv1.JSON `json:"metricsConfig,omitempty"`
	// Logging configures the nodes' log levels.
	// +optional
	Logging *apiextensionsv1.JSON `json:"logging,omitempty"`
	// LivenessProbe of the nodes.
	// +optional
	LivenessProbe *apiextensionsv1.JSON `json:"livenessProbe,omitempty"`
	// ReadinessProbe of the nodes.
	// +optional
	ReadinessProbe *apiextensionsv1.JSON `json:"readinessProbe,omitempty"`
	// TieredStorage configures a remote storage manager.
	// +optional
	TieredStorage *apiextensionsv1.JSON `json:"tieredStorage,omitempty"`
	// Quotas configure a quota plugin.
	// +optional
	Quotas *apiextensionsv1.JSON `json:"quotas,omitempty"`
}

// Rack is where the rack of a node is configured.
type Rack struct {
	// Type is topology-label, the default, or environment-variable.
	// +optional
	Type string `json:"type,omitempty"`
	// TopologyKey is the label of the Kubernetes node that names its rack.
	// +optional
	TopologyKey string `json:"topologyKey,omitempty"`
	// EnvVarName is the variable that names the rack, for type
	// environment-variable.
	// +optional
	EnvVarName *apiextensionsv1.JSON `json:"envVarName,omitempty"`
}

// KafkaListener is a listener for clients.
type KafkaListener struct {
	// Name of the listener, unique in the cluster.
	// +optional
	Name string `json:"name,omitempty"`
	// Port inside Kubernetes, unique in the cluster.
	// +optional
	Port int64 `json:"port,omitempty"`
	// Type is internal, cluster-ip, nodeport, loadbalancer, ingress or route.
	// +optional
	Type string `json:"type,omitempty"`
	// TLS encrypts the listener.
	// +optional
	TLS bool `json:"tls,omitempty"`
	// Authentication of clients.
	// +optional
	Authentication *apiextensionsv1.JSON `json:"authentication,omitempty"`
	// Configuration holds further settings of the listener.
	// +optional
	Configuration *apiextensionsv1.JSON `json:"configuration,omitempty"`
	// NetworkPolicyPeers are the clients that may connect.
	// +optional
	NetworkPolicyPeers *apiextensionsv1.JSON `json:"networkPolicyPeers,omitempty"`
}

// EntityOperatorSpec configures Strimzi's topic and user operators.
type EntityOperatorSpec struct {
	// TopicOperator, if set, runs Strimzi's topic operator.
	// +optional
	TopicOperator *apiextensionsv1.JSON `json:"topicOperator,omitempty"`
	// UserOperator, if set, runs Strimzi's user operator.
	// +optional
	UserOperator *apiextensionsv1.JSON `json:"userOperator,omitempty"`
	// Template customises the generated resources.
	// +optional
	Template *OtherTemplate `json:"template,omitempty"`
}

// HasUserOperator reports whether Strimzi's user operator is desired.
func (s KafkaSpec) HasUserOperator() bool {
	return s.EntityOperator != nil && s.EntityOperator.UserOperator != nil
}

// CruiseControlSpec configures Cruise Control.
type CruiseControlSpec struct {
	// AutoRebalance lists the rebalances that start when the cluster is scaled.
	// +optional
	AutoRebalance []AutoRebalance `json:"autoRebalance,omitempty"`
	// Config holds options of Cruise Control.
	// +optional
	Config *apiextensionsv1.JSON `json:"config,omitempty"`
	// APIUsers are further users of its REST API.
	// +optional
	APIUsers *apiextensionsv1.JSON `json:"apiUsers,omitempty"`
	// Resources of its container.
	// +optional
	Resources *apiextensionsv1.JSON `json:"resources,omitempty"`
	// JVMOptions of its container.
	// +optional
	JVMOptions *apiextensionsv1.JSON `json:"jvmOptions,omitempty"`
	// Logging configures its log levels.
	// +optional
	Logging *apiextensionsv1.JSON `json:"logging,omitempty"`
	// MetricsConfig configures its metrics exporter.
	// +optional
	MetricsConfig *apiextensionsv1.JSON `json:"metricsConfig,omitempty"`
	// Template customises the generated resources.
	// +optional
	Template *OtherTemplate `json:"template,omitempty"`
}

// AutoRebalance is a rebalance that starts when the cluster is scaled.
type AutoRebalance struct {
	// Mode is add-brokers, remove-brokers or imbalance.
	// +optional
	Mode string `json:"mode,omitempty"`
	// Template is the KafkaRebalance that its specification is copied from.
	// +optional
	Template *TemplateReference `json:"template,omitempty"`
}

// TemplateReference names a KafkaRebalance in the same namespace.
type TemplateReference struct {
	// Name of the KafkaRebalance.
	// +optional
	Name string `json:"name,omitempty"`
}

// KafkaExporterSpec configures the Kafka Exporter.
type KafkaExporterSpec struct {
	// Resources of its container.
	// +optional
	Resources *apiextensionsv1.JSON `json:"resources,omitempty"`
	// Template customises the generated resources.
	// +optional
	Template *OtherTemplate `json:"template,omitempty"`
}

// KafkaStatus is the observed state of a Kafka cluster.
type KafkaStatus struct {
	// Conditions of the cluster.
	// +optional
	Conditions []Condition `json:"conditions,omitempty"`
	// ObservedGeneration is the generation that was last reconciled.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// ClusterID is Kafka's own cluster ID.
	// +optional
	ClusterID string `json:"clusterId,omitempty"`
	// KafkaVersion is the version in use.
	// +optional
	KafkaVersion string `json:"kafkaVersion,omitempty"`
	// KafkaMetadataVersion is the finalized metadata version.
	// +optional
	KafkaMetadataVersion string `json:"kafkaMetadataVersion,omitempty"`
	// KafkaNodePools of the cluster.
	// +optional
	KafkaNodePools []UsedNodePool `json:"kafkaNodePools,omitempty"`
	// AutoRebalance is the state of the rebalances that start when the cluster is scaled.
	// +optional
	AutoRebalance *AutoRebalanceStatus `json:"autoRebalance,omitempty"`
	// Listeners with the addresses for clients.
	// +optional
	Listeners []ListenerStatus `json:"listeners,omitempty"`
}

// UsedNodePool names a KafkaNodePool in the same namespace.
type UsedNodePool struct {
	// Name of the KafkaNodePool.
	// +optional
	Name string `json:"name,omitempty"`
}

// ListenerStatus has the addresses of a listener.
type ListenerStatus struct {
	// Name of the listener.
	// +optional
	Name string `json:"name,omitempty"`
	// Addresses of the listener.
	// +optional
	Addresses []ListenerAddress `json:"addresses,omitempty"`
	// BootstrapServers is a comma-separated list of host:port.
	// +optional
	BootstrapServers string `json:"bootstrapServers,omitempty"`
	// Certificates of the CAs that verify the brokers of a TLS listener, in PEM format.
	// +optional
	Certificates []string `json:"certificates,omitempty"`
}

// ListenerAddress is one address of a listener.
type ListenerAddress struct {
	// Host is a DNS name or an IP address.
	// +optional
	Host string `json:"host,omitempty"`
	// Port of the listener.
	// +optional
	Port int64 `json:"port,omitempty"`
}
