package validate

import (
	"context"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/validation"
	"github.com/sluice-kafka/sluice/internal/validation/nodepool"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/topic"
)

// Many validation rules need objects besides the one that they check, such as the Kafka of a KafkaTopic. They get these through
// validation.Source, which relatedLookup implements here. It searches an objectSet, which holds the manifests of all files and
// the objects stored in Kubernetes. The field l.subject is the manifest that is being checked. An environment is a set of files
// that are applied together, such as overlays/dev or overlays/prod. It is guessed from the names of files and folders, and from
// objects that are defined twice (see environments.go).

var _ validation.Source = (*relatedLookup)(nil)

// Kafka implements validation.Source.
func (l *relatedLookup) Kafka(_ context.Context, _, name string) (*apiv1.Kafka, error) {
	if m := l.find(objectKey{apiv1.KindKafka, l.subject.namespace, name}); m != nil {
		kafka, _ := m.object.(*apiv1.Kafka)
		return kafka, nil
	}
	return nil, nil
}

// Clusters implements validation.Source. If the object's strimzi.io/cluster label matches no known Kafka, it returns the names of
// the Kafkas that the label could have meant.
func (l *relatedLookup) Clusters(_ context.Context, object metav1.Object) ([]string, error) {
	if len(l.set.byKey[objectKey{apiv1.KindKafka, l.subject.namespace, object.GetLabels()[apiv1.LabelCluster]}]) > 0 {
		return nil, nil
	}
	var names []string
	for _, k := range l.set.kafkas[l.subject.namespace] {
		if slices.ContainsFunc(l.set.byKey[k], l.isAppliedWith) {
			names = append(names, k.name)
		}
	}
	return names, nil
}

// Topics implements validation.Source.
func (l *relatedLookup) Topics(_ context.Context, t *apiv1.KafkaTopic) (rule.Related, error) {
	cluster := t.Labels[apiv1.LabelCluster]
	// spec.replicas of a topic in an external cluster can change only if the operator is configured to reassign replicas in that
	// cluster. This command does not know the operator's configuration, so it assumes that reassignments are enabled.
	external := slices.Contains(l.externalClusters, cluster)
	related := rule.Related{External: external, MayMoveReplicas: external, LiveTopics: l.set.liveKafka.stateFor(l.subject)}
	related.Policies, related.BudgetUsed = l.set.policies.forTopic(l.subject), l.budgetUsed
	if !external && (l.subject.old != nil || related.LiveTopics != nil) {
		if kafka := (&relatedLookup{set: l.set, subject: l.subject}).find(objectKey{apiv1.KindKafka, l.subject.namespace,
			cluster}); kafka != nil && kafka.object != nil {
			related.OldKafka, _ = kafka.old.(*apiv1.Kafka)
		}
	}
	related.Topics = l.topicsWithSameOrCollidingName(t)
	if l.set.checksStoredObjects {
		// If several KafkaTopics name the same topic in Kafka, only one of them manages it. Report conflicts only with that
		// KafkaTopic.
		related.Topics = dropNonManagingDuplicates(t, related.Topics)
	}
	return related, nil
}

// topicsWithSameOrCollidingName returns the other KafkaTopics whose topic name equals that of t, or collides with it in Kafka's
// metric names.
func (l *relatedLookup) topicsWithSameOrCollidingName(t *apiv1.KafkaTopic) (topics []apiv1.KafkaTopic) {
	cluster, name := t.Labels[apiv1.LabelCluster], t.ClaimedName()
	for _, similar := range l.set.topics[joinIndexKey(l.subject.namespace, cluster, topic.MetricName(name))] {
		if m := l.find(similar.objectKey); m != nil {
			switch other, ok := m.object.(*apiv1.KafkaTopic); {
			case !ok, m.objectKey == l.subject.objectKey:
			case other.ClaimedName() == name: // decode the whole topic, because the rules for protected topics read its configs
				topics = append(topics, *m.decodeFullTopic())
			case t.Status.TopicName == "": // only a new topic can collide; Kafka has accepted existing names
				topics = append(topics, *other)
			}
		}
	}
	return topics
}

