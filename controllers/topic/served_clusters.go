package topic

import (
	"context"
	"maps"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/controllers/topic/index"
)

// The topic controller runs one reconcile loop for each Kafka cluster whose topics it manages. This file adds and removes the
// loops, and passes KafkaTopics between a loop and Controller.unassigned, which has the KafkaTopics without a loop.

// loopGroup has the context and wait group in which the loops are started. It exists only after leader election.
type loopGroup struct {
	ctx        context.Context
	goroutines *sync.WaitGroup
}

// startLoops starts the existing loops, and lets later loops start as they are added. All loops run until ctx ends.
func (c *Controller) startLoops(ctx context.Context, loops *sync.WaitGroup) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.loopGroup = &loopGroup{ctx: ctx, goroutines: loops}
	for _, l := range c.allLoopsLocked() {
		c.startLoopIfLeader(l)
	}
}

// startLoopIfLeader starts a loop if this process is the leader. Otherwise startLoops starts it later. The caller holds c.mu.
func (c *Controller) startLoopIfLeader(l *loop) {
	if c.loopGroup != nil {
		l.registerMetrics()
		ctx := c.loopGroup.ctx
		c.loopGroup.goroutines.Go(func() {
			l.run(ctx)
			c.onLoopEnded(l)
			close(l.endedSignal)
			ctrl.LoggerFrom(ctx).V(1).Info("Stopped reconciling the topics of a Kafka cluster", "kafkaCluster", l.id())
		})
	}
}

// activeLoop returns the loop of a cluster, or nil if Sluice does not manage the cluster's topics.
func (c *Controller) activeLoop(id string) *loop {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.activeLoopLocked(id)
}

func (c *Controller) activeLoopLocked(id string) *loop {
	for _, l := range c.loopsByID[id] {
		if !l.closing {
			return l
		}
	}
	return nil
}

// manageCluster starts to reconcile the topics of a cluster, or updates the settings of its loop. blocker is the problem that
// prevents connecting to the cluster, or nil.
func (c *Controller) manageCluster(cluster connection.Cluster, blocker *connection.BlockedError) *loop {
	c.mu.Lock()
	defer c.mu.Unlock()
	if l := c.activeLoopLocked(cluster.ID()); l != nil {
		l.connection.SetCluster(cluster, blocker)
		return l
	}
	l := newLoop(c, cluster, blocker)
	c.loopsCreated++
	for _, other := range c.loopsByID[l.id()] {
		// The old loop must end first, because both loops would write to the same resources.
		l.predecessor = other
		other.stop()
	}
	c.loopsByID[l.id()] = append(c.loopsByID[l.id()], l)
	c.assignTopics(l)
	c.shareExistingProtections(l)
	c.startLoopIfLeader(l)
	return l
}

// assignTopics gives a new loop the KafkaTopics of its cluster, which have had no loop so far. The loops of external clusters
// are created before any KafkaTopic is known. The caller holds c.mu.
func (c *Controller) assignTopics(l *loop) {
	kafka := key{Namespace: l.cluster.Namespaces[0], Name: l.cluster.Name}
	for _, k := range slices.SortedFunc(maps.Keys(c.unassignedByKafka[kafka]), index.CompareKeys) {
		if t := c.unassigned[k]; c.loopOf(t) == l {
			c.removeUnassigned(k)
			c.missingKafkaHandler.forget(k)
			c.removeFromLoops(k) // another loop may be about to remove the finalizer, which this loop needs
			c.lastCluster[k] = l.id()
			// Queue the KafkaTopic like one from the informer's initial list: with a low priority, unless it has an
			// unreconciled change.
			const asIfInInitialList = true
			l.reconciler.Observe(t, asIfInInitialList)
		}
	}
	if l.predecessor == nil {
		return
	}
	for _, k := range l.predecessor.index.Keys() {
		if t, found := c.unassigned[k]; found {
			// Release queues the removal of Sluice's finalizer. The old loop may end before it has removed the finalizer.
			l.reconciler.Release(t)
		}
	}
}

// kafkaOf returns the Kafka that the label strimzi.io/cluster of a KafkaTopic names.
func kafkaOf(t *apiv1.KafkaTopic) key {
	return key{Namespace: t.Namespace, Name: t.Labels[apiv1.LabelCluster]}
}

