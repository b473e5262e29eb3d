// Package rebalances executes KafkaRebalances on the clusters that Sluice runs. The package kafkarebalance decides what to
// do next and what the status says. This package gathers the input for that decision, and carries it out.
package rebalances

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/records"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/sampler"
	"github.com/sluice-kafka/sluice/internal/kube/perobject"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
)

// Reconciler reconciles KafkaRebalances, several of them concurrently.
type Reconciler struct {
	env          *driver.Env
	measurements *sampler.Measurements
	store        records.Store
	// executions has the cluster locks and the Kafka clients of the rebalances that are moving replicas.
	executions *driver.Executions
	// inMemoryStates has what is remembered of each KafkaRebalance between reconciliations, until the operator restarts.
	inMemoryStates perobject.Store[inMemoryState]
}

// New returns a Reconciler.
func New(env *driver.Env, measurements *sampler.Measurements) *Reconciler {
	// env.Live is a client that reads from the API server, without a cache.
	return &Reconciler{env: env, measurements: measurements, store: records.Store{Live: env.Live, Writer: env.Writer}, executions: driver.NewExecutions(env)}
}

// Close releases all clients and locks, after the last reconciliation.
func (r *Reconciler) Close() { r.executions.EndAll() }

// Reconcile reads a KafkaRebalance, decides what it needs next, and does that.
func (r *Reconciler) Reconcile(ctx context.Context, k driver.Key) (ctrl.Result, error) {
	log := ctrl.LoggerFrom(ctx).WithValues("kafkarebalance", k.String())
	s, err := r.gather(ctx, k)
	if err != nil {
		return ctrl.Result{}, err
	}
	if s == nil {
		r.forget(k)
		return ctrl.Result{}, nil
	}
	current := &reconciliation{Reconciler: r, gatheredInput: s, inMemory: r.inMemoryStates.Of(s.Rebalance), decision: kafkarebalance.Decide(s.Input)}
	if current.inMemory.runner == nil {
		// The runner, a moves.Run, plans the rebalance, executes the plan and verifies the result. The constant
		// moves.KafkaRebalance names the kind of operation, which selects the retry limits.
		current.inMemory.runner = moves.NewRun(moves.KafkaRebalance, r.env.Clock)
	}
	log.V(1).Info("Decided on a rebalance", "do", current.decision.Verb, "next", current.decision.NextState, "why", current.decision.Why)
	requeueAfter, err := current.applyDecision(ctrl.LoggerInto(ctx, log))
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		log.V(1).Info("Something changed meanwhile: trying again", "error", err.Error())
		return ctrl.Result{RequeueAfter: driver.ShortPause}, nil
	}
	return ctrl.Result{RequeueAfter: requeueAfter}, err
}

// forget drops the lock, the in-memory state and the metrics of a KafkaRebalance that is gone.
func (r *Reconciler) forget(k driver.Key) {
	gone := &apiv1.KafkaRebalance{}
	gone.Namespace = k.Namespace
	gone.Name = k.Name
	r.executions.End(kafkarebalance.LockHolder(gone).Name)
	r.inMemoryStates.Forget(k)
	r.env.Metrics.Forget(k.Namespace, k.Name)
}

// reconciliation holds the inputs and the decision of one call of Reconcile.
type reconciliation struct {
	*Reconciler
	*gatheredInput
	inMemory *inMemoryState
	// decision says what this reconciliation has to do.
	decision kafkarebalance.Decision
}

// applyDecision does what was decided, and returns when to check again; zero waits for an event.
func (r *reconciliation) applyDecision(ctx context.Context) (time.Duration, error) {
	if r.decision.Verb != kafkarebalance.Move && r.decision.Verb != kafkarebalance.StopMoves {
		r.endExecution() // a rebalance that was about to begin may already hold the lock
	}
	r.inMemory.resetForDecision(r.decision)
	switch d := r.decision; d.Verb {
	case kafkarebalance.EnterState:
		return r.enterNextState(ctx)
	case kafkarebalance.Propose:
		return r.propose(ctx)
	case kafkarebalance.Move, kafkarebalance.StopMoves:
		return r.move(ctx)
	case kafkarebalance.RemoveFinalizer:
		return driver.Immediately, r.releaseLockAndFinalizer(ctx, kafkarebalance.Report{State: d.NextState, Reason: d.Reason, Message: d.Why})
	}
	// There is nothing to do. Warn if that is because Strimzi still runs a Kafka that is annotated for Sluice. r.policy holds
	// the Kafka and the related resources that say whether its replicas may be moved.
	if r.policy.Kafka == nil || r.policy.Blocker(moves.KafkaRebalance).Cause != moves.OtherOperator {
		return 0, nil
	}
	r.eventOnce(driver.ReasonRebalanceIgnored, "Kafka %s has the StrimziPodSets %s, so its replicas are left to Strimzi: Sluice ignores this KafkaRebalance. "+
		"Remove the annotation %s from the Kafka, or stop Strimzi from running it", r.policy.Kafka.Name, strings.Join(r.policy.PodSets, ", "), apiv1.AnnotationSluiceManaged)
	return driver.RecheckInterval, nil
}

