package topic

import (
	"slices"

	"k8s.io/apimachinery/pkg/labels"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// handler passes the changes of KafkaTopics to the reconcile loops, of which each Kafka cluster has one. The informer is not
// filtered by label, because a resource whose label changed would then appear to be deleted.
func (c *Controller) handler() toolscache.ResourceEventHandler {
	return toolscache.ResourceEventHandlerDetailedFuncs{
		AddFunc: func(obj any, initial bool) {
			if t, ok := obj.(*apiv1.KafkaTopic); ok {
				c.observed(t, initial)
			}
		},
		UpdateFunc: func(_, obj any) {
			if t, ok := obj.(*apiv1.KafkaTopic); ok {
				c.observed(t, false)
			}
		},
		DeleteFunc: func(obj any) {
			final, unconfirmed := obj.(toolscache.DeletedFinalStateUnknown)
			if unconfirmed {
				obj = final.Obj
			}
			if t, ok := obj.(*apiv1.KafkaTopic); ok {
				c.deleted(t, unconfirmed)
			}
		},
	}
}

// observed passes a new version of a KafkaTopic to the loop that it belongs to, and removes it from its previous loop. If it
// belongs to no loop any more, the previous loop removes its finalizer. initial is true for the informer's first list.
func (c *Controller) observed(t *apiv1.KafkaTopic, initial bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	k, home, releasing := client.ObjectKeyFromObject(t), c.loopOf(t), false
	for _, l := range c.loops {
		switch {
		case l == home || !l.index.Has(k):
		case home == nil:
			releasing = true
			l.reconciler.Release(t)
		default:
			l.reconciler.Forget(k)
			if l.id() != home.id() {
				c.changeCluster(t, l, home)
			}
		}
	}
	if home == nil {
		c.unassigned[k] = t
		c.deletedKafkas.observed(t, !releasing)
		return
	}
	c.deletedKafkas.forget(k)
	delete(c.unassigned, k)
	if !home.index.Has(k) && hadNoKafka(t) {
		home.index.SetMoved(t) // its status may describe a topic in the cluster that its label named earlier
	}
	home.reconciler.Observe(t, initial)
}

// hadNoKafka reports whether the status of a KafkaTopic says that its label strimzi.io/cluster named a Kafka that did not
// exist.
func hadNoKafka(t *apiv1.KafkaTopic) bool {
	return slices.ContainsFunc(t.Status.Conditions, func(c apiv1.Condition) bool { return c.Reason == apiv1.ReasonKafkaNotFound })
}

// deleted handles the last known state of a KafkaTopic that no longer exists. If finalizers are disabled, its topic is queued
// for deletion now. unconfirmed is true if the watch missed the delete event and the informer only inferred the deletion, in
// which case t may be outdated.
func (c *Controller) deleted(t *apiv1.KafkaTopic, unconfirmed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	k, home := client.ObjectKeyFromObject(t), c.loopOf(t)
	delete(c.unassigned, k)
	c.deletedKafkas.forget(k)
	for _, l := range c.loops {
		if l == home && !c.opts.UseFinalizers {
			l.reconciler.Delete(t, unconfirmed)
		} else {
			l.reconciler.Forget(k)
		}
	}
}

// loopOf returns the loop of the cluster that a resource belongs to; nil if Sluice does not manage that cluster's topics, or if
// the resource does not match the label selector.
func (c *Controller) loopOf(t *apiv1.KafkaTopic) *loop {
	if !c.opts.Selector.Matches(labels.Set(t.Labels)) {
		return nil
	}
	for _, l := range c.loops {
		if !l.closing && l.cluster.Serves(t.Namespace, t.Labels[apiv1.LabelCluster]) {
			return l
		}
	}
	return nil
}
