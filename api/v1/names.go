package v1

// Kinds of the API group kafka.strimzi.io that have Go types in this package.
const (
	KindKafka             = "Kafka"
	KindKafkaNodePool     = "KafkaNodePool"
	KindKafkaTopic        = "KafkaTopic"
	KindKafkaRebalance    = "KafkaRebalance"
	KindKafkaConnect      = "KafkaConnect"
	KindKafkaMirrorMaker2 = "KafkaMirrorMaker2"
)

// Kinds of the same API group that Sluice only validates. Sluice has neither Go types nor CRDs for them.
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
	// LabelManagedBy names the operator that created an object. On Sluice's objects, its value is FieldManager.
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
	// LabelBrokerRole and LabelControllerRole are "true" if a Kafka pod has the role, and "false" otherwise.
	LabelBrokerRole     = "strimzi.io/broker-role"
	LabelControllerRole = "strimzi.io/controller-role"
)

// Values of LabelComponentType for the pods that can have templated volumes. These are volumes whose source differs between
// pods; see TemplatedVolume.
const (
	ComponentKafka        = "kafka"
	ComponentKafkaConnect = "kafka-connect"
	ComponentMirrorMaker2 = "kafka-mirror-maker-2"
)

// Annotations that Strimzi defines.
const (
	// AnnotationManaged set to "false" on a KafkaTopic keeps the operator from changing or deleting the topic in Kafka.
	AnnotationManaged = "strimzi.io/managed"
	// AnnotationPauseReconciliation set to "true" (case-insensitive) pauses the reconciliation of a resource.
	AnnotationPauseReconciliation = "strimzi.io/pause-reconciliation"
	// AnnotationNextNodeIDs on a KafkaNodePool lists the IDs to give to new nodes.
	AnnotationNextNodeIDs = "strimzi.io/next-node-ids"
	// AnnotationRemoveNodeIDs on a KafkaNodePool lists the nodes that a scale-down removes first.
	AnnotationRemoveNodeIDs = "strimzi.io/remove-node-ids"
	// AnnotationSkipScaleDownCheck set to "true" on a Kafka allows a scale-down to remove brokers that still hold replicas.
	AnnotationSkipScaleDownCheck = "strimzi.io/skip-broker-scaledown-check"
	// AnnotationManualRollingUpdate set to "true" on a pod of a StrimziPodSet makes Strimzi restart the pod in the next
	// reconciliation, if a restart is safe
	// (https://strimzi.io/docs/operators/latest/deploying#proc-manual-rolling-update-pods-str).
	AnnotationManualRollingUpdate = "strimzi.io/manual-rolling-update"
	// AnnotationDeletePodAndPVC set to "true" on a Kafka pod makes Strimzi delete the pod and its
	// PVCs in its next reconciliation.
	AnnotationDeletePodAndPVC = "strimzi.io/delete-pod-and-pvc"
	// AnnotationRevision is a hash of the desired pod. It is set on a pod and on the pod's entry in a StrimziPodSet. If the two
	// hashes differ, the pod is restarted.
	AnnotationRevision = "strimzi.io/revision"
	// AnnotationConfigurationHash on a pod is a hash of the broker configs that can only change with a restart.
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
	// AnnotationRebalanceTemplate set to "true" marks a KafkaRebalance as a template for automatic rebalances. A template never
	// runs.
	AnnotationRebalanceTemplate = "strimzi.io/rebalance-template"
)

// Values of AnnotationRebalance.
const (
	RebalanceApprove = "approve"
	RebalanceRefresh = "refresh"
	RebalanceStop    = "stop"
)

