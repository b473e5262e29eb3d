package v1

// Kinds of the group.
const (
	KindKafka             = "Kafka"
	KindKafkaNodePool     = "KafkaNodePool"
	KindKafkaTopic        = "KafkaTopic"
	KindKafkaRebalance    = "KafkaRebalance"
	KindKafkaConnect      = "KafkaConnect"
	KindKafkaMirrorMaker2 = "KafkaMirrorMaker2"
)

// Kinds of the group that Sluice only validates. It has neither Go types nor CRDs for them.
const (
	KindKafkaUser      = "KafkaUser"
	KindKafkaConnector = "KafkaConnector"
	KindKafkaBridge    = "KafkaBridge"
)

// StrimziPodSet is the resource from which Strimzi creates pods; see
// https://strimzi.io/docs/operators/latest/configuring#type-StrimziPodSet-reference.
const (
	GroupStrimziPodSet = "core.strimzi.io"
	KindStrimziPodSet  = "StrimziPodSet"
)

// Labels that Strimzi and Sluice put on resources and pods.
const (
	// LabelCluster names the Kafka (or Connect, MirrorMaker 2) that a resource
	// or pod belongs to.
	LabelCluster = "strimzi.io/cluster"
	// LabelManagedBy names the operator that created an object: FieldManager for Sluice.
	LabelManagedBy = "app.kubernetes.io/managed-by"
	// LabelKind is the kind of the resource that a pod belongs to.
	LabelKind = "strimzi.io/kind"
	// LabelName is the name of the component that a pod belongs to.
	LabelName = "strimzi.io/name"
	// LabelPoolName names the KafkaNodePool of a Kafka pod.
	LabelPoolName = "strimzi.io/pool-name"
	// LabelPodName is the name of the pod.
	LabelPodName = "strimzi.io/pod-name"
	// LabelComponentType is what runs in a pod; see the Component constants.
	LabelComponentType = "strimzi.io/component-type"
	// LabelBrokerRole and LabelControllerRole are "true" if a Kafka pod has the role, else
	// "false".
	LabelBrokerRole     = "strimzi.io/broker-role"
	LabelControllerRole = "strimzi.io/controller-role"
)

// Values of LabelComponentType for the pods that can have templated volumes.
const (
	ComponentKafka        = "kafka"
	ComponentKafkaConnect = "kafka-connect"
	ComponentMirrorMaker2 = "kafka-mirror-maker-2"
)

// Annotations that Strimzi defines.
const (
	// AnnotationManaged set to "false" on a KafkaTopic excludes its topic from all changes.
	AnnotationManaged = "strimzi.io/managed"
	// AnnotationPauseReconciliation set to "true", in any case, pauses a resource.
	AnnotationPauseReconciliation = "strimzi.io/pause-reconciliation"
	// AnnotationNextNodeIDs lists the IDs of new nodes of a pool.
	AnnotationNextNodeIDs = "strimzi.io/next-node-ids"
	// AnnotationRemoveNodeIDs lists the nodes of a pool that are removed first.
	AnnotationRemoveNodeIDs = "strimzi.io/remove-node-ids"
	// AnnotationSkipScaleDownCheck set to "true" on a Kafka allows a scale-down to remove brokers that still hold replicas.
	AnnotationSkipScaleDownCheck = "strimzi.io/skip-broker-scaledown-check"
	// AnnotationManualRollingUpdate set to "true" on a pod of a StrimziPodSet makes Strimzi
	// restart it in its next reconciliation, when that is safe
	// (https://strimzi.io/docs/operators/latest/deploying#proc-manual-rolling-update-pods-str).
	AnnotationManualRollingUpdate = "strimzi.io/manual-rolling-update"
	// AnnotationDeletePodAndPVC set to "true" on a Kafka pod makes Strimzi delete the pod and its
	// PVCs in its next reconciliation.
	AnnotationDeletePodAndPVC = "strimzi.io/delete-pod-and-pvc"
	// AnnotationRevision on a pod, and on its entry in a StrimziPodSet, is a hash of the
	// desired pod. If they differ, the pod is restarted.
	AnnotationRevision = "strimzi.io/revision"
	// AnnotationConfigurationHash on a pod is a hash of the broker configs that need a restart.
	AnnotationConfigurationHash = "strimzi.io/configuration-hash"
	// AnnotationKafkaVersion on a pod is the version of Kafka that runs in it.
	AnnotationKafkaVersion = "strimzi.io/kafka-version"
	// AnnotationDeleteClaim on a PVC is "true" if the PVC is deleted with its node.
	AnnotationDeleteClaim = "strimzi.io/delete-claim"
	// AnnotationRebalance on a KafkaRebalance is RebalanceApprove, RebalanceRefresh or RebalanceStop. The operator removes
	// the annotation once it has taken effect.
	AnnotationRebalance = "strimzi.io/rebalance"
	// AnnotationRebalanceAutoApproval set to "true" approves all proposals of a
	// KafkaRebalance.
	AnnotationRebalanceAutoApproval = "strimzi.io/rebalance-auto-approval"
	// AnnotationRebalanceTemplate set to "true" marks a template, which never runs.
	AnnotationRebalanceTemplate = "strimzi.io/rebalance-template"
)

