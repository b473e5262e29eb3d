package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// This file deletes the topics of deleted KafkaTopics. A workItem holds the state of one KafkaTopic ("resource") in the current
// batch.

// deletionDisabledRetryDelay is how long to wait before retrying a deletion if the brokers have delete.topic.enable=false.
const deletionDisabledRetryDelay = 10 * time.Minute

// pendingDeletions returns the KafkaTopics of the batch whose topics still have to be deleted.
func (r *reconciliation) pendingDeletions() []*workItem {
	var list []*workItem
	for w := range r.activeItemsWithAction(topicplan.Delete) {
		if !w.canRemoveFinalizer {
			list = append(list, w)
		}
	}
	return list
}

// confirmDeletions handles resources that disappeared while the watch was interrupted, so that no delete event was seen. It
// asks the API server whether each is really gone. If a resource of that name exists, the topic is kept. The topic is kept even
// if that resource is a new resource, which then takes over the topic.
func (r *reconciliation) confirmDeletions(ctx context.Context) {
	var unconfirmed []*workItem
	for _, w := range r.pendingDeletions() {
		if w.deletionUnconfirmed {
			unconfirmed = append(unconfirmed, w)
		}
	}
	r.config.requests.forEach(ctx, len(unconfirmed), func(i int) {
		w := unconfirmed[i]
		_, err := readMetadata(ctx, r.config.Live, apiv1.GroupVersion.WithKind(apiv1.KindKafkaTopic), w.key())
		r.heartbeat.Beat()
		switch {
		case apierrors.IsNotFound(err):
			w.deletionUnconfirmed = false
			// Record the confirmed deletion in the in-memory index of KafkaTopics too, so that a later batch need not ask again.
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
		// Each check above has either confirmed the deletion or set skipRemainingSteps. If neither happened, the check never
		// ran.
		if w.deletionUnconfirmed && !w.requeue.skipRemainingSteps {
			w.retry("the batch was canceled before the API server confirmed the deletion", 0)
		}
	}
}

// deleteTopics deletes the topics that the deleted resources managed. It deletes by topic ID, because the name may by now
// belong to a topic that must be kept: one that somebody else created, or one in another Kafka cluster.
func (r *reconciliation) deleteTopics(ctx context.Context) {
	items := r.pendingDeletions()
	if r.kafkaUnreachable {
		requeueUnanswered(items, "kafka does not answer")
		return
	}
	if len(items) == 0 {
		return
	}
	topics := make([]kafka.TopicDeletion, len(items))
	for i, w := range items {
		topics[i] = kafka.TopicDeletion{Name: w.name, ID: w.managedTopicID()}
	}
	answers, err := r.kafka.DeleteTopics(ctx, topics)
	// Record an Event for each topic that Kafka has deleted, or may have deleted, as after a timeout. If Kafka was unreachable,
	// the topics probably still exist, and a long outage can make Sluice give up on deleting them. The Event would be false in
	// that case, so it is omitted. If an unreachable Kafka did delete a topic, the next attempt records the Event TopicGone.
	if !errors.Is(err, kafka.ErrUnreachable) {
		for _, w := range items {
			r.reportDataLossUnlessRefused(w, reasonTopicDeleted, cmp.Or(err, answers[w.name]), fmt.Sprintf(
				"The topic %s (ID %s) is deleted from %s with all its records, because its resource was deleted",
				w.name, cmp.Or(w.managedTopicID(), "unknown"), r.cluster.ID()))
		}
	}
	answers, ok := r.topicErrors(ctx, items, "deleting", answers, err)
	if !ok {
		return
	}
	for _, w := range items {
		r.handleDeletion(ctx, w, answers[w.name])
	}
}

func (r *reconciliation) handleDeletion(ctx context.Context, w *workItem, err error) {
	switch {
	case err == nil:
		r.log(ctx, w, "Deleted a topic")
		w.recentWrites = topicplan.RecentWrites{At: r.config.Clock.Now(), Deleted: true, ID: w.managedTopicID()}
		r.saveRecentWrites(w)
		w.canRemoveFinalizer = true
	case errors.Is(err, kafka.ErrUnknownTopic),
		errors.Is(err, kafka.ErrUnknownTopicID) && w.recentWrites.Deleted && w.recentWrites.ID == w.managedTopicID():
		w.canRemoveFinalizer = true // an earlier batch may have deleted it, and then failed to remove the finalizer
	case errors.Is(err, kafka.ErrUnknownTopicID):
		r.log(ctx, w, "The topic was deleted before its resource", "topicID", w.managedTopicID())
		r.config.Recorder.Eventf(w.topic, nil, corev1.EventTypeNormal, "TopicGone", "Reconcile",
			"The topic %s with the ID %s was deleted already. If there is another topic of that name in %s, it is kept",
			w.name, w.managedTopicID(), r.cluster.ID())
		w.canRemoveFinalizer = true
	case kafka.IsRetriable(err):
		if w.resourceGone {
			logNotDeleted(ctx, w.topic, err.Error())
		}
		w.retryAwaitingKafka(err.Error(), kafka.RetryDelay(err))
	default:
		r.reportRefusedDeletion(ctx, w, err)
	}
}

// reportRefusedDeletion reports that Kafka refuses to delete a topic: in the status or, if the resource no longer exists, in an
// Event. The deletion is retried after the resync interval, or after deletionDisabledRetryDelay if the brokers disable
// deletions.
func (r *reconciliation) reportRefusedDeletion(ctx context.Context, w *workItem, err error) {
	w.failed = true
	problem, wait := kafkaProblem(err), r.config.ResyncInterval
	if disabled := errors.Is(err, kafka.ErrTopicDeletionDisabled); disabled {
		wait = deletionDisabledRetryDelay
		problem.Message += ". Set delete.topic.enable=true on the brokers"
		if !w.resourceGone {
			problem.Message += ", or keep the topic: annotate this resource " +
				apiv1.AnnotationDeletionPolicy + "=" + apiv1.DeletionPolicyRetain
		}
		w.requeue.delay = wait
	}
	w.finish(err.Error())
	if !w.resourceGone {
		s := topicplan.RefusedStatus(w.topic, *problem, r.now)
		w.setStatus(s)
		return
	}
	w.requeue.delay = wait
	r.config.ReportNotDeleted(ctx, w.topic, r.cluster.ID(), problem.Message)
}

// ReportNotDeleted reports that the topic of a deleted resource could not be deleted yet.
func (c *Config) ReportNotDeleted(ctx context.Context, t *apiv1.KafkaTopic, cluster, reason string) {
	logNotDeleted(ctx, t, reason)
	c.Recorder.Eventf(t, nil, corev1.EventTypeWarning, "TopicNotDeleted", "Reconcile",
		"The topic %s could not be deleted from %s, and Sluice tries again: %s", t.ClaimedName(), cluster, reason)
}

func logNotDeleted(ctx context.Context, t *apiv1.KafkaTopic, reason string) {
	ctrl.LoggerFrom(ctx).Info("Failed to delete a topic whose resource no longer exists: trying again",
		"kafkaTopic", client.ObjectKeyFromObject(t).String(), "topicName", t.ClaimedName(), "reason", reason)
}
