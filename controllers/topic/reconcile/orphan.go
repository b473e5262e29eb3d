package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// This file lets the deletion of a KafkaTopic finish if its topic cannot be deleted, because Kafka is gone or unreachable. A
// workItem holds the state of one KafkaTopic ("resource") in the current batch.

// orphanCause says why a topic is orphaned: it is left in Kafka although it should have been deleted with its KafkaTopic.
type orphanCause struct {
	// reason is one of the Orphan constants of the metrics.
	reason string
	// message is the explanation for logs and Events.
	message string
}

// orphanIfKafkaGone lets the deletion of KafkaTopics finish without deleting their topics if their Kafka resource is deleted,
// being deleted, or has been created again since. Otherwise the KafkaTopics and their namespaces would wait for the brokers, and
// restoring the cluster would delete the topics. It reads the Kafka resource at most once per batch.
func (r *reconciliation) orphanIfKafkaGone(ctx context.Context) {
	k, err := r.owningKafka(ctx) // also without deletions, because an entry's Kafka must be seen while it exists
	items := r.pendingDeletions()
	if len(items) == 0 || (k == key{} && err == nil) {
		return
	}
	goneMessage, createdAt, readErr := r.orphanHandler.readKafka(ctx, k)
	r.heartbeat.Beat()
	if err = cmp.Or(err, readErr); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to read whether the Kafka exists: its topics are not deleted until that is known")
	}
	for _, w := range items {
		switch {
		case err != nil:
			w.retry(err.Error(), 0)
		case goneMessage != "" || r.wasDeletedBefore(w.topic, createdAt):
			w.canRemoveFinalizer = true
			w.orphanCause = orphanCause{metrics.OrphanKafkaGone, cmp.Or(goneMessage, fmt.Sprintf("the Kafka %s was deleted and created again", k))}
		}
	}
}

// owningKafka returns the Kafka that the topics belong to, whether or not it still exists. A hosted cluster has none.
func (r *reconciliation) owningKafka(ctx context.Context) (key, error) {
	if len(r.cluster.LeadsTo) == 0 || r.config.KafkaOfEntry == nil {
		return ptr.Deref(r.cluster.Kafka, key{}), nil
	}
	kafkas := r.kafkasInCache(ctx)
	k, err := r.config.KafkaOfEntry(ctx, r.cluster, kafkas.items)
	return k, errors.Join(err, kafkas.err)
}

// wasDeletedBefore compares whole seconds, as Kubernetes stores them. The same second counts if the resource is older.
func (r *reconciliation) wasDeletedBefore(t *apiv1.KafkaTopic, moment time.Time) bool {
	deletedAt := r.now
	if t.DeletionTimestamp != nil {
		deletedAt = t.DeletionTimestamp.Time
	} else if at, known := r.goneAt.Load(t.UID); known {
		deletedAt = at.(time.Time)
	}
	return deletedAt.Unix() <= moment.Unix() && t.CreationTimestamp.Time.Before(moment)
}

// Orphans handles the orphaning of topics during one batch, and holds no topics itself. It checks whether a topic may be
// orphaned, for example because its Kafka resource is gone, removes the finalizer of the KafkaTopic, and reports the orphaned
// topic.
type Orphans struct {
	config *Config
	// namespaces caches the namespaces that have been read.
	namespaces map[string]namespaceResult
}

// namespaceResult is the metadata of a namespace, or the error from reading it.
type namespaceResult struct {
	*metav1.PartialObjectMetadata
	err error
}

// NewOrphans returns the Orphans for one batch.
func (c *Config) NewOrphans() *Orphans {
	return &Orphans{config: c, namespaces: map[string]namespaceResult{}}
}

// KafkaGone asks the API server, not the cache, whether a Kafka is deleted or being deleted, and returns a message that says
// which. It returns "" if the Kafka exists.
func (o *Orphans) KafkaGone(ctx context.Context, k types.NamespacedName) (string, error) {
	goneMessage, _, err := o.readKafka(ctx, k)
	return goneMessage, err
}