// Values of AnnotationRebalance.
const (
	RebalanceApprove = "approve"
	RebalanceRefresh = "refresh"
	RebalanceStop    = "stop"
)

// Annotations and namespace labels of Sluice's own.
const (
	// AnnotationSluiceManaged set to "true" lets Sluice run a Kafka.
	AnnotationSluiceManaged = "sluice.dev/managed"
	// AnnotationEncryption of a Kafka that Sluice runs is "true" or "false": whether its nodes connect to each other with TLS.
	// By default, the nodes of new clusters use TLS if cert-manager is installed.
	AnnotationEncryption = "sluice.dev/encryption"
	// AnnotationExternalAccess and AnnotationBrokerMetrics set to "true" on a Kafka opt in to settings that Sluice 0.2.0
	// ignored: the settings of listeners for external access, and metricsConfig. Once no such setting of a cluster waits for
	// the opt-in, Sluice records that by setting the same annotation on the cluster's headless Service.
	AnnotationExternalAccess = "sluice.dev/external-access"
	AnnotationBrokerMetrics  = "sluice.dev/broker-metrics"
	// AnnotationPublishedHosts on the bootstrap Service of a nodeport listener records the hosts that the status of the Kafka
	// has listed as addresses of that listener.
	AnnotationPublishedHosts = "sluice.dev/published-hosts"
	// AnnotationPrecedence records who wins if a listener's configuration and a Service template set the same annotation or
	// label. On an external Service, the value "template" means that the template wins. The headless Service has entries of
	// the form <listener name>=<winner>, such as "outside=listener".
	AnnotationPrecedence = "sluice.dev/precedence"
	// AnnotationAddressTypes of a broker's ConfigMap has the types of the addresses that Kubernetes assigned to the broker.
	AnnotationAddressTypes = "sluice.dev/address-types"
	// AnnotationMetricsRulesHash of a pod identifies the rules of its metrics exporter.
	AnnotationMetricsRulesHash = "sluice.dev/metrics-rules-hash"
	// LabelListenerPrefix followed by a port is a pod label that says how the listener on that port is secured.
	LabelListenerPrefix = "sluice.dev/listener-"
	// AnnotationClusterIssuer of a Kafka that Sluice runs names the cert-manager issuer of the
	// certificates that clients see: NAME, KIND/NAME or KIND.GROUP/NAME. It has the meaning of
	// spec.clusterCa.certManager.issuerRef, which the CRDs of some versions of Strimzi remove.
	AnnotationClusterIssuer = "sluice.dev/cluster-issuer"
	// AnnotationClusterIssuerCA says where the CA certificates of that issuer are: SECRET or
	// SECRET/KEY. It has the meaning of spec.clusterCa.certManager.caCert.
	AnnotationClusterIssuerCA = "sluice.dev/cluster-issuer-ca"
	// AnnotationSluiceTopics set to "true" lets Sluice manage the topics of a Kafka.
	AnnotationSluiceTopics = "sluice.dev/topics"
	// AnnotationTopicsListener names the listener of a Kafka through which Sluice manages its
	// topics. The default is the first internal one that accepts the credentials.
	AnnotationTopicsListener = "sluice.dev/topics-listener"
	// AnnotationTopicsCredentials names a Secret, in the Kafka's namespace, with the
	// credentials for that listener.
	AnnotationTopicsCredentials = "sluice.dev/topics-credentials"
	// AnnotationSluiceRebalance set to "true" makes Sluice move replicas when Strimzi scales a
	// Kafka without Cruise Control.
	AnnotationSluiceRebalance = "sluice.dev/rebalance"
	// AnnotationDiskLimit of a Kafka is how full its disks may get when replicas are moved,
	// such as "90%". The default is 80%.
	AnnotationDiskLimit = "sluice.dev/disk-limit"
	// AnnotationRelieve on a KafkaRebalance of mode full is a limit, such as "85%": only enough
	// replicas are moved to bring the fullest disks below it.
	AnnotationRelieve = "sluice.dev/relieve"
	// AnnotationBalance on a KafkaRebalance is how even the disks of brokers have to be:
	// the standard deviation of how full they are, as a share of the mean, such as "4%".
	AnnotationBalance = "sluice.dev/balance"
	// AnnotationClusterID on a PersistentVolumeClaim is the ID of the Kafka cluster
	// whose data is on its disk.
	AnnotationClusterID = "sluice.dev/cluster-id"
	// AnnotationVolumeRemoved on a PersistentVolumeClaim is "true" if its volume was removed
	// from its node, or will be with the next restart.
	AnnotationVolumeRemoved = "sluice.dev/volume-removed"
	// AnnotationMetadataLog on a PersistentVolumeClaim is "true" if it has the metadata log of
	// its node.
	AnnotationMetadataLog = "sluice.dev/metadata-log"
	// AnnotationStart on the pod of a node set to "true" lets a controller start without a metadata log. Set to "false", it
	// keeps the Kafka process from starting, so that the node's files can be copied.
	AnnotationStart = "sluice.dev/start"
	// AnnotationCordon on a Kafka lists brokers to cordon.
	AnnotationCordon = "sluice.dev/cordon"
	// AnnotationPodTemplatedVolumes is template.pod.templatedVolumes as YAML or JSON, for CRDs
	// without the field.
	AnnotationPodTemplatedVolumes = "sluice.dev/pod-templated-volumes"
	// AnnotationTemplatedVolumesHash on a pod is a hash of the pod's templated volumes. It shows whether the webhook expanded the
	// latest list, which decides whether Sluice restarts the pod a second time.
	AnnotationTemplatedVolumesHash = "sluice.dev/templated-volumes"
	// AnnotationRollVolumes set to "true" lets Sluice restart pods when their templated volumes change; any other value
	// prevents it. On a KafkaNodePool it applies to the pods of that pool, and on a Kafka to all pools that do not have the
	// annotation themselves. By default, pods are restarted only if their volumes come from AnnotationPodTemplatedVolumes.
	AnnotationRollVolumes = "sluice.dev/roll-volumes"
	// AnnotationVolumeRestarts on a resource with templated volumes records the pod restarts that Sluice has requested to
	// apply these volumes, and that are still in progress or did not apply them.
	AnnotationVolumeRestarts = "sluice.dev/volume-restarts"
	// AnnotationRetriedAt on a StrimziPodSet is when Sluice last asked Strimzi to create a missing pod.
	AnnotationRetriedAt = "sluice.dev/retried-at"
	// AnnotationUnmanagedConfig lists topic configs that Sluice does not change.
	AnnotationUnmanagedConfig = "sluice.dev/unmanaged-config"
	// AnnotationKeptConfig lists topic configs that Sluice does not reset although spec.config lacks them. Sluice writes this
	// list itself. It is separate from AnnotationUnmanagedConfig, so that applying a user's manifest with that annotation
	// does not overwrite it.
	AnnotationKeptConfig = "sluice.dev/kept-config"
	// AnnotationDeletionPolicy with DeletionPolicyRetain keeps the topic in Kafka when its
	// resource is deleted. On a Kafka, DeletionPolicyProtect protects the cluster from deletion, and
	// DeletionPolicyDelete on one of its PVCs exempts that PVC.
	AnnotationDeletionPolicy = "sluice.dev/deletion-policy"
	// AnnotationOnUnreachable on a namespace is what happens to its KafkaTopics that are
	// deleted while Kafka is unreachable: OnUnreachableWait or OnUnreachableOrphan.
	AnnotationOnUnreachable = "sluice.dev/on-unreachable"
	// OnUnreachableWait keeps a deleted KafkaTopic until Kafka is reachable. OnUnreachableOrphan lets the KafkaTopic go after
	// some time, and its topic stays in Kafka. The operator's flag --on-unreachable has the same values.
	OnUnreachableWait   = "wait"
	OnUnreachableOrphan = "orphan"
	// The values of AnnotationDeletionPolicy. DeletionPolicyDelete is the default. With DeletionPolicyProtect,
	// admission refuses to delete the resource, and refuses changes that delete records.
	DeletionPolicyProtect = "protect"
	DeletionPolicyRetain  = "retain"
	DeletionPolicyDelete  = "delete"
	// LabelAdmission with AdmissionDisabled on a namespace disables admission there.
	LabelAdmission = "sluice.dev/admission"
	// AdmissionDisabled is the value of LabelAdmission.
	AdmissionDisabled = "disabled"
	// LabelFacts with the value "true" marks the ConfigMap in which the operator publishes the
	// state of a Kafka cluster.
	LabelFacts = "sluice.dev/facts"
)