// enterNextState writes the state that was decided to the status.
func (r *reconciliation) enterNextState(ctx context.Context) (time.Duration, error) {
	d := r.decision
	if err := r.writeStatusAndClearAnnotation(ctx, kafkarebalance.Report{State: d.NextState, Reason: d.Reason, Message: d.Why}); err != nil {
		return 0, err
	}
	if d.NextState == apiv1.RebalancePendingProposal {
		return driver.Immediately, nil
	}
	return 0, nil
}

// writeStatusAndClearAnnotation writes the status, and then removes the annotation strimzi.io/rebalance if its action (such as
// approve or refresh) was processed. In this order the user's action is not lost if the operator crashes in between.
func (r *reconciliation) writeStatusAndClearAnnotation(ctx context.Context, report kafkarebalance.Report) error {
	if err := r.writeStatus(ctx, report); err != nil {
		return err
	}
	return r.editMetadata(ctx, r.decision.RemovesRebalanceAnnotation, func(*apiv1.KafkaRebalance) {})
}

// endExecution unlocks the cluster, and drops what is remembered of the plan.
func (r *reconciliation) endExecution() {
	r.executions.End(r.lockHolder().Name)
	r.inMemory.runner.EndPlan()
	r.env.Metrics.Forget(r.Rebalance.Namespace, r.Rebalance.Name)
}

// releaseLockAndFinalizer writes the status, removes the finalizer and unlocks the cluster.
func (r *reconciliation) releaseLockAndFinalizer(ctx context.Context, report kafkarebalance.Report) error {
	if report.State != "" && r.Rebalance.DeletionTimestamp == nil {
		if err := r.writeStatus(ctx, report); err != nil {
			return err
		}
	}
	r.endExecution()
	return r.editMetadata(ctx, r.decision.RemovesRebalanceAnnotation, func(changed *apiv1.KafkaRebalance) { controllerutil.RemoveFinalizer(changed, apiv1.FinalizerRebalance) })
}

// writeStatus writes the status if it has changed.
func (r *reconciliation) writeStatus(ctx context.Context, report kafkarebalance.Report) error {
	before := r.Rebalance
	if r.decision.AnnotationWarning != "" {
		report.Warn(kafkarebalance.ReasonInvalidAnnotation, r.decision.AnnotationWarning)
	}
	report.Warn(kafkarebalance.ReasonClusterPaused, r.decision.PauseWarning)
	now := r.env.Clock.Now()
	next := kafkarebalance.Status(before, report, now)
	if kafkarebalance.Same(before.Status, next) {
		return nil
	}
	changed := before.DeepCopy()
	changed.Status = next
	err := r.env.Writer.Status().Patch(ctx, changed, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}), client.FieldOwner(apiv1.FieldManager))
	if err != nil {
		return fmt.Errorf("writing the status of %s: %w", r.lockHolder().Name, err)
	}
	r.Rebalance = changed
	r.inMemory.statusWrittenAt = now
	return nil
}

// editMetadata applies edit, which adds or removes a finalizer, and removes the annotation strimzi.io/rebalance if
// removeAnnotation is set. It patches the KafkaRebalance only if something has changed.
func (r *reconciliation) editMetadata(ctx context.Context, removeAnnotation bool, edit func(*apiv1.KafkaRebalance)) error {
	before := r.Rebalance
	changed := before.DeepCopy()
	edit(changed)
	if removeAnnotation {
		delete(changed.Annotations, apiv1.AnnotationRebalance)
	}
	if len(changed.Annotations) == len(before.Annotations) && len(changed.Finalizers) == len(before.Finalizers) {
		return nil
	}
	err := r.env.Writer.Patch(ctx, changed, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}), client.FieldOwner(apiv1.FieldManager))
	if err != nil {
		return fmt.Errorf("writing the annotations and finalizers of %s: %w", r.lockHolder().Name, err)
	}
	r.Rebalance = changed
	return nil
}

// reportWait writes to the status what a KafkaRebalance waits for. An expected cause, such as a locked cluster, is retried
// after a fixed pause. Any other cause is returned as an error, and so retried with backoff.
func (r *reconciliation) reportWait(ctx context.Context, cause error) (time.Duration, error) {
	report := kafkarebalance.Report{State: r.Rebalance.State(), Message: cause.Error(),
		Progress: kafkarebalance.ProgressWhileWaiting(r.Rebalance, cause.Error())}
	report.Reason = kafkarebalance.WaitReason(cause)
	err := r.writeStatus(ctx, report)
	if errors.Is(cause, moves.ErrBusy) || report.Reason != "" {
		return driver.WaitPollInterval, err
	}
	return 0, errors.Join(cause, err)
}
