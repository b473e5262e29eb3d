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
	r.setFinalizers(ctx, r.planned(func(w *work) bool {
		return (w.plan.Create || w.managed) && !hasFinalizer(w.topic)
	}))
}

// releaseFinalizers removes Sluice's finalizer from the resources that earlier steps have marked as released, because their
// topics were deleted or are to stay in Kafka.
func (r *reconciliation) releaseFinalizers(ctx context.Context) {
	var released, finalized []*work
	for _, w := range r.works {
		if !w.released || w.next.done {
			continue
		}
		released = append(released, w)
		if !w.deleted && hasFinalizer(w.topic) {
			finalized = append(finalized, w)
		}
	}
	r.removeFinalizers(ctx, finalized)
	for _, w := range released {
		if w.next.done {
			continue // the finalizer could not be removed
		}
		w.finish(w.decision.Reason)
		if w.orphaned.reason != "" {
			r.orphans.report(ctx, w.topic, r.cluster.ID(), w.orphaned)
		}
		if w.decision.Action == topicplan.Release && !w.deleted {
			// The resource no longer belongs to this cluster, so it is forgotten even if it still exists.
			r.index.RemoveReleased(w.topic)
		}
	}
}

// handOver transfers a deleted resource's topic to another resource that names the same topic, before the deleted resource
// loses its finalizer. The successor gets the finalizer first. Otherwise, if both resources were deleted together, the
// successor's deletion could be missed and the topic would be left behind.
func (r *reconciliation) handOver(ctx context.Context) {
	var heirs []*work
	given := map[*work]*work{}
	for _, w := range r.works {
		if !w.released || w.next.done || w.decision.KeptFor == (key{}) {
			continue
		}
		t, known := r.index.Get(w.decision.KeptFor)
		if !known {
			w.retry("the resource that claims its topic was deleted", 0)
			continue
		}
		heir := &work{topic: t, name: w.name}
		given[w] = heir
		if r.config.UseFinalizers && t.DeletionTimestamp == nil && !hasFinalizer(t) {
			heirs = append(heirs, heir)
		}
	}
	r.setFinalizers(ctx, heirs)
	for w, heir := range given {
		if heir.next.done || !r.index.HandOver(w.name, w.managedID(), heir.key()) {
			w.retry("the resource that claims its topic changed", 0)
		}
	}
}

func (r *reconciliation) setFinalizers(ctx context.Context, works []*work) {
	r.patchAll(ctx, works, metrics.WriteFinalizer, func(w *work) (map[string]any, bool) {
		return finalizerPatch(w.topic, append(slices.Clone(w.topic.Finalizers), apiv1.FinalizerTopic)), false
	})
}

func (r *reconciliation) removeFinalizers(ctx context.Context, works []*work) {
	r.patchAll(ctx, works, metrics.WriteFinalizer, func(w *work) (map[string]any, bool) {
		return finalizerPatch(w.topic, otherFinalizers(w.topic)), false
	})
}
