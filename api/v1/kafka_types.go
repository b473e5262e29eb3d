package v1

import (
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// The listener types that Sluice supports.
const (
	// ListenerInternal is for clients inside Kubernetes.
	ListenerInternal = "internal"
	// ListenerNodePort and ListenerLoadBalancer are for external clients. Each broker gets a Service of that type.
	ListenerNodePort     = "nodeport"
	ListenerLoadBalancer = "loadbalancer"
)

// Values of Rack.Type, which says where a broker's rack comes from.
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
	// Kafka configures the Kafka nodes: the brokers and controllers.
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
	// ClientsCA configures the CA that issues client certificates.
	// +optional
	ClientsCA *apiextensionsv1.JSON `json:"clientsCa,omitempty"`
	// MaintenanceTimeWindows are cron expressions that limit when an automatic rebalance of mode imbalance may start.
	// +optional
	MaintenanceTimeWindows *apiextensionsv1.JSON `json:"maintenanceTimeWindows,omitempty"`
}

// Defaults of validityDays and renewalDays in spec.clusterCa and spec.clientsCa. They come from Strimzi's class
// CertificateAuthority.
const (
	DefaultValidityDays = 365
	DefaultRenewalDays  = 30
)

// KafkaClusterSpec configures the nodes of a Kafka cluster.
type KafkaClusterSpec struct {
	// Version of Kafka. The default is the newest supported version.
	// +optional
	Version string `json:"version,omitempty"`
	// MetadataVersion is the KRaft metadata version (metadata.version) that the cluster should use.
	// +optional
	MetadataVersion string `json:"metadataVersion,omitempty"`
	// Image is the container image of the Kafka nodes.
	// +optional
	Image string `json:"image,omitempty"`
	// Listeners are the endpoints that clients connect to.
	// +optional
	Listeners []KafkaListener `json:"listeners,omitempty"`
	// Config holds broker configs, such as min.insync.replicas.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Config Config `json:"config,omitempty"`
	// Template customizes the generated resources. If a KafkaNodePool sets template.pod, its nodes ignore the template.pod
	// here.
	// +optional
	Template *KafkaTemplate `json:"template,omitempty"`
	// JVMOptions configure the JVM of the nodes. If a KafkaNodePool sets jvmOptions, its nodes ignore this field.
	// +optional
	JVMOptions *JVMOptions `json:"jvmOptions,omitempty"`
	// Rack says how a broker finds its rack (broker.rack).
	// +optional
	Rack *Rack `json:"rack,omitempty"`
	// Authorization configures how clients are authorized.
	// +optional
	Authorization *apiextensionsv1.JSON `json:"authorization,omitempty"`
	// BrokerRackInitImage is the image of Strimzi's init container that looks up the rack.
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

// Rack says how a broker finds its rack (broker.rack).
type Rack struct {
	// Type is topology-label (the default) or environment-variable.
	// +optional
	Type string `json:"type,omitempty"`
	// TopologyKey is the Kubernetes node label whose value is the rack, such as topology.kubernetes.io/zone.
	// +optional
	TopologyKey string `json:"topologyKey,omitempty"`
	// EnvVarName is the environment variable that holds the rack, if type is environment-variable.
	// +optional
	EnvVarName *apiextensionsv1.JSON `json:"envVarName,omitempty"`
}

// KafkaListener is an endpoint that clients connect to.
type KafkaListener struct {
	// Name of the listener. It must be unique in the Kafka cluster.
	// +optional
	Name string `json:"name,omitempty"`
	// Port of the listener inside Kubernetes. It must be unique in the Kafka cluster.
	// +optional
	Port int64 `json:"port,omitempty"`
	// Type is internal, cluster-ip, nodeport, loadbalancer, ingress or route.
	// +optional
	Type string `json:"type,omitempty"`
	// TLS, if true, encrypts the listener's connections.
	// +optional
	TLS bool `json:"tls,omitempty"`
	// Authentication configures how clients authenticate.
	// +optional
	Authentication *apiextensionsv1.JSON `json:"authentication,omitempty"`
	// Configuration holds further settings of the listener.
	// +optional
	Configuration *apiextensionsv1.JSON `json:"configuration,omitempty"`
	// NetworkPolicyPeers are the clients that the NetworkPolicy lets connect.
	// +optional
	NetworkPolicyPeers *apiextensionsv1.JSON `json:"networkPolicyPeers,omitempty"`
}

// EntityOperatorSpec configures Strimzi's topic and user operators.
type EntityOperatorSpec struct {
	// TopicOperator, if set, makes Strimzi run its Topic Operator.
	// +optional
	TopicOperator *apiextensionsv1.JSON `json:"topicOperator,omitempty"`
	// UserOperator, if set, makes Strimzi run its User Operator. In a cluster that Sluice runs, it provides a
	// certificate and network access for a User Operator that you deploy yourself.
	// +optional
	UserOperator *apiextensionsv1.JSON `json:"userOperator,omitempty"`
	// Template customizes the generated resources.
	// +optional
	Template *OtherTemplate `json:"template,omitempty"`
}

// HasUserOperator reports whether spec.entityOperator.userOperator is set.
func (s KafkaSpec) HasUserOperator() bool {
	return s.EntityOperator != nil && s.EntityOperator.UserOperator != nil
}

// CruiseControlSpec configures Cruise Control.
type CruiseControlSpec struct {
	// AutoRebalance lists the rebalances that start automatically, such as after a scale-up.
	// +optional
	AutoRebalance []AutoRebalance `json:"autoRebalance,omitempty"`
	// Config holds Cruise Control's configuration properties.
	// +optional
	Config *apiextensionsv1.JSON `json:"config,omitempty"`
	// APIUsers are additional users of Cruise Control's REST API.
	// +optional
	APIUsers *apiextensionsv1.JSON `json:"apiUsers,omitempty"`
	// Resources of the Cruise Control container.
	// +optional
	Resources *apiextensionsv1.JSON `json:"resources,omitempty"`
	// JVMOptions configure Cruise Control's JVM.
	// +optional
	JVMOptions *apiextensionsv1.JSON `json:"jvmOptions,omitempty"`
	// Logging configures Cruise Control's log levels.
	// +optional
	Logging *apiextensionsv1.JSON `json:"logging,omitempty"`
	// MetricsConfig configures Cruise Control's metrics exporter.
	// +optional
	MetricsConfig *apiextensionsv1.JSON `json:"metricsConfig,omitempty"`
	// Template customizes the generated resources.
	// +optional
	Template *OtherTemplate `json:"template,omitempty"`
}

// AutoRebalance enables one mode of automatic rebalancing.
type AutoRebalance struct {
	// Mode is add-brokers (after a scale-up), remove-brokers (before a scale-down) or imbalance (when load is uneven).
	// +optional
	Mode string `json:"mode,omitempty"`
	// Template names a KafkaRebalance whose spec the automatic rebalance copies.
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
	// Resources of the Kafka Exporter container.
	// +optional
	Resources *apiextensionsv1.JSON `json:"resources,omitempty"`
	// Template customizes the generated resources.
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
	// KafkaVersion is the Kafka version in use.
	// +optional
	KafkaVersion string `json:"kafkaVersion,omitempty"`
	// KafkaMetadataVersion is the KRaft metadata version in use.
	// +optional
	KafkaMetadataVersion string `json:"kafkaMetadataVersion,omitempty"`
	// KafkaNodePools lists the cluster's node pools.
	// +optional
	KafkaNodePools []UsedNodePool `json:"kafkaNodePools,omitempty"`
	// AutoRebalance is the state of automatic rebalancing.
	// +optional
	AutoRebalance *AutoRebalanceStatus `json:"autoRebalance,omitempty"`
	// Listeners lists the addresses of each listener.
	// +optional
	Listeners []ListenerStatus `json:"listeners,omitempty"`
}

// UsedNodePool names one of the cluster's KafkaNodePools, in the same namespace.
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
	// Certificates are the CA certificates, in PEM format, that clients of a TLS listener must trust.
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
