package v1

import (
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
)

// MetadataTemplate adds labels and annotations to a generated object.
type MetadataTemplate struct {
	// Labels to add. They cannot override the operator's own labels.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Labels *apiextensionsv1.JSON `json:"labels,omitempty"`
	// Annotations to add. They cannot override the operator's own annotations.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Annotations *apiextensionsv1.JSON `json:"annotations,omitempty"`
}

// ResourceTemplate customizes a generated object.
type ResourceTemplate struct {
	// Metadata of the object.
	// +optional
	Metadata *MetadataTemplate `json:"metadata,omitempty"`
}

// PodTemplate is the part of template.pod that Sluice uses. Most fields that hold Kubernetes types are raw JSON, so that one
// invalid resource cannot make a whole list of resources fail to decode.
type PodTemplate struct {
	// Metadata of the pod.
	// +optional
	Metadata *MetadataTemplate `json:"metadata,omitempty"`
	// ImagePullSecrets name the Secrets for pulling images, as in a pod spec.
	// +optional
	ImagePullSecrets []apiextensionsv1.JSON `json:"imagePullSecrets,omitempty"`
	// SecurityContext of the pod, as in a pod spec. In pods that Sluice creates, unset fields default to the values that the
	// restricted Pod Security Standard requires.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	SecurityContext *apiextensionsv1.JSON `json:"securityContext,omitempty"`
	// TerminationGracePeriodSeconds is how long the pod may take to stop. The default is 30.
	// +optional
	TerminationGracePeriodSeconds *int64 `json:"terminationGracePeriodSeconds,omitempty"`
	// Affinity of the pod, as in a pod spec.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Affinity *apiextensionsv1.JSON `json:"affinity,omitempty"`
	// Tolerations of the pod, as in a pod spec.
	// +optional
	Tolerations []apiextensionsv1.JSON `json:"tolerations,omitempty"`
	// TopologySpreadConstraints of the pod, as in a pod spec.
	// +optional
	TopologySpreadConstraints []apiextensionsv1.JSON `json:"topologySpreadConstraints,omitempty"`
	// PriorityClassName of the pod.
	// +optional
	PriorityClassName string `json:"priorityClassName,omitempty"`
	// SchedulerName of the pod.
	// +optional
	SchedulerName string `json:"schedulerName,omitempty"`
	// HostAliases are entries for /etc/hosts, as in a pod spec.
	// +optional
	HostAliases []apiextensionsv1.JSON `json:"hostAliases,omitempty"`
	// DNSConfig of the pod, as in a pod spec.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	DNSConfig *apiextensionsv1.JSON `json:"dnsConfig,omitempty"`
	// DNSPolicy of the pod.
	// +optional
	DNSPolicy string `json:"dnsPolicy,omitempty"`
	// EnableServiceLinks adds environment variables for the Services in the namespace.
	// +optional
	EnableServiceLinks *bool `json:"enableServiceLinks,omitempty"`
	// HostUsers, if false, runs the pod in its own user namespace.
	// +optional
	HostUsers *bool `json:"hostUsers,omitempty"`
	// TmpDirSizeLimit is the size limit of /tmp, such as 100Mi.
	// +optional
	TmpDirSizeLimit string `json:"tmpDirSizeLimit,omitempty"`
	// Volumes are additional volumes that are the same in every pod.
	// +optional
	Volumes []AdditionalVolume `json:"volumes,omitempty"`
	// TemplatedVolumes are additional volumes that differ between pods. The placeholders {nodeId} and {nodePodName} stand for
	// each pod's node ID and name.
	// +optional
	TemplatedVolumes []TemplatedVolume `json:"templatedVolumes,omitempty"`
}

// AdditionalVolume is a volume that is the same in every pod.
type AdditionalVolume struct {
	// Name of the volume, which volumeMounts refer to.
	// +optional
	Name string `json:"name,omitempty"`
	// Secret to mount.
	// +optional
	Secret *corev1.SecretVolumeSource `json:"secret,omitempty"`
	// ConfigMap to mount.
	// +optional
	ConfigMap *corev1.ConfigMapVolumeSource `json:"configMap,omitempty"`
	// EmptyDir to mount.
	// +optional
	EmptyDir *apiextensionsv1.JSON `json:"emptyDir,omitempty"`
	// PersistentVolumeClaim to mount.
	// +optional
	PersistentVolumeClaim *corev1.PersistentVolumeClaimVolumeSource `json:"persistentVolumeClaim,omitempty"`
	// CSI volume to mount.
	// +optional
	CSI *apiextensionsv1.JSON `json:"csi,omitempty"`
	// Image volume to mount.
	// +optional
	Image *apiextensionsv1.JSON `json:"image,omitempty"`
}

