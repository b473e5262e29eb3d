package v1

import (
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
)

// MetadataTemplate has additional labels and annotations of a generated object.
type MetadataTemplate struct {
	// Labels of the object. They cannot replace generated ones.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Labels *apiextensionsv1.JSON `json:"labels,omitempty"`
	// Annotations of the object. They cannot replace generated ones.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Annotations *apiextensionsv1.JSON `json:"annotations,omitempty"`
}

// ResourceTemplate customises a generated object.
type ResourceTemplate struct {
	// Metadata of the object.
	// +optional
	Metadata *MetadataTemplate `json:"metadata,omitempty"`
}

// PodTemplate is the part of template.pod that Sluice uses. Fields with a type of Kubernetes
// are stored as raw JSON, so that one invalid object does not make a whole list unreadable.
type PodTemplate struct {
	// Metadata of the pod.
	// +optional
	Metadata *MetadataTemplate `json:"metadata,omitempty"`
	// ImagePullSecrets are Kubernetes' LocalObjectReferences.
	// +optional
	ImagePullSecrets []apiextensionsv1.JSON `json:"imagePullSecrets,omitempty"`
	// SecurityContext is Kubernetes' PodSecurityContext. In pods that Sluice creates, missing
	// fields have the values that the restricted Pod Security Standard requires.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	SecurityContext *apiextensionsv1.JSON `json:"securityContext,omitempty"`
	// TerminationGracePeriodSeconds is how long a node may take to stop. The default is 30.
	// +optional
	TerminationGracePeriodSeconds *int64 `json:"terminationGracePeriodSeconds,omitempty"`
	// Affinity is Kubernetes' Affinity.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Affinity *apiextensionsv1.JSON `json:"affinity,omitempty"`
	// Tolerations are Kubernetes' Tolerations.
	// +optional
	Tolerations []apiextensionsv1.JSON `json:"tolerations,omitempty"`
	// TopologySpreadConstraints are Kubernetes' TopologySpreadConstraints.
	// +optional
	TopologySpreadConstraints []apiextensionsv1.JSON `json:"topologySpreadConstraints,omitempty"`
	// PriorityClassName of the pod.
	// +optional
	PriorityClassName string `json:"priorityClassName,omitempty"`
	// SchedulerName of the pod.
	// +optional
	SchedulerName string `json:"schedulerName,omitempty"`
	// HostAliases are Kubernetes' HostAliases.
	// +optional
	HostAliases []apiextensionsv1.JSON `json:"hostAliases,omitempty"`
	// DNSConfig is Kubernetes' PodDNSConfig.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	DNSConfig *apiextensionsv1.JSON `json:"dnsConfig,omitempty"`
	// DNSPolicy of the pod.
	// +optional
	DNSPolicy string `json:"dnsPolicy,omitempty"`
	// EnableServiceLinks adds variables for the Services in the namespace.
	// +optional
	EnableServiceLinks *bool `json:"enableServiceLinks,omitempty"`
	// HostUsers set to false runs the pod in a user namespace.
	// +optional
	HostUsers *bool `json:"hostUsers,omitempty"`
	// TmpDirSizeLimit is the size limit of /tmp, as a Kubernetes quantity.
	// +optional
	TmpDirSizeLimit string `json:"tmpDirSizeLimit,omitempty"`
	// Volumes are the same in every pod.
	// +optional
	Volumes []AdditionalVolume `json:"volumes,omitempty"`
	// TemplatedVolumes differ between pods: {nodeId} and {nodePodName} are replaced.
	// +optional
	TemplatedVolumes []TemplatedVolume `json:"templatedVolumes,omitempty"`
}