// AllTopics implements validation.Source. It returns the KafkaTopics of the Kafka that is being validated. If a topic's old
// version is protected against losing records, the old version is returned. The reason is that the Kafka may be applied before
// the topic, while the old protection still holds.
func (l *relatedLookup) AllTopics(context.Context, *apiv1.Kafka) ([]apiv1.KafkaTopic, error) {
	var topics []apiv1.KafkaTopic
	for k, alternatives := range l.set.byKey {
		if k.kind != apiv1.KindKafkaTopic || k.namespace != l.subject.namespace {
			continue
		}
		for _, m := range alternatives {
			if m.clusterName() != l.subject.name || (&relatedLookup{set: l.set, subject: m}).find(l.subject.objectKey) != l.subject {
				continue
			}
			t := *m.decodeFullTopic()
			if old, _ := m.old.(*apiv1.KafkaTopic); old.Protected() {
				t = *old
			}
			topics = append(topics, t)
			break
		}
	}
	slices.SortFunc(topics, func(a, b apiv1.KafkaTopic) int { return strings.Compare(a.Name, b.Name) })
	return topics, nil
}

// Template implements validation.Source. It returns the named KafkaRebalance template, and whether the answer is certain. A
// template that is not found may just be in a file that was not passed. It counts as certainly missing only if the Kubernetes
// cluster was read completely, or if the files have other templates in the same namespace.
func (l *relatedLookup) Template(_ context.Context, _, name string) (template *apiv1.KafkaRebalance, known bool, err error) {
	templateKey := objectKey{apiv1.KindKafkaRebalance, l.subject.namespace, name}
	if m := l.find(templateKey); m != nil {
		if r, ok := m.object.(*apiv1.KafkaRebalance); ok && r.IsTemplate() {
			template = r
		}
		return template, true, nil
	}
	return nil, len(l.set.byKey[templateKey]) == 0 &&
		(l.set.liveIsComplete || slices.ContainsFunc(l.set.rebalanceTemplates[l.subject.namespace], l.isAppliedWith)), nil
}

// PoolsWithPodNames implements validation.Source. It returns the node pools whose pod names have the same prefix as those of p.
func (l *relatedLookup) PoolsWithPodNames(_ context.Context, p *apiv1.KafkaNodePool) ([]apiv1.KafkaNodePool, error) {
	var pools []apiv1.KafkaNodePool
	for _, k := range l.set.poolsByPodPrefix[joinIndexKey(l.subject.namespace, nodepool.PodPrefix(p))] {
		if m := l.find(k); m != nil {
			if other, ok := m.object.(*apiv1.KafkaNodePool); ok {
				pools = append(pools, *other)
			}
		}
	}
	return pools, nil
}

// Cluster implements validation.Source. It returns the node pools and the observed state of the named Kafka.
func (l *relatedLookup) Cluster(_ context.Context, _, name string, _ *apiv1.Kafka) (rule.Related, error) {
	kafkaKey := objectKey{apiv1.KindKafka, l.subject.namespace, name}
	if kafkaKey == l.subject.objectKey {
		related := l.poolsAndFacts(kafkaKey, l.subject)
		related.LiveTopics = l.set.liveKafka.stateFor(l.subject)
		return related, nil
	}
	kafka := l.find(kafkaKey)
	switch {
	case kafka == nil && len(l.set.byKey[kafkaKey]) > 0:
		return rule.Related{}, nil
	case kafka == nil || kafka.object == nil:
		related := (&relatedLookup{set: l.set, subject: l.subject}).poolsAndFacts(kafkaKey, l.subject)
		// Without the Kafka's content, the rules cannot assume that all pools are known and are applied together with the Kafka.
		related.HasAllPools, related.FromSameManifests = false, false
		return related, nil
	}
	// Search for the pools from the Kafka's own file, so that the same definitions are chosen as when the Kafka is validated.
	related := (&relatedLookup{set: l.set, subject: kafka}).poolsAndFacts(kafkaKey, l.subject)
	// FromSameManifests tells the rules that the Kafka and its pools are applied together, so that no further pool will follow.
	// That is assumed for a Kafka from a file. Only an object from a file has a document.
	related.FromSameManifests = kafka.doc != nil
	return related, nil
}