func (c *Controller) putUnassigned(t *apiv1.KafkaTopic) {
	k, kafka := client.ObjectKeyFromObject(t), kafkaOf(t)
	c.removeUnassigned(k) // the label may have changed
	if c.unassignedByKafka[kafka] == nil {
		c.unassignedByKafka[kafka] = sets.Set[key]{}
	}
	c.unassigned[k] = t
	c.unassignedByKafka[kafka].Insert(k)
}

func (c *Controller) removeUnassigned(k key) {
	if t, found := c.unassigned[k]; found {
		delete(c.unassigned, k)
		if kafka := kafkaOf(t); c.unassignedByKafka[kafka].Delete(k).Len() == 0 {
			delete(c.unassignedByKafka, kafka)
		}
	}
}

// removeFromLoops drops a KafkaTopic from the loops that have it, and leaves its finalizer.
func (c *Controller) removeFromLoops(k key) {
	for _, l := range c.loopsByID[c.lastCluster[k]] {
		l.reconciler.Forget(k)
	}
}

// stopManagingCluster stops managing the topics of a cluster, which stay as they are in Kafka. If dropFinalizers is true, the
// loop removes Sluice's finalizers from its KafkaTopics before it ends, because Sluice will not delete these topics. found is
// false if the cluster had no loop.
func (c *Controller) stopManagingCluster(id string, dropFinalizers bool) (found bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := c.activeLoopLocked(id)
	if l == nil {
		return false
	}
	l.markClosing()
	for _, t := range l.index.Topics() {
		k := client.ObjectKeyFromObject(t)
		c.putUnassigned(t)
		if dropFinalizers {
			l.reconciler.Release(t) // queues the removal of the finalizer
		} else {
			l.reconciler.Forget(k) // drops the KafkaTopic from the loop, and leaves its finalizer
			// If the Kafka was deleted, the finalizer must not block the deletion of the KafkaTopic, so missingKafkaHandler
			// removes the finalizer. That handler accepts only KafkaTopics that belong to no loop. Forget has just taken this
			// KafkaTopic out of its loop.
			const inNoLoop = true
			c.missingKafkaHandler.enqueueIfStuck(t, inNoLoop)
		}
	}
	// The loop keeps running until it has removed the finalizers of the KafkaTopics that are still in its index.
	if l.index.Len() == 0 || c.loopGroup == nil {
		l.stop()
	}
	if c.loopGroup == nil {
		c.removeLoop(l)
	}
	return true
}

// onLoopEnded removes a loop that has ended because Sluice stopped managing its cluster.
func (c *Controller) onLoopEnded(l *loop) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if l.closing {
		c.removeLoop(l)
	}
}

// removeLoop removes a loop. It also removes the cluster's metrics, unless the cluster has another loop. The caller holds c.mu.
func (c *Controller) removeLoop(l *loop) {
	c.loopsByID[l.id()] = slices.DeleteFunc(c.loopsByID[l.id()], func(other *loop) bool { return other == l })
	if len(c.loopsByID[l.id()]) == 0 {
		delete(c.loopsByID, l.id())
		c.opts.Metrics.Forget(l.id())
	}
}

// allLoops returns the loops in the order of their IDs, including the loops that are shutting down.
func (c *Controller) allLoops() []*loop {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.allLoopsLocked()
}

func (c *Controller) allLoopsLocked() (loops []*loop) {
	for _, id := range slices.Sorted(maps.Keys(c.loopsByID)) {
		loops = append(loops, c.loopsByID[id]...)
	}
	return loops
}

// recordClusterChange handles a KafkaTopic whose label strimzi.io/cluster now names another Kafka cluster. Its topic stays in
// the old cluster, and the resource manages no topic in the new cluster yet.
func (c *Controller) recordClusterChange(t *apiv1.KafkaTopic, from, to *loop) {
	// SetMoved records that the KafkaTopic's status describes a topic in another cluster, and must not be trusted in this one.
	to.index.SetMoved(t)
	c.recorder.Eventf(t, nil, corev1.EventTypeNormal, "ClusterChanged", "Reconcile",
		"The topic %s stays as it is in the Kafka cluster %s, and is reconciled in %s from now on",
		t.ClaimedName(), from.id(), to.id())
}
