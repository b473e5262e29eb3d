package rebalance

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/kube/perobject"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
)

// reasonRebalanceFailed is the reason of an Event about brokers that cannot be emptied or filled.
const reasonRebalanceFailed reason = autorebalance.ReasonFailed

// scalingInterval is how often to check whether Strimzi scales a cluster.
const scalingInterval = 30 * time.Second

// strimziScaler empties the brokers that Strimzi will remove and fills new ones, for Kafkas with the annotation.
// Strimzi does the rest: it removes a broker once it is empty.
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
	retryAt  time.Time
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

func scalingHolder(k key) string { return "the scaling of Kafka " + k.String() }

func (s *scaling) advance(ctx context.Context) (time.Duration, error) {
	if s.blocker != "" {
		s.eventOnce(corev1.EventTypeWarning, reasonRebalanceIgnored, s.blocker)
	}
	switch {
	case s.kept.Running():
		return s.move(ctx, s.withdrawn || s.blocker != "" || s.outdated(ctx))
	case s.blocker != "":
		return recheckInterval, nil
	case s.kept.Operation.Mode != "":
		return s.conclude(ctx, s.kept.Operation, nil)
	}
	return s.begin(ctx)
}

// begin starts the operation that the brokers need next, if the cluster is ready for it.
func (s *scaling) begin(ctx context.Context) (time.Duration, error) {
	message := "no broker needs to be emptied or filled"
	removal := autorebalance.Operation{Mode: apiv1.ModeRemoveBrokers, Brokers: s.pools.Leaving}
	if len(removal.Brokers) > 0 && s.check(ctx, removal).Answer == goal.Met {
		s.pools.Drained, message = true, success(removal)
	}
	step := s.decide(ctx)
	pause := s.attempts.retryAt.Sub(s.opts.Clock.Now())
	switch {
	case step.Mode == "":
		s.attempts.failures = 0
		s.attempts.reported.End(reasonRebalanceFailed)
		return scalingInterval, s.rest(ctx, kafkarebalance.ScalingIdle, message)
	case step.Overdue:
		return scalingInterval, s.warn(ctx, step.String()+": "+step.Waits)
	case step.Waits != "":
		return busyRetry, s.rest(ctx, kafkarebalance.ScalingWaiting, step.String()+": "+step.Waits)
	case pause > 0 && s.attempts.failedAt == step.String():
		return min(pause, scalingInterval), nil
	}
	return s.propose(ctx, step.Operation)
}

// decide returns the next step. Kafka is only asked if there are brokers to empty or to fill.
func (s *scaling) decide(ctx context.Context) autorebalance.Step {
	m := s.attempts
	m.decidedOn, m.decidedAt = s.pools, s.opts.Clock.Now()
	if s.pools.Done() {
		m.step, m.waiting = autorebalance.Step{}, autorebalance.Waiting{}
	} else {
		m.step, m.waiting = s.pools.Next(s.observe(ctx), m.waiting)
	}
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
	return slices.DeleteFunc(slices.Clone(s.pools.Staying), func(id int32) bool { return slices.Contains(s.pools.Gained, id) })
}

// rest writes a state in which no replica is moved.
func (s *scaling) rest(ctx context.Context, state, message string) error {
	return s.write(ctx, kafkarebalance.Scaling{State: state, Message: message, Known: s.known(), Plan: s.kept.Plan.Next()}, nil)
}

// warn says why no replica is moved, where a user has to act.
func (s *scaling) warn(ctx context.Context, message string) error {
	s.eventOnce(corev1.EventTypeWarning, reasonRebalanceFailed, message)
	return s.rest(ctx, kafkarebalance.ScalingWaiting, message)
}

func (s *scaling) write(ctx context.Context, next kafkarebalance.Scaling, progress map[string]string) error {
	err := s.store.describe(ctx, recordOf(s.kafka), func(map[string]string) map[string]string { return next.Data(progress) })
	s.attempts.written = s.opts.Clock.Now()
	return err
}

// eventOnce reports something once, until it changes.
func (s *scaling) eventOnce(eventType string, why reason, text string) {
	if s.attempts.reported.IsNew(why, text) {
		s.recorder.Eventf(s.kafka, nil, eventType, string(why), "Rebalance", "%s", strings.TrimSpace(text))
	}
}

func newStrimziScaler(opts Options, dial Dial, from gatherer, writer client.Client, recorder events.Recorder) *strimziScaler {
	return &strimziScaler{
		opts: opts, gatherer: from, store: store{live: from.live, writer: writer}, recorder: recorder,
		runner: newRunner(dial, nil, opts.Locks, opts.Clock),
	}
}

// findBlocker says why nothing can be moved although it was requested; empty if nothing prevents it.
func findBlocker(kafka *apiv1.Kafka, podSets []string) string {
	switch {
	case kafka.HandedOver():
		return fmt.Sprintf("%s is for clusters that Strimzi runs, but Sluice runs this one (%s): remove it", apiv1.AnnotationSluiceRebalance, apiv1.AnnotationSluiceManaged)
	case kafka.Spec.CruiseControl != nil:
		return fmt.Sprintf("spec.cruiseControl is set, but only one of the two may move replicas: remove it, or the annotation %s", apiv1.AnnotationSluiceRebalance)
	case kafka.Annotations[apiv1.AnnotationCruiseControlURL] != "":
		return fmt.Sprintf("%s is set, but only one engine may move replicas: remove it, or the annotation %s", apiv1.AnnotationCruiseControlURL, apiv1.AnnotationSluiceRebalance)
	case apiv1.Paused(kafka):
		return fmt.Sprintf("no replica is moved while the Kafka is paused: remove the annotation %s to continue", apiv1.AnnotationPauseReconciliation)
	case len(podSets) == 0:
		return fmt.Sprintf("Strimzi does not run this Kafka, which has no StrimziPodSet: for Sluice to run it, use the annotation %s instead of %s",
			apiv1.AnnotationSluiceManaged, apiv1.AnnotationSluiceRebalance)
	}
	return ""
}