// poolsAndFacts returns the node pools of a Kafka, and the observed state (facts) that the operator has published for it.
// checkedManifest is the Kafka or another object of its cluster, such as a pool. A folder with a Kafka is assumed to contain all
// of its pools, unless it is ambiguous which pools those are.
func (l *relatedLookup) poolsAndFacts(kafka objectKey, checkedManifest *manifest) rule.Related {
	var related rule.Related
	ambiguousBefore := len(l.ambiguousKeys)
	pools, mayHaveMore := l.pools(kafka)
	checkedLookup := &relatedLookup{set: l.set, subject: checkedManifest}
	for _, m := range pools {
		// If several environments share a Kafka, each may have different pools, or different patches for them.
		if m != checkedManifest && checkedLookup.find(m.objectKey) != m ||
			slices.ContainsFunc(pools, func(other *manifest) bool { return l.set.inOtherEnvironment(m, other) }) {
			mayHaveMore = true
			continue
		}
		related.Pools = append(related.Pools, *m.object.(*apiv1.KafkaNodePool))
		// A pool from a file is assumed to be applied together with its Kafka and the other pools.
		related.FromSameManifests = related.FromSameManifests || m.doc != nil
	}
	related.HasPoolsOfUnknownContent = mayHaveMore || len(l.ambiguousKeys) > ambiguousBefore || l.mayMissPool(pools) ||
		checkedLookup.mayMissPool(pools)
	related.HasAllPools = len(related.Pools) > 0 && !related.HasPoolsOfUnknownContent
	if observed, ok := l.set.facts[kafka]; ok {
		related.SluiceClusterFacts = &observed
	}
	return related
}

// pools returns the node pools of a Kafka, and whether it may have more.
func (l *relatedLookup) pools(kafka objectKey) (pools []*manifest, mayHaveMore bool) {
	keys := l.set.poolsByCluster[joinIndexKey(kafka.namespace, kafka.name)]
	mayHaveMore = len(keys) == maxRelated
	for _, k := range keys {
		m := l.find(k)
		if m == nil || m.object == nil || m.object.GetLabels()[apiv1.LabelCluster] != kafka.name {
			continue
		}
		if owner := (&relatedLookup{set: l.set, subject: m}).find(kafka); owner != nil && owner != l.subject &&
			l.subject.objectKey == kafka {
			// The Kafka is defined more than once, and another definition is nearer to this pool, so the pool is left out. If the
			// content of that definition is unknown, it may be only a patch for this Kafka, and the pool may belong here after
			// all.
			mayHaveMore = mayHaveMore || owner.object == nil
			continue
		}
		pools = append(pools, m)
	}
	return pools, mayHaveMore
}

// mayMissPool reports whether the cluster may have another pool besides the given pools. That is so if there is a node pool whose
// content is unknown, for example because it is in a Helm template.
//
// Such a pool is assumed to belong to another cluster if it is outside the folder of l.subject, and farther away in the directory
// tree than all given pools. But if the given pools lack brokers or controllers, a pool must be missing, so distance is ignored.
func (l *relatedLookup) mayMissPool(pools []*manifest) bool {
	// Nearness is a score that is higher the closer two files are in the directory tree, and is never negative. minNearness
	// starts as the lowest score that a file in the subject's folder or its subfolders can have.
	minNearness := l.set.pathTree[l.subject.file].minNearnessWithinOwnFolder()
	var hasBrokers, hasControllers bool
	for _, m := range pools {
		pool := m.object.(*apiv1.KafkaNodePool)
		hasBrokers, hasControllers = hasBrokers || slices.Contains(pool.Spec.Roles, apiv1.RoleBroker), hasControllers ||
			slices.Contains(pool.Spec.Roles, apiv1.RoleController)
		minNearness = min(minNearness, l.set.nearness(l.subject, m))
	}
	if !hasBrokers || !hasControllers {
		minNearness = 0
	}
	return slices.ContainsFunc(l.set.unreadablePools[l.subject.namespace], func(m *manifest) bool {
		return l.set.nearness(l.subject, m) >= minNearness && l.isAppliedWith(m)
	})
}

