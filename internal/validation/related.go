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

// Many admission rules compare the validated object with other objects, such as a node pool with its Kafka. This file looks up
// those related objects for each kind, and collects them in a rule.Related.

// Source finds the objects that the rules need in addition to the validated object. The webhooks read them from the manager's
// cache, and `sluice validate` reads them from files. An error means that an object could not be read, not that it does not
// exist.
type Source interface {
	// Kafka returns the Kafka with that name; nil if it does not exist or is unknown.
	Kafka(ctx context.Context, namespace, name string) (*apiv1.Kafka, error)
	// Connect returns the KafkaConnect with that name; nil if it does not exist or is unknown.
	Connect(ctx context.Context, namespace, name string) (*apiv1.KafkaConnect, error)
	// Cluster returns the node pools and the known state of the Kafka with that name. kafka is that Kafka resource, or nil if
	// it is unknown. Cluster sets these fields of the result:
	//   - Pools, HasAllPools and FromSameManifests: the node pools, whether they are complete, and whether they are in the Kafka's
	//     manifests.
	//   - SluiceClusterFacts: the state of Kafka that Sluice has published in a ConfigMap.
	//   - LiveTopics: the topics as a running Kafka reports them to `sluice validate --bootstrap-server`.
	Cluster(ctx context.Context, namespace, name string, kafka *apiv1.Kafka) (rule.Related, error)
	// Pools returns the node pools of a Kafka, and whether that list is complete. It is cheaper than Cluster.
	Pools(ctx context.Context, kafka *apiv1.Kafka) (pools []apiv1.KafkaNodePool, all bool, err error)
	// Clusters returns the valid values for the object's label strimzi.io/cluster, so that a rule can suggest one for a typo.
	// It returns nil if the label already names an existing Kafka.
	Clusters(ctx context.Context, object metav1.Object) ([]string, error)
	// Topics returns what the rules need to validate one KafkaTopic. It sets these fields of the result:
	//   - Topics: the KafkaTopics whose topic names equal or collide with this topic's name.
	//   - External, ReplicasEngine and Alterable: whether Kafka runs outside of Kubernetes, and what Sluice may change there.
	//   - OldKafka: the previous version of the Kafka resource, if it is changed together with the topic.
	//   - LiveTopics: the topics as a running Kafka reports them.
	//   - Policies and BudgetUsed: the organization's topic policies, and how much of their partition limits is in use.
	Topics(ctx context.Context, topic *apiv1.KafkaTopic) (rule.Related, error)
	// AllTopics returns the topics of a Kafka.
	AllTopics(ctx context.Context, kafka *apiv1.Kafka) ([]apiv1.KafkaTopic, error)
	// PoolsWithPodNames returns the node pools whose pod names have the same prefix as the pod names of the given pool.
	PoolsWithPodNames(ctx context.Context, pool *apiv1.KafkaNodePool) ([]apiv1.KafkaNodePool, error)
	// Template returns the KafkaRebalance with that name if it exists and is marked as a template. known is false if the Source
	// cannot tell whether the template exists.
	Template(ctx context.Context, namespace, name string) (template *apiv1.KafkaRebalance, known bool, err error)
}

// FindRelated returns the related objects that the rules need to validate an object; old is
// its version before an update, nil on creation.
func FindRelated(ctx context.Context, s Source, object, old metav1.Object) (rule.Related, error) {
	cluster := object.GetLabels()[apiv1.LabelCluster]
	switch o := object.(type) {
	case *apiv1.Kafka:
		typedOld, _ := old.(*apiv1.Kafka)
		return relatedToKafka(ctx, s, o, typedOld)
	case *apiv1.KafkaTopic:
		typedOld, _ := old.(*apiv1.KafkaTopic)
		return relatedToTopic(ctx, s, o, typedOld)
	}
	if cluster == "" {
		return rule.Related{}, nil
	}
	switch o := object.(type) {
	case *apiv1.KafkaNodePool:
		return relatedToPool(ctx, s, o, cluster)
	case *apiv1.KafkaRebalance:
		return findKafkaWithPoolsAndFacts(ctx, s, o, cluster)
	case *untyped.Object:
		return relatedToUserOrConnector(ctx, s, o, cluster), nil
	}
	return rule.Related{}, nil
}

// relatedToUserOrConnector finds the related objects of a KafkaUser or KafkaConnector, and ignores read errors. The rules that
// need these objects only warn, and a failure of Sluice must not block these kinds.
func relatedToUserOrConnector(ctx context.Context, s Source, o *untyped.Object, cluster string) rule.Related {
	var related rule.Related
	switch o.Kind {
	case apiv1.KindKafkaUser:
		var err error
		if related.Kafka, err = s.Kafka(ctx, o.Namespace, cluster); err == nil && related.Kafka == nil {
			related.Clusters, _ = s.Clusters(ctx, o)
		}
	case apiv1.KindKafkaConnector:
		related.Connect, _ = s.Connect(ctx, o.Namespace, cluster)
	}
	return related
}

