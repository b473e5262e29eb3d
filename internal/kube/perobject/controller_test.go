package perobject_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/sluice-kafka/sluice/internal/kube/perobject"
)

type key = types.NamespacedName

// running is a controller that runs on the fake clock of a synctest bubble.
type running struct {
	queue priorityqueue.PriorityQueue[key]
	mu    sync.Mutex
	// starts has the times at which the reconciliations of each object began, since the controller's start.
	starts map[string][]time.Duration
}

func run(t *testing.T, do func(ctx context.Context, name string, attempt int) (reconcile.Result, error)) *running {
	t.Helper()
	r, began := &running{starts: map[string][]time.Duration{}}, time.Now()
	opts := controller.TypedOptions[key]{
		SkipNameValidation: new(true), ReconciliationTimeout: time.Hour,
		RateLimiter: workqueue.NewTypedItemExponentialFailureRateLimiter[key](time.Second, time.Minute),
		Reconciler: reconcile.TypedFunc[key](func(ctx context.Context, k key) (reconcile.Result, error) {
			r.mu.Lock()
			r.starts[k.Name] = append(r.starts[k.Name], time.Since(began))
			attempt := len(r.starts[k.Name])
			r.mu.Unlock()
			return do(ctx, k.Name, attempt)
		}),
	}
	events := source.TypedFunc[key](func(_ context.Context, queue workqueue.TypedRateLimitingInterface[key]) error {
		r.queue, _ = queue.(priorityqueue.PriorityQueue[key])
		return nil
	})
	ended := make(chan error)
	go func() { ended <- perobject.Run(t.Context(), t.Name(), opts, []source.TypedSource[key]{events}) }()
	t.Cleanup(func() {
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	synctest.Wait()
	return r
}

// list queues objects as the initial list of a cache does.
func (r *running) list(prefix string, count int) {
	for i := range count {
		r.queue.AddWithOpts(priorityqueue.AddOpts{Priority: new(handler.LowPriority)}, key{Name: fmt.Sprint(prefix, i)})
	}
}

func (r *running) startsOf(name string) []time.Duration {
	synctest.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.starts[name])
}

func TestHangingObjectsDelayNoOtherObjectAndAreNeverReconciledTwiceAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := run(t, func(ctx context.Context, name string, _ int) (reconcile.Result, error) {
			if strings.HasPrefix(name, "hanging") {
				<-ctx.Done()
			}
			return reconcile.Result{RequeueAfter: 30 * time.Second}, nil
		})
		r.list("healthy", 1)
		for range 2 {
			for i := range 200 {
				r.queue.Add(key{Name: fmt.Sprint("hanging", i)})
			}
			<-time.After(5 * time.Minute)
		}
		starts := r.startsOf("healthy0")
		if len(starts) < 20 {
			t.Errorf("reconciled at %v", starts)
		}
		for i := 1; i < len(starts); i++ {
			if pause := starts[i] - starts[i-1]; pause < 27*time.Second || pause > 30*time.Second {
				t.Errorf("a pause of %s", pause)
			}
		}
		if got := r.startsOf("hanging199"); len(got) != 1 {
			t.Errorf("a hanging object was reconciled at %v", got)
		}
	})
}

func TestFirstReconciliationsAreSpreadOverHalfAMinuteUnlessTheObjectChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := run(t, func(context.Context, string, int) (reconcile.Result, error) { return reconcile.Result{}, nil })
		r.list("kafka", 1000)
		<-time.After(time.Second)
		r.queue.Add(key{Name: "kafka400"})
		<-time.After(30 * time.Second)
		perSecond := map[time.Duration]int{}
		for i := range 1000 {
			starts := r.startsOf(fmt.Sprint("kafka", i))
			if len(starts) != 1 {
				t.Fatalf("object %d was reconciled at %v", i, starts)
			}
			perSecond[starts[0].Truncate(time.Second)]++
		}
		for second, count := range perSecond {
			if count > 40 {
				t.Errorf("%d objects began in second %s", count, second)
			}
		}
		if got := r.startsOf("kafka400"); got[0] != time.Second {
			t.Errorf("the changed object was reconciled at %v", got)
		}
	})
}

func TestErrorsAndPanicsAreRetriedWithBackoffAndCountedInTheMetricsOfControllerRuntime(t *testing.T) {
	before := controllerMetrics(t)
	synctest.Test(t, func(t *testing.T) {
		r := run(t, func(_ context.Context, _ string, attempt int) (reconcile.Result, error) {
			switch attempt {
			case 1:
				return reconcile.Result{}, errors.New("a failure")
			case 2:
				panic("a bug")
			}
			return reconcile.Result{}, nil
		})
		r.queue.Add(key{Name: "kafka"})
		<-time.After(time.Minute)
		if got := r.startsOf("kafka"); !slices.Equal(got, []time.Duration{0, time.Second, 3 * time.Second}) {
			t.Errorf("reconciled at %v", got)
		}
	})
	after := controllerMetrics(t)
	for name, want := range map[string]float64{"reconcile_total": 3, "reconcile_errors_total": 2, "reconcile_time_seconds": 3, "active_workers": 0} {
		name = "controller_runtime_" + name
		if got, isExported := after[name]; !isExported || got-before[name] != want {
			t.Errorf("%s grew by %v, exported: %t", name, got-before[name], isExported)
		}
	}
}

// controllerMetrics sums up the series of each metric for the controller that is named like the test.
func controllerMetrics(t *testing.T) map[string]float64 {
	t.Helper()
	families, err := metrics.Registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	sums := map[string]float64{}
	for _, family := range families {
		for _, m := range family.GetMetric() {
			if labels := m.GetLabel(); len(labels) > 0 && labels[0].GetValue() == t.Name() {
				sums[family.GetName()] += m.GetCounter().GetValue() + m.GetGauge().GetValue() + float64(m.GetHistogram().GetSampleCount())
			}
		}
	}
	return sums
}
