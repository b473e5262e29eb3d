package webhooks

import (
	"context"
	"hash/crc32"
	"slices"
	"strconv"

	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/validation/topic"
)

// topicBuckets is the number of hash buckets in the cache's index of KafkaTopics by topic name. The index uses buckets instead
// of the names themselves, because the cache allocates a map for each distinct index value, and a map for each topic would take
// nearly as much memory as the topics themselves. With 100,000 topics, a lookup reads about 25 of them.
const topicBuckets = 4096

// metricName returns a key that is equal for the topics of one cluster whose names are equal or collide in Kafka's metrics. The
// slash is a safe separator, because a cluster's name cannot contain one.
func metricName(t *apiv1.KafkaTopic) string {
	return t.Labels[apiv1.LabelCluster] + "/" + topic.MetricName(t.ClaimedName())
}

func bucketOf(metricName string) string {
	return strconv.Itoa(int(crc32.ChecksumIEEE([]byte(metricName)) % topicBuckets))
}

func topicMetricKeys(obj client.Object) []string {
	t, ok := obj.(*apiv1.KafkaTopic)
	if !ok || t.Labels[apiv1.LabelCluster] == "" {
		return nil
	}
	return []string{bucketOf(metricName(t))}
}

// indexTopics adds the index of KafkaTopics by bucket to the cache. It uses the key format of controller-runtime's IndexField,
// so that List can use the index. IndexField itself would add a second entry for each topic, for lists across all namespaces,
// which admission does not need. Fewer entries save CPU time, because each garbage collection follows all of them to random
// places in memory.
func indexTopics(ctx context.Context, informers cache.Informers) error {
	informer, err := informers.GetInformer(ctx, &apiv1.KafkaTopic{})
	if err != nil {
		return err
	}
	return informer.AddIndexers(toolscache.Indexers{"field:" + indexTopicMetric: func(stored any) ([]string, error) {
		t, ok := stored.(*apiv1.KafkaTopic)
		if !ok {
			return nil, nil
		}
		keys := topicMetricKeys(t)
		for i := range keys {
			keys[i] = t.Namespace + "/" + keys[i]
		}
		return keys, nil
	}})
}

// topicsWithMetricName returns the topics in a namespace with the same metricName as t.
func topicsWithMetricName(ctx context.Context, reader client.Reader, namespace string, t *apiv1.KafkaTopic) ([]apiv1.KafkaTopic, error) {
	name := metricName(t)
	var list apiv1.KafkaTopicList
	if err := reader.List(ctx, &list, client.InNamespace(namespace), client.MatchingFields{indexTopicMetric: bucketOf(name)}, shared); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(list.Items, func(other apiv1.KafkaTopic) bool { return metricName(&other) != name }), nil
}