// objectSet holds all known objects: the manifests in the files, and the objects of the Kubernetes cluster that no file replaces.
type objectSet struct {
	// byKey holds the definitions of each object. It keeps at most two from each file, which is enough to know that the
	// definition is ambiguous.
	byKey map[objectKey][]*manifest
	// pathTree is the directory tree of the files, keyed by their paths as shown in messages.
	pathTree pathTree
	// kafkas are indexed by namespace.
	kafkas map[string][]objectKey
	// poolsByCluster indexes the node pools by namespace and cluster, and poolsByPodPrefix by namespace and the prefix of their
	// pod names.
	poolsByCluster, poolsByPodPrefix map[string][]objectKey
	// topics indexes the KafkaTopics by namespace, cluster and the topic's name in Kafka's metrics. It has one definition of each
	// KafkaTopic.
	topics map[string][]*manifest
	// facts holds the observed state of Kafka clusters, which the operator publishes in ConfigMaps, by the key of their Kafka.
	facts map[objectKey]facts.Cluster
	// liveIsComplete is true if the Kubernetes cluster was read, and none of the required kinds was unavailable.
	liveIsComplete bool
	// checksStoredObjects is true if the command validates the objects that are stored in the Kubernetes cluster, instead of files.
	checksStoredObjects bool
	// unreadablePools are the node pools whose content is unknown, by namespace.
	unreadablePools map[string][]*manifest
	// rebalanceTemplates are the KafkaRebalance templates, by namespace.
	rebalanceTemplates map[string][]*manifest
	// liveKafka is nil unless topics are compared with a running Kafka cluster (--bootstrap-server).
	liveKafka *liveKafka
	policies  policyChecker
}

// newObjectSet builds the set in which related objects are looked up. manifestsToCheck are all manifests that are validated.
// findableManifests are those that a lookup may return, which excludes, for example, the expected states in tests of the tools
// kuttl and Chainsaw. A lookup searches outward from the file of the manifest that it serves, so the files of both lists are
// added to the directory tree.
func newObjectSet(manifestsToCheck, findableManifests []*manifest, live liveContent) *objectSet {
	s := &objectSet{
		byKey: map[objectKey][]*manifest{}, pathTree: newPathTree(findableManifests, func(m *manifest) string { return m.file }),
		facts: live.facts, liveIsComplete: live.isComplete,
		kafkas: map[string][]objectKey{}, topics: map[string][]*manifest{}, poolsByCluster: map[string][]objectKey{},
		poolsByPodPrefix: map[string][]objectKey{},
		unreadablePools:  map[string][]*manifest{}, rebalanceTemplates: map[string][]*manifest{},
	}
	for _, m := range manifestsToCheck {
		s.pathTree.getOrAddNode(m.file)
	}
	for _, m := range findableManifests {
		s.add(m)
	}
	for _, m := range live.manifests {
		if len(s.byKey[m.objectKey]) == 0 {
			s.add(m)
		}
	}
	return s
}

func (s *objectSet) add(m *manifest) {
	if m.object == nil && m.kind == apiv1.KindKafkaNodePool {
		s.unreadablePools[m.namespace] = append(s.unreadablePools[m.namespace], m)
	}
	if m.name == "" {
		return // nothing can refer to a manifest without a name, which is reported elsewhere
	}
	others := s.byKey[m.objectKey]
	if n := len(others); n > 0 {
		m.loadFindings = append(m.loadFindings, warnIfDefinedTwice(others[n-1], m)...)
	}
	if n := len(others); n < 2 || others[n-2].file != m.file {
		s.byKey[m.objectKey] = append(others, m)
	}
	s.indexObject(m)
}

