package rule

import (
	"cmp"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/topic/effective"
	"github.com/sluice-kafka/sluice/internal/topic/policy"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// Related has the other objects and the cluster state that the rules compare the validated object with. Only the fields that
// matter for the object's kind are set, and only as far as they are known.
type Related struct {
	// Kafka is the Kafka resource that the validated object, such as a topic or a node pool, belongs to; nil if it is unknown.
	Kafka *apiv1.Kafka
	// Kafkas is set for the deletion of a namespace or a CRD, and has the clusters that may depend on that object. AllTopics
	// then covers all namespaces, and for a CRD, so does Pools.
	Kafkas []apiv1.Kafka
	// OldKafka is the Kafka resource as it was before the change. It is set if a topic and its Kafka are changed together.
	OldKafka *apiv1.Kafka
	// LiveTopics is the state of the topics in Kafka. Only `sluice validate --bootstrap-server` has it.
	LiveTopics *Live
	// Connect is the cluster that a connector belongs to; nil if it is unknown.
	Connect *apiv1.KafkaConnect
	// External reports that a topic belongs to a Kafka cluster outside of Kubernetes,
	// which the operator is configured to manage topics in.
	External bool
	// AlsoAppliedByStrimzi reports that the external cluster is a Kafka whose Topic Operator applies this KafkaTopic too.
	AlsoAppliedByStrimzi bool
	// ExternalClusters tell which Kafka the KafkaTopics in AllTopics belong to, and which of them Sluice reaches through an entry.
	ExternalClusters effective.ExternalClusters
	// DeletionHold is set for the deletion of a KafkaTopic if the deletion of its Kafka has just been refused.
	DeletionHold *DeletionHold
	// TopicDeletion is set if admission has read everything that it needs to predict the deletion of a KafkaTopic.
	TopicDeletion *TopicDeletion
	// MayMoveReplicas reports that Sluice may reassign replicas in the external cluster to change replication factors.
	MayMoveReplicas bool
	// AlterableConfigs lists the topic configs that the operator may alter in the external cluster. If set, it overrides
	// Options.AlterableConfigs.
	AlterableConfigs *topicplan.Alterable
	// Clusters are the valid values for the validated object's label strimzi.io/cluster. They are set only if the label matches no Kafka.
	Clusters []string
	// Topics are the KafkaTopics of the same Kafka whose topic name equals that of the validated topic, or collides with it in
	// Kafka's metrics. The validated topic may be among them.
	Topics []apiv1.KafkaTopic
	// TopicsOfSameRoute are the Topics that use the same entry as the validated topic, or none. Only they can take its topic over.
	TopicsOfSameRoute []apiv1.KafkaTopic
	// InPreviousCluster is set if an update changes a topic's label strimzi.io/cluster. It has the related objects in the cluster that the
	// old label names.
	InPreviousCluster *Related
	// AllTopics are all KafkaTopics of a validated Kafka. They are set only if the Kafka is being deleted, changes a topic
	// default that can delete records, such as log.retention.ms, or switches to another topic operator.
	AllTopics []apiv1.KafkaTopic
	// Policies are the rules for topics that the user's organization has defined. A policy can have a budget, which limits the
	// total number of partitions in a namespace. BudgetUsed returns how much of a budget the other KafkaTopics in the validated
	// topic's namespace use.
	Policies   policy.Set
	BudgetUsed policy.UsageLookup

	// Pools are the node pools of the same Kafka, in any order. The stored version of the validated pool may be among them.
	Pools []apiv1.KafkaNodePool
	// HasAllPools reports that Pools is complete.
	HasAllPools bool
	// HasPoolsOfUnknownContent reports that the cluster may have more pools that `sluice validate` cannot read, such as a pool
	// in a Helm template. Brokers and controllers then cannot be counted.
	HasPoolsOfUnknownContent bool
	// PVCs has the metadata of the Kafka clusters' PVCs, by namespace. It is set for a request that may delete protected
	// disks. A namespace is absent if its PVCs could not be read.
	PVCs map[string][]metav1.PartialObjectMetadata
	// PVCsByName has the cluster's whole PVCs if an update changes a pool's storage. It is nil if they were not read.
	PVCsByName map[string]*corev1.PersistentVolumeClaim
	// OutsideOfAdmission reports that `sluice validate` runs the rules. It sees a whole release instead of one object. It never
	// reads PVCs, so it cannot predict a refusal that depends on them.
	OutsideOfAdmission bool
	// FromSameManifests reports that the Kafka and its pools come from the same set of manifests. No further pool is then expected to
	// follow, so the rules that compare a Kafka with its pools can refuse instead of only warning.
	FromSameManifests bool
	// PoolsWithSamePodPrefix are the pools in the namespace whose pod names have the same prefix as the pod names of the validated pool.
	// The validated pool may be among them.
	PoolsWithSamePodPrefix []apiv1.KafkaNodePool
	// SluiceClusterFacts has the facts of a cluster that Sluice runs; nil if they are unknown. The facts are the state that the operator
	// last observed in Kafka and published in a ConfigMap, such as the brokers and their replica counts.
	SluiceClusterFacts *facts.Cluster
	// StrimziClusterFacts has the facts of a cluster that Strimzi runs; nil if there are none. A rule may use these facts to
	// refuse a change, or to add numbers to a warning, but never to conclude that a change is safe. The facts may be outdated,
	// and Strimzi does not check again before it deletes a pool or a volume.
	StrimziClusterFacts *facts.Cluster
	// DrainTemplate is the KafkaRebalance template that is used to drain a pool's brokers; nil if there is none.
	DrainTemplate *apiv1.KafkaRebalance

	// Templates maps the name of each auto-rebalance template of a Kafka to whether that KafkaRebalance exists. A name is
	// absent if the template's existence is unknown.
	Templates map[string]bool
}

// DeletionHold keeps the topics of a Kafka from being deleted for a while.
type DeletionHold struct {
	Kafka *apiv1.Kafka
	Until time.Time
}

// TopicDeletion has the circumstances of a request to delete a KafkaTopic.
type TopicDeletion struct {
	At          time.Time
	KafkaIsGone bool
}

// Live is what a running Kafka reports about its topics.
type Live struct {
	// Defaults has the values that topics inherit for the configs that they do not set. It is a slice with one element for each
	// group of brokers that have the same defaults. Normally all brokers agree, and there is only one element.
	Defaults effective.DefaultsByBrokerGroup
	// Configs has the configs of each topic, and Partitions its number of partitions, by topic name. Both maps lack the topics
	// that could not be read.
	Configs    map[string]observed.TopicConfigs
	Partitions map[string]int64
	// HasOldManifests reports that `sluice validate` was also given the manifests from before the change, so a resource without an old
	// version is really new.
	HasOldManifests bool
}

// FactsMayLag is added to a refusal that is based on the facts, if the user can remove its cause directly in Kafka. No
// Kubernetes event reports such a change, so the refusal is repeated until the operator next observes Kafka.
const FactsMayLag = "Sluice can take a few minutes to notice a change made directly in Kafka"

// Facts returns the cluster's facts, whether Sluice or Strimzi runs the cluster; nil if there are none.
func (r *Related) Facts() *facts.Cluster { return cmp.Or(r.SluiceClusterFacts, r.StrimziClusterFacts) }

// DescribeAgeOfFacts returns the end of a refusal that is based on the facts, which is empty if they are current. partSince is when
// the relevant part of the cluster became unobserved, or nil.
func (r *Related) DescribeAgeOfFacts(partSince *time.Time) string {
	since := cmp.Or(partSince, r.Facts().UnobservedSince)
	if since == nil {
		return ""
	}
	text := "; Sluice has not been able to confirm this since " + since.UTC().Format(time.RFC3339)
	if r.StrimziClusterFacts != nil {
		text += ": if it is no longer true, remove the annotation " + apiv1.AnnotationSluiceRebalance + " from the Kafka to turn off this check"
	}
	return text
}

// TopicOperator returns who manages a topic.
func (r *Related) TopicOperator() effective.Operator {
	if r.External {
		return effective.Sluice
	}
	return effective.AssumedOperator(r.Kafka)
}

// SluiceIsOnlyTopicOperator reports whether only Sluice's topic controller writes to the topics. That controller has its own check
// against data loss. Otherwise Strimzi's Topic Operator may write, and only the admission webhook can stop a change that deletes records.
func (r *Related) SluiceIsOnlyTopicOperator() bool {
	if r.External {
		return !r.AlsoAppliedByStrimzi
	}
	return effective.SluiceIsOnlyTopicOperator(r.Kafka)
}

// TopicConfigContext returns the properties of the cluster that determine a topic's effective configs: the broker defaults, the
// operator that manages the topic, and the configs that it may alter.
func (r *Related) TopicConfigContext(opts Options) effective.Cluster {
	c := effective.Cluster{Defaults: effective.DefaultsFromKafkaSpec(r.Kafka), Operator: r.TopicOperator(),
		Alterable: ptr.Deref(r.AlterableConfigs, opts.AlterableConfigs)}
	if !r.External && r.Kafka == nil && r.LiveTopics != nil {
		// `sluice validate` was not given the Kafka resource, so the defaults that the running brokers report are used instead.
		// If the brokers disagree, the first set of defaults in the slice is used.
		c.Defaults = r.LiveTopics.Defaults[0]
	}
	return c
}

// Brokers returns the IDs of the brokers of the cluster; nil if they are unknown.
func (r *Related) Brokers() map[int32]bool {
	if r.SluiceClusterFacts != nil {
		return r.SluiceClusterFacts.IDs()
	}
	if !r.HasAllPools {
		return nil
	}
	ids := map[int32]bool{}
	for i := range r.Pools {
		if !nodepool.IsBroker(&r.Pools[i]) {
			continue
		}
		for _, id := range nodepool.ValidIDs(r.Pools[i].Status.NodeIDs) {
			ids[id] = true
		}
	}
	if len(ids) == 0 {
		return nil
	}
	return ids
}

// PoolsNotBeingDeleted returns the pools that are not being deleted. It returns nil if HasPoolsOfUnknownContent is set.
func (r *Related) PoolsNotBeingDeleted() []*apiv1.KafkaNodePool {
	if r.HasPoolsOfUnknownContent {
		return nil
	}
	pools := make([]*apiv1.KafkaNodePool, 0, len(r.Pools))
	for i := range r.Pools {
		if p := &r.Pools[i]; p.DeletionTimestamp == nil {
			pools = append(pools, p)
		}
	}
	return pools
}

// PoolsWith returns the given pool, followed by the other pools of the cluster that are not being deleted. The given pool takes
// the place of its stored version.
func (r *Related) PoolsWith(pool *apiv1.KafkaNodePool) []*apiv1.KafkaNodePool {
	all := make([]*apiv1.KafkaNodePool, 1, len(r.Pools)+1)
	all[0] = pool
	for i := range r.Pools {
		if p := &r.Pools[i]; p.Name != pool.Name && p.DeletionTimestamp == nil {
			all = append(all, p)
		}
	}
	return all
}

// PredictNodeIDs returns the node IDs that the operator would assign to the nodes of pools,
// by the name of the pool. wasBroker reports whether the current nodes of a pool are
// brokers.
func (r *Related) PredictNodeIDs(pools []*apiv1.KafkaNodePool, wasBroker func(*apiv1.KafkaNodePool) bool) map[string]nodepool.Assignment {
	list := make([]nodepool.Pool, 0, len(pools))
	for _, p := range pools {
		list = append(list, nodepool.PoolToAssign(p, nodepool.ValidIDs(p.Status.NodeIDs), wasBroker(p)))
	}
	var registered []int32
	if r.SluiceClusterFacts != nil {
		for _, b := range r.SluiceClusterFacts.Brokers {
			registered = append(registered, b.ID)
		}
	}
	return nodepool.Assign(list, registered)
}
