package replicationfactor

import (
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

const (
	// busyRetry is how often to try again while another mover is at work, or moves are paused.
	busyRetry = 10 * time.Second
	// yieldTime is how long copies wait for a rebalance after they were stopped for it: it tries
	// again after 10 s, and once more when its proposal is approved.
	yieldTime = time.Minute
)

// unlock releases the lock after a turn, unless a plan still needs it. A plan whose stop was abandoned stays stored, and
// continues after the other mover.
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

// Release lets others move replicas of the cluster, whatever is in flight.
func (e *Engine) Release() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.opts.Locks.Release(e.clusterID, e.holder().Name)
}