// TemplatedVolume is a volume whose source differs between pods: the placeholders {nodeId} and {nodePodName} are replaced for
// each pod. Set exactly one of secret, configMap and persistentVolumeClaim.
type TemplatedVolume struct {
	// Name of the volume, the same in every pod.
	// +optional
	Name string `json:"name,omitempty"`
	// Secret to mount. Its name, and the keys and paths of its items, may contain placeholders.
	// +optional
	Secret *corev1.SecretVolumeSource `json:"secret,omitempty"`
	// ConfigMap to mount. Its name, and the keys and paths of its items, may contain placeholders.
	// +optional
	ConfigMap *corev1.ConfigMapVolumeSource `json:"configMap,omitempty"`
	// PersistentVolumeClaim to mount. Its claimName may contain placeholders.
	// +optional
	PersistentVolumeClaim *corev1.PersistentVolumeClaimVolumeSource `json:"persistentVolumeClaim,omitempty"`
	// EmptyDir is not supported here. The field exists so that Sluice can reject it.
	// +optional
	EmptyDir *apiextensionsv1.JSON `json:"emptyDir,omitempty"`
	// CSI is not supported here. The field exists so that Sluice can reject it.
	// +optional
	CSI *apiextensionsv1.JSON `json:"csi,omitempty"`
	// Image is not supported here. The field exists so that Sluice can reject it.
	// +optional
	Image *apiextensionsv1.JSON `json:"image,omitempty"`
}

// ContainerTemplate is the part of a container template that Sluice uses.
type ContainerTemplate struct {
	// Env lists additional environment variables. They cannot override the variables that Sluice sets.
	// +optional
	Env []apiextensionsv1.JSON `json:"env,omitempty"`
	// SecurityContext of the container. In pods that Sluice creates, unset fields default to the values that the restricted Pod
	// Security Standard requires.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	SecurityContext *apiextensionsv1.JSON `json:"securityContext,omitempty"`
	// VolumeMounts are added to the container.
	// +optional
	VolumeMounts []corev1.VolumeMount `json:"volumeMounts,omitempty"`
}

// JVMOptions configure the JVM of a Kafka node.
type JVMOptions struct {
	// XX maps the names of -XX options to their values. Use true or false to turn a flag on or off. Setting any option drops
	// all of the default -XX options.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	XX *apiextensionsv1.JSON `json:"-XX,omitempty"`
	// Xms is the initial heap size, such as 2g.
	// +optional
	Xms string `json:"-Xms,omitempty"`
	// Xmx is the maximum heap size, such as 2g.
	// +optional
	Xmx string `json:"-Xmx,omitempty"`
	// GCLoggingEnabled enables garbage collection logging.
	// +optional
	GCLoggingEnabled bool `json:"gcLoggingEnabled,omitempty"`
	// JavaSystemProperties are passed to the JVM as -D options.
	// +optional
	JavaSystemProperties []SystemProperty `json:"javaSystemProperties,omitempty"`
}

// SystemProperty is a Java system property.
type SystemProperty struct {
	// Name of the property.
	// +optional
	Name string `json:"name,omitempty"`
	// Value of the property.
	// +optional
	Value string `json:"value,omitempty"`
}

// OtherTemplate is the template of a Kafka's components other than its brokers and controllers: the Entity Operator, Cruise
// Control or the Kafka Exporter. Their pods have no stable identity, so they cannot have templated volumes.
type OtherTemplate struct {
	// Pod customizes the component's pod.
	// +optional
	Pod *OtherPodTemplate `json:"pod,omitempty"`
	// Container customizes the Kafka Exporter's container.
	// +optional
	Container *apiextensionsv1.JSON `json:"container,omitempty"`
	// CruiseControlContainer customizes Cruise Control's container.
	// +optional
	CruiseControlContainer *apiextensionsv1.JSON `json:"cruiseControlContainer,omitempty"`
	// TopicOperatorContainer customizes the Topic Operator's container.
	// +optional
	TopicOperatorContainer *apiextensionsv1.JSON `json:"topicOperatorContainer,omitempty"`
	// UserOperatorContainer customizes the User Operator's container.
	// +optional
	UserOperatorContainer *apiextensionsv1.JSON `json:"userOperatorContainer,omitempty"`
}

// OtherPodTemplate customizes a pod other than a Kafka node or a Connect worker, such as Cruise Control's pod. Unlike with
// PodTemplate, the pod cannot have templated volumes.
type OtherPodTemplate struct {
	// Metadata of the pod.
	// +optional
	Metadata *apiextensionsv1.JSON `json:"metadata,omitempty"`
	// Volumes are additional volumes of the pod.
	// +optional
	Volumes *apiextensionsv1.JSON `json:"volumes,omitempty"`
	// TemplatedVolumes are not supported here. The field exists so that Sluice can reject them.
	// +optional
	TemplatedVolumes *apiextensionsv1.JSON `json:"templatedVolumes,omitempty"`
}
