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

var _ validation.Source = (*lookup)(nil)

// Kafka implements validation.Source.
func (l *lookup) Kafka(_ context.Context, _, name string) (*apiv1.Kafka, error) {
	if m := l.find(key{apiv1.KindKafka, l.from.namespace, name}); m != nil {
		kafka, _ := m.object.(*apiv1.Kafka)
		return kafka, nil
	}
	return nil, nil
}

// Clusters implements validation.Source. If the object's strimzi.io/cluster label matches no known Kafka, it returns the names of
// the Kafkas that the label could have meant.
func (l *lookup) Clusters(_ context.Context, object metav1.Object) ([]string, error) {
	if len(l.set.byKey[key{apiv1.KindKafka, l.from.namespace, object.GetLabels()[apiv1.LabelCluster]}]) > 0 {
		return nil, nil
	}
	var names []string
	for _, k := range l.set.kafkas[l.from.namespace] {
		if slices.ContainsFunc(l.set.byKey[k], l.isAppliedWith) {
			names = append(names, k.name)
		}
	}
	return names, nil
}

// Topics implements validation.Source.
func (l *lookup) Topics(_ context.Context, t *apiv1.KafkaTopic) (rule.Related, error) {
	cluster := t.Labels[apiv1.LabelCluster]
	// spec.replicas of a topic in an external cluster can change only if the operator's replicasEngine setting allows Sluice to
	// move replicas in that cluster. That setting is unknown here, so assume that it does.
	external := slices.Contains(l.external, cluster)
	related := rule.Related{External: external, ReplicasEngine: external, Live: l.set.kafka.stateFor(l.from)}
	related.Policies, related.BudgetUsed = l.set.policies.forTopic(l.from), l.budgetUsed
	if !external && (l.from.old != nil || related.Live != nil) {
		if kafka := (&lookup{set: l.set, from: l.from}).find(key{apiv1.KindKafka, l.from.namespace, cluster}); kafka != nil && kafka.object != nil {
			related.OldKafka, _ = kafka.old.(*apiv1.Kafka)
		}
	}
	related.Topics = l.similarTopics(t)
	if l.set.stored {
		related.Topics = withoutDuplicates(t, related.Topics)
	}
	return related, nil
}

// similarTopics returns the other KafkaTopics whose topic name equals that of t, or collides with it in Kafka's metric names.
func (l *lookup) similarTopics(t *apiv1.KafkaTopic) (topics []apiv1.KafkaTopic) {
	cluster, name := t.Labels[apiv1.LabelCluster], t.ClaimedName()
	for _, similar := range l.set.topics[scoped(l.from.namespace, cluster, topic.MetricName(name))] {
		if m := l.find(similar.key); m != nil {
			switch other, ok := m.object.(*apiv1.KafkaTopic); {
			case !ok, m.key == l.from.key:
			case other.ClaimedName() == name: // decode the whole topic, because the rules for protected topics read its configs
				topics = append(topics, *m.wholeTopic())
			case t.Status.TopicName == "": // only a new topic can collide; Kafka has accepted existing names
				topics = append(topics, *other)
			}
		}
	}
	return topics
}

