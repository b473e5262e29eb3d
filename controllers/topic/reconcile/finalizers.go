package reconcile

import (
	"context"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// removeUnusedFinalizers removes Sluice's finalizer if finalizers are disabled. Resources that are being
// deleted keep it until their topics are deleted.
func (r *reconciliation) removeUnusedFinalizers(ctx context.Context) {
	if r.config.UseFinalizers {
		return
	}
	var works []*work
	for _, w := range r.works {
		switch w.decision.Action {
		case topicplan.Pause, topicplan.Refuse, topicplan.Reconcile:
			if hasFinalizer(w.topic) {
				works = append(works, w)
			}
		default:
		}
	}
	r.removeFinalizers(ctx, works)
}

// addFinalizers adds Sluice's finalizer to the resources whose topics will be created, and to those that manage a topic but no
// longer have the finalizer.
func (r *reconciliation) addFinalizers(ctx context.Context) {
	if !r.config.UseFinalizers {
		return
	}
	r.appendFinalizers(ctx, r.selectDescribed(func(w *work) bool {
		return (w.plan.Create || w.managesTopic) && !hasFinalizer(w.topic)
	}))
}

// releaseFinalizers removes Sluice's finalizer from the resources that no longer need it (canRemoveFinalizer), because their
// topics were deleted or are to stay in Kafka.
func (r *reconciliation) releaseFinalizers(ctx context.Context) {
	var released, withFinalizer []*work
	for _, w := range r.works {
		if !w.canRemoveFinalizer || w.requeue.done {
			continue
		}
		released = append(released, w)
		if !w.deleted && hasFinalizer(w.topic) {
			withFinalizer = append(withFinalizer, w)
		}
	}
	r.removeFinalizers(ctx, withFinalizer)
	for _, w := range released {
		if w.requeue.done {
			continue // the finalizer could not be removed
		}
		w.finish(w.decision.Reason)
		if w.orphanCause.reason != "" {
			r.orphans.reportOrphanedTopic(ctx, w.topic, r.cluster.ID(), w.orphanCause)
		}
		if w.decision.Action == topicplan.Release && !w.deleted {
			// The resource no longer belongs to this Kafka cluster, so drop it from the cluster's index although it still
			// exists.
			r.index.RemoveReleased(w.topic)
		}
	}
}

// handOverTopics passes the topic of a deleted resource to its successor, which is another resource that names the same topic.
// The successor gets the finalizer before the deleted resource loses it. Otherwise, if both resources were deleted together,
// the successor's deletion could be missed and the topic would be left behind.
func (r *reconciliation) handOverTopics(ctx context.Context) {
	var needFinalizer []*work
	successorOf := map[*work]*work{}
	for _, w := range r.works {
		if !w.canRemoveFinalizer || w.requeue.done || w.decision.KeptFor == (key{}) {
			continue
		}
		t, known := r.index.Get(w.decision.KeptFor)
		if !known {
			w.retry("the resource that claims its topic was deleted", 0)
			continue
		}
		successor := &work{topic: t, name: w.name}
		successorOf[w] = successor
		if r.config.UseFinalizers && t.DeletionTimestamp == nil && !hasFinalizer(t) {
			needFinalizer = append(needFinalizer, successor)
		}
	}
	r.appendFinalizers(ctx, needFinalizer)
	for w, successor := range successorOf {
		if successor.requeue.done || !r.index.HandOver(w.name, w.managedTopicID(), successor.key()) {
			w.retry("the resource that claims its topic changed", 0)
		}
	}
}

func (r *reconciliation) appendFinalizers(ctx context.Context, works []*work) {
	r.patchAll(ctx, works, metrics.WriteFinalizer, func(w *work) (map[string]any, bool) {
		return finalizerPatch(w.topic, append(slices.Clone(w.topic.Finalizers), apiv1.FinalizerTopic)), false
	})
}

func (r *reconciliation) removeFinalizers(ctx context.Context, works []*work) {
	r.patchAll(ctx, works, metrics.WriteFinalizer, func(w *work) (map[string]any, bool) {
		return finalizerPatch(w.topic, otherFinalizers(w.topic)), false
	})
}
