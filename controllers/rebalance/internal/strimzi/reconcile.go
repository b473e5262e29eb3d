// Package strimzi moves the replicas of clusters that Strimzi runs. The package strimziscaling decides what to do next; this
// one gathers its input, executes the plans, and writes the Events and the record, a ConfigMap with the state. Replicas are
// moved for a scaling (brokers are added or removed) or for a request (the user asks for a rebalance with an annotation).
// Strimzi does the rest: it removes a broker once that is empty.
package strimzi

import (
	"context"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/records"
	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/sampler"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/kube/perobject"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/strimziscaling"
)

// interval is how often to check whether Strimzi scales a cluster.
const interval = 30 * time.Second

// Reconciler reconciles the Kafkas with the annotation sluice.dev/rebalance.
type Reconciler struct {
	env          *driver.Env
	measurements *sampler.Measurements
	store        records.Store
	executions   *driver.Executions
	allAttempts  perobject.Store[attempts]
}

// attempts is the in-memory state of a Kafka between reconciliations. After a restart of the operator it is empty: waits then
// begin again, what has failed is retried at once, and some Events are repeated.
type attempts struct {
	scalingRun, requestRun *moves.Run
	// failedOperation is the last scaling that has failed, and failure says why.
	failedOperation, failure string
	// obstacles say why the last plan of a scaling does not reach its whole goal.
	obstacles []string

	// next caches the result of nextStep: which brokers to empty or to fill. It was computed at nextAt, when the node pools
	// were as in nextPools.
	next        autorebalance.Step
	nextPools   autorebalance.Scaling
	nextAt      time.Time
	brokerWaits autorebalance.Waiting

	access          access
	traffic         sampler.Wait
	recordWrittenAt time.Time
	// reported has the message of the last Event, by reason.
	reported events.Once[driver.EventReason]
}

// New returns a Reconciler.
func New(env *driver.Env, measurements *sampler.Measurements) *Reconciler {
	return &Reconciler{env: env, measurements: measurements, store: records.Store{Live: env.Live, Writer: env.Writer}, executions: driver.NewExecutions(env)}
}

// Close releases all clients and locks, after the workers have stopped.
func (r *Reconciler) Close() { r.executions.EndAll() }

// Reconcile makes the next step for a Kafka.
func (r *Reconciler) Reconcile(ctx context.Context, k driver.Key) (ctrl.Result, error) {
	s, err := r.gather(ctx, k)
	if err != nil {
		return ctrl.Result{}, err
	}
	if s == nil {
		r.unlock(k)
		r.allAttempts.Forget(k)
		return ctrl.Result{}, nil
	}
	if err := s.recordErr; err != nil {
		s.endExecution()
		s.reportUnusableRecord(err)
		return ctrl.Result{RequeueAfter: interval}, nil
	}
	s.reportBlocker()
	s.observeBrokers(ctx)
	s.forgetOutdatedAttempts()
	after, err := s.apply(ctx, strimziscaling.Decide(s.Input))
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		return ctrl.Result{RequeueAfter: driver.ShortPause}, nil
	}
	return ctrl.Result{RequeueAfter: after}, err
}

func (r *Reconciler) unlock(k driver.Key) {
	r.executions.End(strimziscaling.HolderName(k))
	r.env.Metrics.Forget(k.Namespace, metricsName(k))
}

// metricsName returns the name under which the progress of a Kafka's moves appears in the rebalance metrics. The slash keeps
// it apart from a KafkaRebalance that is named like the Kafka.
func metricsName(k driver.Key) string { return "Kafka/" + k.Name }

// forgetOutdatedAttempts resets the retry limits and the memory of reported Events once the situation that they were about is
// over.
func (s *reconciliation) forgetOutdatedAttempts() {
	if !s.Pools.AwaitsUser() {
		s.attempts.reported.End(driver.ReasonScaleDownHeld)
	}
	if !s.Pools.Settled() || s.Request.Text != s.Stored.Request.Text {
		s.attempts.requestRun.Restart()
	}
	if s.IsFree() && s.CannotConnect == "" && s.Next.Mode == "" {
		s.attempts.scalingRun.Restart()
		if s.Request.State != apiv1.RebalancePendingProposal {
			s.attempts.reported.End(driver.ReasonRebalanceFailed)
		}
	}
}

// apply does what was decided, and returns when to check again; zero waits for an event.
func (s *reconciliation) apply(ctx context.Context, d strimziscaling.Decision) (time.Duration, error) {
	if !s.Stored.Running() && !s.IsExecuting {
		s.endExecution() // a plan that could not begin still has the lock
	}
	switch d.Action {
	case strimziscaling.PlanScaling:
		return s.planScaling(ctx, s.Next.Operation)
	case strimziscaling.MoveScaling:
		return s.moveScaling(ctx, d.Stop)
	case strimziscaling.VerifyScaling:
		return s.verifyScaling(ctx, s.Stored.Operation)
	case strimziscaling.ProposeRequest:
		return s.proposeRequest(ctx)
	case strimziscaling.StartRequest:
		s.Request = s.Request.Started()
		return driver.Immediately, s.writeRequest(ctx, driver.ReasonRebalanceStarted)
	case strimziscaling.MoveRequest:
		return s.moveRequest(ctx, d.Stop)
	case strimziscaling.StopUnrecorded:
		return s.stopUnrecorded(ctx)
	case strimziscaling.StayBlocked:
		return s.stayBlocked(ctx, d)
	}
	return s.wait(ctx, d)
}

func (s *reconciliation) wait(ctx context.Context, d strimziscaling.Decision) (time.Duration, error) {
	after := interval
	switch {
	case d.State == strimziscaling.CannotConnect:
		after = s.reportNoAccess()
	case s.Next.Waits != "" && !s.Next.Overdue:
		after = driver.BusyRetry
	case s.RecentFailure != "":
		after = min(after, max(s.attempts.scalingRun.RetryIn(), driver.Immediately))
	}
	if d.NeedsUser {
		return after, s.writeFailure(ctx, d.Message)
	}
	if d.Reason == strimziscaling.ReasonHeld {
		s.eventOnce(driver.ReasonScaleDownHeld, d.Message)
	}
	return after, s.writeIdleWithReason(ctx, d.State, d.Reason, d.Message)
}

// stayBlocked handles a Kafka whose replicas must not be moved now. It still writes the record with its list of known
// brokers, so that brokers added in the meantime are recognized as new and filled later. It creates no record if Sluice is
// not in charge of the Kafka's replicas.
func (s *reconciliation) stayBlocked(ctx context.Context, d strimziscaling.Decision) (after time.Duration, err error) {
	if s.isEnabled() {
		after = interval
	}
	if !s.hasRecord && (!s.isEnabled() || overridesAnnotation(s.Blocker)) {
		return after, nil
	}
	return after, s.writeIdle(ctx, d.State, d.Message)
}
