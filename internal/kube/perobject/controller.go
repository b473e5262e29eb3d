package perobject

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
	"sigs.k8s.io/controller-runtime/pkg/source"
)

type key = types.NamespacedName

const (
	// The objects that exist at the start get their first reconciliations startGap apart, and all within startWindow.
	startGap    = 60 * time.Millisecond
	startWindow = 30 * time.Second
	// A pause of minPeriod or more is shortened at random by up to a tenth, so that periodic work drifts apart.
	minPeriod = 20 * time.Second
	// syncTimeout bounds the wait for the cache behind a source.
	syncTimeout = 2 * time.Minute
)

// Run runs a controller until ctx ends and all reconciliations have returned. Unlike the controllers of controller-runtime, it
// has no fixed number of workers: every reconciliation gets a goroutine, so objects whose Kafka hangs delay no other object.
// An object is still reconciled by one goroutine at a time. Run uses the Reconciler, RateLimiter and ReconciliationTimeout of opts.
func Run(ctx context.Context, name string, opts controller.TypedOptions[key], sources []source.TypedSource[key]) error {
	// This controller is never started. Its method Reconcile applies the timeout, and turns a panic into an error.
	guarded, err := controller.NewTypedUnmanaged(name, opts)
	if err != nil {
		return fmt.Errorf("setting up the controller %s: %w", name, err)
	}
	ctx = ctrl.LoggerInto(ctx, ctrl.LoggerFrom(ctx).WithValues("controller", name))
	queue := priorityqueue.New(name, func(o *priorityqueue.Opts[key]) { o.RateLimiter, o.Log = opts.RateLimiter, ctrl.LoggerFrom(ctx) })
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	context.AfterFunc(ctx, queue.ShutDown)
	for _, s := range sources {
		if err := startSource(ctx, s, queue); err != nil && ctx.Err() == nil {
			return fmt.Errorf("starting the controller %s: %w", name, err)
		}
	}
	d := dispatcher{reconciler: guarded, queue: queue, metrics: newControllerMetrics(name)}
	d.run(ctx)
	return nil
}

func startSource(ctx context.Context, s source.TypedSource[key], queue priorityqueue.PriorityQueue[key]) error {
	if err := s.Start(ctx, queue); err != nil {
		return err
	}
	syncing, hasCache := s.(source.TypedSyncingSource[key])
	if !hasCache {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	return syncing.WaitForSync(ctx)
}

type dispatcher struct {
	reconciler controller.TypedController[key]
	queue      priorityqueue.PriorityQueue[key]
	metrics    controllerMetrics
}

func (d dispatcher) run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	var nextStart time.Time
	for {
		k, priority, isShutDown := d.queue.GetWithPriority()
		switch {
		case isShutDown:
			return
		case priority == handler.LowPriority: // the object is from a cache's initial list. A change to it ends this delay.
			delay := max(time.Until(nextStart), 0)
			nextStart = time.Now().Add(delay + startGap)
			d.queue.AddWithOpts(priorityqueue.AddOpts{After: delay % startWindow}, k)
			d.queue.Done(k)
		default:
			running.Go(func() { d.reconcile(ctx, k) })
		}
	}
}

func (d dispatcher) reconcile(ctx context.Context, k key) {
	defer d.queue.Done(k)
	d.metrics.active.Inc()
	defer d.metrics.active.Dec()
	defer prometheus.NewTimer(d.metrics.seconds).ObserveDuration()
	log := ctrl.LoggerFrom(ctx).WithValues("object", k.String())
	result, err := d.reconciler.Reconcile(ctrl.LoggerInto(ctx, log), k)
	if err != nil {
		log.Error(err, "Reconciler error")
		d.queue.AddRateLimited(k)
		d.metrics.errors.Inc()
		d.metrics.results.WithLabelValues("error").Inc()
		return
	}
	d.queue.Forget(k)
	pause := result.RequeueAfter
	if pause <= 0 {
		d.metrics.results.WithLabelValues("success").Inc()
		return
	}
	if pause >= minPeriod {
		pause = wait.Jitter(pause*9/10, 1.0/9)
	}
	d.queue.AddAfter(k, pause)
	d.metrics.results.WithLabelValues("requeue_after").Inc()
}

// controllerMetrics are a controller's series of the metrics that controller-runtime exports, and that the dashboard shows.
type controllerMetrics struct {
	results *prometheus.CounterVec
	errors  prometheus.Counter
	seconds prometheus.Observer
	active  prometheus.Gauge
}

func newControllerMetrics(name string) controllerMetrics {
	const prefix = "controller_runtime_"
	labels := []string{"controller"}
	return controllerMetrics{
		results: registered(prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: prefix + "reconcile_total", Help: "Total number of reconciliations per controller",
		}, []string{"controller", "result"})).MustCurryWith(prometheus.Labels{"controller": name}),
		errors: registered(prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: prefix + "reconcile_errors_total", Help: "Total number of reconciliation errors per controller",
		}, labels)).WithLabelValues(name),
		seconds: registered(prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: prefix + "reconcile_time_seconds", Help: "Length of time per reconciliation per controller",
		}, labels)).WithLabelValues(name),
		active: registered(prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: prefix + "active_workers", Help: "Number of currently used workers per controller",
		}, labels)).WithLabelValues(name),
	}
}

// registered returns the metric that controller-runtime has registered with the same name, help and labels as like.
// controller-runtime offers no other access to its metrics.
func registered[T prometheus.Collector](like T) T {
	if duplicate, ok := errors.AsType[prometheus.AlreadyRegisteredError](metrics.Registry.Register(like)); ok {
		if existing, ok := duplicate.ExistingCollector.(T); ok {
			return existing
		}
	}
	return like
}
