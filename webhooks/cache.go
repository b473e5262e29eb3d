package webhooks

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/lru"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/topic/policy"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
)

// Validation rules often need other objects than the one being admitted, such as the Kafka and the other node pools of a
// KafkaNodePool. This file looks up these related objects in the manager's cache.

// Indexes of the cache, so that a lookup does not read all objects.
const (
	// indexTopicNameBucket finds KafkaTopics by a hash of the topic name. Names that Kafka's metrics cannot tell apart, such as
	// "a.b" and "a_b", have the same hash.
	indexTopicNameBucket = "admission.topicNameBucket"
	// indexPoolCluster finds node pools by the name of their Kafka.
	indexPoolCluster = "admission.poolCluster"
	// indexPoolPodPrefix finds node pools by the prefix of their pods' names.
	indexPoolPodPrefix = "admission.poolPods"
)

func poolClusterKeys(obj client.Object) []string {
	if cluster := obj.GetLabels()[apiv1.LabelCluster]; cluster != "" {
		return []string{cluster}
	}
	return nil
}

func poolPodPrefixKeys(obj client.Object) []string {
	if pool, ok := obj.(*apiv1.KafkaNodePool); ok && nodepool.PodPrefix(pool) != "" {
		return []string{nodepool.PodPrefix(pool)}
	}
	return nil
}

// withoutCopying makes the cache return objects without a deep copy. This is safe, because the rules never change their input.
const withoutCopying = client.UnsafeDisableDeepCopyOption(true)

// cacheWithConfigMapData reads from the manager's cache, except for ConfigMaps. Those come from a separate reader, because the
// cache drops their data to save memory.
type cacheWithConfigMapData struct {
	client.Reader
	configMaps client.Reader
}

// Get implements client.Reader.
func (r cacheWithConfigMapData) Get(ctx context.Context, key client.ObjectKey, obj client.Object, opts ...client.GetOption) error {
	if _, ok := obj.(*corev1.ConfigMap); ok {
		return r.configMaps.Get(ctx, key, obj, opts...)
	}
	return r.Reader.Get(ctx, key, obj, opts...)
}

// cacheSource finds the related objects of validated objects in the manager's cache.
type cacheSource struct {
	reader client.Reader
	// externalClusters are the Kafka clusters that have no Kafka resource, but whose topics Sluice is configured to manage.
	externalClusters []Cluster
	// policies are the organization's own rules for topics.
	policies policy.Set
	// budgets counts the partitions in each namespace. It is nil if no policy limits that number.
	budgets *budgetTracker
	// decodedStates caches the results of readObservedState, because for 200 brokers, decoding would take longer than the rest
	// of a request. The key is a configMapVersion, and the value is a *facts.Cluster.
	decodedStates *lru.Cache
}

type configMapVersion struct {
	uid             types.UID
	resourceVersion string
}

// maxDecodedStates is the number of entries in decodedStates. It is small, because one ConfigMap can hold a megabyte.
const maxDecodedStates = 8

func newCacheSource(reader client.Reader) cacheSource {
	return cacheSource{reader: reader, decodedStates: lru.New(maxDecodedStates)}
}

var _ validation.Source = cacheSource{}

// Kafka implements validation.Source.
func (s cacheSource) Kafka(ctx context.Context, namespace, name string) (*apiv1.Kafka, error) {
	return get[apiv1.Kafka](ctx, s.reader, namespace, name)
}

// Connect implements validation.Source.
func (s cacheSource) Connect(ctx context.Context, namespace, name string) (*apiv1.KafkaConnect, error) {
	return get[apiv1.KafkaConnect](ctx, s.reader, namespace, name)
}