// FinalizerNodePool keeps a KafkaNodePool until its brokers hold no replica.
const FinalizerNodePool = "sluice.dev/node-pool"

// FinalizerRebalance keeps a KafkaRebalance until its replica moves have stopped.
const FinalizerRebalance = "sluice.dev/rebalance"

// Annotations by which Sluice notices that something was removed from a resource.
const (
	// AnnotationApplied is a hash of what Sluice last applied to an object.
	AnnotationApplied = "sluice.dev/applied"
	// AnnotationTemplateKeys names the labels and annotations that a PVC got from a template.
	AnnotationTemplateKeys = "sluice.dev/template-keys"
)

// Annotations of Argo CD, which Sluice sets on objects that outlive their Kafka. Each is a list with commas.
const (
	// AnnotationArgoSyncOptions says whether Argo CD may prune and delete an object.
	AnnotationArgoSyncOptions = "argocd.argoproj.io/sync-options"
	// AnnotationArgoCompareOptions says whether an object that is not in Git makes its Application out of sync.
	AnnotationArgoCompareOptions = "argocd.argoproj.io/compare-options"
)

// FinalizerTopic keeps a KafkaTopic until its topic is deleted from Kafka.
const FinalizerTopic = "strimzi.io/topic-operator"

// FieldManager names Sluice in managedFields.
const FieldManager = "sluice"

