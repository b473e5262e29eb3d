package topic

import (
	"context"
	"time"

	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

// turnTimeout limits one call of Engine.Turn, which may query every broker.
const turnTimeout = 5 * time.Minute

// replicaMoves drives the replication factor changes of one Kafka cluster in the background. A batch of KafkaTopics only starts
// such a change in the cluster's connection.Engine; replicaMoves then calls Engine.Turn repeatedly, and each call advances the
// reassignments. It does not depend on the batches, and continues even if a KafkaTopic is deleted. While nothing is being
// moved, it waits, and makes no calls to Kafka.
type replicaMoves struct {
	connection *connection.Connection
	clock      clock.Clock
	// engine is the engine that moved replicas most recently. Only run uses it.
	engine connection.Engine
	// begun receives a signal from wake.
	begun chan struct{}
}

func newReplicaMoves(c *connection.Connection, clock clock.Clock) *replicaMoves {
	return &replicaMoves{connection: c, clock: clock, begun: make(chan struct{}, 1)}
}

// run drives the engine until begin is canceled because the cluster is no longer managed. It then tells the engine to end the
// moves in progress, and keeps calling it until they have ended or work is canceled too. Any remaining moves are picked up when
// the cluster is managed again.
func (m *replicaMoves) run(begin, work context.Context) {
	for failures := 0; begin.Err() == nil; {
		pause, failed := m.turn(work, false, failures)
		failures = failed
		m.wait(begin, pause)
	}
	for failures := 0; work.Err() == nil; {
		pause, failed := m.turn(work, true, failures)
		failures = failed
		if pause == 0 {
			break
		}
		m.wait(work, pause)
	}
	m.use(nil)
}

// wake makes run call the engine immediately.
func (m *replicaMoves) wake() {
	select {
	case m.begun <- struct{}{}:
	default: // a signal is already pending
	}
}

// turn calls Engine.Turn once. It returns the pause before the next call, which is zero if there is nothing to do, and the new
// count of consecutive failures.
func (m *replicaMoves) turn(ctx context.Context, stop bool, failures int) (pause time.Duration, failed int) {
	lease := m.connection.Lease()
	defer lease.Release()
	if m.use(lease.Engine); lease.Engine == nil {
		return 0, 0
	}
	ctx, cancel := context.WithTimeout(ctx, turnTimeout)
	defer cancel()
	pause, err := lease.Engine.Turn(ctx, stop)
	if err == nil {
		return pause, 0
	}
	ctrl.LoggerFrom(ctx).Info("Failed to continue moving replicas: trying again", "error", err.Error())
	return batch.Backoff(failures), failures + 1
}

// use switches to another engine. It releases the previous engine, whose connection was replaced or closed, because that
// engine's lock on the cluster would keep everything else from moving replicas.
func (m *replicaMoves) use(engine connection.Engine) {
	if m.engine != nil && m.engine != engine {
		m.engine.Release()
	}
	m.engine = engine
}

// wait returns after pause, or when wake is called. A zero pause waits only for wake.
func (m *replicaMoves) wait(ctx context.Context, pause time.Duration) {
	var due <-chan time.Time
	if pause > 0 {
		timer := m.clock.NewTimer(pause)
		defer timer.Stop()
		due = timer.C()
	}
	select {
	case <-ctx.Done():
	case <-m.begun:
	case <-due:
	}
}
