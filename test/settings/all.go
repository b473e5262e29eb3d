package settings

import apiv1 "github.com/sluice-kafka/sluice/api/v1"

// Scenes, each with the package whose settings_test.go plays it.
const (
	ClusterScales       Scene = "controllers/cluster ClusterScales"
	ClusterOptsIn       Scene = "controllers/cluster ClusterOptsIn"
	StrimziScales       Scene = "controllers/rebalance StrimziScales"
	ProposalIsRequested Scene = "controllers/rebalance ProposalIsRequested"
	RebalanceRuns       Scene = "controllers/rebalance RebalanceRuns"
	DisksAreUneven      Scene = "controllers/rebalance DisksAreUneven"
	TrafficIsUneven     Scene = "controllers/rebalance TrafficIsUneven"
	TrafficIsSampled    Scene = "controllers/rebalance TrafficIsSampled"
	TopicsAreServed     Scene = "controllers/topic TopicsAreServed"
	TopicLives          Scene = "controllers/topic/reconcile TopicLives"
	VolumesDrift        Scene = "controllers/volumes VolumesDrift"
	CertificatesAreMade Scene = "internal/cluster/clustercerts CertificatesAreMade"
	ObjectIsDeleted     Scene = "internal/validation/annotations ObjectIsDeleted"

	// ReadByStrimzi is for Strimzi's own annotations on what Strimzi runs. No test of Sluice observes these effects.
	ReadByStrimzi Scene = "Strimzi"
)

var (
	kafka     = []string{apiv1.KindKafka}
	pool      = []string{apiv1.KindKafkaNodePool}
	topic     = []string{apiv1.KindKafkaTopic}
	rebalance = []string{apiv1.KindKafkaRebalance}
	nodes     = []string{apiv1.KindKafka, apiv1.KindKafkaNodePool}
	workers   = []string{apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2}
	clients   = []string{apiv1.KindKafkaConnect, apiv1.KindKafkaMirrorMaker2, apiv1.KindKafkaConnector, apiv1.KindKafkaBridge, apiv1.KindKafkaUser}

	own             = []Mode{RunsCluster}
	moving          = []Mode{MovesReplicas}
	ownOrMoving     = []Mode{RunsCluster, MovesReplicas}
	ownTopics       = []Mode{RunsCluster, ManagesTopics}
	ofStrimzi       = []Mode{MovesReplicas, ManagesTopics, OnlyChecks, BesideCruiseControl}
	topicsOfStrimzi = []Mode{MovesReplicas, OnlyChecks, BesideCruiseControl}
	cruiseControl   = []Mode{BesideCruiseControl}
)

// ProposalID stands for the ID of the present proposal.
const ProposalID = "p-0123456789abcdef"

const volumes = `[{name: creds, secret: {secretName: "keys-{nodeId}"}}]`

