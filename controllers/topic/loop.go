package topic

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/go-logr/logr"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/controllers/topic/index"
	"github.com/sluice-kafka/sluice/controllers/topic/reconcile"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

// drainTimeout is how long the batches in progress may take to end when Sluice stops managing the topics of their cluster. It
// is about the timeout of two calls to Kafka.
const drainTimeout = time.Minute

// loop reconciles the KafkaTopics of one Kafka cluster, in batches. Each cluster has its own loop, so an unreachable cluster
// does not delay other clusters.
//
// When Sluice stops managing the cluster's topics, the loop shuts down in three stages:
//   - Closing: it accepts no more KafkaTopics, but may still remove the finalizers of the KafkaTopics that it has.
//   - Stopping: it begins no more batches, and lets the batches in progress finish.
//   - Ended: run has returned.
type loop struct {
	controller *Controller
	cluster    connection.Cluster
	connection *connection.Connection
	queue      *batch.Queue[key]
	index      *index.Index
	reconciler *reconcile.Reconciler
	// heartbeats has one heartbeat for each worker, from which the health check learns whether the worker is stuck.
	heartbeats []*batch.Heartbeat
	// engineRunner carries out changes of replication factors in the background.
	engineRunner *engineRunner

	// firstResyncDelay is how long after the loop's start the first resync begins.
	firstResyncDelay time.Duration
	// firstAttemptDone is closed after the first attempt to connect to Kafka, whether or not the attempt succeeded.
	firstAttemptDone chan struct{}
	// predecessor is the previous loop for the same cluster. This loop waits for it to end, and then clears the field.
	predecessor *loop
	// closing is set once the loop accepts no more KafkaTopics. The controller's lock protects it.
	closing bool
	// closingSignal is closed when closing is set, for the goroutines that do not hold the controller's lock.
	closingSignal chan struct{}
	// stopSignal is closed when the loop must begin no more batches.
	stopSignal chan struct{}
	stopOnce   sync.Once
	// endedSignal is closed after run has returned.
	endedSignal chan struct{}
}

// newLoop returns a loop that does not run yet. blocker is the problem that prevents connecting to the cluster, or nil.
func newLoop(c *Controller, cluster connection.Cluster, blocker *connection.BlockedError) *loop {
	l := &loop{
		controller:       c,
		cluster:          cluster,
		index:            index.New(),
		firstResyncDelay: firstResyncDelay(c.loopsCreated, c.opts.ResyncInterval),
		firstAttemptDone: make(chan struct{}),
		closingSignal:    make(chan struct{}),
		stopSignal:       make(chan struct{}),
		endedSignal:      make(chan struct{}),
	}
	l.connection = c.connections.New(cluster, blocker, l)
	l.engineRunner = newEngineRunner(l.connection, c.opts.Clock)
	// NameOf returns the name of a KafkaTopic's topic in Kafka. The queue never hands one topic to two workers at a time.
	l.queue = batch.NewQueue(c.opts.Clock, l.index.NameOf)
	l.reconciler = reconcile.New(c.reconcileConfig, l.index, l.queue, l)
	for range c.opts.Workers {
		l.heartbeats = append(l.heartbeats, batch.NewHeartbeat(c.opts.Clock))
	}
	return l
}

// registerMetrics registers the metrics of the queue and the topics. Only the leader calls it, because a standby would report
// zeros.
func (l *loop) registerMetrics() {
	l.controller.opts.Metrics.WatchQueue(l.id(), l.queue)
	l.controller.opts.Metrics.WatchTopics(l.id(), l.index.CountByState)
}

func (l *loop) id() string { return l.connection.ID }

// run reconciles topics. When ctx ends, it returns immediately. When the loop is stopped, batches in progress get drainTimeout
// to finish.
func (l *loop) run(ctx context.Context) {
	defer l.connection.Close()
	log := ctrl.LoggerFrom(ctx).WithValues("controller", "topic", "kafkaCluster", l.id())
	ctx = logr.NewContext(ctx, log)
	if l.predecessor != nil {
		select {
		case <-l.predecessor.endedSignal:
			l.predecessor = nil
		case <-ctx.Done():
			return
		}
	}
	// Two contexts allow a graceful stop: canceling acceptCtx prevents new batches, and canceling workCtx aborts the batches in
	// progress.
	workCtx, abortBatches := context.WithCancel(ctx)
	defer abortBatches()
	acceptCtx, stopAccepting := context.WithCancel(workCtx)
	defer stopAccepting()
	go l.awaitStop(workCtx, stopAccepting, abortBatches)

	var workers sync.WaitGroup
	for _, heartbeat := range l.heartbeats {
		workers.Go(func() { l.reconcileBatches(acceptCtx, workCtx, heartbeat) })
	}
	workers.Go(func() { l.resync(acceptCtx) })
	workers.Go(func() {
		l.connection.Maintain(acceptCtx, l.closingSignal, sync.OnceFunc(func() { close(l.firstAttemptDone) }))
	})
	workers.Go(func() {
		if l.awaitFirstConnectAttempt(acceptCtx) {
			l.engineRunner.run(acceptCtx, workCtx)
		}
	})
	workers.Go(func() { l.watchBrokerConfigs(acceptCtx) })
	workers.Wait()
}

