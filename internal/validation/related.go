package validation

import (
	"context"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/validation/annotations"
	"github.com/sluice-kafka/sluice/internal/validation/kafka"
	"github.com/sluice-kafka/sluice/internal/validation/rule"
	"github.com/sluice-kafka/sluice/internal/validation/topic"
	"github.com/sluice-kafka/sluice/internal/validation/untyped"
)

// Source finds the objects that the rules need in addition to the validated object. The webhooks read them from the manager's
// cache, and `sluice validate` reads them from files. An error means that an object could not be read, not that it does not
// exist.
type Source interface {
	// Kafka returns the Kafka with that name; nil if it does not exist or is unknown.
	Kafka(ctx context.Context, namespace, name string) (*apiv1.Kafka, error)
	// Connect returns the KafkaConnect with that name; nil if it does not exist or is unknown.
	Connect(ctx context.Context, namespace, name string) (*apiv1.KafkaConnect, error)
	// Cluster returns a rule.Related in which Pools, AllPools, SameSource, Observed and Live are set for the Kafka with that
	// name. kafka is that Kafka resource, or nil if it is unknown.
	Cluster(ctx context.Context, namespace, name string, kafka *apiv1.Kafka) (rule.Related, error)
	// Pools returns the node pools of a Kafka, and whether that list is complete. It is cheaper than Cluster.
	Pools(ctx context.Context, kafka *apiv1.Kafka) (pools []apiv1.KafkaNodePool, all bool, err error)
	// Clusters returns the names that the object's label strimzi.io/cluster could have, to suggest one for a typo. It returns
	// nil if the label already names an existing Kafka.
	Clusters(ctx context.Context, object metav1.Object) ([]string, error)
	// Topics returns a rule.Related in which Topics, External, ReplicasEngine, Alterable, OldKafka, Live, Policies and
	// BudgetUsed are set for a topic.
	Topics(ctx context.Context, topic *apiv1.KafkaTopic) (rule.Related, error)
	// AllTopics returns the topics of a Kafka.
	AllTopics(ctx context.Context, kafka *apiv1.Kafka) ([]apiv1.KafkaTopic, error)
	// PoolsWithPodNames returns the node pools whose pod names have the same prefix as those of the given pool.
	PoolsWithPodNames(ctx context.Context, pool *apiv1.KafkaNodePool) ([]apiv1.KafkaNodePool, error)
	// Template returns a KafkaRebalance if it exists and is a template. If known is true, nil means that no such template exists.
	Template(ctx context.Context, namespace, name string) (template *apiv1.KafkaRebalance, known bool, err error)
}

// FindRelated returns the related objects that the rules need to validate an object; old is
// its version before an update, nil on creation.
func FindRelated(ctx context.Context, s Source, object, old metav1.Object) (rule.Related, error) {
	cluster := object.GetLabels()[apiv1.LabelCluster]
	switch o := object.(type) {
	case *apiv1.Kafka:
		was, _ := old.(*apiv1.Kafka)
		return ofKafka(ctx, s, o, was)
	case *apiv1.KafkaTopic:
		was, _ := old.(*apiv1.KafkaTopic)
		return ofTopicUpdate(ctx, s, o, was)
	}
	if cluster == "" {
		return rule.Related{}, nil
	}
	switch o := object.(type) {
	case *apiv1.KafkaNodePool:
		return ofPool(ctx, s, o, cluster)
	case *apiv1.KafkaRebalance:
		return withKafka(ctx, s, o, cluster)
	case *untyped.Object:
		return ofUntyped(ctx, s, o, cluster), nil
	}
	return rule.Related{}, nil
}

// ofUntyped finds the related objects of a KafkaUser or KafkaConnector, and ignores read errors. The rules that need these
// objects only warn, and a failure of Sluice must not block these kinds.
func ofUntyped(ctx context.Context, s Source, o *untyped.Object, cluster string) rule.Related {
	var n rule.Related
	switch o.Kind {
	case apiv1.KindKafkaUser:
		var err error
		if n.Kafka, err = s.Kafka(ctx, o.Namespace, cluster); err == nil && n.Kafka == nil {
			n.Clusters, _ = s.Clusters(ctx, o)
		}
	case apiv1.KindKafkaConnector:
		n.Connect, _ = s.Connect(ctx, o.Namespace, cluster)
	}
	return n
}