// Annotations and labels that Sluice defines. docs/reference/annotations.md says which are set by users and which by Sluice.
const (
	// AnnotationSluiceManaged set to "true" on a Kafka makes Sluice run the cluster instead of Strimzi.
	AnnotationSluiceManaged = "sluice.dev/managed"
	// AnnotationEncryption on a Kafka that Sluice runs says whether the nodes connect to each other with TLS: "true" or
	// "false". By default, the nodes of new clusters use TLS if cert-manager is installed.
	AnnotationEncryption = "sluice.dev/encryption"
	// AnnotationExternalAccess and AnnotationBrokerMetrics set to "true" on a Kafka opt in to settings that Sluice 0.2.0 ignored:
	// the listener settings for external access, and metricsConfig, respectively. The opt-in keeps an upgrade of Sluice from
	// opening ports or restarting brokers. Sluice records an opt-in by setting the same annotation on the cluster's headless
	// Service. A cluster that uses none of these settings is opted in automatically, because an upgrade cannot change its
	// behavior. Settings that a user adds to that cluster later therefore take effect without the annotation.
	AnnotationExternalAccess = "sluice.dev/external-access"
	AnnotationBrokerMetrics  = "sluice.dev/broker-metrics"
	// AnnotationPublishedHosts on the bootstrap Service of a nodeport listener records the hosts that the Kafka's status has
	// listed as addresses of that listener. These hosts stay in the brokers' certificates.
	AnnotationPublishedHosts = "sluice.dev/published-hosts"
	// AnnotationPrecedence is set by Sluice on Services. A listener's configuration and a Service template can give different
	// values to the same annotation or label, and AnnotationPrecedence records which of these two sources takes precedence. On
	// an external Service, which belongs to one listener, the value is "template" if the template takes precedence. On the
	// headless Service, the value is a list of LISTENER_NAME=SOURCE entries, such as "public=template vpn=listener" for
	// listeners named public and vpn. That list survives if the external Services are deleted.
	AnnotationPrecedence = "sluice.dev/precedence"
	// AnnotationAddressTypes on a broker's ConfigMap lists the types of the broker's external addresses, such as
	// "ExternalIP/IPv4".
	AnnotationAddressTypes = "sluice.dev/address-types"
	// AnnotationMetricsRulesHash on a pod is a hash of the rules of the pod's JMX metrics exporter.
	AnnotationMetricsRulesHash = "sluice.dev/metrics-rules-hash"
	// LabelListenerPrefix plus a port, as in "sluice.dev/listener-9094", is a pod label that describes the encryption and
	// authentication of the listener on that port. External Services select pods by this label.
	LabelListenerPrefix = "sluice.dev/listener-"
	// AnnotationClusterIssuer on a Kafka that Sluice runs names the cert-manager issuer of the certificates that brokers
	// present to clients: NAME, KIND/NAME or KIND.GROUP/NAME. It is an alternative to spec.clusterCa.certManager.issuerRef,
	// because the API server prunes that field with the CRDs of some Strimzi versions.
	AnnotationClusterIssuer = "sluice.dev/cluster-issuer"
	// AnnotationClusterIssuerCA names the Secret with the CA certificates of that issuer: SECRET or SECRET/KEY. It is an
	// alternative to spec.clusterCa.certManager.caCert.
	AnnotationClusterIssuerCA = "sluice.dev/cluster-issuer-ca"
	// AnnotationSluiceTopics set to "true" lets Sluice manage the topics of a Kafka.
	AnnotationSluiceTopics = "sluice.dev/topics"
	// AnnotationTopicsListener on a Kafka names the listener that Sluice connects to in order to manage topics. The default is
	// the first internal listener that accepts Sluice's credentials.
	AnnotationTopicsListener = "sluice.dev/topics-listener"
	// AnnotationTopicsCredentials names a Secret, in the Kafka's namespace, with the
	// credentials for that listener.
	AnnotationTopicsCredentials = "sluice.dev/topics-credentials"
	// AnnotationSluiceRebalance set to "true" makes Sluice move replicas when Strimzi scales a
	// Kafka without Cruise Control.
	AnnotationSluiceRebalance = "sluice.dev/rebalance"
	// AnnotationDiskLimit on a Kafka is how full a reassignment may make a broker's disk, such as "90%". The default is 80%.
	AnnotationDiskLimit = "sluice.dev/disk-limit"
	// AnnotationRelieve on a KafkaRebalance of mode full asks to relieve the fullest disks. Its value is a disk usage limit,
	// such as "85%", and the rebalance moves just enough replicas to bring these disks below that limit.
	AnnotationRelieve = "sluice.dev/relieve"
	// AnnotationBalance on a KafkaRebalance says how closely to balance the brokers. Its value is the acceptable skew of
	// their disk usage, such as "4%". The skew is the standard deviation of disk usage divided by its mean: two disks that
	// are 48% and 52% full have a skew of 4%.
	AnnotationBalance = "sluice.dev/balance"
	// AnnotationClusterID on a PersistentVolumeClaim is the ID of the Kafka cluster
	// whose data is on its disk.
	AnnotationClusterID = "sluice.dev/cluster-id"
	// AnnotationVolumeRemoved on a PersistentVolumeClaim is "true" if its volume was removed
	// from its node, or will be with the next restart.
	AnnotationVolumeRemoved = "sluice.dev/volume-removed"
	// AnnotationMetadataLog on a PersistentVolumeClaim is "true" if the volume holds the KRaft metadata log of its node.
	AnnotationMetadataLog = "sluice.dev/metadata-log"
	// AnnotationStart on a Kafka pod overrides whether the Kafka process may start. "true" lets a controller start even
	// without a metadata log. "false" keeps the process from starting, so that the node's files can be copied.
	AnnotationStart = "sluice.dev/start"
	// AnnotationCordon on a Kafka lists the IDs of brokers to cordon. A cordoned broker gets no new replicas.
	AnnotationCordon = "sluice.dev/cordon"
	// AnnotationPodTemplatedVolumes holds the value of template.pod.templatedVolumes as YAML or JSON. Users set it if the
	// installed CRD lacks that field.
	AnnotationPodTemplatedVolumes = "sluice.dev/pod-templated-volumes"
	// AnnotationTemplatedVolumesHash on a pod is a hash of the templated volumes that Sluice's pod webhook added. If the hash
	// of a restarted pod shows that the webhook used an outdated list of volumes, Sluice restarts the pod once more.
	AnnotationTemplatedVolumesHash = "sluice.dev/templated-volumes"
	// AnnotationRollVolumes set to "true" lets Sluice restart pods when their templated volumes change; any other value
	// prevents it. On a KafkaNodePool it applies to the pods of that pool, and on a Kafka to all pools that do not have the
	// annotation themselves. By default, pods are restarted only if their volumes come from AnnotationPodTemplatedVolumes.
	AnnotationRollVolumes = "sluice.dev/roll-volumes"
	// AnnotationVolumeRestarts on a resource with templated volumes records the pod restarts that Sluice has requested to apply
	// these volumes. It lists the restarts that are in progress, and the restarts that failed to update a pod's volumes.
	AnnotationVolumeRestarts = "sluice.dev/volume-restarts"
	// AnnotationRetriedAt on a StrimziPodSet is when Sluice last asked Strimzi to create a missing pod.
	AnnotationRetriedAt = "sluice.dev/retried-at"
	// AnnotationUnmanagedConfig on a KafkaTopic lists topic configs that Sluice does not change.
	AnnotationUnmanagedConfig = "sluice.dev/unmanaged-config"
	// AnnotationKeptConfig on a KafkaTopic lists topic configs that Sluice does not reset although spec.config lacks them.
	// Sluice writes this list itself. The list is not part of AnnotationUnmanagedConfig, because applying a user's manifest
	// that sets AnnotationUnmanagedConfig would overwrite it.
	AnnotationKeptConfig = "sluice.dev/kept-config"
	// AnnotationDeletionPolicy is one of the DeletionPolicy constants below. On a KafkaTopic, DeletionPolicyRetain keeps the
	// topic in Kafka when the resource is deleted. On a Kafka, DeletionPolicyProtect protects the cluster and its PVCs from
	// deletion. On one of these PVCs, DeletionPolicyDelete lifts the protection of that PVC.
	AnnotationDeletionPolicy = "sluice.dev/deletion-policy"
	// AnnotationOnUnreachable on a namespace decides what happens when a KafkaTopic in that namespace is deleted while Kafka is
	// unreachable. Its value is OnUnreachableWait or OnUnreachableOrphan.
	AnnotationOnUnreachable = "sluice.dev/on-unreachable"
	// OnUnreachableWait keeps a deleted KafkaTopic until Kafka is reachable. OnUnreachableOrphan removes the KafkaTopic's
	// finalizer after some time, and leaves the topic in Kafka. The operator's flag --on-unreachable has the same values.
	OnUnreachableWait   = "wait"
	OnUnreachableOrphan = "orphan"
	// The values of AnnotationDeletionPolicy. DeletionPolicyDelete is the default. With DeletionPolicyProtect, the admission
	// webhook refuses to delete the resource, and refuses changes that delete Kafka records.
	DeletionPolicyProtect = "protect"
	DeletionPolicyRetain  = "retain"
	DeletionPolicyDelete  = "delete"
	// LabelAdmission set to AdmissionDisabled on a namespace turns off Sluice's admission checks in that namespace.
	LabelAdmission = "sluice.dev/admission"
	// AdmissionDisabled is the value of LabelAdmission.
	AdmissionDisabled = "disabled"
	// LabelFacts set to "true" marks the ConfigMap <kafka>-sluice-facts, in which the operator publishes the observed state of
	// a Kafka cluster.
	LabelFacts = "sluice.dev/facts"
)