// Condition types.
const (
	ConditionReady                = "Ready"
	ConditionNotReady             = "NotReady"
	ConditionEvictionsWait        = "EvictionsWait"
	ConditionWarning              = "Warning"
	ConditionUnmanaged            = "Unmanaged"
	ConditionReconciliationPaused = "ReconciliationPaused"
	// ConditionStalled and ConditionReconciling tell Flux that a resource has failed or is still in progress.
	ConditionStalled     = "Stalled"
	ConditionReconciling = "Reconciling"
)

// Reasons of the conditions of a cluster and its pools.
const (
	// ReasonInvalidResourceException: a resource is invalid.
	ReasonInvalidResourceException = "InvalidResourceException"
	// ReasonOptInRequired: settings stay off until the Kafka has the annotation that the message names.
	ReasonOptInRequired = "OptInRequired"
	// ReasonLoadBalancerClassNotChanged: load balancers have another class than their listener.
	ReasonLoadBalancerClassNotChanged = "LoadBalancerClassNotChanged"
	// ReasonScaleDownPreventionCheck: brokers to be removed are still in use.
	ReasonScaleDownPreventionCheck = "ScaleDownPreventionCheck"
	// ReasonRollingUpdate: all pods are ready, but some changes are pending.
	ReasonRollingUpdate = "RollingUpdate"
	// ReasonStrimziPodSetExists and ReasonStrimziPodsRemain: the Kafka has AnnotationSluiceManaged, but Strimzi's pods still
	// run. ReasonStrimziEntityOperatorRuns says the same of Strimzi's Entity Operator.
	ReasonStrimziPodSetExists       = "StrimziPodSetExists"
	ReasonStrimziPodsRemain         = "StrimziPodsRemain"
	ReasonStrimziEntityOperatorRuns = "StrimziEntityOperatorRuns"
)

// Reasons of a topic's conditions.
const (
	ReasonKafkaError       = "KafkaError"
	ReasonNotSupported     = "NotSupported"
	ReasonResourceConflict = "ResourceConflict"
	ReasonInternalError    = "InternalError"
	ReasonInvalidConfig    = "InvalidConfig"
	// ReasonConfigHeldBack: a change of a config is not applied, because it would delete records of a protected topic.
	ReasonConfigHeldBack = "ConfigHeldBack"
	// ReasonKafkaNotFound: the cluster label names no Kafka that exists.
	ReasonKafkaNotFound = "KafkaNotFound"
	// ReasonUnmanagedConfig: the topic has configs that the resource lacks, and AnnotationUnmanagedConfig lists them.
	ReasonUnmanagedConfig = "UnmanagedConfig"
	// ReasonKeptConfig: the topic has configs that the resource lacks, and AnnotationKeptConfig lists them.
	ReasonKeptConfig = "KeptConfig"
	// ReasonReplicasChanging: the topic does not have the desired replication factor yet.
	ReasonReplicasChanging = "ReplicasChanging"
	// ReasonTakingOver: the resource has taken over an existing topic, and its changes are not
	// applied yet.
	ReasonTakingOver = "TakingOver"
	// ReasonTopicRecreated: the topic of a resource was missing, and was created again without
	// its records.
	ReasonTopicRecreated = "TopicRecreated"
)
