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

// deletedKafkas releases resources that are being deleted, still have our finalizer, and belong to
// no served cluster because their Kafka was deleted. It asks the API server first: if the Kafka
// exists, somebody else may manage its topics. It also gives a status to a resource that has none because its Kafka is missing.
type deletedKafkas struct {
	c     *Controller
	queue *batch.Queue[key]

	mu     sync.Mutex
	topics map[key]*apiv1.KafkaTopic
}

func newDeletedKafkas(c *Controller) *deletedKafkas {
	return &deletedKafkas{
		c:      c,
		queue:  batch.NewQueue(c.opts.Clock, func(key) string { return "" }),
		topics: map[key]*apiv1.KafkaTopic{},
	}
}

// observed takes a new state of a resource; unassigned reports that it belongs to no loop. Where
// Kafka resources are not served, no resource had its cluster from one.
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

// missingKafkaDelay is the time for a Kafka that is applied after its topics, and for a standalone operator to write a status.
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

// release asks once for each Kafka.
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

func (d *deletedKafkas) released(t *apiv1.KafkaTopic) {
	k := client.ObjectKeyFromObject(t)
	d.mu.Lock()
	if now, known := d.topics[k]; known && now.UID == t.UID && (now == t || t.DeletionTimestamp != nil) {
		delete(d.topics, k) // not a later state that waits for its turn, or the next resource of its name
	}
	d.mu.Unlock()
	d.queue.Forget(k)
}