// FinalizerNodePool keeps a KafkaNodePool until its brokers hold no replica.
const FinalizerNodePool = "sluice.dev/node-pool"

// FinalizerRebalance keeps a KafkaRebalance until its replica moves have stopped.
const FinalizerRebalance = "sluice.dev/rebalance"

// Annotations in which Sluice records what it last applied to a generated object. With them, Sluice notices when a user removes
// a setting, and removes that setting from the object too.
const (
	// AnnotationApplied is a hash of the object as Sluice last applied it.
	AnnotationApplied = "sluice.dev/applied"
	// AnnotationTemplateKeys names the labels and annotations that a PVC got from a template.
	AnnotationTemplateKeys = "sluice.dev/template-keys"
)

// Annotations of Argo CD, which Sluice sets on objects that outlive their Kafka, such as PVCs. Each value is a comma-separated
// list.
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
	ConditionReady    = "Ready"
	ConditionNotReady = "NotReady"
	// ConditionEvictionsWait on a Kafka means "evictions have to wait": its pods cannot be evicted safely, which blocks the
	// draining of Kubernetes nodes.
	ConditionEvictionsWait        = "EvictionsWait"
	ConditionWarning              = "Warning"
	ConditionUnmanaged            = "Unmanaged"
	ConditionReconciliationPaused = "ReconciliationPaused"
	// ConditionStalled and ConditionReconciling tell Flux that a resource has failed or is still in progress.
	ConditionStalled     = "Stalled"
	ConditionReconciling = "Reconciling"
)

