package reconcile

import (
	"context"
	"errors"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
	"github.com/sluice-kafka/sluice/internal/validation/protection"
)

// deletionGracePeriod is how long a topic of a protected Kafka outlives the deletion of its resource. It gives a command that
// deletes the topics first the time to get to the Kafka. The refusal of each node pool on the way takes a second.
const deletionGracePeriod = 5 * time.Second

// keepHeldTopics is the counterpart of orphanIfKafkaGone for a protected Kafka: it keeps the topics if the deletion of the
// Kafka was refused. Admission cannot refuse the deletion of these KafkaTopics if it came first, or if Kubernetes deleted them
// with their namespace.
func (r *reconciliation) keepHeldTopics(ctx context.Context) {
	items := slices.DeleteFunc(r.pendingDeletions(), func(w *workItem) bool { return topicplan.ConfirmsDeletion(w.topic) })
	if len(items) == 0 || r.config.Holds == nil {
		return
	}
	kafkas := r.currentKafkas(ctx)
	protected := slices.DeleteFunc(slices.Clone(kafkas.items), func(k *apiv1.Kafka) bool { return !protection.Protected(k) })
	if len(protected) == 0 && kafkas.err == nil {
		return
	}
	holds, err := r.config.Holds.Read(ctx)
	r.heartbeat.Beat()
	if err = errors.Join(err, kafkas.err); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to read whether the deletion of the Kafka was refused: its topics are not deleted until that is known")
	}
	for _, w := range items {
		deletedAt, remainingGrace := r.now, time.Duration(0) // without finalizers, the time of the deletion is unknown
		if w.topic.DeletionTimestamp != nil {
			deletedAt = w.topic.DeletionTimestamp.Time
			remainingGrace = min(deletedAt.Add(deletionGracePeriod).Sub(r.now), deletionGracePeriod)
		}
		switch held := slices.IndexFunc(protected, func(k *apiv1.Kafka) bool { return deletedAt.Before(holds.Until(k.UID)) }); {
		case held >= 0:
			w.canRemoveFinalizer = true
			r.log(ctx, w, "Keeping a topic because the deletion of its Kafka was refused")
			r.config.Recorder.Eventf(w.topic, nil, corev1.EventTypeWarning, "TopicKept", "Reconcile",
				"The topic %s is kept, because its resource was deleted together with the protected Kafka %s. Apply the resource again to manage the topic",
				w.name, protected[held].Name)
		case err != nil:
			w.retry(err.Error(), 0)
		case remainingGrace > 0:
			w.retry("its protected Kafka may be deleted by the same command", remainingGrace)
		}
	}
}
