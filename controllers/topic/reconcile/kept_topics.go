package reconcile

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	ctrl "sigs.k8s.io/controller-runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// keepUnprovenTopics protects topics that a deleted resource is not known to manage. The status of such a resource does not
// identify the topic, for example because the operator stopped between creating the topic and writing the status, or because
// Kafka's response was lost. Such a topic may belong to someone else, so it is deleted only if it never had records and the
// resource has no status yet. Otherwise the topic is kept, and an Event says so.
func (r *reconciliation) keepUnprovenTopics(ctx context.Context) {
	var works []*work
	for _, w := range r.deletions() {
		if !w.proven() {
			works = append(works, w)
		}
	}
	if len(works) == 0 {
		return
	}
	topics, err := r.kafka.DescribeTopics(ctx, names(works))
	if !r.described(ctx, works, err) {
		return
	}
	var unclear []*work
	partitions := map[string]int32{}
	for _, w := range works {
		if d := topics[w.name]; r.needsRecordCheck(ctx, w, d) {
			w.manager.TopicID = d.ID // the topic that is checked is the one that is deleted
			unclear, partitions[w.name] = append(unclear, w), int32(len(d.Partitions))
		}
	}
	if len(unclear) == 0 {
		return
	}
	written, err := r.kafka.Written(ctx, partitions)
	if !r.described(ctx, unclear, err) {
		return
	}
	for _, w := range unclear {
		r.keepWritten(ctx, w, written[w.name])
	}
}

// proven reports whether the resource is known to manage the topic that is deleted with it.
func (w *work) proven() bool {
	return w.managedID() != "" || w.manager.UID != "" && !w.manager.Heir || topicplan.ProvesOwnership(w.topic)
}

// needsRecordCheck reports whether the deletion depends on the topic never having had records. In all other cases, it decides
// right away whether to delete the topic, keep it or retry.
func (r *reconciliation) needsRecordCheck(ctx context.Context, w *work, d kafka.TopicDescription) bool {
	switch {
	case errors.Is(d.Err, kafka.ErrUnknownTopic):
		w.released = true // it was never created
	case kafka.IsRetriable(d.Err):
		w.await(d.Err.Error(), kafka.Wait(d.Err))
	case d.Err != nil:
		r.keepUnproven(ctx, w, d.Err.Error())
	case d.ID == "" && w.topic.Status.TopicName != "":
		// This Kafka has no topic IDs, so the name in the status is the best possible proof, and the topic is deleted.
	case len(w.topic.Status.Conditions) > 0:
		r.keepUnproven(ctx, w, "its status names no topic")
	default:
		return true
	}
	return false
}

// keepWritten keeps the topic if it ever had records, or if that cannot be found out. After a temporary error, the check is
// retried.
func (r *reconciliation) keepWritten(ctx context.Context, w *work, written observed.Value[bool]) {
	switch yes, known := written.Get(); {
	case known && yes:
		r.keepUnproven(ctx, w, "the topic has records, or had some")
	case known:
	case kafka.IsRetriable(written.Err()):
		w.await(written.Err().Error(), kafka.Wait(written.Err()))
	default:
		r.keepUnproven(ctx, w, fmt.Sprintf("it is not known whether the topic has records: %v", written.Err()))
	}
}

func (r *reconciliation) keepUnproven(ctx context.Context, w *work, why string) {
	w.released = true
	r.log(ctx, w, "Keeping a topic that its resource is not known to manage", "reason", why)
	r.config.Recorder.Eventf(w.topic, nil, corev1.EventTypeWarning, "TopicKept", "Reconcile",
		"The topic %s is kept, because this resource is not known to manage it (%s). If nobody needs it, delete it with Kafka's own tools", w.name, why)
}

// release marks a resource for the removal of its finalizer, without deleting its topic. If the topic is kept because it is
// protected or internal to Kafka, an Event says so, because the user may expect it to be deleted.
func (r *reconciliation) release(ctx context.Context, w *work) {
	w.released = true
	if !w.decision.Keeps {
		return
	}
	r.log(ctx, w, "Keeping the topic of a deleted resource", "reason", w.decision.Reason)
	why := "internal to Kafka"
	if by := w.protectedBy; by != nil {
		why = fmt.Sprintf("protected by KafkaTopic %s/%s", by.Namespace, by.Name)
	}
	r.config.Recorder.Eventf(w.topic, nil, corev1.EventTypeNormal, "TopicKept", "Reconcile",
		"The topic %s is %s and is not deleted with its resource", w.name, why)
}

// reportUnknownClusters updates the statuses of resources whose cluster label was changed to a Kafka that does not exist: there
// may be no other operator to report that their topics are no longer managed.
func (r *reconciliation) reportUnknownClusters(ctx context.Context) {
	missing := map[key]string{}
	var works []*work
	statuses := map[*work]apiv1.KafkaTopicStatus{}
	for w := range r.in(topicplan.Release) {
		if w.deleted || w.topic.DeletionTimestamp != nil || !r.leftCluster(w.topic) {
			continue
		}
		k := key{Namespace: w.topic.Namespace, Name: w.topic.Labels[apiv1.LabelCluster]}
		why, known := missing[k]
		if !known {
			why = r.missingKafka(ctx, k)
			missing[k] = why
		}
		if why == "" {
			continue
		}
		s := topicplan.WaitingStatus(w.topic, topicplan.Problem{Reason: apiv1.ReasonKafkaNotFound, Message: fmt.Sprintf(
			"metadata.labels[%s]: %s, and this operator does not manage this topic. Unless another one does, set the label back to %q, or to the name of another Kafka",
			apiv1.LabelCluster, why, r.cluster.Name)}, r.now)
		if !topicplan.SameStatus(w.topic.Status, s, r.kept) {
			statuses[w] = s
			works = append(works, w)
		}
	}
	r.patchAll(ctx, works, metrics.WriteStatus, func(w *work) (map[string]any, bool) {
		return statusPatch(w.topic, statuses[w], r.kept), true
	})
}

// leftCluster reports whether a resource's cluster label was changed or removed while the resource still matches the selector.
// Resources outside the selector belong to another operator.
func (r *reconciliation) leftCluster(t *apiv1.KafkaTopic) bool {
	return !r.config.TopicOnly && t.Labels[apiv1.LabelCluster] != r.cluster.Name &&
		(r.config.Selector == nil || r.config.Selector.Matches(labels.Set(t.Labels)))
}

// missingKafka returns a message if a Kafka does not exist. It returns "" if the Kafka exists or cannot be read.
func (r *reconciliation) missingKafka(ctx context.Context, k key) string {
	if k.Name == "" {
		return "the label is missing"
	}
	gone, err := r.orphans.KafkaGone(ctx, k)
	r.heart.Beat()
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to read whether the Kafka of relabelled topics exists")
	}
	return gone
}
