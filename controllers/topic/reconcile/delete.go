package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// disabledWait is how long to wait before retrying a deletion if the brokers have delete.topic.enable=false.
const disabledWait = 10 * time.Minute

// deletions returns the work items whose topics still have to be deleted.
func (r *reconciliation) deletions() []*work {
	var list []*work
	for w := range r.in(topicplan.Delete) {
		if !w.released {
			list = append(list, w)
		}
	}
	return list
}

// confirmDeletions asks the API server about resources whose deletion was not observed, because the watch was interrupted. The
// topic of a resource that exists is kept. That includes a new resource with the same name, which then takes over the topic.
func (r *reconciliation) confirmDeletions(ctx context.Context) {
	var unconfirmed []*work
	for _, w := range r.deletions() {
		if w.unconfirmed {
			unconfirmed = append(unconfirmed, w)
		}
	}
	workqueue.ParallelizeUntil(ctx, concurrency, len(unconfirmed), func(i int) {
		w := unconfirmed[i]
		_, err := readMetadata(ctx, r.config.Live, apiv1.GroupVersion.WithKind(apiv1.KindKafkaTopic), w.key())
		r.heart.Beat()
		switch {
		case apierrors.IsNotFound(err):
			w.unconfirmed = false
			r.index.Confirm(w.key(), w.topic.UID)
		case err != nil:
			ctrl.LoggerFrom(ctx).Error(err, "Failed to read whether a resource was deleted: trying again", "kafkaTopic", w.key().String())
			w.retry(fmt.Sprintf("reading whether it was deleted: %v", err), 0)
		default:
			r.log(ctx, w, "Keeping a topic: its resource was reported as deleted but exists")
			w.finish("it exists")
		}
	})
	for _, w := range unconfirmed {
		if w.unconfirmed && !w.next.done {
			w.retry("stopped before it was read", 0)
		}
	}
}

// deleteTopics deletes the topics that the deleted resources managed, by ID. Another topic may have
// the name by now, created by somebody else or in another Kafka cluster, and must be kept.
func (r *reconciliation) deleteTopics(ctx context.Context) {
	works := r.deletions()
	if r.unreachable {
		requeueUnanswered(works, "kafka does not answer")
		return
	}
	if len(works) == 0 {
		return
	}
	topics := make([]kafka.TopicDeletion, len(works))
	for i, w := range works {
		topics[i] = kafka.TopicDeletion{Name: w.name, ID: w.managedID()}
	}
	answers, err := r.kafka.DeleteTopics(ctx, topics)
	// Record an Event for each deleted topic, unless Kafka was unreachable. In that case the topics probably still exist, and
	// may be left in Kafka for good if the outage lasts. If the request did arrive, the next attempt records the Event
	// TopicGone.
	if !errors.Is(err, kafka.ErrUnreachable) {
		for _, w := range works {
			r.reportLoss(w, reasonTopicDeleted, cmp.Or(err, answers[w.name]), fmt.Sprintf(
				"The topic %s (ID %s) is deleted from %s with all its records, because its resource was deleted", w.name, cmp.Or(w.managedID(), "unknown"), r.cluster.ID()))
		}
	}
	answers, ok := r.answers(ctx, works, "deleting", answers, err)
	if !ok {
		return
	}
	for _, w := range works {
		r.handleDeletion(ctx, w, answers[w.name])
	}
}

func (r *reconciliation) handleDeletion(ctx context.Context, w *work, err error) {
	switch {
	case err == nil:
		r.log(ctx, w, "Deleted a topic")
		w.memory = topicplan.RecentWrites{At: r.config.Clock.Now(), Deleted: true, ID: w.managedID()}
		r.remember(w)
		w.released = true
	case errors.Is(err, kafka.ErrUnknownTopic), errors.Is(err, kafka.ErrUnknownTopicID) && w.memory.Deleted && w.memory.ID == w.managedID():
		w.released = true // an earlier batch may have deleted it, and then failed to remove the finalizer
	case errors.Is(err, kafka.ErrUnknownTopicID):
		r.log(ctx, w, "The topic was deleted before its resource", "topicID", w.managedID())
		r.config.Recorder.Eventf(w.topic, nil, corev1.EventTypeNormal, "TopicGone", "Reconcile",
			"The topic %s with the ID %s was deleted already. If there is another topic of that name in %s, it is kept",
			w.name, w.managedID(), r.cluster.ID())
		w.released = true
	case kafka.IsRetriable(err):
		if w.deleted {
			logNotDeleted(ctx, w.topic, err.Error())
		}
		w.await(err.Error(), kafka.Wait(err))
	default:
		r.refuseDeletion(ctx, w, err)
	}
}

// refuseDeletion reports that Kafka refuses to delete a topic: in the status or, if the resource no longer exists, in an Event.
// The deletion is retried after the resync interval, or after disabledWait if the brokers disable deletions.
func (r *reconciliation) refuseDeletion(ctx context.Context, w *work, err error) {
	w.failed = true
	problem, wait := kafkaProblem(err), r.config.ResyncInterval
	if disabled := errors.Is(err, kafka.ErrTopicDeletionDisabled); disabled {
		wait = disabledWait
		problem.Message += ". Set delete.topic.enable=true on the brokers"
		if !w.deleted {
			problem.Message += ", or keep the topic: annotate this resource " +
				apiv1.AnnotationDeletionPolicy + "=" + apiv1.DeletionPolicyRetain
		}
		w.next.after = wait
	}
	w.finish(err.Error())
	if !w.deleted {
		s := topicplan.RefusedStatus(w.topic, *problem, r.now)
		w.setStatus(s)
		return
	}
	w.next.after = wait
	r.config.ReportNotDeleted(ctx, w.topic, r.cluster.ID(), problem.Message)
}

// ReportNotDeleted reports that the topic of a deleted resource could not be deleted yet.
func (c *Config) ReportNotDeleted(ctx context.Context, t *apiv1.KafkaTopic, cluster, why string) {
	logNotDeleted(ctx, t, why)
	c.Recorder.Eventf(t, nil, corev1.EventTypeWarning, "TopicNotDeleted", "Reconcile",
		"The topic %s could not be deleted from %s, and Sluice tries again: %s", t.ClaimedName(), cluster, why)
}

func logNotDeleted(ctx context.Context, t *apiv1.KafkaTopic, why string) {
	ctrl.LoggerFrom(ctx).Info("Failed to delete a topic whose resource no longer exists: trying again",
		"kafkaTopic", client.ObjectKeyFromObject(t).String(), "topicName", t.ClaimedName(), "reason", why)
}