// AllTopics implements validation.Source. It returns the KafkaTopics of the Kafka that is being validated. For a topic whose old
// version is protected against losing records, it returns that old version: the Kafka may be applied before the topic, and the
// old protection then still holds.
func (l *lookup) AllTopics(context.Context, *apiv1.Kafka) ([]apiv1.KafkaTopic, error) {
	var topics []apiv1.KafkaTopic
	for k, alternatives := range l.set.byKey {
		if k.kind != apiv1.KindKafkaTopic || k.namespace != l.from.namespace {
			continue
		}
		for _, m := range alternatives {
			if m.clusterName() != l.from.name || (&lookup{set: l.set, from: m}).find(l.from.key) != l.from {
				continue
			}
			t := *m.wholeTopic()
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
// template that is not found may just be in a file that was not passed. It counts as certainly missing only if the live cluster
// was read completely, or if the files have other templates in the same namespace.
func (l *lookup) Template(_ context.Context, _, name string) (template *apiv1.KafkaRebalance, known bool, err error) {
	at := key{apiv1.KindKafkaRebalance, l.from.namespace, name}
	if m := l.find(at); m != nil {
		if r, ok := m.object.(*apiv1.KafkaRebalance); ok && r.IsTemplate() {
			template = r
		}
		return template, true, nil
	}
	return nil, len(l.set.byKey[at]) == 0 && (l.set.complete || slices.ContainsFunc(l.set.templates[l.from.namespace], l.isAppliedWith)), nil
}

// PoolsWithPodNames implements validation.Source.
func (l *lookup) PoolsWithPodNames(_ context.Context, p *apiv1.KafkaNodePool) ([]apiv1.KafkaNodePool, error) {
	var pools []apiv1.KafkaNodePool
	for _, k := range l.set.poolsByPods[scoped(l.from.namespace, nodepool.PodPrefix(p))] {
		if m := l.find(k); m != nil {
			if other, ok := m.object.(*apiv1.KafkaNodePool); ok {
				pools = append(pools, *other)
			}
		}
	}
	return pools, nil
}

// Cluster implements validation.Source.
func (l *lookup) Cluster(_ context.Context, _, name string, _ *apiv1.Kafka) (rule.Related, error) {
	at := key{apiv1.KindKafka, l.from.namespace, name}
	if at == l.from.key {
		n := l.cluster(at, l.from)
		n.Live = l.set.kafka.stateFor(l.from)
		return n, nil
	}
	kafka := l.find(at)
	switch {
	case kafka == nil && len(l.set.byKey[at]) > 0:
		return rule.Related{}, nil
	case kafka == nil || kafka.object == nil:
		n := (&lookup{set: l.set, from: l.from}).cluster(at, l.from)
		n.AllPools, n.SameSource = false, false
		return n, nil
	}
	// Search for the pools from the Kafka's own file, so that the same definitions are chosen as when the Kafka is validated.
	n := (&lookup{set: l.set, from: kafka}).cluster(at, l.from)
	n.SameSource = kafka.doc != nil
	return n, nil
}

// cluster returns the node pools of a Kafka, and the observed state (facts) that the operator has published for it. validated is
// the manifest that is being checked, such as the Kafka or one of its pools. A folder with a Kafka is assumed to contain all of
// its pools, unless it is ambiguous which pools those are.
func (l *lookup) cluster(kafka key, validated *manifest) rule.Related {
	var related rule.Related
	before := len(l.ambiguous)
	pools, unclear := l.pools(kafka)
	own := &lookup{set: l.set, from: validated}
	for _, m := range pools {
		// If several environments share a Kafka, each may have different pools, or different patches for them.
		if m != validated && own.find(m.key) != m || slices.ContainsFunc(pools, func(other *manifest) bool { return l.set.inOtherEnvironment(m, other) }) {
			unclear = true
			continue
		}
		related.Pools = append(related.Pools, *m.object.(*apiv1.KafkaNodePool))
		related.SameSource = related.SameSource || m.doc != nil
	}
	related.PoolsUnclear = unclear || len(l.ambiguous) > before || l.mayMissPool(pools) || own.mayMissPool(pools)
	related.AllPools = len(related.Pools) > 0 && !related.PoolsUnclear
	if observed, ok := l.set.facts[kafka]; ok {
		related.Observed = &observed
	}
	return related
}

// pools returns the node pools of a Kafka, and whether it may have more.
func (l *lookup) pools(kafka key) (pools []*manifest, unclear bool) {
	keys := l.set.poolsByCluster[scoped(kafka.namespace, kafka.name)]
	unclear = len(keys) == maxRelated
	for _, k := range keys {
		m := l.find(k)
		if m == nil || m.object == nil || m.object.GetLabels()[apiv1.LabelCluster] != kafka.name {
			continue
		}
		if owner := (&lookup{set: l.set, from: m}).find(kafka); owner != nil && owner != l.from && l.from.key == kafka {
			// The Kafka is defined more than once, and another definition is nearer to this pool, so the pool is left out. If the
			// content of that definition is unknown, it may be only a patch for this Kafka, and the pool may belong here after
			// all.
			unclear = unclear || owner.object == nil
			continue
		}
		pools = append(pools, m)
	}
	return pools, unclear
}

// mayMissPool reports whether the given pools may not be all pools of their cluster, because there is also a node pool whose
// content is unknown, for example a template. Such a pool is assumed to belong to another cluster if it is outside the folder of
// l.from, and farther away in the directory tree than all given pools. That assumption is not made if the given pools lack
// brokers or controllers, because a pool must be missing then.
func (l *lookup) mayMissPool(pools []*manifest) bool {
	farthest := l.set.places[l.from.file].nearnessOfFolder()
	var brokers, controllers bool
	for _, m := range pools {
		pool := m.object.(*apiv1.KafkaNodePool)
		brokers, controllers = brokers || slices.Contains(pool.Spec.Roles, apiv1.RoleBroker), controllers || slices.Contains(pool.Spec.Roles, apiv1.RoleController)
		farthest = min(farthest, l.set.nearness(l.from, m))
	}
	if !brokers || !controllers {
		farthest = 0
	}
	return slices.ContainsFunc(l.set.unreadablePools[l.from.namespace], func(m *manifest) bool {
		return l.set.nearness(l.from, m) >= farthest && l.isAppliedWith(m)
	})
}

// set holds all known objects: the manifests in the files, and the objects of the live cluster that no file replaces.
type set struct {
	// byKey holds the definitions of each object. It keeps at most two from each file, which is enough to know that the
	// definition is ambiguous.
	byKey map[key][]*manifest
	// places is the tree of the files, keyed by their paths as shown in messages.
	places places
	// kafkas are indexed by namespace.
	kafkas map[string][]key
	// poolsByCluster indexes the node pools by namespace and cluster, and poolsByPods by namespace and the prefix of their pod
	// names.
	poolsByCluster, poolsByPods map[string][]key
	// topics indexes the KafkaTopics by namespace, cluster and the topic's name in Kafka's metrics. It has one definition of each
	// KafkaTopic.
	topics map[string][]*manifest
	// facts holds the observed state of Kafka clusters, which the operator publishes in ConfigMaps, by the key of their Kafka.
	facts map[key]facts.Cluster
	// complete is true if the live cluster was read, and none of the required kinds was unavailable.
	complete bool
	// stored is true if the command validates the objects that are stored in the live cluster, instead of files.
	stored bool
	// unreadablePools are the node pools whose content is unknown, by namespace.
	unreadablePools map[string][]*manifest
	// templates are the KafkaRebalance templates, by namespace.
	templates map[string][]*manifest
	// kafka is nil unless topics are compared with a running cluster.
	kafka    *liveKafka
	policies policies
}

// newSet builds the set in which related objects are looked up. validated are the manifests to check. visible are the manifests
// that lookups may find, which exclude test assertions, for example. A lookup searches outward from the file of a validated
// manifest, so the files of all validated manifests are added to the directory tree, even if they are not visible.
func newSet(validated, visible []*manifest, live liveContent) *set {
	s := &set{
		byKey: map[key][]*manifest{}, places: newPlaces(visible, func(m *manifest) string { return m.file }), facts: live.facts, complete: live.complete,
		kafkas: map[string][]key{}, topics: map[string][]*manifest{}, poolsByCluster: map[string][]key{}, poolsByPods: map[string][]key{},
		unreadablePools: map[string][]*manifest{}, templates: map[string][]*manifest{},
	}
	for _, m := range validated {
		s.places.file(m.file)
	}
	for _, m := range visible {
		s.add(m)
	}
	for _, m := range live.manifests {
		if len(s.byKey[m.key]) == 0 {
			s.add(m)
		}
	}
	return s
}

func (s *set) add(m *manifest) {
	if m.object == nil && m.kind == apiv1.KindKafkaNodePool {
		s.unreadablePools[m.namespace] = append(s.unreadablePools[m.namespace], m)
	}
	if m.name == "" {
		return // nothing can refer to a manifest without a name, which is reported elsewhere
	}
	others := s.byKey[m.key]
	if n := len(others); n > 0 {
		m.faults = append(m.faults, definedTwice(others[n-1], m)...)
	}
	if n := len(others); n < 2 || others[n-2].file != m.file {
		s.byKey[m.key] = append(others, m)
	}
	s.indexObject(m)
}

func (s *set) indexObject(m *manifest) {
	switch o := m.object.(type) {
	case *apiv1.Kafka:
		index(s.kafkas, m.namespace, m.key)
	case *apiv1.KafkaTopic:
		s.indexTopic(m, o)
	case *apiv1.KafkaRebalance:
		if o.IsTemplate() {
			s.templates[m.namespace] = append(s.templates[m.namespace], m)
		}
	case *apiv1.KafkaNodePool:
		if cluster := o.Labels[apiv1.LabelCluster]; cluster != "" {
			index(s.poolsByCluster, scoped(m.namespace, cluster), m.key)
			index(s.poolsByPods, scoped(m.namespace, nodepool.PodPrefix(o)), m.key)
		}
	}
}

func (s *set) indexTopic(m *manifest, t *apiv1.KafkaTopic) {
	cluster := t.Labels[apiv1.LabelCluster]
	if cluster == "" {
		return
	}
	at := scoped(m.namespace, cluster, topic.MetricName(t.ClaimedName()))
	if others := s.topics[at]; len(others) < maxRelated && !slices.ContainsFunc(others, func(o *manifest) bool { return o.key == m.key }) {
		s.topics[at] = append(others, m)
	}
}

// inOtherEnvironment reports whether two manifests belong to different environments.
func (s *set) inOtherEnvironment(a, b *manifest) bool {
	return s.places[a.file].inOtherEnvironment(s.places[b.file])
}

func (s *set) nearness(a, b *manifest) int { return s.places[a.file].nearness(s.places[b.file]) }

// scoped joins the parts of an index key with slashes. Only the last part can contain a slash, so the keys are unambiguous.
func scoped(parts ...string) string { return strings.Join(parts, "/") }

// maxRelated limits the work if very many objects share an index key, such as a topic name. One of them is enough to report a
// conflict.
const maxRelated = 50

// index adds k to an index entry, unless it is already there. Several definitions of an object count as one object.
func index(to map[string][]key, at string, k key) {
	if len(to[at]) < maxRelated && !slices.Contains(to[at], k) {
		to[at] = append(to[at], k)
	}
}

// lookup finds the objects that the validation rules need to check one manifest, such as the Kafka of a KafkaTopic. The field
// from is the manifest that is being checked.
type lookup struct {
	set  *set
	from *manifest
	// external are the names of external clusters.
	external []string
	// ambiguous are the related objects that have several definitions, none of which is nearest to the manifest.
	ambiguous []key
}

// isAppliedWith reports whether m may be applied together with l.from.
func (l *lookup) isAppliedWith(m *manifest) bool { return !l.set.inOtherEnvironment(l.from, m) }

// find returns the definition of an object that is applied together with l.from. An object can have several definitions, as in
// overlays or in a folder of examples, and then the nearest one wins. find returns nil if there is no definition, or if several
// are equally near.
func (l *lookup) find(k key) *manifest {
	if k == l.from.key {
		return nil
	}
	var nearest *manifest
	from, best, tie := l.set.places[l.from.file], -1, false
	for _, m := range l.set.byKey[k] {
		there := l.set.places[m.file]
		if n := from.nearness(there); (n > best || n == best && !tie) && !from.inOtherEnvironment(there) {
			nearest, best, tie = m, n, n == best
		}
	}
	if !tie {
		return nearest
	}
	if !slices.Contains(l.ambiguous, k) {
		l.ambiguous = append(l.ambiguous, k)
	}
	return nil
}