// findPoolsAndFacts finds the node pools of a cluster and its facts, which are the observed state of Kafka that Sluice
// publishes in a ConfigMap. The facts have two possible authors, and are dropped as outdated if their author is not responsible
// for the cluster anymore:
//   - The cluster controller writes facts without an expiry. They become Related.SluiceClusterFacts if Sluice runs the Kafka.
//   - Sluice's monitor of a Strimzi cluster writes facts with an expiry. They become Related.StrimziClusterFacts if Sluice still
//     moves the replicas of that cluster. Expired facts are marked as unobserved, and keep causing refusals.
//
// If kafka is nil, there is no annotation whose removal would end those refusals, so expired facts are dropped.
func findPoolsAndFacts(ctx context.Context, s Source, namespace, name string, kafka *apiv1.Kafka) (rule.Related, error) {
	related, err := s.Cluster(ctx, namespace, name, kafka)
	published := related.SluiceClusterFacts
	related.SluiceClusterFacts = nil
	switch {
	case published == nil:
	case published.ExpiresAt == nil:
		if kafka == nil || kafka.HandedOver() { // HandedOver means that Sluice runs the cluster instead of Strimzi
			related.SluiceClusterFacts = published
		}
	case kafka == nil && time.Now().Before(*published.ExpiresAt), kafka != nil && moves.PolicyOf(kafka).RebalanceOwner() == moves.SluiceBesideStrimzi:
		// SluiceBesideStrimzi means that Strimzi runs the cluster, and Sluice moves its replicas.
		related.StrimziClusterFacts = published.At(time.Now())
	}
	return related, err
}

// relatedToKafka finds the node pools and facts of a Kafka, its auto-rebalance templates and, if a rule needs them, its topics.
func relatedToKafka(ctx context.Context, s Source, k, old *apiv1.Kafka) (rule.Related, error) {
	related, err := findPoolsAndFacts(ctx, s, k.Namespace, k.Name, k)
	if err == nil && kafka.NeedsTopics(k, old, related.LiveTopics) {
		related.AllTopics, err = s.AllTopics(ctx, k)
	}
	if err != nil || k.Spec.CruiseControl == nil {
		return related, err
	}
	related.Templates = map[string]bool{}
	var names []string
	for _, a := range k.Spec.CruiseControl.AutoRebalance {
		// At most three templates are looked up: there are three modes, and a repeated mode is refused regardless of its template.
		if a.Template == nil || a.Template.Name == "" || slices.Contains(names, a.Template.Name) || len(names) == 3 {
			continue
		}
		names = append(names, a.Template.Name)
		template, known, err := s.Template(ctx, k.Namespace, a.Template.Name)
		if err != nil {
			return related, err
		}
		if known {
			related.Templates[a.Template.Name] = template != nil
		}
	}
	return related, nil
}

// findKafkaWithPoolsAndFacts finds the Kafka named cluster that an object belongs to, and that Kafka's node pools and facts.
func findKafkaWithPoolsAndFacts(ctx context.Context, s Source, object metav1.Object, cluster string) (rule.Related, error) {
	kafka, err := s.Kafka(ctx, object.GetNamespace(), cluster)
	if err != nil {
		return rule.Related{}, err
	}
	related, err := findPoolsAndFacts(ctx, s, object.GetNamespace(), cluster, kafka)
	if err == nil && kafka == nil {
		related.Clusters, err = s.Clusters(ctx, object)
	}
	related.Kafka = kafka
	return related, err
}

// relatedToPool finds the cluster of a node pool, the KafkaRebalance template for draining its brokers, and the pools whose pod
// names could collide with its own.
func relatedToPool(ctx context.Context, s Source, p *apiv1.KafkaNodePool, cluster string) (rule.Related, error) {
	related, err := findKafkaWithPoolsAndFacts(ctx, s, p, cluster)
	if err != nil {
		return related, err
	}
	if related.Kafka != nil {
		if name := autorebalance.TemplateOf(related.Kafka, apiv1.ModeRemoveBrokers); name != "" {
			if related.DrainTemplate, _, err = s.Template(ctx, p.Namespace, name); err != nil {
				return related, err
			}
		}
	}
	related.PoolsWithSamePodPrefix, err = s.PoolsWithPodNames(ctx, p)
	return related, err
}

// relatedToTopic finds the related objects of a KafkaTopic. If an update changes the label strimzi.io/cluster, it also finds
// the related objects in the previous cluster, and stores them in Related.InPreviousCluster.
func relatedToTopic(ctx context.Context, s Source, t, old *apiv1.KafkaTopic) (rule.Related, error) {
	related, err := relatedInTopicCluster(ctx, s, t, old)
	if err != nil || old == nil || old.Labels[apiv1.LabelCluster] == t.Labels[apiv1.LabelCluster] {
		return related, err
	}
	former, err := relatedInTopicCluster(ctx, s, old, old)
	related.InPreviousCluster = &former
	return related, err
}

// relatedInTopicCluster finds the related objects in the cluster that the topic's label names. It reads the Kafka and the node
// pools only if a rule needs them.
func relatedInTopicCluster(ctx context.Context, s Source, t, old *apiv1.KafkaTopic) (rule.Related, error) {
	cluster := t.Labels[apiv1.LabelCluster]
	related, err := s.Topics(ctx, t)
	if err != nil || cluster == "" || related.External { // an external cluster has no Kafka resource, even if one has its name
		return related, err
	}
	if topic.NeedsKafka(t, old) || annotations.NeedsKafka(t) || topic.HasDuplicate(t, related.Topics) || related.LiveTopics != nil ||
		len(related.Policies) > 0 {
		related.Kafka, err = s.Kafka(ctx, t.Namespace, cluster)
	}
	switch {
	case err != nil:
	case related.Kafka == nil:
		related.Clusters, err = s.Clusters(ctx, t)
	case topic.NeedsPools(t, old):
		related.Pools, related.HasAllPools, err = s.Pools(ctx, related.Kafka)
	}
	return related, err
}
