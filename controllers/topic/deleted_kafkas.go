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

// missingKafkaHandler handles KafkaTopics whose Kafka resource does not exist, and which therefore belong to no cluster's
// reconcile loop:
//   - A KafkaTopic that is being deleted loses Sluice's finalizer, so that its deletion does not hang.
//   - A KafkaTopic without a status gets a status that reports the missing Kafka.
//
// Before either write, the handler asks the API server whether the Kafka is really gone. A missing loop does not prove that: the
// Kafka may exist, and have its topics managed by another operator.
type missingKafkaHandler struct {
	controller *Controller
	queue      *batch.Queue[key]

	mu sync.Mutex
	// topics has the latest version of each queued KafkaTopic.
	topics map[key]*apiv1.KafkaTopic
}

func newMissingKafkaHandler(c *Controller) *missingKafkaHandler {
	// The queue keeps keys with the same lock name from being handled at the same time. This handler needs no such locks.
	noLock := func(key) string { return "" }
	return &missingKafkaHandler{
		controller: c,
		queue:      batch.NewQueue(c.opts.Clock, noLock),
		topics:     map[key]*apiv1.KafkaTopic{},
	}
}

// enqueueIfStuck queues a KafkaTopic if Sluice's finalizer holds up its deletion, or if it has no status yet. All of these must
// hold as well:
//   - inNoLoop is true, which means that no reconcile loop handles the KafkaTopic.
//   - The controller watches Kafka resources, which the boolean option Kafkas enables.
//   - The KafkaTopic has the label strimzi.io/cluster, and matches the label selector.
func (d *missingKafkaHandler) enqueueIfStuck(t *apiv1.KafkaTopic, inNoLoop bool) {
	k := client.ObjectKeyFromObject(t)
	// Strimzi's topic operator uses a finalizer with the same name, so check also that it was Sluice that added the finalizer.
	blockedByFinalizer := t.DeletionTimestamp != nil && controllerutil.ContainsFinalizer(t, apiv1.FinalizerTopic) &&
		topicplan.FinalizerAddedBySluice(t)
	lacksStatus := t.DeletionTimestamp == nil && len(t.Status.Conditions) == 0
	if !inNoLoop || !d.controller.opts.Kafkas || !blockedByFinalizer && !lacksStatus ||
		t.Labels[apiv1.LabelCluster] == "" || !d.controller.opts.Selector.Matches(labels.Set(t.Labels)) {
		d.forget(k)
		return
	}
	d.mu.Lock()
	d.topics[k] = t
	d.mu.Unlock()
	if blockedByFinalizer {
		d.queue.Add(batch.PriorityChange, k)
	} else {
		d.queue.AddAfter(k, batch.PriorityChange, missingKafkaDelay)
	}
}

// missingKafkaDelay is how long to wait before reporting a missing Kafka. During this time the Kafka may still be created, as
// when it is applied after its topics, or a standalone topic operator may write a status.
const missingKafkaDelay = 10 * time.Second

func (d *missingKafkaHandler) forget(k key) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.topics, k)
}

func (d *missingKafkaHandler) run(ctx context.Context) {
	window := batch.Window{MaxSize: d.controller.opts.MaxBatchSize, Linger: d.controller.opts.MaxBatchLinger}
	for {
		b, err := d.queue.Next(ctx, window)
		if err != nil {
			return // stopped
		}
		d.handleBatch(ctx, b.Keys)
		d.queue.Done(b)
	}
}

// handleBatch handles a batch of KafkaTopics. It asks the API server only once whether each Kafka exists.
func (d *missingKafkaHandler) handleBatch(ctx context.Context, keys []key) {
	// NewOrphans returns the object that does the API calls for this batch: it checks whether a Kafka is gone, and writes the
	// status that says so. Its method Release removes Sluice's finalizer without deleting the topic, which stays in Kafka as an
	// orphan.
	orphanHandler := d.controller.reconcileConfig.NewOrphans()
	byKafka := d.groupByKafka(keys)
	for _, kafka := range slices.SortedFunc(maps.Keys(byKafka), index.CompareKeys) {
		// goneMessage is empty if the Kafka exists or could not be read.
		goneMessage, err := orphanHandler.KafkaGone(ctx, kafka)
		if err != nil && ctx.Err() == nil {
			ctrl.LoggerFrom(ctx).Error(err, "Failed to check whether a Kafka exists: its KafkaTopics will be tried again")
		}
		for _, t := range byKafka[kafka] {
			var done bool
			if t.DeletionTimestamp != nil {
				done = goneMessage != "" && orphanHandler.Release(ctx, t, kafka, goneMessage)
			} else {
				done = err == nil && (goneMessage == "" || orphanHandler.ReportMissingKafka(ctx, t, goneMessage))
			}
			if done {
				d.markHandled(t)
			} else {
				const minDelay = 0 // only the backoff delays the retry
				d.queue.Retry(client.ObjectKeyFromObject(t), batch.PriorityChange, minDelay)
			}
		}
	}
}

// groupByKafka groups the queued KafkaTopics by the Kafka that their label strimzi.io/cluster names.
func (d *missingKafkaHandler) groupByKafka(keys []key) map[key][]*apiv1.KafkaTopic {
	d.mu.Lock()
	defer d.mu.Unlock()
	byKafka := map[key][]*apiv1.KafkaTopic{}
	for _, k := range keys {
		t, known := d.topics[k]
		if !known {
			d.queue.Forget(k)
			continue
		}
		kafka := kafkaOf(t)
		byKafka[kafka] = append(byKafka[kafka], t)
	}
	return byKafka
}

// markHandled removes a KafkaTopic that has been handled, and resets its backoff. Two things that were queued under the same
// name in the meantime still need handling, and are kept:
//   - a new KafkaTopic, which has another UID
//   - a newer version of t, unless t was being deleted
func (d *missingKafkaHandler) markHandled(t *apiv1.KafkaTopic) {
	k := client.ObjectKeyFromObject(t)
	d.mu.Lock()
	if queued, known := d.topics[k]; known && queued.UID == t.UID && (queued == t || t.DeletionTimestamp != nil) {
		delete(d.topics, k) // nothing newer has to be handled
	}
	d.mu.Unlock()
	d.queue.Forget(k)
}