func (o *Orphans) readKafka(ctx context.Context, k key) (goneMessage string, createdAt time.Time, _ error) {
	object, err := readMetadata(ctx, o.config.Live, apiv1.GroupVersion.WithKind(apiv1.KindKafka), k)
	switch {
	case apierrors.IsNotFound(err):
		return fmt.Sprintf("the Kafka %s does not exist", k), createdAt, nil
	case err != nil:
		return "", createdAt, fmt.Errorf("reading the Kafka %s: %w", k, err)
	case object.DeletionTimestamp != nil:
		return fmt.Sprintf("the Kafka %s is being deleted", k), createdAt, nil
	}
	return "", object.CreationTimestamp.Time, nil
}

// Release removes Sluice's finalizer from a resource whose Kafka is gone. goneMessage is the result of KafkaGone. Release
// returns false if it has to be called again.
func (o *Orphans) Release(ctx context.Context, t *apiv1.KafkaTopic, kafka types.NamespacedName, goneMessage string) bool {
	_, err := patch(ctx, o.config.Client, client.ObjectKeyFromObject(t), finalizerPatch(t, otherFinalizers(t)), false)
	switch {
	case err == nil:
		o.reportOrphanedTopic(ctx, t, kafka.String(), orphanCause{metrics.OrphanKafkaGone, goneMessage})
	case apierrors.IsNotFound(err):
	default:
		if !apierrors.IsConflict(err) && ctx.Err() == nil {
			ctrl.LoggerFrom(ctx).Error(err, "Failed to remove the finalizer of a topic whose Kafka is gone: trying again", "kafkaTopic", client.ObjectKeyFromObject(t).String())
		}
		return false
	}
	return true
}

// ReportMissingKafka writes to a resource's status that its Kafka does not exist, and returns false if it has to be called
// again. If another operator has written a status in the meantime, the write conflicts and is not repeated.
func (o *Orphans) ReportMissingKafka(ctx context.Context, t *apiv1.KafkaTopic, goneMessage string) bool {
	s := topicplan.WaitingStatus(t, topicplan.Problem{Reason: apiv1.ReasonKafkaNotFound, Message: fmt.Sprintf(
		"metadata.labels[%s]: %s, so no operator has reconciled this topic. Unless the Kafka has been created since, set the label to the name "+
			"of a Kafka in this namespace, or of an external cluster that serves the namespace",
		apiv1.LabelCluster, goneMessage)}, o.config.Clock.Now())
	// KeptFields selects the optional status fields to write (partitions and replicas). The zero value selects neither.
	_, err := patch(ctx, o.config.Client, client.ObjectKeyFromObject(t), statusPatch(t, s, topicplan.KeptFields{}), true)
	return err == nil || apierrors.IsNotFound(err) || apierrors.IsConflict(err)
}

// reportOrphanedTopic counts and logs an orphaned topic, and records an Event. The topic's name is ClaimedName: status.topicName,
// or else the name that the spec asks for.
func (o *Orphans) reportOrphanedTopic(ctx context.Context, t *apiv1.KafkaTopic, cluster string, why orphanCause) {
	o.config.Metrics.Orphaned(cluster, why.reason)
	ctrl.LoggerFrom(ctx).Info("Left a topic in Kafka", "kafkaTopic", client.ObjectKeyFromObject(t).String(), "topicName", t.ClaimedName(), "reason", why.message)
	if !o.isNamespaceTerminating(ctx, t.Namespace) {
		o.config.Recorder.Eventf(t, nil, corev1.EventTypeWarning, "TopicOrphaned", "Reconcile",
			"The topic %s was not deleted from Kafka: %s", t.ClaimedName(), why.message)
	}
}

