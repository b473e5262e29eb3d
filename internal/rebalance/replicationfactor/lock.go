package replicationfactor

import (
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// Everything in this process that moves replicas, such as a rebalance or this Engine, is called a mover. The movers of a
// cluster share one lock. A mover with a higher priority can interrupt the holder, which then has to stop and unlock.

const (
	// busyRetry is how often to try again while another mover is at work, or moves are paused.
	busyRetry = 10 * time.Second
	// yieldTime is how long the Engine leaves the lock alone after a rebalance has interrupted it. The rebalance needs that
	// time: it tries to get the lock again after 10 seconds, and once more when its proposal is approved.
	yieldTime = time.Minute
)

// unlock releases the lock at the end of Engine.Turn, unless a plan is still running. It also releases the lock if the plan
// should stop, but the attempt to stop it was given up because Kafka or Cruise Control did not answer. Such a plan stays
// stored, and continues when the other mover is done.
func (e *Engine) unlock(cluster string) {
	if !e.isIdle() && !e.stopAbandoned {
		return
	}
	if other, isInterrupted := e.opts.Locks.InterruptedBy(cluster, e.holder().Name); isInterrupted {
		e.yieldsUntil = e.opts.Clock.Now().Add(yieldTime)
		e.setWaitMessage(other.Busy().Error())
	}
	e.opts.Locks.Release(cluster, e.holder().Name)
}

func (e *Engine) holder() moves.Holder {
	return moves.Holder{Mover: moves.ReplicationFactor, Name: "the change of replication factors in " + e.opts.Name}
}

// Release gives up the cluster's lock at once, even if reassignments are in flight, so that other movers can run.
func (e *Engine) Release() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.opts.Locks.Release(e.clusterID, e.holder().Name)
}