// Clusters returns the cluster names to suggest if the object's label strimzi.io/cluster names no Kafka. It implements
// validation.Source.
func (s cacheSource) Clusters(ctx context.Context, object metav1.Object) ([]string, error) {
	namespace := object.GetNamespace()
	if kafka, err := s.Kafka(ctx, namespace, object.GetLabels()[apiv1.LabelCluster]); err != nil || kafka != nil {
		return nil, err
	}
	var list apiv1.KafkaList
	if err := s.reader.List(ctx, &list, client.InNamespace(namespace), withoutCopying); err != nil && !meta.IsNoMatchError(err) {
		return nil, fmt.Errorf("looking up Kafkas in namespace %s: %w", namespace, err)
	}
	var names []string
	for i := range list.Items {
		names = append(names, list.Items[i].Name)
	}
	if _, ok := object.(*apiv1.KafkaTopic); ok {
		for _, c := range s.externalClusters {
			if slices.Contains(c.Namespaces, namespace) {
				names = append(names, c.Name)
			}
		}
	}
	return names, nil
}

// Cluster returns the node pools and the observed state of one Kafka cluster. It implements validation.Source. The list of
// pools counts as complete only once the operator has reconciled the Kafka (rule.IsKafkaReconciled), because until then the user may
// still be applying more pools.
func (s cacheSource) Cluster(ctx context.Context, namespace, name string, kafka *apiv1.Kafka) (rule.Related, error) {
	pools, err := s.listPoolsByIndex(ctx, namespace, indexPoolCluster, name)
	if err != nil {
		return rule.Related{}, err
	}
	observed, err := s.readObservedState(ctx, namespace, name)
	return rule.Related{Pools: pools, HasAllPools: rule.IsKafkaReconciled(kafka), SluiceClusterFacts: observed}, err
}

// Pools implements validation.Source.
func (s cacheSource) Pools(ctx context.Context, kafka *apiv1.Kafka) (pools []apiv1.KafkaNodePool, all bool, err error) {
	pools, err = s.listPoolsByIndex(ctx, kafka.Namespace, indexPoolCluster, kafka.Name)
	return pools, rule.IsKafkaReconciled(kafka), err
}

// Topics returns what the rules for the KafkaTopic t need: the policies, and the KafkaTopics whose topic names equal that of
// t or collide with it in Kafka's metrics. It implements validation.Source. For an external cluster, it searches all
// namespaces of that cluster.
func (s cacheSource) Topics(ctx context.Context, t *apiv1.KafkaTopic) (rule.Related, error) {
	related := rule.Related{Policies: s.policies}
	if s.budgets != nil {
		var err error
		if related.BudgetUsed, err = s.budgets.usageIn(ctx, t.Namespace); err != nil {
			return related, err
		}
	}
	cluster, namespaces := t.Labels[apiv1.LabelCluster], []string{t.Namespace}
	if cluster == "" {
		return related, nil
	}
	if c := s.externalCluster(t.Namespace, cluster); c != nil {
		// c.ReplicasEngine is a bool: it says whether the cluster is configured to let Sluice reassign replicas.
		related.External, related.MayMoveReplicas, related.AlterableConfigs, namespaces = true, c.ReplicasEngine, c.Alterable, c.Namespaces
	}
	for _, namespace := range namespaces {
		others, err := collidingTopics(ctx, s.reader, namespace, t)
		if err != nil {
			return related, fmt.Errorf("looking up other topics in namespace %s: %w", namespace, err)
		}
		related.Topics = append(related.Topics, others...)
	}
	related.TopicsOfSameRoute = related.Topics
	err := s.addTopicsOfOtherRoutes(ctx, &related, t, namespaces)
	return related, err
}

// externalCluster returns the external cluster with this name that serves the namespace, or nil if there is none.
func (s cacheSource) externalCluster(namespace, name string) *Cluster {
	for i := range s.externalClusters {
		if c := &s.externalClusters[i]; c.Name == name && slices.Contains(c.Namespaces, namespace) {
			return c
		}
	}
	return nil
}

