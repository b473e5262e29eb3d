// Package strimzi moves the replicas of clusters that Strimzi runs. Replicas are moved for a scaling (brokers are added or
// removed) or for a request (the user asks for a rebalance with an annotation). Strimzi itself removes a broker once the
// broker is empty.
//
// The package strimziscaling decides what to do next. This package gathers the input for that decision, executes the plans,
// and writes the Events and the record, which is the ConfigMap with the state.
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

// pollInterval is how often to check a cluster that is not at rest.
const pollInterval = 30 * time.Second

// Reconciler reconciles the Kafkas with the annotation sluice.dev/rebalance.
type Reconciler struct {
	env            *driver.Env
	measurements   *sampler.Measurements
	store          records.Store
	executions     *driver.Executions
	inMemoryStates perobject.Store[inMemoryState]
}

// inMemoryState is what is remembered of a Kafka between reconciliations. After a restart of the operator it is empty: waits
// then begin again, failed operations are retried at once, and some Events are repeated.
type inMemoryState struct {
	// scalingRunner and requestRunner each plan, execute and verify one operation, and count its attempts.
	scalingRunner, requestRunner *moves.Run
	// failedOperation is the last scaling that has failed, and failureMessage says why.
	failedOperation, failureMessage string
	// obstacles say why the last plan of a scaling does not reach its whole goal.
	obstacles []string

	// cachedStep is the last result of nextStep: which brokers to empty or to fill. It was computed at cachedStepAt from
	// cachedStepBrokerChanges, which lists the brokers that were being added or removed at that time.
	cachedStep              autorebalance.Step
	cachedStepBrokerChanges autorebalance.Scaling
	cachedStepAt            time.Time
	// brokerWaits remembers since when nextStep has been waiting for brokers.
	brokerWaits autorebalance.WaitStartTimes

	// lastAccess is the result of the last attempt to connect to the Kafka cluster.
	lastAccess accessResult
	// trafficWait records since when planning has been waiting for a measurement of the brokers' traffic.
	trafficWait sampler.Wait
	// recordWrittenAt is when the state ConfigMap was last written.
	recordWrittenAt time.Time
	// reportedEvents has the message of the last Event, by reason.
	reportedEvents events.Once[driver.EventReason]
}

// New returns a Reconciler.
func New(env *driver.Env, measurements *sampler.Measurements) *Reconciler {
	return &Reconciler{env: env, measurements: measurements, store: records.Store{Live: env.Live, Writer: env.Writer}, executions: driver.NewExecutions(env)}
}

// Close releases all clients and locks, after the last reconciliation.
func (r *Reconciler) Close() { r.executions.EndAll() }

// Reconcile reads a Kafka, decides whether replicas have to be moved, and acts on that decision.
func (r *Reconciler) Reconcile(ctx context.Context, k driver.Key) (ctrl.Result, error) {
	s, err := r.gather(ctx, k)
	if err != nil {
		return ctrl.Result{}, err
	}
	if s == nil {
		r.unlock(k)
		r.inMemoryStates.Forget(k)
		return ctrl.Result{}, nil
	}
	if err := s.recordErr; err != nil {
		s.endExecution()
		s.reportUnusableRecord(err)
		return ctrl.Result{RequeueAfter: pollInterval}, nil
	}
	s.reportBlocker()
	s.fillInputFromKafka(ctx)
	s.resetOutdatedRetriesAndEvents()
	requeueAfter, err := s.applyDecision(ctx, strimziscaling.Decide(s.Input))
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		return ctrl.Result{RequeueAfter: driver.ShortPause}, nil
	}
	return ctrl.Result{RequeueAfter: requeueAfter}, err
}

func (r *Reconciler) unlock(k driver.Key) {
	r.executions.End(strimziscaling.HolderName(k))
	r.env.Metrics.Forget(k.Namespace, metricsName(k))
}

// metricsName returns the name under which the progress of a Kafka's moves appears in the rebalance metrics. The slash keeps
// it apart from a KafkaRebalance that is named like the Kafka.
func metricsName(k driver.Key) string { return "Kafka/" + k.Name }

