package rebalance

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/kube/perobject"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// scalingInterval is how often to check whether Strimzi scales a cluster.
const scalingInterval = 30 * time.Second

// strimziScaler empties the brokers that Strimzi will remove and fills new ones, for Kafkas with the annotation.
// Strimzi does the rest: it removes a broker once it is empty. In between, it executes the rebalances that
// users request.
//
// The status of such a Kafka belongs to Strimzi, so the progress is in a ConfigMap.
type strimziScaler struct {
	opts        Options
	gatherer    gatherer
	store       store
	runner      *runner
	recorder    events.Recorder
	allAttempts perobject.Store[scalingAttempts]
}

// scalingAttempts are the steps, waits and failures of the scaling of a Kafka. If they are lost, waits begin again, what has
// failed is tried at once, and some Events are repeated.
type scalingAttempts struct {
	waiting autorebalance.Waiting
	watch   goal.Watch
	// step is the last one, which was decided for some pools at a time.
	step      autorebalance.Step
	decidedOn autorebalance.Scaling
	decidedAt time.Time
	// failures in a row at an operation, and when to try again.
	failures int
	failedAt string
	failure  string
	retryAt  time.Time
	access   access
	// stopFailing is since when a stop has got no answer; zero while it gets one, or there is no stop.
	stopFailing time.Time
	// answers bounds how long a proposal waits for brokers that do not answer.
	answers goal.Watch
	traffic trafficWait
	// runs have ended for the request without meeting its goal, and unmet are the steps of the last one.
	runs  int
	unmet []proposal.Step
	// written is when the ConfigMap was last written.
	written time.Time
	// reported has the message of the last Event, by reason.
	reported events.Once[reason]
}

// Reconcile makes the next step for the scaling of a Kafka.
func (r *strimziScaler) Reconcile(ctx context.Context, k key) (ctrl.Result, error) {
	s, err := r.gather(ctx, k)
	if err != nil {
		return ctrl.Result{}, err
	}
	if s == nil {
		r.endRun(k)
		r.allAttempts.Forget(k)
		return ctrl.Result{}, nil
	}
	after, err := s.advance(ctx)
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		return ctrl.Result{RequeueAfter: staleRetry}, nil
	}
	return ctrl.Result{RequeueAfter: after}, err
}

func (r *strimziScaler) endRun(k key) {
	r.runner.end(scalingHolder(k))
	r.opts.Metrics.Forget(k.Namespace, scalingLabel(k))
}

// scalingLabel is the name in the metrics. A KafkaRebalance may have the name of its Kafka, but not this one.
func scalingLabel(k key) string { return "Kafka/" + k.Name }

func scalingHolder(k key) string { return "the scaling or requested rebalance of Kafka " + k.String() }

func (s *scaling) advance(ctx context.Context) (time.Duration, error) {
	if s.unusable.message != "" {
		s.endRun(s.key())
		s.eventOnce(s.unusable.reason, s.unusable.message)
		return scalingInterval, nil
	}
	s.reportHold()
	if !s.pools.Settled() || s.request.Text != s.kept.Request.Text {
		s.attempts.runs, s.attempts.unmet = 0, nil // the next proposal is not for the rest of an earlier one
	}
	switch {
	case s.kept.Running() && s.kept.Request.HasPlan():
		return s.moveRequested(ctx)
	case s.kept.Running():
		return s.move(ctx)
	case s.runner.has(s.holder()):
		return s.stopUnrecorded(ctx)
	}
	s.endRun(s.key()) // a run that could not begin has the lock
	switch {
	case s.hold.message != "":
		return s.stayHeld(ctx)
	case s.kept.Operation.Mode != "":
		return s.conclude(ctx, s.kept.Operation, nil)
	}
	return s.begin(ctx)
}

// begin starts the operation that the brokers need next, if the cluster is ready for it.
func (s *scaling) begin(ctx context.Context) (time.Duration, error) {
	removal := autorebalance.Operation{Mode: apiv1.ModeRemoveBrokers, Brokers: s.pools.Leaving}
	s.pools.Drained = len(removal.Brokers) > 0 && s.check(ctx, removal).Answer == goal.Met
	step := s.decide(ctx)
	pause := s.attempts.retryAt.Sub(s.opts.Clock.Now())
	switch {
	case s.attempts.access.err != nil:
		return s.reportNoAccess(), s.rest(ctx, kafkarebalance.ScalingCannotConnect, s.noAccess())
	case step.Mode == "":
		return s.idle(ctx, removal)
	case step.Overdue:
		return scalingInterval, s.warn(ctx, step.String()+": "+step.Waits)
	case step.Waits != "":
		return busyRetry, s.rest(ctx, kafkarebalance.ScalingWaiting, step.String()+": "+step.Waits)
	case pause > 0 && s.attempts.failedAt == step.String():
		return min(pause, scalingInterval), s.rest(ctx, kafkarebalance.ScalingWaiting, s.attempts.failure)
	}
	return s.propose(ctx, step.Operation)
}