// Reasons in the conditions of a Kafka and its KafkaNodePools.
const (
	// ReasonInvalidResourceException: a resource is invalid.
	ReasonInvalidResourceException = "InvalidResourceException"
	// ReasonOptInRequired: Sluice ignores some settings until the user opts in; see AnnotationExternalAccess.
	ReasonOptInRequired = "OptInRequired"
	// ReasonLoadBalancerClassNotChanged: existing Services have a different loadBalancerClass than their listener specifies.
	ReasonLoadBalancerClassNotChanged = "LoadBalancerClassNotChanged"
	// ReasonScaleDownPreventionCheck: a scale-down waits, because the brokers to be removed are still in use.
	ReasonScaleDownPreventionCheck = "ScaleDownPreventionCheck"
	// ReasonRollingUpdate: all pods are ready, but some changes are pending.
	ReasonRollingUpdate = "RollingUpdate"
	// ReasonStrimziPodSetExists and ReasonStrimziPodsRemain: the Kafka has AnnotationSluiceManaged, but Strimzi's pods still
	// run. ReasonStrimziEntityOperatorRuns says the same of Strimzi's Entity Operator.
	ReasonStrimziPodSetExists       = "StrimziPodSetExists"
	ReasonStrimziPodsRemain         = "StrimziPodsRemain"
	ReasonStrimziEntityOperatorRuns = "StrimziEntityOperatorRuns"
)

// Reasons in the conditions of a KafkaTopic.
const (
	ReasonKafkaError       = "KafkaError"
	ReasonNotSupported     = "NotSupported"
	ReasonResourceConflict = "ResourceConflict"
	ReasonInternalError    = "InternalError"
	ReasonInvalidConfig    = "InvalidConfig"
	// ReasonConfigHeldBack: a change of a config is not applied, because it would delete records of a protected topic.
	ReasonConfigHeldBack = "ConfigHeldBack"
	// ReasonNewConnectionsFail: credentials or a certificate keep Sluice from opening new connections to the topic's cluster.
	ReasonNewConnectionsFail = "NewConnectionsFail"
	// ReasonKafkaNotFound: the Kafka that LabelCluster names does not exist.
	ReasonKafkaNotFound = "KafkaNotFound"
	// ReasonUnmanagedConfig: the topic has configs that spec.config lacks, and the user has told Sluice to leave them
	// unchanged, with AnnotationUnmanagedConfig.
	ReasonUnmanagedConfig = "UnmanagedConfig"
	// ReasonKeptConfig: the topic has configs that spec.config lacks, and Sluice itself has decided not to reset them. It
	// lists them in AnnotationKeptConfig.
	ReasonKeptConfig = "KeptConfig"
	// ReasonReplicasChanging: the topic does not have the desired replication factor yet.
	ReasonReplicasChanging = "ReplicasChanging"
	// ReasonTakingOver: the KafkaTopic has started to manage a topic that already existed, and its spec is not applied yet.
	ReasonTakingOver = "TakingOver"
	// ReasonTakenOverByRelease: Helm has recently created the KafkaTopic for a topic that already had records, so Sluice would
	// keep the topic if the resource were deleted.
	ReasonTakenOverByRelease = "TakenOverByRelease"
	// ReasonTopicRecreated: the topic of a resource was missing, and was created again without
	// its records.
	ReasonTopicRecreated = "TopicRecreated"
)