// ofCluster finds the pools of a cluster and its facts, which are the observed state of Kafka that Sluice publishes in a
// ConfigMap. Facts without an expiry come from the cluster controller, and become Related.Observed if Sluice runs the Kafka.
// Facts with an expiry come from Sluice's monitor of a Strimzi cluster. They become Related.Monitored if they have not expired
// and Sluice still moves that cluster's replicas. All other facts are outdated and are dropped. If kafka is nil, only the
// expiry is checked.
func ofCluster(ctx context.Context, s Source, namespace, name string, kafka *apiv1.Kafka) (rule.Related, error) {
	n, err := s.Cluster(ctx, namespace, name, kafka)
	published := n.Observed
	n.Observed = nil
	switch {
	case published == nil:
	case published.ExpiresAt == nil:
		if kafka == nil || kafka.HandedOver() {
			n.Observed = published
		}
	case time.Now().Before(*published.ExpiresAt) && (kafka == nil || moves.PolicyOf(kafka).Owner() == moves.SluiceBesideStrimzi):
		n.Monitored = published
	}
	return n, err
}

func ofKafka(ctx context.Context, s Source, k, old *apiv1.Kafka) (rule.Related, error) {
	n, err := ofCluster(ctx, s, k.Namespace, k.Name, k)
	if err == nil && kafka.NeedsTopics(k, old, n.Live) {
		n.AllTopics, err = s.AllTopics(ctx, k)
	}
	if err != nil || k.Spec.CruiseControl == nil {
		return n, err
	}
	n.Templates = map[string]bool{}
	var names []string
	for _, a := range k.Spec.CruiseControl.AutoRebalance {
		// At most three templates are looked up: there are three modes, and a repeated mode is refused regardless of its template.
		if a.Template == nil || a.Template.Name == "" || slices.Contains(names, a.Template.Name) || len(names) == 3 {
			continue
		}
		names = append(names, a.Template.Name)
		template, known, err := s.Template(ctx, k.Namespace, a.Template.Name)
		if err != nil {
			return n, err
		}
		if known {
			n.Templates[a.Template.Name] = template != nil
		}
	}
	return n, nil
}

// withKafka returns the related objects of an object's cluster, including the Kafka itself.
func withKafka(ctx context.Context, s Source, object metav1.Object, cluster string) (rule.Related, error) {
	kafka, err := s.Kafka(ctx, object.GetNamespace(), cluster)
	if err != nil {
		return rule.Related{}, err
	}
	n, err := ofCluster(ctx, s, object.GetNamespace(), cluster, kafka)
	if err == nil && kafka == nil {
		n.Clusters, err = s.Clusters(ctx, object)
	}
	n.Kafka = kafka
	return n, err
}

func ofPool(ctx context.Context, s Source, p *apiv1.KafkaNodePool, cluster string) (rule.Related, error) {
	n, err := withKafka(ctx, s, p, cluster)
	if err != nil {
		return n, err
	}
	if n.Kafka != nil {
		if name := autorebalance.TemplateOf(n.Kafka, apiv1.ModeRemoveBrokers); name != "" {
			if n.DrainTemplate, _, err = s.Template(ctx, p.Namespace, name); err != nil {
				return n, err
			}
		}
	}
	n.SamePodNames, err = s.PoolsWithPodNames(ctx, p)
	return n, err
}

func ofTopicUpdate(ctx context.Context, s Source, t, old *apiv1.KafkaTopic) (rule.Related, error) {
	n, err := ofTopic(ctx, s, t, old)
	if err != nil || old == nil || old.Labels[apiv1.LabelCluster] == t.Labels[apiv1.LabelCluster] {
		return n, err
	}
	former, err := ofTopic(ctx, s, old, old)
	n.Former = &former
	return n, err
}

func ofTopic(ctx context.Context, s Source, t, old *apiv1.KafkaTopic) (rule.Related, error) {
	cluster := t.Labels[apiv1.LabelCluster]
	n, err := s.Topics(ctx, t)
	if err != nil || cluster == "" || n.External { // a Kafka resource with an external cluster's name is unrelated
		return n, err
	}
	if topic.NeedsKafka(t, old) || annotations.NeedsKafka(t) || topic.HasDuplicate(t, n.Topics) || n.Live != nil || len(n.Policies) > 0 {
		n.Kafka, err = s.Kafka(ctx, t.Namespace, cluster)
	}
	switch {
	case err != nil:
	case n.Kafka == nil:
		n.Clusters, err = s.Clusters(ctx, t)
	case topic.NeedsPools(t, old):
		n.Pools, n.AllPools, err = s.Pools(ctx, n.Kafka)
	}
	return n, err
}
