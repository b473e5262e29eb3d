package reconcile

import (
	"maps"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/index"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

// This file decides when a KafkaTopic ("resource") is queued: after a watch event, and again after a batch that could not
// finish it. The queue holds only keys (namespace and name); the index holds the resources.

// Observe stores a new state of a resource, and queues it if it has to be reconciled. initial is true for the informer's first
// list. Those resources get the low priority of a resync, unless they have an unreconciled change.
func (r *Reconciler) Observe(t *apiv1.KafkaTopic, initial bool) {
	const hasLeftCluster = false
	update, isNewVersion := r.index.Put(t, hasLeftCluster)
	switch {
	case !isNewVersion:
		return
	case update.Old == nil && initial && !index.Urgent(t):
		r.queue.Add(batch.PriorityResync, client.ObjectKeyFromObject(t))
	case update.Old == nil || update.WasReleasing || needsReconcile(update.Old, t):
		// The resource is new, has changed, or has returned to this Kafka cluster before Release was completed (WasReleasing).
		r.queue.Add(batch.PriorityChange, client.ObjectKeyFromObject(t))
	}
	// Rivals are the other resources that name the same topic and are affected by this update.
	r.queue.Add(batch.PriorityChange, update.Rivals...)
}

// Release handles a resource that no longer belongs to this Kafka cluster. It queues the resource, so that a batch removes
// Sluice's finalizer and then drops the resource from the index.
func (r *Reconciler) Release(t *apiv1.KafkaTopic) {
	const hasLeftCluster = true
	if update, isNewVersion := r.index.Put(t, hasLeftCluster); isNewVersion {
		r.queue.Add(batch.PriorityChange, client.ObjectKeyFromObject(t))
		r.queue.Add(batch.PriorityChange, update.Rivals...)
	}
}

// Forget drops a resource from the index, and queues the other resources that name the same topic. The topic is not changed.
func (r *Reconciler) Forget(k types.NamespacedName) {
	r.queue.Add(batch.PriorityChange, r.index.Remove(k)...)
}

// ObserveProtector handles a protected resource that names a topic of this Kafka cluster, but that this Reconciler does not
// reconcile.
func (r *Reconciler) ObserveProtector(t *apiv1.KafkaTopic) {
	r.queue.Add(batch.PriorityChange, r.index.PutProtector(t)...)
}

// ForgetProtector undoes ObserveProtector, and queues the resources whose changes may have been held back.
func (r *Reconciler) ForgetProtector(k types.NamespacedName) {
	if rivals := r.index.RemoveProtector(k); len(rivals) > 0 {
		r.queue.Add(batch.PriorityChange, rivals...)
	}
}

// Delete handles a resource that no longer exists. It queues the deletion of its topic, unless the resource had Sluice's
// finalizer, in which case the topic has already been dealt with. unconfirmed is true if the watch missed the delete event, so
// that t may be outdated.
func (r *Reconciler) Delete(t *apiv1.KafkaTopic, unconfirmed bool) {
	mustDeleteTopic, sameTopicKeys := r.index.Delete(t, unconfirmed)
	if mustDeleteTopic {
		r.goneAt.Store(t.UID, r.config.Clock.Now())
		r.queue.Add(batch.PriorityChange, client.ObjectKeyFromObject(t))
	}
	r.queue.Add(batch.PriorityChange, sameTopicKeys...)
}

// needsReconcile reports whether a change has to be reconciled. Status updates and the addition of Sluice's finalizer are
// ignored.
func needsReconcile(old, t *apiv1.KafkaTopic) bool {
	return old.UID != t.UID ||
		old.Generation != t.Generation ||
		(old.DeletionTimestamp == nil) != (t.DeletionTimestamp == nil) ||
		!maps.Equal(old.Labels, t.Labels) ||
		!maps.Equal(old.Annotations, t.Annotations) ||
		hasFinalizer(old) && !hasFinalizer(t)
}

// requeuePlan says whether and when a key is queued again after its batch.
type requeuePlan struct {
	// skipRemainingSteps makes the remaining steps of the batch skip this key. Other keys are not affected.
	skipRemainingSteps bool
	// retry queues the key again after its backoff or after minWait, whichever is longer. It marks the result of this batch as
	// incomplete, so the conditions in the status change only if the batch has also found a permanent problem, or if Kafka's
	// errors have lasted for Config.UnreachableAfter.
	retry   bool
	minWait time.Duration
	// retryAndUpdateConditions queues the key as retry does, but the result of this batch counts as complete, so the conditions
	// are updated as usual.
	retryAndUpdateConditions bool
	// retryImmediately queues the key again at once, bypassing the per-key backoff. It is set in either of two cases:
	//   - Kafka did not answer at all. The whole queue then backs off instead.
	//   - A topic that was to be created turns out to exist.
	retryImmediately bool
	// awaitsKafka reports that the key is queued again because Kafka has not completed a request,
	// or does not show its result yet.
	awaitsKafka bool
	// delay, if not zero, queues the key again after this delay.
	delay time.Duration
	// reason says why the key is skipped or retried.
	reason string
}

// finish makes the remaining steps of the batch skip this work item (one resource of the batch).
func (w *workItem) finish(why string) { w.requeue.skipRemainingSteps, w.requeue.reason = true, why }

// retry is like finish, and also queues the resource again after its backoff, but no sooner than wait.
func (w *workItem) retry(why string, wait time.Duration) {
	w.finish(why)
	w.requeue.retry, w.requeue.minWait = true, max(w.requeue.minWait, wait)
}

// retryAwaitingKafka is like retry, for a request that Kafka has not completed or whose result it does not show yet.
func (w *workItem) retryAwaitingKafka(why string, wait time.Duration) {
	w.retry(why, wait)
	w.requeue.awaitsKafka = true
}

// scheduleRetryAndContinue is like retryAwaitingKafka, but the remaining steps of this batch still process the resource.
func (w *workItem) scheduleRetryAndContinue(err error) {
	w.requeue.retry, w.requeue.awaitsKafka = true, true
	w.requeue.minWait, w.requeue.reason = max(w.requeue.minWait, kafka.RetryDelay(err)), err.Error()
}

func requeueUnanswered(items []*workItem, why string) {
	for _, w := range items {
		w.finish(why)
		w.requeue.retryImmediately = true
	}
}

// requeue queues the keys that have to be tried again. It runs before the batch is marked done, so that such a key always
// counts as either in progress or queued.
func (r *reconciliation) requeue(b batch.Batch[key]) {
	remaining := r.items // ordered like b.Keys, but some keys have no work item
	for i, k := range b.Keys {
		switch {
		case len(remaining) > 0 && remaining[0].key() == k:
			remaining = remaining[1:]
		case r.index.NameOf(k) != "":
			r.queue.Add(b.Priorities[i], k) // the topic name has changed since the batch was formed
		default:
			r.queue.Forget(k)
		}
	}
	for _, w := range r.items {
		r.requeueItem(w)
	}
}

func (r *reconciliation) requeueItem(w *workItem) {
	switch {
	case w.requeue.retry, w.requeue.retryAndUpdateConditions:
		r.queue.Retry(w.key(), w.priority, w.requeue.minWait)
		if !w.requeue.awaitsKafka {
			// This retry is not caused by Kafka, so restart the time for which the resource counts as failing (see
			// reportLastingErrors). The backoff is kept.
			r.queue.ResetFailing(w.key())
		}
		return
	case w.requeue.retryImmediately:
		r.queue.Add(w.priority, w.key())
		return
	case w.requeue.delay > 0:
		r.queue.AddAfter(w.key(), batch.PriorityResync, w.requeue.delay)
	case w.resourceGone:
		r.index.Forget(w.key(), w.topic.UID)
		r.goneAt.Delete(w.topic.UID)
		if r.index.NameOf(w.key()) != "" {
			r.queue.Add(batch.PriorityChange, w.key()) // a newer resource with the same name was waiting for this deletion
		}
	}
	r.queue.Forget(w.key())
}
