package topic

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/labels"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/index"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// deletedKafkas handles KafkaTopics whose Kafka resource does not exist, and which therefore belong to no cluster's reconcile
// loop. If such a KafkaTopic is being deleted, Sluice's finalizer is removed. If it has no status, it gets a status that
// reports the missing Kafka. Before either write, the API server is asked whether the Kafka is really gone, because a Kafka
// also has no loop if another operator manages its topics.
type deletedKafkas struct {
	c     *Controller
	queue *batch.Queue[key]

	mu sync.Mutex
	// topics has the latest version of each queued KafkaTopic.
	topics map[key]*apiv1.KafkaTopic
}

func newDeletedKafkas(c *Controller) *deletedKafkas {
	return &deletedKafkas{
		c:      c,
		queue:  batch.NewQueue(c.opts.Clock, func(key) string { return "" }),
		topics: map[key]*apiv1.KafkaTopic{},
	}
}

// observed queues a new version of a KafkaTopic if Sluice's finalizer holds up its deletion, or if it has no status yet.
// unassigned is true if the KafkaTopic belongs to no loop; other KafkaTopics are not queued. Nothing is queued either if the
// controller manages only external clusters and does not watch Kafka resources.
func (d *deletedKafkas) observed(t *apiv1.KafkaTopic, unassigned bool) {
	k := client.ObjectKeyFromObject(t)
	held := t.DeletionTimestamp != nil && controllerutil.ContainsFinalizer(t, apiv1.FinalizerTopic) && topicplan.OwnsFinalizer(t)
	unanswered := t.DeletionTimestamp == nil && len(t.Status.Conditions) == 0
	if !unassigned || !d.c.opts.Kafkas || !held && !unanswered || t.Labels[apiv1.LabelCluster] == "" || !d.c.opts.Selector.Matches(labels.Set(t.Labels)) {
		d.forget(k)
		return
	}
	d.mu.Lock()
	d.topics[k] = t
	d.mu.Unlock()
	if held {
		d.queue.Add(batch.Change, k)
	} else {
		d.queue.AddAfter(k, batch.Change, missingKafkaDelay)
	}
}

// missingKafkaDelay is how long to wait before reporting a missing Kafka. During this time the Kafka may still be created, as
// when it is applied after its topics, or a standalone topic operator may write a status.
const missingKafkaDelay = 10 * time.Second

func (d *deletedKafkas) forget(k key) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.topics, k)
}

func (d *deletedKafkas) run(ctx context.Context) {
	window := batch.Window{MaxSize: d.c.opts.MaxBatchSize, Linger: d.c.opts.MaxBatchLinger}
	for {
		b, err := d.queue.Next(ctx, window)
		if err != nil {
			return // stopped
		}
		d.release(ctx, b.Keys)
		d.queue.Done(b)
	}
}

// release handles a batch of KafkaTopics. It asks the API server only once whether each Kafka exists.
func (d *deletedKafkas) release(ctx context.Context, keys []key) {
	orphans := d.c.reconcile.NewOrphans()
	byKafka := d.byKafka(keys)
	for _, kafka := range slices.SortedFunc(maps.Keys(byKafka), index.CompareKeys) {
		gone, err := orphans.KafkaGone(ctx, kafka)
		if err != nil && ctx.Err() == nil {
			ctrl.LoggerFrom(ctx).Error(err, "Failed to read whether the Kafka of topics that are being deleted exists: trying again")
		}
		for _, t := range byKafka[kafka] {
			var done bool
			if t.DeletionTimestamp != nil {
				done = gone != "" && orphans.Release(ctx, t, kafka, gone)
			} else {
				done = err == nil && (gone == "" || orphans.ReportMissingKafka(ctx, t, gone))
			}
			if done {
				d.released(t)
			} else {
				d.queue.Retry(client.ObjectKeyFromObject(t), batch.Change, 0)
			}
		}
	}
}

func (d *deletedKafkas) byKafka(keys []key) map[key][]*apiv1.KafkaTopic {
	d.mu.Lock()
	defer d.mu.Unlock()
	byKafka := map[key][]*apiv1.KafkaTopic{}
	for _, k := range keys {
		t, known := d.topics[k]
		if !known {
			d.queue.Forget(k)
			continue
		}
		kafka := key{Namespace: t.Namespace, Name: t.Labels[apiv1.LabelCluster]}
		byKafka[kafka] = append(byKafka[kafka], t)
	}
	return byKafka
}

// released removes a KafkaTopic that has been handled, and resets its backoff. If a newer version has been queued in the
// meantime, that version is kept, unless t was being deleted. A new resource with the same name is always kept.
func (d *deletedKafkas) released(t *apiv1.KafkaTopic) {
	k := client.ObjectKeyFromObject(t)
	d.mu.Lock()
	if now, known := d.topics[k]; known && now.UID == t.UID && (now == t || t.DeletionTimestamp != nil) {
		delete(d.topics, k) // nothing newer has to be handled
	}
	d.mu.Unlock()
	d.queue.Forget(k)
}