// All has each annotation with a value that is not the default. An annotation has more rows if its values differ in
// where they have an effect.
var All = []Setting{
	{Key: apiv1.AnnotationSluiceManaged, Value: "true", With: map[string]string{apiv1.AnnotationSluiceManaged: "false"}, Effects: []Effect{{kafka, Modes, ClusterScales}}},
	{Key: apiv1.AnnotationSluiceTopics, Value: "false", With: map[string]string{apiv1.AnnotationSluiceTopics: "true"}, Effects: []Effect{{kafka, ofStrimzi, TopicsAreServed}}},
	{Key: apiv1.AnnotationSluiceRebalance, Value: "true", With: map[string]string{apiv1.AnnotationSluiceRebalance: "false"}, Effects: []Effect{
		{kafka, []Mode{MovesReplicas, ManagesTopics, OnlyChecks}, StrimziScales},
	}},
	{Key: apiv1.AnnotationAutoRebalance, Value: "none", Effects: []Effect{{kafka, own, ClusterScales}, {kafka, moving, StrimziScales}}},
	{Key: apiv1.AnnotationAutoRebalance, Value: "imbalance,add-brokers,remove-brokers", Effects: []Effect{{kafka, own, DisksAreUneven}}},
	{Key: apiv1.AnnotationRebalanceRequest, Value: "full", Effects: []Effect{{kafka, moving, ProposalIsRequested}}},
	{Key: apiv1.AnnotationRebalanceApprove, Value: ProposalID, With: map[string]string{apiv1.AnnotationRebalanceRequest: "full"}, Effects: []Effect{{kafka, moving, ProposalIsRequested}}},
	{Key: apiv1.AnnotationReplicationThrottle, Value: "1MB", Effects: []Effect{{kafka, moving, StrimziScales}}},
	{Key: apiv1.AnnotationPauseRebalance, Value: "true", Effects: []Effect{{kafka, moving, StrimziScales}}},
	{Key: apiv1.AnnotationPauseRebalance, Value: "true", With: map[string]string{apiv1.AnnotationDemote: "1"}, Effects: []Effect{{kafka, ownOrMoving, TrafficIsUneven}}},
	{Key: apiv1.AnnotationTopicsListener, Value: "other", Effects: []Effect{{kafka, ownTopics, TopicsAreServed}, {kafka, moving, StrimziScales}}},
	{Key: apiv1.AnnotationTopicsCredentials, Value: "sluice", Effects: []Effect{{kafka, ownTopics, TopicsAreServed}, {kafka, moving, StrimziScales}}},
	{Key: apiv1.AnnotationCordon, Value: "1", Effects: []Effect{{kafka, own, ClusterScales}}},
	{Key: apiv1.AnnotationDemote, Value: "1", Effects: []Effect{{kafka, ownOrMoving, TrafficIsUneven}}},
	{Key: apiv1.AnnotationKeepBalanced, Value: "true", Effects: []Effect{{kafka, ownOrMoving, TrafficIsUneven}}},
	{Key: apiv1.AnnotationTraffic, Value: "true", Effects: []Effect{{kafka, Modes, TrafficIsSampled}, {rebalance, own, RebalanceRuns}}},
	{Key: apiv1.AnnotationSkipScaleDownCheck, Value: "true", Effects: []Effect{{kafka, own, ClusterScales}, {kafka, ofStrimzi, ReadByStrimzi}}},
	{Key: apiv1.AnnotationDiskLimit, Value: "1%", Effects: []Effect{{kafka, own, RebalanceRuns}, {kafka, moving, StrimziScales}, {kafka, []Mode{ManagesTopics}, TopicsAreServed}}},
	{Key: apiv1.AnnotationCruiseControlURL, Value: "https://balancer:9090", Effects: []Effect{{kafka, ownTopics, TopicsAreServed}}},
	{Key: apiv1.AnnotationCruiseControlCredentials, Value: "balancer-admin"},
	{
		Key: apiv1.AnnotationCruiseControlCredentials, Value: "balancer-admin",
		With:    map[string]string{apiv1.AnnotationCruiseControlURL: "https://balancer:9090"},
		Effects: []Effect{{kafka, ownTopics, TopicsAreServed}},
	},
	{Key: apiv1.AnnotationRebalanceEngine, Value: apiv1.EngineCruiseControl, Effects: []Effect{{kafka, ownTopics, TopicsAreServed}}},
	{Key: apiv1.AnnotationEncryption, Value: "true", Effects: []Effect{{kafka, own, ClusterScales}}},
	{Key: apiv1.AnnotationExternalAccess, Value: "true", Effects: []Effect{{kafka, own, ClusterOptsIn}}},
	{Key: apiv1.AnnotationBrokerMetrics, Value: "true", Effects: []Effect{{kafka, own, ClusterOptsIn}}},
	{Key: apiv1.AnnotationClusterIssuer, Value: "corporate", Effects: []Effect{{kafka, own, CertificatesAreMade}}},
	{Key: apiv1.AnnotationClusterIssuerCA, Value: "corporate-ca"},
	{Key: apiv1.AnnotationClusterIssuerCA, Value: "corporate-ca", With: map[string]string{apiv1.AnnotationClusterIssuer: "corporate"}, Effects: []Effect{{kafka, own, CertificatesAreMade}}},

	{Key: apiv1.AnnotationNextNodeIDs, Value: "[0-1, 7]", Effects: []Effect{{pool, own, ClusterScales}, {pool, ofStrimzi, ReadByStrimzi}}},
	{Key: apiv1.AnnotationRemoveNodeIDs, Value: "[0]", Effects: []Effect{{pool, own, ClusterScales}, {pool, moving, StrimziScales}, {pool, ofStrimzi, ReadByStrimzi}}},

	{Key: apiv1.AnnotationManaged, Value: "false", Effects: []Effect{{topic, ownTopics, TopicLives}, {topic, topicsOfStrimzi, ReadByStrimzi}}},
	{Key: apiv1.AnnotationUnmanagedConfig, Value: "retention.ms", Effects: []Effect{{topic, ownTopics, TopicLives}}},
	{Key: apiv1.AnnotationDeletionPolicy, Value: apiv1.DeletionPolicyRetain, Effects: []Effect{{topic, ownTopics, TopicLives}}},
	{Key: apiv1.AnnotationDeletionPolicy, Value: apiv1.DeletionPolicyProtect, Effects: []Effect{{kafka, Modes, ObjectIsDeleted}, {topic, Modes, ObjectIsDeleted}}},

	{Key: apiv1.AnnotationRebalance, Value: apiv1.RebalanceApprove, Effects: []Effect{{rebalance, own, RebalanceRuns}, {rebalance, cruiseControl, ReadByStrimzi}}},
	{Key: apiv1.AnnotationRebalanceAutoApproval, Value: "true", Effects: []Effect{{rebalance, own, RebalanceRuns}, {rebalance, cruiseControl, ReadByStrimzi}}},
	{Key: apiv1.AnnotationRebalanceTemplate, Value: "true", Effects: []Effect{{rebalance, own, RebalanceRuns}, {rebalance, ofStrimzi, ReadByStrimzi}}},
	{Key: apiv1.AnnotationBalance, Value: "50%", Effects: []Effect{{rebalance, own, RebalanceRuns}}},
	{Key: apiv1.AnnotationRelieve, Value: "70%", Effects: []Effect{{rebalance, own, RebalanceRuns}}},
	{Key: apiv1.AnnotationLeadersOnly, Value: "true", Effects: []Effect{{rebalance, own, RebalanceRuns}}},

	{Key: apiv1.AnnotationPauseReconciliation, Value: "true", With: map[string]string{apiv1.AnnotationPodTemplatedVolumes: volumes}, Effects: []Effect{
		{kafka, own, ClusterScales}, {kafka, moving, StrimziScales}, {nodes, ofStrimzi, VolumesDrift}, {workers, Modes, VolumesDrift},
		{topic, ownTopics, TopicLives}, {rebalance, own, RebalanceRuns},
		{topic, topicsOfStrimzi, ReadByStrimzi}, {rebalance, ofStrimzi, ReadByStrimzi}, {clients, Modes, ReadByStrimzi},
	}},
	{Key: apiv1.AnnotationPodTemplatedVolumes, Value: volumes, Effects: []Effect{{nodes, own, ClusterScales}, {nodes, ofStrimzi, VolumesDrift}, {workers, Modes, VolumesDrift}}},
	{Key: apiv1.AnnotationRollVolumes, Value: "false", Effects: []Effect{{nodes, ofStrimzi, VolumesDrift}, {workers, Modes, VolumesDrift}}},

	{Key: apiv1.AnnotationDeletePodAndPVC, Value: "true", Effects: []Effect{{[]string{Pod}, ofStrimzi, ReadByStrimzi}}},
	{Key: apiv1.AnnotationManualRollingUpdate, Value: "true", Effects: []Effect{{[]string{Pod}, own, ClusterScales}, {[]string{Pod}, ofStrimzi, ReadByStrimzi}}},
	{Key: apiv1.AnnotationStart, Value: "false", Effects: []Effect{{[]string{Pod}, own, ClusterScales}}},
	{
		Key: apiv1.AnnotationDeletionPolicy, Value: apiv1.DeletionPolicyDelete,
		With:    map[string]string{apiv1.AnnotationDeletionPolicy: apiv1.DeletionPolicyProtect},
		Effects: []Effect{{[]string{apiv1.KindKafka, PVC}, Modes, ObjectIsDeleted}},
	},
	{Key: apiv1.AnnotationOnUnreachable, Value: apiv1.OnUnreachableOrphan, Effects: []Effect{{[]string{Namespace}, ownTopics, TopicLives}}},
}
