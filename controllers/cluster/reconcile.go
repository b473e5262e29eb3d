package cluster

import (
	"context"
	"errors"
	"slices"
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

// conflictRetryDelay is the delay before the next reconciliation after a write failed because its object had changed.
const conflictRetryDelay = time.Second

// reconciler reconciles Kafka clusters, several of them concurrently. It holds what outlasts a single reconciliation.
type reconciler struct {
	opts Options
	// cached reads from the informer caches, and live reads from the API server.
	cached, live objects.Reader
	writers      *objects.Writers
	recorder     events.Recorder
	admins       *connection.Clients
	// histories has what the earlier reconciliations of each cluster observed and sent.
	histories perobject.Store[history]
	// pdbGuard blocks evictions when a broker fails between two reconciliations.
	pdbGuard pdbGuard
	// reportedUnmanagedKafkas remembers the Kafkas for which an Event has already said that no operator runs them.
	reportedUnmanagedKafkas events.Once[clusterKey]
}

// Reconcile observes a cluster and makes the changes that it needs.
func (r *reconciler) Reconcile(ctx context.Context, k clusterKey) (ctrl.Result, error) {
	start := r.opts.Clock.Now()
	kafka, err := r.cached.Kafka(ctx, k)
	if err != nil {
		return ctrl.Result{}, err
	}
	if !r.opts.mayRunClustersIn(k.Namespace) {
		r.reportForbiddenNamespace(k, kafka)
		return ctrl.Result{}, nil
	}
	result, err := r.reconcile(ctx, k, kafka)
	if err != nil && isStaleReadError(err) {
		ctrl.LoggerFrom(ctx).V(1).Info("Retrying because an object changed since it was read", "kafka", k.String(), "error", err.Error())
		result, err = ctrl.Result{RequeueAfter: conflictRetryDelay}, nil
	}
	// Record metrics only for a Kafka that Sluice manages. A pool's cluster label may name a Kafka that does not exist, and
	// nothing would ever delete the metrics with that name.
	if isManagedBySluice(kafka) {
		r.opts.Metrics.Reconciled(k.Namespace, k.Name, r.opts.Clock.Since(start), err)
	}
	return result, err
}

func (r *reconciler) reconcile(ctx context.Context, k clusterKey, kafka *apiv1.Kafka) (ctrl.Result, error) {
	ctx = ctrl.LoggerInto(ctx, ctrl.LoggerFrom(ctx).WithValues("kafka", k.String()))
	if !isManagedBySluice(kafka) {
		if err := r.releaseCluster(ctx, k); err != nil {
			return ctrl.Result{}, err
		}
		return r.reportIfNoOperator(ctx, k, kafka)
	}
	state, err := r.cached.Cluster(ctx, kafka)
	if err != nil {
		return ctrl.Result{}, err
	}
	// IsStrimzis reports whether the cluster belongs to Strimzi: Strimzi runs it or is about to, and Sluice has no pod in it.
	if state.IsStrimzis() {
		return r.leaveToStrimzi(ctx, state)
	}
	if apiv1.Paused(kafka) {
		return r.reconcilePaused(ctx, k, state)
	}
	if slices.ContainsFunc(state.LeftoverPools(), hasPoolFinalizer) {
		return ctrl.Result{RequeueAfter: conflictRetryDelay}, r.newReconciliation(k, state).releaseLeftoverPools(ctx)
	}
	return r.reconcileCluster(ctx, k, state)
}

// newReconciliation returns the working state for one reconciliation of a cluster.
func (r *reconciler) newReconciliation(k clusterKey, state *plan.State) *reconciliation {
	return &reconciliation{
		opts: r.opts, recorder: r.recorder, live: r.live, objects: r.writers.For(state.Kafka), key: k, state: state,
		history: r.historyOf(state.Kafka), pdbGuard: &r.pdbGuard,
	}
}

// reconcileCluster reconciles a cluster that Sluice manages and that is not paused. It first computes the plan, which is the
// desired state and the actions that lead there, from cached objects. If the plan needs any write, it is computed again from
// objects read from the API server: if the cache did not yet show that a pod had stopped, the operator could stop a second pod.
func (r *reconciler) reconcileCluster(ctx context.Context, k clusterKey, state *plan.State) (ctrl.Result, error) {
	rec := r.newReconciliation(k, state)
	var err error
	if rec.admin, err = r.admins.ForCluster(k, state.Pods); err != nil {
		return ctrl.Result{}, err
	}
	rec.observed = connection.Observe(ctx, rec.admin, state.Kafka.Status.ClusterID, r.opts.Clock.Now(), concurrentCalls)
	rec.requeueSoon = rec.history.recentChanges.ApplyTo(&rec.observed)
	rec.plan = plan.Decide(state, rec.observed, rec.history.earlierObservations, r.opts.planOptions())
	// Delay the creation of a new cluster, first to see whether Strimzi creates it, and then in case the user applies more
	// pools of KRaft controllers.
	if wait, err := rec.remainingStrimziWait(); wait > 0 || err != nil {
		return ctrl.Result{RequeueAfter: wait}, errors.Join(err, rec.reportStrimziWait(ctx, wait))
	}
	if wait := remainingPoolWait(rec.plan, state, r.opts.Clock.Now()); wait > 0 {
		return ctrl.Result{RequeueAfter: wait}, rec.reportPoolWait(ctx)
	}
	if rec.plan.NeedsWrites(state) {
		if err := rec.replanFromLiveState(ctx); err != nil {
			return ctrl.Result{}, err
		}
		if rec.state.IsStrimzis() {
			return r.leaveToStrimzi(ctx, rec.state)
		}
	}
	// If both Sluice and Strimzi try to run this cluster, only keep its Kafka nodes running.
	if rec.state.IsContested() {
		return rec.reconcileContested(ctx)
	}
	// Remember the observations that later plans need, such as since when a broker that is being removed has had no replicas.
	rec.plan.UpdateEvidence(&rec.history.earlierObservations)
	err = rec.runSteps(ctx)
	return ctrl.Result{RequeueAfter: rec.requeueAfter()}, err
}

// readLiveState reads a cluster from the API server.
func (r *reconciliation) readLiveState(ctx context.Context) (*plan.State, error) {
	kafka, err := r.live.Kafka(ctx, r.key)
	if err != nil {
		return nil, err
	}
	if !isManagedBySluice(kafka) || kafka.UID != r.state.Kafka.UID || apiv1.Paused(kafka) != apiv1.Paused(r.state.Kafka) {
		return nil, errStaleKafka
	}
	return r.live.Cluster(ctx, kafka)
}

// replanFromLiveState replaces the cached state with a fresh read from the API server, and computes the plan and its changes
// again. If the Kafka's status has no cluster ID yet, it records one first, because nodes format their disks with that ID.
func (r *reconciliation) replanFromLiveState(ctx context.Context) error {
	state, err := r.readLiveState(ctx)
	if err != nil {
		return err
	}
	if r.state = state; state.IsStrimzis() {
		return nil
	}
	r.plan = plan.Decide(r.state, r.observed, r.history.earlierObservations, r.opts.planOptions())
	if r.state.Kafka.Status.ClusterID == "" {
		switch err := r.recordClusterID(ctx); {
		case errors.Is(err, plan.ErrClusterIDLost), errors.Is(err, plan.ErrLeftovers), errors.Is(err, plan.ErrKeptDisks):
			// The cluster must not start yet, for one of these reasons:
			//   - ErrClusterIDLost: Kafka nodes are running, but none has reported the cluster ID yet.
			//   - ErrLeftovers: Kubernetes is still deleting the pods, PVCs or pools of an earlier cluster with this name.
			//   - ErrKeptDisks: PVCs of an earlier cluster were retained, and a user has to decide what happens to them.
			r.outcome.NotStarted = err
			r.requeueSoon = !errors.Is(err, plan.ErrKeptDisks) // polling cannot help if a user has to act
			return nil
		case err != nil:
			return err
		}
		r.plan = plan.Decide(r.state, r.observed, r.history.earlierObservations, r.opts.planOptions())
	}
	r.changes, err = r.plan.Changes(r.state)
	return err
}

// errStaleKafka reports that the cached Kafka is out of date.
var errStaleKafka = errors.New("the Kafka was deleted, paused, resumed or is no longer managed, and the cache does not show it yet")

// isStaleReadError reports whether an error only means that an object was changed or deleted since it was read.
func isStaleReadError(err error) bool {
	return apierrors.IsConflict(err) || apierrors.IsNotFound(err) || errors.Is(err, errStaleKafka)
}

// clusterKey is the namespace and name of a Kafka resource.
type clusterKey = types.NamespacedName

// reconcilePaused reconciles a paused cluster. A pause keeps a cluster as it is, and that includes keeping its pods running.
// Missing pods are therefore recreated with their previous spec, and the PodDisruptionBudget is kept up to date. Nothing else
// changes.
func (r *reconciler) reconcilePaused(ctx context.Context, k clusterKey, state *plan.State) (ctrl.Result, error) {
	rec := r.newReconciliation(k, state)
	rec.plan = plan.PausedPlan(state)
	rec.history.waitingForStrimziSince = time.Time{}
	changes, err := rec.plan.Changes(state)
	if err != nil {
		return ctrl.Result{}, err
	}
	if changes.Any() {
		if rec.state, err = rec.readLiveState(ctx); err != nil {
			return ctrl.Result{}, err
		}
		if rec.state.IsStrimzis() {
			return r.leaveToStrimzi(ctx, rec.state)
		}
		rec.plan = plan.PausedPlan(rec.state)
		if rec.changes, err = rec.plan.Changes(rec.state); err != nil {
			return ctrl.Result{}, err
		}
		err = errors.Join(rec.blockEvictions(ctx), rec.createNodes(ctx))
	}
	pdbErr := r.applyPDBWhilePaused(ctx, rec)
	message := rec.plan.PausedMessage(rec.state, err)
	if evictionMessage := rec.evictions.Message; evictionMessage != "" {
		message += "; " + evictionMessage
	}
	writeErr := rec.replaceConditions(ctx, plan.Condition(apiv1.ConditionReconciliationPaused, "", message))
	return ctrl.Result{RequeueAfter: rec.requeueAfter()}, errors.Join(err, pdbErr, writeErr)
}
