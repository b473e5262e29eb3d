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

// Clusters implements validation.Source.
func (l *lookup) Clusters(_ context.Context, object metav1.Object) ([]string, error) {
	if len(l.set.byKey[key{apiv1.KindKafka, l.from.namespace, object.GetLabels()[apiv1.LabelCluster]}]) > 0 {
		return nil, nil
	}
	var names []string
	for _, k := range l.set.kafkas[l.from.namespace] {
		names = append(names, k.name)
	}
	return names, nil
}

// Topics implements validation.Source.
func (l *lookup) Topics(_ context.Context, t *apiv1.KafkaTopic) (rule.Related, error) {
	cluster, name := t.Labels[apiv1.LabelCluster], t.ClaimedName()
	keys := l.set.topicsByClaim[scoped(l.from.namespace, cluster, name)]
	if t.Status.TopicName == "" { // Kafka has accepted the names of existing topics
		keys = slices.Concat(keys, l.set.topicsByMetric[scoped(l.from.namespace, cluster, topic.MetricName(name))])
	}
	// Whether the cluster has an engine is not known here, so a change of replicas is allowed.
	external := slices.Contains(l.external, cluster)
	related := rule.Related{External: external, ReplicasEngine: external}
	for _, k := range keys {
		if m := l.find(k); m != nil {
			if other, ok := m.object.(*apiv1.KafkaTopic); ok {
				related.Topics = append(related.Topics, *other)
			}
		}
	}
	if l.set.stored {
		related.Topics = withoutDuplicates(t, related.Topics)
	}
	return related, nil
}

// HasTemplate implements validation.Source. Files alone do not prove that there is no
// template, unless they have other templates in the same namespace.
func (l *lookup) HasTemplate(_ context.Context, _, name string) (exists, known bool, err error) {
	at := key{apiv1.KindKafkaRebalance, l.from.namespace, name}
	if m := l.find(at); m != nil {
		r, ok := m.object.(*apiv1.KafkaRebalance)
		return ok && r.IsTemplate(), true, nil
	}
	return false, len(l.set.byKey[at]) == 0 && (l.set.complete || l.set.templates[l.from.namespace]), nil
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
		return l.cluster(at), nil
	}
	kafka := l.find(at)
	switch {
	case kafka == nil && len(l.set.byKey[at]) > 0:
		return rule.Related{}, nil
	case kafka == nil:
		n := (&lookup{set: l.set, from: l.from}).cluster(at)
		n.AllPools, n.SameSource = false, false
		return n, nil
	}
	// Of several alternatives, those pools belong to the Kafka that it would find itself.
	n := (&lookup{set: l.set, from: kafka}).cluster(at)
	n.SameSource = kafka.doc != nil
	return n, nil
}

// cluster returns what is known of a Kafka besides itself. A folder with a Kafka is
// assumed to have all of its pools, unless it is ambiguous which these are.
func (l *lookup) cluster(kafka key) rule.Related {
	var related rule.Related
	before := len(l.ambiguous)
	for _, k := range l.set.poolsByCluster[scoped(kafka.namespace, kafka.name)] {
		m := l.find(k)
		if m == nil {
			continue
		}
		if pool, ok := m.object.(*apiv1.KafkaNodePool); ok && pool.Labels[apiv1.LabelCluster] == kafka.name {
			related.Pools = append(related.Pools, *pool)
			related.SameSource = related.SameSource || m.doc != nil
		}
	}
	related.PoolsUnclear = len(l.ambiguous) > before || l.set.unreadablePools[kafka.namespace]
	related.AllPools = len(related.Pools) > 0 && !related.PoolsUnclear
	if observed, ok := l.set.facts[kafka]; ok {
		related.Observed = &observed
	}
	return related
}

