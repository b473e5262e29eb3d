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

// loop reconciles the topics of one Kafka cluster. Clusters share nothing, so an unreachable cluster does not delay other
// clusters.
type loop struct {
	c          *Controller
	cluster    connection.Cluster
	connection *connection.Connection
	queue      *batch.Queue[key]
	index      *index.Index
	reconciler *reconcile.Reconciler
	// hearts has one heartbeat for each worker, from which the health check learns whether the worker is stuck.
	hearts []*batch.Heartbeat
	// moves carries out changes of replication factors in the background.
	moves *replicaMoves

	// tried is closed after the first try to connect.
	tried chan struct{}
	// predecessor is the previous loop for the same cluster. This loop waits for it to end, and then clears the field.
	predecessor *loop
	// closing is set once the loop accepts no more KafkaTopics. The controller's lock protects it.
	closing bool
	// closed is a channel that signals that closing has been set. The loop may go on to remove the finalizers of its
	// KafkaTopics.
	closed chan struct{}
	// stopping is closed when the loop must begin no more batches.
	stopping chan struct{}
	stopOnce sync.Once
	// ended is closed after run has returned.
	ended chan struct{}
}

func newLoop(c *Controller, cluster connection.Cluster, blocker *connection.BlockedError) *loop {
	l := &loop{
		c:        c,
		cluster:  cluster,
		index:    index.New(),
		tried:    make(chan struct{}),
		closed:   make(chan struct{}),
		stopping: make(chan struct{}),
		ended:    make(chan struct{}),
	}
	l.connection = c.connections.New(cluster, blocker, l)
	l.moves = newReplicaMoves(l.connection, c.opts.Clock)
	l.queue = batch.NewQueue(c.opts.Clock, l.index.NameOf)
	l.reconciler = reconcile.New(c.reconcile, l.index, l.queue, l)
	for range c.opts.Workers {
		l.hearts = append(l.hearts, batch.NewHeartbeat(c.opts.Clock))
	}
	return l
}

// measure registers the metrics of the queue and the topics. Only the leader calls it, because a standby would report zeros.
func (l *loop) measure() {
	l.c.opts.Metrics.WatchQueue(l.id(), l.queue)
	l.c.opts.Metrics.WatchTopics(l.id(), l.index.CountByState)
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
		case <-l.predecessor.ended:
			l.predecessor = nil
		case <-ctx.Done():
			return
		}
	}
	// Two contexts allow a graceful stop: canceling begin prevents new batches, and canceling work aborts those in progress.
	work, cutOff := context.WithCancel(ctx)
	defer cutOff()
	begin, stop := context.WithCancel(work)
	defer stop()
	go l.awaitStop(work, stop, cutOff)

	var workers sync.WaitGroup
	for _, heart := range l.hearts {
		workers.Go(func() { l.reconcileBatches(begin, work, heart) })
	}
	workers.Go(func() { l.resync(begin) })
	workers.Go(func() { l.connection.Maintain(begin, l.closed, sync.OnceFunc(func() { close(l.tried) })) })
	workers.Go(func() {
		if l.connectionTried(begin) {
			l.moves.run(begin, work)
		}
	})
	workers.Go(func() { l.reviewBrokerOptions(begin) })
	workers.Wait()
}

// awaitStop waits until the loop is stopped. It then calls stop to prevent new batches, and cutOff after drainTimeout to cancel
// the batches in progress.
func (l *loop) awaitStop(work context.Context, stop, cutOff func()) {
	select {
	case <-work.Done():
		return
	case <-l.stopping:
	}
	stop()
	if l.sleep(work, drainTimeout) == nil {
		cutOff()
	}
}

// close makes the loop accept no more resources. The caller holds the controller's lock.
func (l *loop) close() {
	l.closing = true
	close(l.closed)
}

// stop makes the loop end after the batches in progress.
func (l *loop) stop() { l.stopOnce.Do(func() { close(l.stopping) }) }

// stopIfEmpty stops a closed loop once it has no KafkaTopics left whose finalizers it has to remove.
func (l *loop) stopIfEmpty() {
	select {
	case <-l.closed:
		if l.index.Len() == 0 {
			l.stop()
		}
	default:
	}
}

// connectionTried waits for the first try to connect. It returns false if ctx ends before.
func (l *loop) connectionTried(ctx context.Context) bool {
	select {
	case <-l.tried:
		return true
	case <-ctx.Done():
		return false
	}
}

func (l *loop) reconcileBatches(begin, work context.Context, heart *batch.Heartbeat) {
	if !l.connectionTried(begin) {
		return
	}
	window := batch.Window{MaxSize: l.c.opts.MaxBatchSize, Linger: l.c.opts.MaxBatchLinger}
	for {
		heart.Wait()
		b, err := l.queue.Next(begin, window)
		if err != nil {
			return // stopped
		}
		heart.Beat()
		l.reconcileBatch(work, b, heart)
		l.queue.Done(b)
		l.stopIfEmpty()
	}
}

// reconcileBatch reconciles a batch. A short outage of Kafka leaves the statuses unchanged. Only after UnreachableAfter are the
// waiting resources marked as not ready.
func (l *loop) reconcileBatch(ctx context.Context, b batch.Batch[key], heart *batch.Heartbeat) {
	defer l.c.opts.Metrics.BeginBatch(l.id())()
	lease := l.connection.Lease()
	defer lease.Release()
	cluster, _ := l.connection.Cluster()
	result := l.reconciler.Batch(ctx, b, cluster, lease.Clients, heart)
	if result.UnreachableFor >= l.c.opts.UnreachableAfter {
		l.reconciler.MarkUnready(ctx, cluster, heart, l.connection.UnreachableMessage())
	}
}

// Answered implements reconcile.Monitor.
func (l *loop) Answered(ctx context.Context) {
	l.connection.Answered(ctx)
	l.queue.Resume()
}

// Unanswered implements reconcile.Monitor.
func (l *loop) Unanswered(ctx context.Context, err error) time.Duration {
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return 0 // we are being stopped
	}
	l.queue.Pause()
	return l.connection.Unanswered(ctx, err)
}

// ReplicasChanging implements reconcile.Monitor.
func (l *loop) ReplicasChanging() { l.moves.wake() }

// Connected implements connection.Owner.
func (l *loop) Connected() {
	l.queue.Resume()
	l.moves.wake() // an earlier operator process may have left reassignments unfinished
}

// OutageReported implements connection.Owner.
func (l *loop) OutageReported(ctx context.Context, message string) {
	for _, t := range l.index.Deleted() {
		l.c.reconcile.ReportNotDeleted(ctx, t, l.id(), message)
	}
}

func (l *loop) reviewBrokerOptions(ctx context.Context) {
	if !l.c.opts.SkipClusterConfigReview {
		l.connection.ReviewBrokerOptions(ctx)
	}
}

func (l *loop) sleep(ctx context.Context, d time.Duration) error {
	t := l.c.opts.Clock.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-t.C():
		return nil
	}
}
