package topic

import (
	"context"
	"time"

	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

// engineCallTimeout limits one call of Engine.Turn, which advances the reassignments in progress and may query every broker.
const engineCallTimeout = 5 * time.Minute

// engineRunner drives the replication factor changes of one Kafka cluster in the background. The changes are made by the
// cluster's connection.Engine, which reassigns partitions. Reconciling a KafkaTopic only starts a change. engineRunner then
// calls Engine.Turn repeatedly, and each call advances the reassignments. This continues even if the KafkaTopic is deleted.
// While no replicas are being moved, engineRunner waits and makes no calls to Kafka.
type engineRunner struct {
	connection *connection.Connection
	clock      clock.Clock
	// engine is the engine that moved replicas most recently. Only run uses it.
	engine connection.Engine
	// wakeSignal receives a signal from wake.
	wakeSignal chan struct{}
}

func newEngineRunner(c *connection.Connection, clock clock.Clock) *engineRunner {
	return &engineRunner{connection: c, clock: clock, wakeSignal: make(chan struct{}, 1)}
}

// run drives the engine until managedCtx is canceled, which means that Sluice has stopped managing the cluster's topics. It
// then tells the engine to end the reassignments in progress, and keeps calling the engine until they have ended or drainCtx is
// canceled too. Any remaining reassignments are picked up when the cluster is managed again.
func (m *engineRunner) run(managedCtx, drainCtx context.Context) {
	for failures := 0; managedCtx.Err() == nil; {
		pause, newFailures := m.advanceReassignments(drainCtx, false, failures)
		failures = newFailures
		m.wait(managedCtx, pause)
	}
	for failures := 0; drainCtx.Err() == nil; {
		pause, newFailures := m.advanceReassignments(drainCtx, true, failures)
		failures = newFailures
		if pause == 0 {
			break
		}
		m.wait(drainCtx, pause)
	}
	m.switchEngine(nil)
}

// wake makes run call the engine immediately.
func (m *engineRunner) wake() {
	select {
	case m.wakeSignal <- struct{}{}:
	default: // a signal is already pending
	}
}

// advanceReassignments calls Engine.Turn once. If stop is true, the engine is told to end its reassignments. The results are
// the pause before the next call, which is zero if there is nothing to do, and the new count of consecutive failures.
func (m *engineRunner) advanceReassignments(
	ctx context.Context, stop bool, failures int,
) (pause time.Duration, newFailures int) {
	lease := m.connection.Lease()
	defer lease.Release()
	if m.switchEngine(lease.Engine); lease.Engine == nil {
		return 0, 0
	}
	ctx, cancel := context.WithTimeout(ctx, engineCallTimeout)
	defer cancel()
	pause, err := lease.Engine.Turn(ctx, stop)
	if err == nil {
		return pause, 0
	}
	ctrl.LoggerFrom(ctx).Info("Failed to continue moving replicas: trying again", "error", err.Error())
	return batch.Backoff(failures), failures + 1
}

// switchEngine makes engine the current engine, and releases the previous engine, whose connection was replaced or closed. An
// engine holds a lock that lets only one component move replicas in the cluster, so an unreleased engine would block all other
// reassignments.
func (m *engineRunner) switchEngine(engine connection.Engine) {
	if m.engine != nil && m.engine != engine {
		m.engine.Release()
	}
	m.engine = engine
}

// wait returns after pause, or when wake is called. A zero pause waits only for wake.
func (m *engineRunner) wait(ctx context.Context, pause time.Duration) {
	var due <-chan time.Time
	if pause > 0 {
		timer := m.clock.NewTimer(pause)
		defer timer.Stop()
		due = timer.C()
	}
	select {
	case <-ctx.Done():
	case <-m.wakeSignal:
	case <-due:
	}
}
