package main

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

const (
	// cluster is the name of the Kafka that the operator serves, with the topics of
	// its namespace.
	cluster   = "bench"
	namespace = "kafka"
	// bareCluster and bareNamespace are served by nobody but the bare loop.
	bareCluster   = "bare"
	bareNamespace = "bare"
	// roundLabel marks the resources of one round.
	roundLabel = "bench.example.com/round"

	partitions = 3
	replicas   = 1
	// writers is how many Kubernetes writes are under way at once: the operator's
	// own concurrency, and that of whoever applies topics.
	writers = 16
)

// side is either the operator or the bare loop in the comparison.
type side struct {
	cluster, namespace string
}

var (
	ours = side{cluster, namespace}
	bare = side{bareCluster, bareNamespace}
)

// seeded returns the topic with this number among the topics that exist for the whole run. It already has the finalizer, which
// saves one write during loading.
func seeded(n int) *apiv1.KafkaTopic {
	t := ours.topic("seed", n)
	t.Finalizers = []string{apiv1.FinalizerTopic}
	return t
}

// topic is the resource of that number in a round, as kubectl apply creates it.
func (s side) topic(round string, n int) *apiv1.KafkaTopic {
	name, count, factor := inKafka(s, round, n), int64(partitions), int64(replicas)
	t := &apiv1.KafkaTopic{
		TypeMeta: metav1.TypeMeta{APIVersion: apiv1.GroupVersion.String(), Kind: apiv1.KindKafkaTopic},
		ObjectMeta: metav1.ObjectMeta{
			Namespace: s.namespace, Name: fmt.Sprintf("%s-orders-%d", round, n),
			Labels: map[string]string{apiv1.LabelCluster: s.cluster, roundLabel: round, "team": fmt.Sprintf("team-%d", n%patterns)},
		},
		Spec: apiv1.KafkaTopicSpec{
			TopicName: &name, Partitions: &count, Replicas: &factor,
			Config: apiv1.Config{
				"retention.ms": number(retentionOf(n)), "segment.bytes": number(1073741824), "min.insync.replicas": number(1),
			},
		},
	}
	applied, err := json.Marshal(t)
	if err != nil {
		panic(err) // it has only strings and numbers
	}
	t.Annotations = map[string]string{corev1.LastAppliedConfigAnnotation: string(applied)}
	return t
}

const (
	// patterns is the number of distinct sets of labels and configs among the topics. Real topics follow a few patterns, but not
	// just one.
	patterns = 50
	// retention is that of the topic with the number 0.
	retention = 604800000
)

// retentionOf is that of a new topic.
func retentionOf(n int) int { return retention + 3600000*(n%patterns) }

func inKafka(s side, round string, n int) string {
	return fmt.Sprintf("%s.%s.orders.%d", s.cluster, round, n)
}

func number(n int) apiextensionsv1.JSON {
	return apiextensionsv1.JSON{Raw: strconv.AppendInt(nil, int64(n), 10)}
}

// retentionPatch changes one topic config.
func retentionPatch(ms int) []byte {
	return fmt.Appendf(nil, `{"spec":{"config":{"retention.ms":%d}}}`, ms)
}

// each calls f with each number from first to below end, as many at once as there
// are writers, until one fails.
func each(ctx context.Context, first, end int, f func(ctx context.Context, n int) error) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(writers)
	for n := first; n < end && ctx.Err() == nil; n++ {
		g.Go(func() error { return f(ctx, n) })
	}
	return g.Wait()
}

func isReady(t *apiv1.KafkaTopic) bool {
	return t.Status.ObservedGeneration == t.Generation && slices.ContainsFunc(t.Status.Conditions, func(c apiv1.Condition) bool {
		return c.Type == apiv1.ConditionReady && c.Status == "True"
	})
}