// AllTopics implements validation.Source. It includes the KafkaTopics of the external clusters that lead to the Kafka.
func (s cacheSource) AllTopics(ctx context.Context, kafka *apiv1.Kafka) (topics []apiv1.KafkaTopic, err error) {
	links, labels := linksOf(s.externalClusters), []string{kafka.Name}
	for _, route := range routesTo(kafka, links) {
		labels = append(labels, route.Name)
	}
	for _, label := range slices.Compact(slices.Sorted(slices.Values(labels))) {
		// The list selects by label in all namespaces, and is filtered below. The cache has no index of topics by namespace.
		var labeled apiv1.KafkaTopicList
		if err := list(ctx, s.reader, &labeled, client.MatchingLabels{apiv1.LabelCluster: label}); err != nil {
			return nil, err
		}
		topics = append(topics, slices.DeleteFunc(labeled.Items, func(t apiv1.KafkaTopic) bool { return !links.IsTopicOf(&t, kafka) })...)
	}
	return topics, nil
}

// PoolsWithPodNames returns the node pools whose pod names have the same prefix as those of pool, and so could collide with
// them. It implements validation.Source.
func (s cacheSource) PoolsWithPodNames(ctx context.Context, pool *apiv1.KafkaNodePool) ([]apiv1.KafkaNodePool, error) {
	return s.listPoolsByIndex(ctx, pool.Namespace, indexPoolPodPrefix, nodepool.PodPrefix(pool))
}

// Template implements validation.Source. It returns the named KafkaRebalance if that is a template for other rebalances, and
// otherwise nil. existenceIsKnown is always true, because the cache has all KafkaRebalances, so a template that it lacks does
// not exist.
func (s cacheSource) Template(ctx context.Context, namespace, name string) (template *apiv1.KafkaRebalance, existenceIsKnown bool, err error) {
	template, err = get[apiv1.KafkaRebalance](ctx, s.reader, namespace, name)
	if template == nil || !template.IsTemplate() {
		return nil, true, err
	}
	return template, true, nil
}

func (s cacheSource) listPoolsByIndex(ctx context.Context, namespace, index, value string) ([]apiv1.KafkaNodePool, error) {
	var list apiv1.KafkaNodePoolList
	err := s.reader.List(ctx, &list, client.InNamespace(namespace), client.MatchingFields{index: value}, withoutCopying)
	if err != nil {
		return nil, fmt.Errorf("looking up node pools in namespace %s: %w", namespace, err)
	}
	return list.Items, nil
}

// readObservedState returns the observed state of a Kafka cluster, such as its brokers, which the operator publishes in a
// ConfigMap (see package facts). It returns nil if the ConfigMap is missing or cannot be decoded.
func (s cacheSource) readObservedState(ctx context.Context, namespace, cluster string) (*facts.Cluster, error) {
	cm, err := get[corev1.ConfigMap](ctx, s.reader, namespace, facts.Name(cluster))
	if err != nil || cm == nil {
		return nil, err
	}
	version := configMapVersion{cm.UID, cm.ResourceVersion}
	if decoded, found := s.decodedStates.Get(version); found {
		return decoded.(*facts.Cluster), nil
	}
	observed, err := facts.Decode(cm)
	if err != nil {
		log.FromContext(ctx).Error(err, "Ignoring the published state of a cluster", "namespace", namespace, "cluster", cluster)
		return nil, nil
	}
	s.decodedStates.Add(version, &observed)
	return &observed, nil
}

// get reads one object. It returns nil if the object does not exist.
func get[T any, P interface {
	*T
	client.Object
}](ctx context.Context, reader client.Reader, namespace, name string) (P, error) {
	obj := P(new(T))
	err := reader.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name}, obj, withoutCopying)
	switch {
	case apierrors.IsNotFound(err), meta.IsNoMatchError(err): // a kind that is not installed has no objects
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("looking up %s %s/%s: %w", reflect.TypeFor[T]().Name(), namespace, name, err)
	}
	return obj, nil
}
