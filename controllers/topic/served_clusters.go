package topic

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/controllers/topic/index"
)

// running has the context and wait group in which the reconcile loops, one for each Kafka cluster, are started. It exists only
// after leader election.
type running struct {
	ctx   context.Context
	loops *sync.WaitGroup
}

// begin starts the existing loops, and lets later loops start as they are added. All loops run until ctx ends.
func (c *Controller) begin(ctx context.Context, loops *sync.WaitGroup) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.running = &running{ctx: ctx, loops: loops}
	for _, l := range c.loops {
		c.launch(l)
	}
}

// launch starts a loop if this process is the leader. Otherwise begin starts it later. The caller holds c.mu.
func (c *Controller) launch(l *loop) {
	if c.running != nil {
		l.measure()
		ctx := c.running.ctx
		c.running.loops.Go(func() {
			l.run(ctx)
			c.ended(l)
			close(l.ended)
			ctrl.LoggerFrom(ctx).V(1).Info("Stopped reconciling the topics of a Kafka cluster", "kafkaCluster", l.id())
		})
	}
}

// serving returns the loop of a cluster, or nil if Sluice does not manage the cluster's topics.
func (c *Controller) serving(id string) *loop {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.servingLocked(id)
}

func (c *Controller) servingLocked(id string) *loop {
	for _, l := range c.loops {
		if l.id() == id && !l.closing {
			return l
		}
	}
	return nil
}

// serve starts to reconcile the topics of a cluster, or updates the settings of its loop. blocker is the problem that prevents
// connecting to the cluster, or nil.
func (c *Controller) serve(cluster connection.Cluster, blocker *connection.BlockedError) *loop {
	c.mu.Lock()
	defer c.mu.Unlock()
	if l := c.servingLocked(cluster.ID()); l != nil {
		l.connection.SetCluster(cluster, blocker)
		return l
	}
	l := newLoop(c, cluster, blocker)
	for _, other := range c.loops {
		if other.id() == l.id() {
			// The old loop must end first, because both loops would write to the same resources.
			l.predecessor = other
			other.stop()
		}
	}
	c.loops = append(c.loops, l)
	slices.SortStableFunc(c.loops, func(a, b *loop) int { return cmp.Compare(a.id(), b.id()) })
	for _, k := range slices.SortedFunc(maps.Keys(c.unassigned), index.CompareKeys) {
		switch t := c.unassigned[k]; {
		case c.loopOf(t) == l:
			delete(c.unassigned, k)
			c.deletedKafkas.forget(k)
			c.forgetElsewhere(l, k)
			l.reconciler.Observe(t, true)
		case l.predecessor != nil && l.predecessor.index.Has(k):
			l.reconciler.Release(t) // the old loop may end before it has removed the finalizer
		}
	}
	c.launch(l)
	return l
}

// forgetElsewhere removes a KafkaTopic from all loops except home, the loop that it now belongs to. Another loop may still have
// it queued in order to remove its finalizer, which must now stay.
func (c *Controller) forgetElsewhere(home *loop, k key) {
	for _, l := range c.loops {
		if l != home {
			l.reconciler.Forget(k)
		}
	}
}

// abandon stops managing the topics of a cluster, which stay as they are in Kafka. If release is true, Sluice's finalizers are
// removed first, because Sluice will no longer delete these topics. It returns false if the cluster had no loop.
func (c *Controller) abandon(id string, release bool) (found bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := c.servingLocked(id)
	if l == nil {
		return false
	}
	l.close()
	for _, t := range l.index.Topics() {
		k := client.ObjectKeyFromObject(t)
		c.unassigned[k] = t
		if release {
			l.reconciler.Release(t)
		} else {
			l.reconciler.Forget(k)
			c.deletedKafkas.observed(t, true)
		}
	}
	// The loop keeps running until it has removed the finalizers of the KafkaTopics that are still in its index.
	if l.index.Len() == 0 || c.running == nil {
		l.stop()
	}
	if c.running == nil {
		c.drop(l)
	}
	return true
}

// ended removes a loop that has ended, and the metrics of its cluster.
func (c *Controller) ended(l *loop) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if l.closing {
		c.drop(l)
	}
}

func (c *Controller) drop(l *loop) {
	c.loops = slices.DeleteFunc(c.loops, func(other *loop) bool { return other == l })
	if !slices.ContainsFunc(c.loops, func(other *loop) bool { return other.id() == l.id() }) {
		c.opts.Metrics.Forget(l.id())
	}
}

// all returns a copy of the loops, including those that are closing.
func (c *Controller) all() []*loop {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.loops)
}

// changeCluster handles a KafkaTopic whose label strimzi.io/cluster now names another Kafka cluster. Its topic stays in the old
// cluster, and the resource manages no topic in the new cluster yet.
func (c *Controller) changeCluster(t *apiv1.KafkaTopic, from, to *loop) {
	to.index.SetMoved(t)
	c.recorder.Eventf(t, nil, corev1.EventTypeNormal, "ClusterChanged", "Reconcile",
		"The topic %s stays as it is in the Kafka cluster %s, and is reconciled in %s from now on",
		t.ClaimedName(), from.id(), to.id())
}