// set is everything that is known: the manifests of the files, and the objects
// of the live cluster that no file replaces.
type set struct {
	byKey  map[key][]*manifest
	inFile map[inFile][]*manifest
	// kafkas are indexed by namespace.
	kafkas map[string][]key
	// Indexes by namespace, cluster and what is looked for.
	topicsByClaim, topicsByMetric, poolsByCluster, poolsByPods map[string][]key
	// facts are what the operator published, by the key of the Kafka.
	facts map[key]facts.Cluster
	// complete reports that no object of the live cluster is missing.
	complete bool
	// stored reports that the validated objects are those of the live cluster.
	stored bool
	// unreadablePools are the namespaces with node pools that have faults, of which nothing is known.
	unreadablePools map[string]bool
	// templates are the namespaces in which a template for rebalances is known.
	templates map[string]bool
}

// inFile is a key within one file.
type inFile struct {
	key
	file string
}

func newSet(files []*manifest, live liveContent) *set {
	s := &set{
		byKey: map[key][]*manifest{}, inFile: map[inFile][]*manifest{}, facts: live.facts, complete: live.complete, templates: map[string]bool{},
		kafkas: map[string][]key{}, topicsByClaim: map[string][]key{}, topicsByMetric: map[string][]key{}, poolsByCluster: map[string][]key{}, poolsByPods: map[string][]key{},
	}
	s.unreadablePools = map[string]bool{}
	for _, m := range files {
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
		s.unreadablePools[m.namespace] = true
	}
	if m.name == "" {
		return // its faults say so
	}
	s.byKey[m.key] = append(s.byKey[m.key], m)
	here := inFile{m.key, m.file}
	s.inFile[here] = append(s.inFile[here], m)
	switch o := m.object.(type) {
	case *apiv1.Kafka:
		index(s.kafkas, m.namespace, m.key)
	case *apiv1.KafkaTopic:
		cluster := o.Labels[apiv1.LabelCluster]
		if cluster == "" || !o.Managed() {
			return
		}
		claim := o.ClaimedName()
		index(s.topicsByClaim, scoped(m.namespace, cluster, claim), m.key)
		index(s.topicsByMetric, scoped(m.namespace, cluster, topic.MetricName(claim)), m.key)
	case *apiv1.KafkaRebalance:
		s.templates[m.namespace] = s.templates[m.namespace] || o.IsTemplate()
	case *apiv1.KafkaNodePool:
		if cluster := o.Labels[apiv1.LabelCluster]; cluster != "" {
			index(s.poolsByCluster, scoped(m.namespace, cluster), m.key)
			index(s.poolsByPods, scoped(m.namespace, nodepool.PodPrefix(o)), m.key)
		}
	}
}

// scoped joins what makes an index's key. None of the parts but the last can
// have a slash.
func scoped(parts ...string) string { return strings.Join(parts, "/") }

// maxRelated bounds the work where very many claim one thing; to refuse it
// takes one of them.
const maxRelated = 50

// index adds a key once: alternatives are one object.
func index(to map[string][]key, at string, k key) {
	if len(to[at]) < maxRelated && !slices.Contains(to[at], k) {
		to[at] = append(to[at], k)
	}
}

// lookup is what is found out about one manifest's related objects.
type lookup struct {
	set  *set
	from *manifest
	// external are the names of external clusters.
	external []string
	// ambiguous are the related objects of which no one knows which alternative it is.
	ambiguous []key
}

// find returns the one manifest of a key that goes together with the one that
// the look-up is for; nil where there is none, or where that is not settled.
// Several of one key are alternatives, as in overlays or in a folder of
// examples: the one of the same file counts. What stands in one file with an
// alternative of the manifest that is looked from goes with that one.
func (l *lookup) find(k key) *manifest {
	if k == l.from.key {
		return nil
	}
	all, near := l.set.byKey[k], l.set.inFile[inFile{k, l.from.file}]
	if len(near) == 1 {
		return near[0]
	}
	free := slices.IndexFunc(all, func(m *manifest) bool {
		return m.file == l.from.file || len(l.set.inFile[inFile{l.from.key, m.file}]) == 0
	})
	switch {
	case free < 0:
		return nil
	case len(all) == 1:
		return all[0]
	case !slices.Contains(l.ambiguous, k):
		l.ambiguous = append(l.ambiguous, k)
	}
	return nil
}
