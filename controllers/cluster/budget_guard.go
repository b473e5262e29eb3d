package cluster

import (
	"context"
	"maps"
	"sync"
	"time"

	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/sluice-kafka/sluice/controllers/cluster/connection"
	"github.com/sluice-kafka/sluice/controllers/cluster/objects"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/rolling"
	"github.com/sluice-kafka/sluice/internal/kafka/metadata"
)

// The guard checks each open budget every guardInterval, and closes it unless Kafka has shown within
// guardTimeout that it may stay open. Together they are less than the 15 s that the manual promises.
const (
	guardInterval = 8 * time.Second
	guardTimeout  = 6 * time.Second
)

// budgetGuard closes disruption budgets when a broker is fenced or falls behind, which causes no event in
// Kubernetes. It works beside the reconciliations, because these ask every broker, wait for one that
// hangs, and share their workers. It never opens a budget: its change causes a reconciliation, which
// takes over. The zero value is ready.
type budgetGuard struct {
	mu   sync.Mutex
	open map[key]*openBudget
}

// openBudget is a budget that a reconciliation left open, with what it knew of Kubernetes.
type openBudget struct {
	exempt    string // the only healthy pod for which it is open; empty if it is open for all
	budget    *policyv1.PodDisruptionBudget
	pods      int
	nodes     []rolling.Node
	clusterID string
	admin     connection.Admin
	writer    *objects.Writers
}

func (g *budgetGuard) watch(k key, b *openBudget) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.open == nil {
		g.open = map[key]*openBudget{}
	}
	g.open[k] = b
}

func (g *budgetGuard) forget(k key) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.open, k)
}

func (g *budgetGuard) watched() map[key]*openBudget {
	g.mu.Lock()
	defer g.mu.Unlock()
	return maps.Clone(g.open)
}

// start runs the guard. The returned function ends it, and waits for that.
func (g *budgetGuard) start(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { wait.NonSlidingUntilWithContext(ctx, g.checkAll, guardInterval) })
	return func() {
		cancel()
		running.Wait()
	}
}

// checkAll checks all clusters at once, so that none waits for another.
func (g *budgetGuard) checkAll(ctx context.Context) {
	var checks sync.WaitGroup
	for k, b := range g.watched() {
		checks.Go(func() {
			ctx := ctrl.LoggerInto(ctx, ctrl.LoggerFrom(ctx).WithValues("kafka", k.String()))
			if err := g.check(ctx, k, b); err != nil && ctx.Err() == nil {
				ctrl.LoggerFrom(ctx).Error(err, "Could not close the disruption budget")
			}
		})
	}
	checks.Wait()
}

func (g *budgetGuard) check(ctx context.Context, k key, b *openBudget) error {
	asking, cancel := context.WithTimeout(ctx, guardTimeout)
	defer cancel()
	in := rollingInput(b.nodes, connection.Metadata(asking, b.admin, b.clusterID, metadata.Read))
	e := evictable(asking, b.admin, in)
	if e.Open || e.ExemptIsHealthy && e.Exempt == b.exempt || ctx.Err() != nil {
		return nil
	}
	g.mu.Lock()
	b = g.open[k] // a reconciliation may have changed the budget meanwhile
	g.mu.Unlock()
	if b == nil {
		return nil
	}
	writing, cancel := context.WithTimeout(ctx, guardTimeout)
	defer cancel()
	return b.writer.For(nil).Change(writing, plan.CloseBudget(k.Name, b.budget, b.pods, e.Message))
}
