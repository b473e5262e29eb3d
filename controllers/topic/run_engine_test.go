package topic

import (
	"context"
	"errors"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/controllers/topic/reconcile"
	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
)

// changing creates a topic with two replicas, and then changes its resource to three replicas.
func changing(t *testing.T) *env {
	t.Helper()
	e := newEnv(t)
	e.engine = fake.NewEngine()
	e.useClients()
	e.Create(aTopic("orders", partitions(1), replicas(2)))
	e.turn()
	e.Change("orders", replicas(3))
	return e
}

// moving moves replicas until the cluster is no longer served.
func (e *env) moving() (unserve, kill func(), ended chan struct{}) {
	work, kill := context.WithCancel(e.ctx)
	begin, unserve := context.WithCancel(work)
	ended = make(chan struct{})
	go func() { defer close(ended); e.loop.engineRunner.run(begin, work) }()
	e.T.Cleanup(kill)
	return unserve, kill, ended
}

// wantTurns lets time pass until the engine has taken so many turns.
func (e *env) wantTurns(want int) {
	e.T.Helper()
	e.Await("the engine takes its turns", func() bool {
		if e.clock.HasWaiters() {
			e.clock.Step(time.Second)
		}
		stops, _ := e.engine.Turns()
		return len(stops) >= want
	})
}

func TestControllerAdvancesAReplicationFactorChangeUntilItIsDone(t *testing.T) {
	e := changing(t)
	e.moving()
	e.wantTurns(1) // something may be left from before
	e.engine.NextTurnErr = errors.New("no answer")
	e.engine.SetLeft(3)
	e.turn()
	e.wantTurns(5)
	if e.clock.Step(time.Hour); e.clock.HasWaiters() {
		t.Error("it waits for a time though nothing is left to do")
	}
	if stops, released := e.engine.Turns(); len(stops) != 5 || slices.Contains(stops, true) || released > 0 {
		t.Errorf("turns that stop: %v, released %d times; want 5 turns: one at first, one that failed and three", stops, released)
	}
}

func TestReplicaMovesAreStoppedWhenTheirClusterIsNoLongerManaged(t *testing.T) {
	e := changing(t)
	unserve, _, ended := e.moving()
	e.wantTurns(1)
	e.engine.SetLeft(3)
	unserve()
	e.wantTurns(4)
	<-ended
	stops, released := e.engine.Turns()
	if want := []bool{false, true, true, true}; !slices.Equal(stops, want) || released != 1 {
		t.Errorf("turns that stop: %v, want %v; released %d times", stops, want, released)
	}
}

func TestOperatorShutdownDoesNotCancelReassignments(t *testing.T) {
	e := changing(t)
	_, kill, ended := e.moving()
	e.wantTurns(1)
	kill()
	<-ended
	if stops, released := e.engine.Turns(); slices.Contains(stops, true) || released != 1 {
		t.Errorf("turns that stop: %v, released %d times", stops, released)
	}
}

func TestLockOnReplicaMovesIsReleasedWhenTheClusterIsDisconnected(t *testing.T) {
	e := changing(t)
	e.moving()
	e.wantTurns(1)
	e.loop.connection.Disconnect(fake.ErrOutage)
	e.loop.engineRunner.wake()
	e.Await("others can move replicas", func() bool { _, released := e.engine.Turns(); return released == 1 })
}

// boundedEngine remembers how long its calls may take.
type boundedEngine struct {
	*fake.Engine
	bounds []time.Duration
}

func (b *boundedEngine) take(ctx context.Context) {
	left := time.Duration(math.MaxInt64)
	if deadline, ok := ctx.Deadline(); ok {
		left = time.Until(deadline)
	}
	b.bounds = append(b.bounds, left)
}

func (b *boundedEngine) ChangeReplicas(ctx context.Context, targets map[string]int16) (map[string]replicationfactor.Started, error) {
	b.take(ctx)
	return b.Engine.ChangeReplicas(ctx, targets)
}

func (b *boundedEngine) PollReplicas(ctx context.Context, sessions map[string]string) (map[string]replicationfactor.Progress, error) {
	b.take(ctx)
	return b.Engine.PollReplicas(ctx, sessions)
}

func TestReplicationFactorRequestsHaveAShorterTimeoutThanTheHealthCheck(t *testing.T) {
	e := changing(t)
	engine := &boundedEngine{Engine: e.engine}
	e.loop.connection.Use(connection.Clients{Admin: e.kafka, Engine: engine})
	e.turn()
	e.clock.Step(reconcile.ChangeInterval)
	e.turn()
	if len(engine.bounds) != 2 || slices.Max(engine.bounds) >= stuckAfter {
		t.Errorf("the calls may take %v, want two that end before %s", engine.bounds, stuckAfter)
	}
}