// awaitStop waits until the loop is stopped. It then calls stopAccepting to prevent new batches. If the loop is still running
// after drainTimeout, it calls abortBatches to cancel the batches in progress.
func (l *loop) awaitStop(workCtx context.Context, stopAccepting, abortBatches func()) {
	select {
	case <-workCtx.Done():
		return
	case <-l.stopSignal:
	}
	stopAccepting()
	if l.sleep(workCtx, drainTimeout) == nil {
		abortBatches()
	}
}

// markClosing makes the loop accept no more resources. The caller holds the controller's lock.
func (l *loop) markClosing() {
	l.closing = true
	close(l.closingSignal)
}

// stop makes the loop end after the batches in progress.
func (l *loop) stop() { l.stopOnce.Do(func() { close(l.stopSignal) }) }

// stopIfEmpty stops a closing loop once it has removed the finalizers of all its KafkaTopics, which leaves its index empty.
func (l *loop) stopIfEmpty() {
	select {
	case <-l.closingSignal:
		if l.index.Len() == 0 {
			l.stop()
		}
	default:
	}
}

// awaitFirstConnectAttempt waits until the first attempt to connect has finished. It returns false if ctx ends first.
func (l *loop) awaitFirstConnectAttempt(ctx context.Context) bool {
	select {
	case <-l.firstAttemptDone:
		return true
	case <-ctx.Done():
		return false
	}
}

// reconcileBatches is one worker. It takes batches from the queue until acceptCtx ends, and reconciles them with workCtx.
func (l *loop) reconcileBatches(acceptCtx, workCtx context.Context, heartbeat *batch.Heartbeat) {
	if !l.awaitFirstConnectAttempt(acceptCtx) {
		return
	}
	window := batch.Window{MaxSize: l.controller.opts.MaxBatchSize, Linger: l.controller.opts.MaxBatchLinger}
	for {
		heartbeat.Wait() // does not block: it marks the worker as idle, so that the health check does not count it as stuck
		b, err := l.queue.Next(acceptCtx, window)
		if err != nil {
			return // stopped
		}
		heartbeat.Beat()
		l.reconcileBatch(workCtx, b, heartbeat)
		l.queue.Done(b)
		l.stopIfEmpty()
	}
}

// reconcileBatch reconciles a batch. A short outage of Kafka leaves the statuses unchanged. Only after UnreachableAfter are the
// KafkaTopics with unapplied changes marked as not ready.
func (l *loop) reconcileBatch(ctx context.Context, b batch.Batch[key], heartbeat *batch.Heartbeat) {
	defer l.controller.opts.Metrics.BeginBatch(l.id())()
	// Borrow the current Kafka clients, so that a reconnect does not close them during the batch.
	borrowed := l.connection.Lease()
	defer borrowed.Release()
	cluster, _ := l.connection.Cluster()
	result := l.reconciler.Batch(ctx, b, cluster, borrowed.Clients, heartbeat)
	if result.UnreachableFor >= l.controller.opts.UnreachableAfter {
		l.reconciler.MarkUnready(ctx, cluster, heartbeat, l.connection.UnreachableMessage())
	}
}

// Answered implements reconcile.Monitor. It is called when Kafka has answered a call, and resumes the queue.
func (l *loop) Answered(ctx context.Context) {
	l.connection.Answered(ctx)
	l.queue.Resume()
}

// Unanswered implements reconcile.Monitor. It is called when Kafka has not answered a call. It pauses the queue, and returns
// how long the outage has lasted.
func (l *loop) Unanswered(ctx context.Context, err error) time.Duration {
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return 0 // we are being stopped
	}
	l.queue.Pause()
	return l.connection.Unanswered(ctx, err)
}

// ReplicasChanging implements reconcile.Monitor. It wakes the goroutine that carries out replication factor changes.
func (l *loop) ReplicasChanging() { l.engineRunner.wake() }

// Connected implements connection.Owner.
func (l *loop) Connected() {
	l.queue.Resume()
	l.engineRunner.wake() // an earlier operator process may have left reassignments unfinished
}

// RefusalMessage is read by the reconciler, which puts it into the statuses.
func (l *loop) RefusalMessage() string { return l.connection.RefusalMessage() }

// RefusalChanged is called by the connection.
func (l *loop) RefusalChanged() { l.resyncAll() }

// OutageReported implements connection.Owner. Without finalizers, a KafkaTopic resource disappears from Kubernetes before its
// topic is deleted from Kafka. For each topic that still awaits this deletion, OutageReported reports that the outage delays it.
func (l *loop) OutageReported(ctx context.Context, message string) {
	for _, t := range l.index.Deleted() {
		l.controller.reconcileConfig.ReportNotDeleted(ctx, t, l.id(), message)
	}
}

// watchBrokerConfigs regularly checks whether the brokers create topics automatically, and warns if they do.
func (l *loop) watchBrokerConfigs(ctx context.Context) {
	if !l.controller.opts.SkipClusterConfigReview {
		l.connection.ReviewBrokerOptions(ctx)
	}
}

func (l *loop) sleep(ctx context.Context, d time.Duration) error {
	t := l.controller.opts.Clock.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-t.C():
		return nil
	}
}
