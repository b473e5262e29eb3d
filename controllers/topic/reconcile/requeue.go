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

// Observe stores a new state of a resource, and queues it if it has to be reconciled. initial is true for the informer's first
// list. Those resources get the low priority of a resync, unless they have an unreconciled change.
func (r *Reconciler) Observe(t *apiv1.KafkaTopic, initial bool) {
	update, fresh := r.index.Put(t, false)
	switch {
	case !fresh:
		return
	case update.Old == nil && initial && !index.Urgent(t):
		r.queue.Add(batch.Resync, client.ObjectKeyFromObject(t))
	case update.Old == nil || update.WasReleasing || needsReconcile(update.Old, t):
		r.queue.Add(batch.Change, client.ObjectKeyFromObject(t))
	}
	r.queue.Add(batch.Change, update.Rivals...)
}

// Release queues a resource that no longer belongs to this cluster, to remove Sluice's finalizer. It is
// forgotten after that.
func (r *Reconciler) Release(t *apiv1.KafkaTopic) {
	if update, fresh := r.index.Put(t, true); fresh {
		r.queue.Add(batch.Change, client.ObjectKeyFromObject(t))
		r.queue.Add(batch.Change, update.Rivals...)
	}
}

// Forget removes a resource. Its topic stays as it is.
func (r *Reconciler) Forget(k types.NamespacedName) {
	r.queue.Add(batch.Change, r.index.Remove(k)...)
}

// Delete handles a resource that no longer exists. It queues the deletion of its topic, unless the resource had Sluice's
// finalizer, in which case the topic has already been dealt with. unconfirmed is true if the watch missed the delete event, so
// that t may be outdated.
func (r *Reconciler) Delete(t *apiv1.KafkaTopic, unconfirmed bool) {
	kept, rivals := r.index.Delete(t, unconfirmed)
	if kept {
		r.queue.Add(batch.Change, client.ObjectKeyFromObject(t))
	}
	r.queue.Add(batch.Change, rivals...)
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

// next says whether and when a key is queued again after its batch.
type next struct {
	// done skips the remaining steps for this key.
	done bool
	// retry queues the key again after its backoff or after wait, whichever is longer.
	retry bool
	wait  time.Duration
	// later queues the key again after its backoff, like retry. The difference is that retry usually leaves the conditions in
	// the status as they are, whereas with this field the result of the batch is written to the status.
	later bool
	// unanswered queues the key again without a backoff of its own, because Kafka did not answer at all, and the whole queue
	// then backs off.
	unanswered bool
	// awaitsKafka reports that the key is queued again because Kafka has not completed a request,
	// or does not show its result yet.
	awaitsKafka bool
	// after, if not zero, queues the key again after this delay.
	after time.Duration
	// why is the reason why the steps ended or are retried.
	why string
}

// finish ends the steps for a key.
func (w *work) finish(why string) { w.next.done, w.next.why = true, why }

// retry ends the steps for a key, and tries it again soon.
func (w *work) retry(why string, wait time.Duration) {
	w.finish(why)
	w.next.retry, w.next.wait = true, max(w.next.wait, wait)
}

// await is like retry, for a request that Kafka has not completed or whose result it does not show yet.
func (w *work) await(why string, wait time.Duration) {
	w.retry(why, wait)
	w.next.awaitsKafka = true
}

// postpone continues with the other steps, and tries again later.
func (w *work) postpone(err error) {
	w.next.retry, w.next.awaitsKafka = true, true
	w.next.wait, w.next.why = max(w.next.wait, kafka.Wait(err)), err.Error()
}

func requeueUnanswered(works []*work, why string) {
	for _, w := range works {
		w.finish(why)
		w.next.unanswered = true
	}
}

// requeue queues the keys that have to be tried again. It runs before the batch is marked done, so that such a key always
// counts as either in progress or queued.
func (r *reconciliation) requeue(b batch.Batch[key]) {
	worked := r.works // in the order of the keys
	for i, k := range b.Keys {
		switch {
		case len(worked) > 0 && worked[0].key() == k:
			worked = worked[1:]
		case r.index.NameOf(k) != "":
			r.queue.Add(b.Priorities[i], k) // the topic name has changed since the batch was formed
		default:
			r.queue.Forget(k)
		}
	}
	for _, w := range r.works {
		r.requeueWork(w)
	}
}

func (r *reconciliation) requeueWork(w *work) {
	switch {
	case w.next.retry, w.next.later:
		r.queue.Retry(w.key(), w.priority, w.next.wait)
		if !w.next.awaitsKafka {
			r.queue.ResetFailing(w.key())
		}
		return
	case w.next.unanswered:
		r.queue.Add(w.priority, w.key())
		return
	case w.next.after > 0:
		r.queue.AddAfter(w.key(), batch.Resync, w.next.after)
	case w.deleted:
		r.index.Forget(w.key(), w.topic.UID)
		if r.index.NameOf(w.key()) != "" {
			r.queue.Add(batch.Change, w.key()) // a newer resource with the same name was waiting for this deletion
		}
	}
	r.queue.Forget(w.key())
}