func (s *objectSet) indexObject(m *manifest) {
	switch o := m.object.(type) {
	case *apiv1.Kafka:
		addToIndex(s.kafkas, m.namespace, m.objectKey)
	case *apiv1.KafkaTopic:
		s.indexTopic(m, o)
	case *apiv1.KafkaRebalance:
		if o.IsTemplate() {
			s.rebalanceTemplates[m.namespace] = append(s.rebalanceTemplates[m.namespace], m)
		}
	case *apiv1.KafkaNodePool:
		if cluster := o.Labels[apiv1.LabelCluster]; cluster != "" {
			addToIndex(s.poolsByCluster, joinIndexKey(m.namespace, cluster), m.objectKey)
			addToIndex(s.poolsByPodPrefix, joinIndexKey(m.namespace, nodepool.PodPrefix(o)), m.objectKey)
		}
	}
}

func (s *objectSet) indexTopic(m *manifest, t *apiv1.KafkaTopic) {
	cluster := t.Labels[apiv1.LabelCluster]
	if cluster == "" {
		return
	}
	indexKey := joinIndexKey(m.namespace, cluster, topic.MetricName(t.ClaimedName()))
	if others := s.topics[indexKey]; len(others) < maxRelated &&
		!slices.ContainsFunc(others, func(o *manifest) bool { return o.objectKey == m.objectKey }) {
		s.topics[indexKey] = append(others, m)
	}
}

// inOtherEnvironment reports whether two manifests belong to different environments.
func (s *objectSet) inOtherEnvironment(a, b *manifest) bool {
	return s.pathTree[a.file].inOtherEnvironment(s.pathTree[b.file])
}

func (s *objectSet) nearness(a, b *manifest) int {
	return s.pathTree[a.file].nearness(s.pathTree[b.file])
}

// joinIndexKey joins the parts of an index key with slashes. Only the last part can contain a slash, so the keys are unambiguous.
func joinIndexKey(parts ...string) string { return strings.Join(parts, "/") }

// maxRelated limits the work if very many objects share an index key, such as a topic name. One of them is enough to report a
// conflict.
const maxRelated = 50

// addToIndex adds k to an index entry, unless it is already there. Several definitions of an object count as one object.
func addToIndex(index map[string][]objectKey, indexKey string, k objectKey) {
	if len(index[indexKey]) < maxRelated && !slices.Contains(index[indexKey], k) {
		index[indexKey] = append(index[indexKey], k)
	}
}

// relatedLookup finds the objects that the validation rules need to check one manifest, its subject. An example is the Kafka of a
// KafkaTopic.
type relatedLookup struct {
	set     *objectSet
	subject *manifest
	// externalClusters are the names of the Kafka clusters that have no Kafka resource.
	externalClusters []string
	// ambiguousKeys identify the related objects that have several definitions equally near to the subject.
	ambiguousKeys []objectKey
}

// isAppliedWith reports whether m may be applied together with l.subject.
func (l *relatedLookup) isAppliedWith(m *manifest) bool {
	return !l.set.inOtherEnvironment(l.subject, m)
}

// find returns the definition of an object that is applied together with l.subject. An object can have several definitions, as in
// overlays or in a folder of examples, and then the nearest one wins. find returns nil if there is no definition, or if several
// are equally near.
func (l *relatedLookup) find(k objectKey) *manifest {
	if k == l.subject.objectKey {
		return nil
	}
	var nearest *manifest
	from, best, tie := l.set.pathTree[l.subject.file], -1, false
	for _, m := range l.set.byKey[k] {
		there := l.set.pathTree[m.file]
		if n := from.nearness(there); (n > best || n == best && !tie) && !from.inOtherEnvironment(there) {
			nearest, best, tie = m, n, n == best
		}
	}
	if !tie {
		return nearest
	}
	if !slices.Contains(l.ambiguousKeys, k) {
		l.ambiguousKeys = append(l.ambiguousKeys, k)
	}
	return nil
}