// resetOutdatedRetriesAndEvents resets retry limits once the operation that they counted is over. It also forgets the Events
// of problems that have ended, so that a problem is reported again if it returns.
func (s *reconciliation) resetOutdatedRetriesAndEvents() {
	if !s.BrokerChanges.AwaitsManualDrain() {
		s.inMemory.reportedEvents.Forget(driver.ReasonScaleDownHeld)
	}
	// A requested rebalance starts over if brokers are being added or removed, or if the user has changed the request.
	if !s.BrokerChanges.Settled() || s.Request.Text != s.Stored.Request.Text {
		s.inMemory.requestRunner.Restart()
	}
	// s.Next is the result of nextStep: the scaling that is due next. Its Mode is empty if no scaling is due, so the count of
	// failed scalings can start over.
	if s.CanStartOperation() && s.CannotConnect == "" && s.Next.Mode == "" {
		s.inMemory.scalingRunner.Restart()
		if s.Request.State != apiv1.RebalancePendingProposal {
			s.inMemory.reportedEvents.Forget(driver.ReasonRebalanceFailed)
		}
	}
}

// applyDecision does what was decided, and returns when to check again; zero waits for an event.
func (s *reconciliation) applyDecision(ctx context.Context, d strimziscaling.Decision) (time.Duration, error) {
	if !s.Stored.Running() && !s.IsExecuting {
		s.endExecution() // a plan that could not begin still has the lock
	}
	switch d.Action {
	case strimziscaling.PlanScaling:
		return s.planScaling(ctx, s.Next.Operation)
	case strimziscaling.ExecuteScaling:
		return s.executeScaling(ctx, d.Stop)
	case strimziscaling.VerifyScaling:
		return s.verifyScaling(ctx, s.Stored.Operation)
	case strimziscaling.PlanRequest:
		return s.planRequest(ctx)
	case strimziscaling.StartRequest:
		s.Request = s.Request.AsStarted()
		return driver.Immediately, s.writeRequest(ctx, driver.ReasonRebalanceStarted)
	case strimziscaling.ExecuteRequest:
		return s.executeRequest(ctx, d.Stop)
	case strimziscaling.StopUnrecorded:
		return s.stopUnrecordedPlan(ctx)
	case strimziscaling.StayBlocked:
		return s.stayBlocked(ctx, d)
	}
	return s.reportWait(ctx, d)
}

// reportWait writes why nothing is moved now, and returns when to check again.
func (s *reconciliation) reportWait(ctx context.Context, d strimziscaling.Decision) (time.Duration, error) {
	requeueAfter := pollInterval
	switch {
	case d.State == strimziscaling.CannotConnect:
		requeueAfter = s.reportNoAccess()
	case s.Next.WaitReason != "" && !s.Next.WaitIsOverdue: // the scaling waits for brokers, and that wait has not timed out
		requeueAfter = driver.WaitPollInterval
	case s.RecentFailure != "":
		requeueAfter = min(requeueAfter, max(s.inMemory.scalingRunner.RetryIn(), driver.Immediately))
	case d.State == strimziscaling.Idle && s.BrokerChanges.Settled() && s.Request.Text == "" && !s.kafka.KeepsBalanced():
		// Only a change of the Kafka or its pools brings work, and both are watched. The offer of a rebalance that
		// sluice.dev/keep-balanced makes is in a ConfigMap, which is not.
		requeueAfter = accessCheckInterval
	}
	if d.NeedsUser {
		return requeueAfter, s.writeFailure(ctx, d.Message)
	}
	if d.Reason == strimziscaling.ReasonHeld {
		s.eventOnce(driver.ReasonScaleDownHeld, d.Message)
	}
	return requeueAfter, s.writeStateWithReasonAndPrunePlans(ctx, d.State, d.Reason, d.Message)
}

// stayBlocked handles a Kafka whose replicas must not be moved now. It still writes the record with its list of known brokers,
// so that brokers added in the meantime are recognized as new and filled later. It creates no record if the Kafka does not ask
// Sluice to move its replicas, if its reconciliation is paused, or if another operator or engine moves them.
func (s *reconciliation) stayBlocked(ctx context.Context, d strimziscaling.Decision) (requeueAfter time.Duration, err error) {
	if s.isEnabled() {
		requeueAfter = pollInterval
	}
	if !s.hasRecord && (!s.isEnabled() || isPausedOrManagedElsewhere(s.Blocker)) {
		return requeueAfter, nil
	}
	return requeueAfter, s.writeStateAndPrunePlans(ctx, d.State, d.Message)
}