// idle is for a cluster in which no broker has to be emptied or filled.
func (s *scaling) idle(ctx context.Context, removal autorebalance.Operation) (time.Duration, error) {
	s.attempts.failures = 0
	if s.request.State != apiv1.RebalancePendingProposal {
		s.attempts.reported.End(reasonRebalanceFailed)
	}
	switch {
	case s.pools.Unnamed:
		return scalingInterval, s.rest(ctx, kafkarebalance.ScalingWaiting, "waiting for Strimzi to add the brokers that the pools ask for")
	case s.pools.Drained:
		return scalingInterval, s.rest(ctx, kafkarebalance.ScalingIdle, success(removal))
	case s.request.Text != "":
		return s.serveRequest(ctx)
	}
	return scalingInterval, s.rest(ctx, kafkarebalance.ScalingIdle, "no broker needs to be emptied or filled")
}

// decide returns the next step. Kafka is only asked if there are brokers to empty or to fill, or to check the access.
func (s *scaling) decide(ctx context.Context) autorebalance.Step {
	m := s.attempts
	m.decidedOn, m.decidedAt = s.pools, s.opts.Clock.Now()
	if s.pools.Done() && s.kept.Known != nil && !s.accessIsDue() {
		m.step, m.waiting = autorebalance.Step{}, autorebalance.Waiting{}
		return m.step
	}
	seen := s.observe(ctx)
	if registration, known := seen.Registration.Get(); known && s.kept.Known == nil {
		// The annotation may have come in one apply with more replicas.
		s.pools.Gained = slices.DeleteFunc(slices.Clone(s.pools.Staying), func(id int32) bool { _, there := registration.Broker(id); return there })
	}
	m.step, m.waiting = s.pools.Next(seen, m.waiting)
	return m.step
}

// outdated reports whether the run was planned for other brokers than the cluster will have.
func (s *scaling) outdated(ctx context.Context) bool {
	begun, m := s.kept.Operation, s.attempts
	// Brokers that were leaving before an addition was planned had been drained.
	s.pools.Drained = begun.Mode == apiv1.ModeAddBrokers && !slices.ContainsFunc(s.pools.Leaving, func(id int32) bool { return slices.Contains(begun.Among, id) })
	if !reflect.DeepEqual(m.decidedOn, s.pools) || s.opts.Clock.Since(m.decidedAt) >= scalingInterval {
		s.decide(ctx)
	}
	return s.pools.Outdates(begun, m.step)
}

// known returns the brokers that are neither new nor being removed. An emptied broker must be filled again if it
// stays after all, or if a new broker gets its ID.
func (s *scaling) known() []int32 {
	if s.kept.Known == nil && (s.kafka.Status.ClusterID == "" || len(s.pools.Staying)+len(s.pools.Leaving) == 0) {
		return nil // the pools of a new cluster get their IDs one after the other
	}
	return slices.DeleteFunc(append([]int32{}, s.pools.Staying...), func(id int32) bool { return slices.Contains(s.pools.Gained, id) })
}

// rest writes a state in which no replica is moved. Only the proposal of the request is kept.
func (s *scaling) rest(ctx context.Context, state, message string) error {
	next := kafkarebalance.Scaling{State: state, Message: message, Known: s.known(), Plan: s.kept.Plan, Request: s.request}
	if !s.request.HasPlan() {
		next.Plan = next.Plan.Next()
	}
	if err := s.write(ctx, next, nil); err != nil {
		return err
	}
	s.prune(ctx, next.Plan)
	return nil
}

// prune deletes the proposals before one. If that fails, the next state without moves tries again.
func (s *scaling) prune(ctx context.Context, before kafkarebalance.Plan) {
	if err := s.store.prune(ctx, recordOf(s.kafka), before); err != nil && !errors.Is(err, errNameTaken) {
		ctrl.LoggerFrom(ctx).Info("Failed to delete an earlier proposal", "error", err.Error())
	}
}

// warn says why no replica is moved, where a user has to act.
func (s *scaling) warn(ctx context.Context, message string) error {
	s.eventOnce(reasonRebalanceFailed, message)
	return s.rest(ctx, kafkarebalance.ScalingWaiting, message)
}

func (s *scaling) write(ctx context.Context, next kafkarebalance.Scaling, progress map[string]string) error {
	err := s.store.describe(ctx, recordOf(s.kafka), func(before map[string]string) map[string]string { return next.Data(before, progress) })
	s.attempts.written = s.opts.Clock.Now()
	return err
}

// event reports something that has happened.
func (s *scaling) event(why reason, text string) {
	s.recorder.Eventf(s.kafka, nil, why.eventType(), string(why), "Rebalance", "%s", text)
}

// eventOnce reports something that lasts, until it changes.
func (s *scaling) eventOnce(why reason, text string) {
	if s.attempts.reported.IsNew(why, text) {
		s.event(why, text)
	}
}

func newStrimziScaler(opts Options, dial Dial, from gatherer, writer client.Client, recorder events.Recorder) *strimziScaler {
	return &strimziScaler{
		opts: opts, gatherer: from, store: store{live: from.live, writer: writer}, recorder: recorder,
		runner: newRunner(dial, nil, opts.Locks, opts.Clock),
	}
}
