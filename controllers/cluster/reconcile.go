package cluster

import (
	"context"
	"errors"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/connection"
	"github.com/sluice-kafka/sluice/controllers/cluster/objects"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/kube/perobject"
)

// conflictRetry is the pause after a write whose object had changed.
const conflictRetry = time.Second

// reconciler reconciles clusters, several of them concurrently.
type reconciler struct {
	opts         Options
	cached, live objects.Reader
	writers      *objects.Writers
	recorder     events.Recorder
	admins       *connection.Clients
	histories    perobject.Store[history]
	guard        budgetGuard
	// unmanaged remembers the Kafkas for which an Event has already said that no operator runs them.
	unmanaged events.Once[key]
}

// Reconcile observes a cluster and makes the changes that it needs.
func (r *reconciler) Reconcile(ctx context.Context, k key) (ctrl.Result, error) {
	start := r.opts.Clock.Now()
	kafka, err := r.cached.Kafka(ctx, k)
	if err != nil {
		return ctrl.Result{}, err
	}
	if !r.opts.runsIn(k.Namespace) {
		r.reportForbiddenNamespace(k, kafka)
		return ctrl.Result{}, nil
	}
	result, err := r.reconcile(ctx, k, kafka)
	if err != nil && isOutdated(err) {
		ctrl.LoggerFrom(ctx).V(1).Info("Retrying because an object changed since it was read", "kafka", k.String(), "error", err.Error())
		result, err = ctrl.Result{RequeueAfter: conflictRetry}, nil
	}
	// Record metrics only for a Kafka that Sluice manages. A pool's cluster label may name a Kafka that does not exist, and
	// nothing would ever delete the metrics with that name.
	if isOurs(kafka) {
		r.opts.Metrics.Reconciled(k.Namespace, k.Name, r.opts.Clock.Since(start), err)
	}
	return result, err
}

func (r *reconciler) reconcile(ctx context.Context, k key, kafka *apiv1.Kafka) (ctrl.Result, error) {
	ctx = ctrl.LoggerInto(ctx, ctrl.LoggerFrom(ctx).WithValues("kafka", k.String()))
	if !isOurs(kafka) {
		if err := r.release(ctx, k); err != nil {
			return ctrl.Result{}, err
		}
		return r.adviseUnmanaged(ctx, k, kafka)
	}
	s, err := r.cached.Cluster(ctx, kafka)
	if err != nil {
		return ctrl.Result{}, err
	}
	if s.IsStrimzis() {
		return r.leaveToStrimzi(ctx, s)
	}
	if apiv1.Paused(kafka) {
		return r.reconcilePaused(ctx, k, s)
	}
	return r.reconcileCluster(ctx, k, s)
}

// begin returns a new reconciliation of a cluster.
func (r *reconciler) begin(k key, s *plan.State) *reconciliation {
	return &reconciliation{
		opts: r.opts, recorder: r.recorder, live: r.live, objects: r.writers.For(s.Kafka), key: k, state: s, history: r.historyOf(s.Kafka),
		guard: &r.guard,
	}
}

// reconcileCluster decides from the caches whether the cluster needs a change. Before it makes a change, it decides again
// from live reads: if the cache did not yet show that a pod had stopped, the operator could stop a second pod.
func (r *reconciler) reconcileCluster(ctx context.Context, k key, s *plan.State) (ctrl.Result, error) {
	c := r.begin(k, s)
	var err error
	if c.admin, err = r.admins.ForCluster(k, s.Pods); err != nil {
		return ctrl.Result{}, err
	}
	c.observed = connection.Observe(ctx, c.admin, s.Kafka.Status.ClusterID, r.opts.Clock.Now(), concurrentCalls)
	c.requeueSoon = c.history.sent.ApplyTo(&c.observed)
	c.plan = plan.Decide(s, c.observed, c.history.evidence, r.opts.planOptions())
	if wait, err := c.awaitStrimzi(); wait > 0 || err != nil {
		return ctrl.Result{RequeueAfter: wait}, errors.Join(err, c.reportStrimzi(ctx, wait))
	}
	if wait := poolDelay(c.plan, s, r.opts.Clock.Now()); wait > 0 {
		return ctrl.Result{RequeueAfter: wait}, c.reportPoolDelay(ctx)
	}
	if c.plan.NeedsWrites(s) {
		if err := c.planFromLive(ctx); err != nil {
			return ctrl.Result{}, err
		}
		if c.state.IsStrimzis() {
			return r.leaveToStrimzi(ctx, c.state)
		}
	}
	// Both Sluice and Strimzi try to run this cluster. Only keep its nodes running.
	if c.state.IsContested() {
		return c.keepNodes(ctx)
	}
	c.plan.UpdateEvidence(&c.history.evidence)
	err = c.runSteps(ctx)
	return ctrl.Result{RequeueAfter: c.requeueAfter()}, err
}

