package replicationfactor

import (
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// Everything in this process that moves the replicas of a cluster, such as a rebalance or this Engine, shares one lock. An
// operation with a higher priority can interrupt the holder of the lock, which then has to stop and unlock.

const (
	// busyRetryInterval is how often to try again while another operation holds the lock, or while moves are paused.
	busyRetryInterval = 10 * time.Second
	// lockYieldDuration is how long the Engine does not take the lock after a rebalance has interrupted it. In that time the
	// rebalance has to get the lock twice: at its next attempt, 10 seconds later, and again when its proposal is approved.
	lockYieldDuration = time.Minute
)

// unlockIfDone releases the lock at the end of Engine.Turn, unless replication factors are still being changed.
//
// There is one exception. An Engine that is interrupted tries to cancel its reassignments first. If that times out because
// Kafka or Cruise Control does not answer, the Engine releases the lock anyway. The changes stay stored, and continue when the
// other operation is done.
func (e *Engine) unlockIfDone(clusterID string) {
	if !e.isIdle() && !e.stopTimedOut {
		return
	}
	if other, isInterrupted := e.opts.Locks.InterruptedBy(clusterID, e.lockHolder().Name); isInterrupted {
		e.yieldLockUntil = e.opts.Clock.Now().Add(lockYieldDuration)
		e.setWaitMessage(other.Busy().Error()) // the message names the operation that gets the lock
	}
	e.opts.Locks.Release(clusterID, e.lockHolder().Name)
}

func (e *Engine) lockHolder() moves.Holder {
	return moves.Holder{Mover: moves.ReplicationFactor, Name: "the change of replication factors in " + e.opts.Name}
}

// Release gives up the cluster's lock at once, even if reassignments are in flight, so that rebalances can run.
func (e *Engine) Release() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.opts.Locks.Release(e.clusterID, e.lockHolder().Name)
}
