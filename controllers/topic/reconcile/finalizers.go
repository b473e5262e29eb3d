package reconcile

import (
	"context"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// removeUnusedFinalizers removes our finalizer if finalizers are disabled. Resources that are being
// deleted keep it until their topics are deleted.
func (p *pass) removeUnusedFinalizers(ctx context.Context) {
	if p.config.UseFinalizers {
		return
	}
	var works []*work
	for _, w := range p.works {
		switch w.decision.Action {
		case topicplan.Pause, topicplan.Refuse, topicplan.Reconcile:
			if hasFinalizer(w.topic) {
				works = append(works, w)
			}
		default:
		}
	}
	p.removeFinalizers(ctx, works)
}

// addFinalizers adds our finalizer to the resources whose topics will be created, and to those that
// manage a topic but have lost it.
func (p *pass) addFinalizers(ctx context.Context) {
	if !p.config.UseFinalizers {
		return
	}
	p.setFinalizers(ctx, p.planned(func(w *work) bool {
		return (w.plan.Create || w.managed) && !hasFinalizer(w.topic)
	}))
}

// releaseFinalizers removes our finalizer from the resources whose topics were deleted or are
// no longer ours.
func (p *pass) releaseFinalizers(ctx context.Context) {
	var released, finalized []*work
	for _, w := range p.works {
		if !w.released || w.next.done {
			continue
		}
		released = append(released, w)
		if !w.deleted && hasFinalizer(w.topic) {
			finalized = append(finalized, w)
		}
	}
	p.removeFinalizers(ctx, finalized)
	for _, w := range released {
		if w.next.done {
			continue // the finalizer could not be removed
		}
		w.finish(w.decision.Reason)
		if w.orphaned.reason != "" {
			p.orphans.report(ctx, w.topic, p.cluster.ID(), w.orphaned)
		}
		if w.decision.Action == topicplan.Release && !w.deleted {
			// It no longer matches the selector, and is forgotten even if another finalizer keeps
			// it.
			p.index.RemoveReleased(w.topic)
		}
	}
}

// handOver gives a topic to the next resource that claims it before the one that managed it is
// released. It adds the finalizer first: if both resources were deleted at the same time, the
// deletion of the next one could be missed, and nobody would manage the topic.
func (p *pass) handOver(ctx context.Context) {
	var heirs []*work
	given := map[*work]*work{}
	for _, w := range p.works {
		if !w.released || w.next.done || w.decision.KeptFor == (key{}) {
			continue
		}
		t, known := p.index.Get(w.decision.KeptFor)
		if !known {
			w.retry("the resource that claims its topic was deleted", 0)
			continue
		}
		heir := &work{topic: t, name: w.name}
		given[w] = heir
		if p.config.UseFinalizers && t.DeletionTimestamp == nil && !hasFinalizer(t) {
			heirs = append(heirs, heir)
		}
	}
	p.setFinalizers(ctx, heirs)
	for w, heir := range given {
		if heir.next.done || !p.index.HandOver(w.name, w.managedID(), heir.key()) {
			w.retry("the resource that claims its topic changed", 0)
		}
	}
}

func (p *pass) setFinalizers(ctx context.Context, works []*work) {
	p.patchAll(ctx, works, metrics.WriteFinalizer, func(w *work) (map[string]any, bool) {
		return finalizerPatch(w.topic, append(slices.Clone(w.topic.Finalizers), apiv1.FinalizerTopic)), false
	})
}

func (p *pass) removeFinalizers(ctx context.Context, works []*work) {
	p.patchAll(ctx, works, metrics.WriteFinalizer, func(w *work) (map[string]any, bool) {
		return finalizerPatch(w.topic, otherFinalizers(w.topic)), false
	})
}