// readLive reads a cluster from the API server.
func (r *reconciliation) readLive(ctx context.Context) (*plan.State, error) {
	kafka, err := r.live.Kafka(ctx, r.key)
	if err != nil {
		return nil, err
	}
	if !isOurs(kafka) || kafka.UID != r.state.Kafka.UID || apiv1.Paused(kafka) != apiv1.Paused(r.state.Kafka) {
		return nil, errChangedMeanwhile
	}
	return r.live.Cluster(ctx, kafka)
}

// planFromLive replaces the cached state with a fresh read from the API server, and computes the plan and its changes again. If
// the Kafka's status has no cluster ID yet, it records one first, because nodes format their disks with that ID.
func (r *reconciliation) planFromLive(ctx context.Context) error {
	s, err := r.readLive(ctx)
	if err != nil {
		return err
	}
	if r.state = s; s.IsStrimzis() {
		return nil
	}
	r.plan = plan.Decide(r.state, r.observed, r.history.evidence, r.opts.planOptions())
	if r.state.Kafka.Status.ClusterID == "" {
		switch err := r.recordClusterID(ctx); {
		case errors.Is(err, plan.ErrClusterIDLost), errors.Is(err, plan.ErrLeftovers), errors.Is(err, plan.ErrKeptDisks):
			r.outcome.NotStarted = err
			r.requeueSoon = !errors.Is(err, plan.ErrKeptDisks) // a user has to act first
			return nil
		case err != nil:
			return err
		}
		r.plan = plan.Decide(r.state, r.observed, r.history.evidence, r.opts.planOptions())
	}
	r.changes, err = r.plan.Changes(r.state)
	return err
}

// errChangedMeanwhile reports that the cached Kafka is out of date.
var errChangedMeanwhile = errors.New("the Kafka was deleted, paused, resumed or is no longer managed, and the cache does not show it yet")

// isOutdated reports whether a write was refused because its object changed since it was read,
// or no longer exists.
func isOutdated(err error) bool {
	return apierrors.IsConflict(err) || apierrors.IsNotFound(err) || errors.Is(err, errChangedMeanwhile)
}

// key names a Kafka.
type key = types.NamespacedName

// reconcilePaused recreates missing pods as they were and keeps the PDB up to date, but does nothing else. A pause keeps a
// cluster as it is, and that includes keeping its nodes running.
func (r *reconciler) reconcilePaused(ctx context.Context, k key, s *plan.State) (ctrl.Result, error) {
	c := r.begin(k, s)
	c.plan = plan.PausedPlan(s)
	c.history.awaitsStrimziSince = time.Time{}
	changes, err := c.plan.Changes(s)
	if err != nil {
		return ctrl.Result{}, err
	}
	if changes.Any() {
		if c.state, err = c.readLive(ctx); err != nil {
			return ctrl.Result{}, err
		}
		if c.state.IsStrimzis() {
			return r.leaveToStrimzi(ctx, c.state)
		}
		c.plan = plan.PausedPlan(c.state)
		if c.changes, err = c.plan.Changes(c.state); err != nil {
			return ctrl.Result{}, err
		}
		err = errors.Join(c.closeDisruptionBudget(ctx), c.createNodes(ctx))
	}
	budgetErr := r.applyPausedBudget(ctx, c)
	message := c.plan.PausedMessage(c.state, err)
	if waits := c.evictions.Message; waits != "" {
		message += "; " + waits
	}
	writeErr := c.writeCondition(ctx, plan.Condition(apiv1.ConditionReconciliationPaused, "", message))
	return ctrl.Result{RequeueAfter: c.requeueAfter()}, errors.Join(err, budgetErr, writeErr)
}
