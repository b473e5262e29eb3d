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

// A PodDisruptionBudget (PDB) is "open" while it allows evictions, and "closed" while it allows none. budgetGuard checks each
// open PDB every guardInterval, and closes the PDB unless Kafka confirms within guardTimeout that evictions are still safe. The
// sum of both is less than the 15 s within which the documentation promises that the PDB closes.
const (
	guardInterval = 8 * time.Second
	guardTimeout  = 6 * time.Second
)

// budgetGuard closes a cluster's PodDisruptionBudget (PDB), so that it allows no eviction, when a broker is fenced or falls
// behind. Neither causes an event in Kubernetes. The guard runs separately from reconciliations, because a reconciliation
// queries every broker, waits for brokers that hang, and shares its workers with other clusters. The guard never opens a PDB:
// closing the PDB triggers a reconciliation, which opens it again when that is safe. The zero value is ready to use.
type budgetGuard struct {
	mu   sync.Mutex
	open map[key]*openBudget
}

// openBudget is a PDB that a reconciliation left open, together with the Kubernetes state that the reconciliation saw.
type openBudget struct {
	exempt string // the only healthy pod that may be evicted; empty if any pod may be evicted
	budget *policyv1.PodDisruptionBudget
	// pods is the number of the cluster's pods, all of which a closed PDB requires to be available.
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

// start runs the guard in the background. The returned function stops the guard and waits until it has stopped.
func (g *budgetGuard) start(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { wait.NonSlidingUntilWithContext(ctx, g.checkAll, guardInterval) })
	return func() {
		cancel()
		running.Wait()
	}
}

// checkAll checks all clusters concurrently, so that a slow cluster does not delay the others.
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

// check reads the cluster's metadata from Kafka, and closes the PDB unless the evictions that it allows are still safe.
func (g *budgetGuard) check(ctx context.Context, k key, b *openBudget) error {
	asking, cancel := context.WithTimeout(ctx, guardTimeout)
	defer cancel()
	in := rollingInput(b.nodes, connection.Metadata(asking, b.admin, b.clusterID, metadata.Read))
	e := evictable(asking, b.admin, in)
	if e.Open || e.ExemptIsHealthy && e.Exempt == b.exempt || ctx.Err() != nil {
		return nil
	}
	g.mu.Lock()
	b = g.open[k] // a reconciliation may have changed the PDB in the meantime
	g.mu.Unlock()
	if b == nil {
		return nil
	}
	writing, cancel := context.WithTimeout(ctx, guardTimeout)
	defer cancel()
	return b.writer.For(nil).Change(writing, plan.CloseBudget(k.Name, b.budget, b.pods, e.Message))
}