// isNamespaceTerminating reports whether a namespace is being deleted. No Event can be created in such a namespace
// (NamespaceLifecycle in Kubernetes' admission plugins). If the namespace cannot be read, it returns false, so the Event is
// attempted.
func (o *Orphans) isNamespaceTerminating(ctx context.Context, name string) bool {
	if o.config.Namespaced { // the operator has no permission to read Namespaces
		return false
	}
	ns := o.readNamespace(ctx, name)
	return apierrors.IsNotFound(ns.err) || ns.err == nil && ns.DeletionTimestamp != nil
}

// readNamespace reads a namespace from the API server, once per batch.
func (o *Orphans) readNamespace(ctx context.Context, name string) namespaceResult {
	result, known := o.namespaces[name]
	if !known {
		result.PartialObjectMetadata, result.err = readMetadata(ctx, o.config.Live,
			corev1.SchemeGroupVersion.WithKind("Namespace"), key{Name: name})
		o.namespaces[name] = result
	}
	return result
}

// orphanIfKafkaUnreachable lets the deletion of KafkaTopics finish without deleting their topics once Kafka has been
// unreachable for OrphanAfter, if their namespace or the operator's configuration permits it.
func (r *reconciliation) orphanIfKafkaUnreachable(ctx context.Context) {
	if !r.kafkaUnreachable || r.result.UnreachableFor < r.config.OrphanAfter {
		return
	}
	allowedByNamespace := map[string]bool{}
	for _, w := range r.items {
		// Only deletions that Kafka did not answer qualify. requeueUnanswered has marked them with retryImmediately.
		if w.decision.Action != topicplan.Delete || !w.requeue.retryImmediately {
			continue
		}
		orphan, known := allowedByNamespace[w.topic.Namespace]
		if !known {
			orphan = r.orphanHandler.mayOrphanWhenUnreachable(ctx, w.topic.Namespace)
			allowedByNamespace[w.topic.Namespace] = orphan
			r.heartbeat.Beat()
		}
		if orphan {
			w.requeue, w.canRemoveFinalizer = requeuePlan{}, true
			w.orphanCause = orphanCause{metrics.OrphanUnreachable, fmt.Sprintf("the Kafka cluster %s has been unreachable for %s",
				r.cluster.ID(), r.result.UnreachableFor.Round(time.Second))}
		}
	}
}

// mayOrphanWhenUnreachable reports whether the topics of a namespace may be left behind when Kafka stays unreachable. The
// namespace's annotation sluice.dev/on-unreachable decides. If the annotation is absent or cannot be read, the operator's flag
// --on-unreachable decides.
func (o *Orphans) mayOrphanWhenUnreachable(ctx context.Context, name string) bool {
	if o.config.Namespaced { // the operator has no permission to read Namespaces
		return o.config.OrphanUnreachable
	}
	ns := o.readNamespace(ctx, name)
	log := ctrl.LoggerFrom(ctx).WithValues("namespace", name)
	if ns.err != nil {
		// Forbidden is not logged: custom RBAC roles, used instead of the Helm chart's, may not allow reading namespaces.
		if !apierrors.IsForbidden(ns.err) {
			log.Error(ns.err, "Failed to read the namespace's policy for an unreachable Kafka: using --on-unreachable")
		}
		return o.config.OrphanUnreachable
	}
	switch policy := ns.Annotations[apiv1.AnnotationOnUnreachable]; policy {
	case apiv1.OnUnreachableOrphan:
		return true
	case apiv1.OnUnreachableWait:
		return false
	case "":
		return o.config.OrphanUnreachable
	default:
		log.Error(errors.New("unknown value"), "The namespace has an invalid annotation: its deleted KafkaTopics keep waiting for Kafka",
			"annotation", apiv1.AnnotationOnUnreachable, "value", policy, "known", []string{apiv1.OnUnreachableWait, apiv1.OnUnreachableOrphan})
		return false
	}
}
