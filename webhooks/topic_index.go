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

// This file indexes the cached KafkaTopics by topic name, so that admission can quickly find the KafkaTopics that collide with
// a new one. Two names collide if they are equal, or if Kafka's metrics cannot tell them apart, as with "a.b" and "a_b".

// topicBucketCount is the number of hash buckets in the index. The index values are buckets instead of topic names, because the
// cache allocates a map for each distinct index value. A map for each topic would take nearly as much memory as the topics
// themselves. With 100,000 topics, a lookup reads about 25 of them.
const topicBucketCount = 4096

// collisionKey returns a key that is equal for the KafkaTopics of one cluster whose topic names collide. The topic name is
// ClaimedName: the topic that the resource already manages, or else the topic that it asks for. The slash is a safe
// separator, because a cluster's name cannot contain a slash.
func collisionKey(t *apiv1.KafkaTopic) string {
	return t.Labels[apiv1.LabelCluster] + "/" + topic.MetricName(t.ClaimedName())
}

func bucketOf(key string) string {
	return strconv.Itoa(int(crc32.ChecksumIEEE([]byte(key)) % topicBucketCount))
}

func topicBucketKeys(obj client.Object) []string {
	t, ok := obj.(*apiv1.KafkaTopic)
	if !ok || t.Labels[apiv1.LabelCluster] == "" {
		return nil
	}
	return []string{bucketOf(collisionKey(t))}
}

// indexTopics adds the index to the cache. It uses the key format of controller-runtime's IndexField, so that List can use the
// index, but does not call IndexField. IndexField would add a second entry for each topic, for lists across all namespaces,
// which admission does not need. Fewer entries save CPU time, because the garbage collector has to follow the pointers of every
// entry.
func indexTopics(ctx context.Context, informers cache.Informers) error {
	informer, err := informers.GetInformer(ctx, &apiv1.KafkaTopic{})
	if err != nil {
		return err
	}
	return informer.AddIndexers(toolscache.Indexers{"field:" + indexTopicNameBucket: func(stored any) ([]string, error) {
		t, ok := stored.(*apiv1.KafkaTopic)
		if !ok {
			return nil, nil
		}
		keys := topicBucketKeys(t)
		for i := range keys {
			keys[i] = t.Namespace + "/" + keys[i]
		}
		return keys, nil
	}})
}

// collidingTopics returns the KafkaTopics in a namespace that have the same collisionKey as t. They may include t itself.
func collidingTopics(ctx context.Context, reader client.Reader, namespace string, t *apiv1.KafkaTopic) ([]apiv1.KafkaTopic, error) {
	key := collisionKey(t)
	var list apiv1.KafkaTopicList
	if err := reader.List(ctx, &list, client.InNamespace(namespace),
		client.MatchingFields{indexTopicNameBucket: bucketOf(key)}, withoutCopying); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(list.Items, func(other apiv1.KafkaTopic) bool { return collisionKey(&other) != key }), nil
}
