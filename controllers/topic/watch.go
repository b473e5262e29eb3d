package topic

import (
	"slices"

	"k8s.io/apimachinery/pkg/labels"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// topicEventHandler passes the changes of KafkaTopics to the reconcile loops, of which each Kafka cluster has one. The informer
// is not filtered by label, because a resource whose label changed would then appear to be deleted.
func (c *Controller) topicEventHandler() toolscache.ResourceEventHandler {
	return toolscache.ResourceEventHandlerDetailedFuncs{
		AddFunc: func(obj any, initial bool) {
			if t, ok := obj.(*apiv1.KafkaTopic); ok {
				c.onTopicChanged(t, initial)
			}
		},
		UpdateFunc: func(_, obj any) {
			if t, ok := obj.(*apiv1.KafkaTopic); ok {
				c.onTopicChanged(t, false)
			}
		},
		DeleteFunc: func(obj any) {
			tombstone, unconfirmed := obj.(toolscache.DeletedFinalStateUnknown)
			if unconfirmed {
				obj = tombstone.Obj
			}
			if t, ok := obj.(*apiv1.KafkaTopic); ok {
				c.onTopicDeleted(t, unconfirmed)
			}
		},
	}
}

// onTopicChanged passes a new version of a KafkaTopic to the loop that it belongs to, and removes the KafkaTopic from its
// previous loop. If the KafkaTopic belongs to no loop after the change, the previous loop removes its finalizer. initial is
// true for the informer's first list.
func (c *Controller) onTopicChanged(t *apiv1.KafkaTopic, initial bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	k, targetLoop, removingFinalizer := client.ObjectKeyFromObject(t), c.loopOf(t), false
	c.updateProtection(t, targetLoop)
	for _, l := range c.loopsByID[c.lastCluster[k]] {
		switch {
		case l == targetLoop || !l.index.Has(k):
		case targetLoop == nil:
			removingFinalizer = true
			l.reconciler.Release(t) // queues the removal of the finalizer
		default:
			l.reconciler.Forget(k) // drops the KafkaTopic from the loop, and leaves its finalizer for targetLoop
			if l.id() != targetLoop.id() {
				c.recordClusterChange(t, l, targetLoop)
			}
		}
	}
	if targetLoop == nil {
		c.putUnassigned(t)
		// The KafkaTopic's Kafka may not exist. The handler then reports that in the status, or lets a deletion finish. It
		// leaves the KafkaTopic alone while a loop is still removing the finalizer.
		inNoLoop := !removingFinalizer
		c.missingKafkaHandler.enqueueIfStuck(t, inNoLoop)
		return
	}
	c.missingKafkaHandler.forget(k)
	c.removeUnassigned(k)
	c.lastCluster[k] = targetLoop.id()
	if !targetLoop.index.Has(k) && hasKafkaNotFoundCondition(t) {
		// SetMoved tells the loop not to take the status as proof that the KafkaTopic manages a topic in this cluster. The
		// KafkaTopic has moved here from a Kafka that did not exist, so any topic in its status may be in another cluster, which
		// the label strimzi.io/cluster named before that.
		targetLoop.index.SetMoved(t)
	}
	targetLoop.reconciler.Observe(t, initial)
}

// hasKafkaNotFoundCondition reports whether the status of a KafkaTopic says that its label strimzi.io/cluster named a Kafka
// that did not exist.
func hasKafkaNotFoundCondition(t *apiv1.KafkaTopic) bool {
	return slices.ContainsFunc(t.Status.Conditions, func(c apiv1.Condition) bool { return c.Reason == apiv1.ReasonKafkaNotFound })
}

// onTopicDeleted handles the last known state of a KafkaTopic that no longer exists. If finalizers are disabled, its topic is
// queued for deletion now. unconfirmed is true if the watch missed the delete event and the informer only inferred the
// deletion, in which case t may be outdated.
func (c *Controller) onTopicDeleted(t *apiv1.KafkaTopic, unconfirmed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	k, targetLoop := client.ObjectKeyFromObject(t), c.loopOf(t)
	c.removeUnassigned(k)
	c.missingKafkaHandler.forget(k)
	c.forgetProtection(k)
	if targetLoop != nil && !c.opts.UseFinalizers {
		targetLoop.reconciler.Delete(t, unconfirmed)
	}
	c.removeFromLoops(k)
	delete(c.lastCluster, k)
}

// loopOf returns the loop of the cluster that a KafkaTopic belongs to. It returns nil if Sluice does not manage that cluster's
// topics, or if the KafkaTopic does not match the label selector.
func (c *Controller) loopOf(t *apiv1.KafkaTopic) *loop {
	if !c.opts.Selector.Matches(labels.Set(t.Labels)) {
		return nil
	}
	for i := range c.opts.Clusters {
		if external := &c.opts.Clusters[i]; external.Serves(t.Namespace, t.Labels[apiv1.LabelCluster]) {
			return c.activeLoopLocked(external.ID())
		}
	}
	return c.activeLoopLocked(kafkaOf(t).String())
}