// AdditionalVolume is a volume that is the same in every pod.
type AdditionalVolume struct {
	// Name of the volume, for mounts to refer to.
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

// TemplatedVolume is a volume whose source differs between pods. It has exactly one of
// secret, configMap and persistentVolumeClaim.
type TemplatedVolume struct {
	// Name of the volume, the same in every pod.
	// +optional
	Name string `json:"name,omitempty"`
	// Secret to mount; its name and its items' keys and paths are expanded.
	// +optional
	Secret *corev1.SecretVolumeSource `json:"secret,omitempty"`
	// ConfigMap to mount; its name and its items' keys and paths are expanded.
	// +optional
	ConfigMap *corev1.ConfigMapVolumeSource `json:"configMap,omitempty"`
	// PersistentVolumeClaim to mount; its claimName is expanded.
	// +optional
	PersistentVolumeClaim *corev1.PersistentVolumeClaimVolumeSource `json:"persistentVolumeClaim,omitempty"`
	// EmptyDir cannot be templated. The field exists so that it can be refused.
	// +optional
	EmptyDir *apiextensionsv1.JSON `json:"emptyDir,omitempty"`
	// CSI cannot be templated. The field exists so that it can be refused.
	// +optional
	CSI *apiextensionsv1.JSON `json:"csi,omitempty"`
	// Image cannot be templated. The field exists so that it can be refused.
	// +optional
	Image *apiextensionsv1.JSON `json:"image,omitempty"`
}

// ContainerTemplate is the part of a container template that Sluice uses.
type ContainerTemplate struct {
	// Env are Kubernetes' EnvVars. They cannot replace those that Sluice sets.
	// +optional
	Env []apiextensionsv1.JSON `json:"env,omitempty"`
	// SecurityContext is Kubernetes' SecurityContext. In pods that Sluice creates, missing
	// fields have the values that the restricted Pod Security Standard requires.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	SecurityContext *apiextensionsv1.JSON `json:"securityContext,omitempty"`
	// VolumeMounts are added to the container.
	// +optional
	VolumeMounts []corev1.VolumeMount `json:"volumeMounts,omitempty"`
}

// JVMOptions of a node.
type JVMOptions struct {
	// XX has -XX options; true enables an option, and false disables it. They replace all
	// defaults of Kafka.
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	XX *apiextensionsv1.JSON `json:"-XX,omitempty"`
	// Xms is the initial heap, as Java writes it.
	// +optional
	Xms string `json:"-Xms,omitempty"`
	// Xmx is the largest heap, as Java writes it.
	// +optional
	Xmx string `json:"-Xmx,omitempty"`
	// GCLoggingEnabled enables the log of the garbage collector.
	// +optional
	GCLoggingEnabled bool `json:"gcLoggingEnabled,omitempty"`
	// JavaSystemProperties are set with -D.
	// +optional
	JavaSystemProperties []SystemProperty `json:"javaSystemProperties,omitempty"`
}

// SystemProperty of a JVM.
type SystemProperty struct {
	// Name of the property.
	// +optional
	Name string `json:"name,omitempty"`
	// Value of the property.
	// +optional
	Value string `json:"value,omitempty"`
}

// OtherTemplate is the template of a component whose pods have no stable identity, and so
// cannot have templated volumes.
type OtherTemplate struct {
	// Pod template.
	// +optional
	Pod *OtherPodTemplate `json:"pod,omitempty"`
	// Container is that of the Kafka Exporter.
	// +optional
	Container *apiextensionsv1.JSON `json:"container,omitempty"`
	// CruiseControlContainer is that of Cruise Control.
	// +optional
	CruiseControlContainer *apiextensionsv1.JSON `json:"cruiseControlContainer,omitempty"`
	// TopicOperatorContainer is that of the topic operator.
	// +optional
	TopicOperatorContainer *apiextensionsv1.JSON `json:"topicOperatorContainer,omitempty"`
	// UserOperatorContainer is that of the user operator.
	// +optional
	UserOperatorContainer *apiextensionsv1.JSON `json:"userOperatorContainer,omitempty"`
}

// OtherPodTemplate is a pod template that does not support templated volumes.
type OtherPodTemplate struct {
	// Metadata of the pod.
	// +optional
	Metadata *apiextensionsv1.JSON `json:"metadata,omitempty"`
	// Volumes are additional volumes of the pod.
	// +optional
	Volumes *apiextensionsv1.JSON `json:"volumes,omitempty"`
	// TemplatedVolumes are not supported here. The field exists so that they can be refused.
	// +optional
	TemplatedVolumes *apiextensionsv1.JSON `json:"templatedVolumes,omitempty"`
}
