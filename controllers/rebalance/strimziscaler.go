package rebalance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
	"github.com/sluice-kafka/sluice/internal/rebalance/plan"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// scalingInterval is how often to check whether Strimzi scales a cluster.
const scalingInterval = 30 * time.Second

// strimziScaler empties the brokers that Strimzi will remove and fills new ones, for Kafkas with the annotation.
// Strimzi does the rest: it removes a broker once it is empty.
//
// The status of such a Kafka belongs to Strimzi, so the progress is in a ConfigMap.
type strimziScaler struct {
	opts     Options
	gatherer gatherer
	store    store
	runner   *runner
	recorder recorder
	memories memories
}

// Reconcile makes the next step for the scaling of a Kafka.
func (r *strimziScaler) Reconcile(ctx context.Context, k key) (ctrl.Result, error) {
	s, err := r.gather(ctx, k)
	if err != nil {
		return ctrl.Result{}, err
	}
	if s == nil {
		r.forget(k)
		return ctrl.Result{}, nil
	}
	after, err := s.advance(ctx)
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		return ctrl.Result{RequeueAfter: staleRetry}, nil
	}
	return ctrl.Result{RequeueAfter: after}, err
}

func (r *strimziScaler) forget(k key) {
	r.runner.end(scalingHolder(k))
	r.memories.forget(k)
	r.opts.Metrics.Forget(k.Namespace, scalingLabel(k))
}

// scalingLabel is the name in the metrics. A KafkaRebalance may have the name of its Kafka, but not this one.
func scalingLabel(k key) string { return "Kafka/" + k.Name }

func scalingHolder(k key) string { return "the scaling of Kafka " + k.String() }

func (s *scaling) advance(ctx context.Context) (time.Duration, error) {
	if s.blocker != "" {
		s.eventOnce(corev1.EventTypeWarning, reasonIgnored, s.blocker)
	}
	op := s.nextOperation()
	if s.kept.Running() {
		return s.move(ctx, !op.Equal(s.kept.Operation()))
	}
	switch {
	case s.withdrawn:
		return 0, nil
	case s.blocker != "":
		return recheckInterval, nil
	case op.Mode == "":
		return scalingInterval, s.recordBrokers(ctx)
	}
	return s.propose(ctx, op)
}

// nextOperation returns the operation that the brokers need now; its mode is empty if there is none. Brokers that
// are being removed come first: a plan for new ones would not include the replicas that still have to move.
func (s *scaling) nextOperation() kafkarebalance.ScalingOperation {
	switch {
	case s.withdrawn || s.blocker != "":
		return kafkarebalance.ScalingOperation{}
	case len(s.pools.Leaving) > 0:
		return kafkarebalance.ScalingOperation{Mode: plan.RemoveBrokers, Brokers: s.pools.Leaving}
	case len(s.pools.Gained) > 0:
		return kafkarebalance.ScalingOperation{Mode: plan.AddBrokers, Brokers: s.pools.Gained}
	}
	return kafkarebalance.ScalingOperation{}
}

// recordBrokers stores the existing brokers, to recognize new ones later.
func (s *scaling) recordBrokers(ctx context.Context) error {
	return s.write(ctx, kafkarebalance.Scaling{State: kafkarebalance.ScalingIdle, Message: "no broker needs to be emptied or filled", Brokers: s.pools.Brokers, Plan: s.kept.Plan.Next()}, nil)
}

// errNotStarted means that a new broker has not started yet.
var errNotStarted = errors.New("waiting for new brokers to start")

// propose plans an operation, stores the proposal and starts it.
func (s *scaling) propose(ctx context.Context, op kafkarebalance.ScalingOperation) (time.Duration, error) {
	p, err := s.runner.propose(ctx, s.target(), s.holder(), nil, func(snapshot *proposal.Snapshot) (plan.Operation, error) {
		for _, b := range snapshot.Brokers {
			if op.Mode == plan.AddBrokers && slices.Contains(op.Brokers, b.ID) && b.Fenced {
				return plan.Operation{}, fmt.Errorf("%w: broker %d is fenced", errNotStarted, b.ID)
			}
		}
		limit, err := kafkarebalance.DiskLimit(s.kafka)
		return plan.Operation{Mode: op.Mode, Brokers: op.Brokers, DiskLimit: limit}, err
	})
	next := kafkarebalance.Scaling{State: kafkarebalance.ScalingState(op.Mode), Emptied: op.Brokers, Brokers: s.known(), Plan: s.kept.Plan.Next()}
	if err != nil {
		next.State, next.Message = kafkarebalance.ScalingWaiting, err.Error()
		return scalingInterval, s.write(ctx, next, nil)
	}
	if len(p.Steps) == 0 {
		return scalingInterval, s.nothingLeft(ctx, op, p)
	}
	if next.Plan, err = s.store.save(ctx, recordOf(s.kafka), next.Plan, p); err != nil {
		return 0, err
	}
	next.Message = fmt.Sprintf("%s of %d partitions will be copied", proposal.Size(p.Bytes()), len(p.Steps))
	if err := s.write(ctx, next, nil); err != nil {
		return 0, err
	}
	s.eventOnce(corev1.EventTypeNormal, reasonStarted, fmt.Sprintf("%s: %s", op, next.Message))
	return immediately, s.store.prune(ctx, recordOf(s.kafka), next.Plan)
}

// nothingLeft handles an operation whose goal is met, or for which nothing can be moved.
func (s *scaling) nothingLeft(ctx context.Context, op kafkarebalance.ScalingOperation, p *proposal.Proposal) error {
	next := kafkarebalance.Scaling{State: kafkarebalance.ScalingIdle, Brokers: s.pools.Brokers, Plan: s.kept.Plan.Next()}
	switch {
	case len(p.LeftOut) > 0:
		l := p.LeftOut[0]
		next.State, next.Brokers = kafkarebalance.ScalingWaiting, s.known()
		next.Message = fmt.Sprintf("%s: %d partitions cannot be moved, such as %s-%d: %s", op, len(p.LeftOut), l.Topic, l.Partition, l.Why)
	case op.Mode == plan.RemoveBrokers:
		next.Brokers = s.known()
		next.Message = fmt.Sprintf("%s: they are empty, and Strimzi removes them with its next reconciliation", op)
	default:
		next.Message = fmt.Sprintf("%s: they have their share", op)
	}
	return s.write(ctx, next, nil)
}

// known returns the brokers that are neither new nor being removed. An emptied broker must be filled again if it
// stays after all, or if a new broker gets its ID.
func (s *scaling) known() []int32 {
	return slices.DeleteFunc(slices.Clone(s.pools.Brokers), func(id int32) bool {
		return slices.Contains(s.pools.Gained, id) || slices.Contains(s.pools.Leaving, id)
	})
}

// move continues the current operation, or stops it.
func (s *scaling) move(ctx context.Context, stop bool) (time.Duration, error) {
	load := func() (*proposal.Proposal, error) { return s.store.load(ctx, recordOf(s.kafka), s.kept.Plan) }
	progress, err := s.runner.turn(ctx, s.target(), s.holder(), load, executor.Settings{Stop: stop})
	next := s.kept
	switch {
	case errors.Is(err, errLost) || errors.Is(err, errOtherCluster):
		s.runner.end(s.holder())
		s.opts.Metrics.Forget(s.kafka.Namespace, scalingLabel(s.key()))
		next.State, next.Message, next.Plan = kafkarebalance.ScalingIdle, "planned again: "+err.Error(), next.Plan.Next()
		return immediately, s.write(ctx, next, nil)
	case errors.Is(err, errBusy):
		next.Message = err.Error()
		return busyRetry, s.write(ctx, next, nil)
	case err != nil:
		next.Message = err.Error()
		return 0, errors.Join(err, s.write(ctx, next, nil))
	}
	s.opts.Metrics.Progress(s.kafka.Namespace, scalingLabel(s.key()), progress)
	memory := s.memories.of(s.key(), s.kafka.UID)
	if progress.State == executor.Running {
		if s.opts.Clock.Since(memory.written) < writeInterval {
			return progress.Again, nil
		}
		report, data := kafkarebalance.Moving(progress)
		next.Message = report.Message
		return progress.Again, s.write(ctx, next, data)
	}
	return s.finish(ctx, progress, stop)
}

func (s *scaling) finish(ctx context.Context, progress executor.Progress, stopped bool) (time.Duration, error) {
	op := s.kept.Operation()
	report, data := kafkarebalance.Ended(progress, apiv1.RebalanceReady)
	next := kafkarebalance.Scaling{State: kafkarebalance.ScalingIdle, Brokers: s.kept.Brokers, Plan: s.kept.Plan.Next(), Message: fmt.Sprintf("%s: %s", op, report.Message)}
	why := reasonFinished
	if stopped {
		why = reasonStopped
	} else if op.Mode == plan.AddBrokers && !progress.OutOfDate {
		next.Brokers = append(slices.Clone(next.Brokers), op.Brokers...)
		slices.Sort(next.Brokers)
	}
	s.runner.end(s.holder())
	s.opts.Metrics.Forget(s.kafka.Namespace, scalingLabel(s.key()))
	if err := s.write(ctx, next, data); err != nil {
		return 0, err
	}
	s.eventOnce(corev1.EventTypeNormal, why, next.Message)
	if s.withdrawn {
		return 0, nil
	}
	// Replicas of new topics may have come meanwhile.
	return staleRetry, nil
}

func (s *scaling) write(ctx context.Context, next kafkarebalance.Scaling, progress map[string]string) error {
	err := s.store.describe(ctx, recordOf(s.kafka), func(map[string]string) map[string]string { return next.Data(progress) })
	s.memories.of(s.key(), s.kafka.UID).written = s.opts.Clock.Now()
	return err
}

// eventOnce reports something once, until it changes.
func (s *scaling) eventOnce(eventType string, why reason, text string) {
	memory := s.memories.of(s.key(), s.kafka.UID)
	if memory.lastReported[why] == text {
		return
	}
	memory.lastReported[why] = text
	s.recorder.Eventf(s.kafka, nil, eventType, string(why), "Rebalance", "%s", strings.TrimSpace(text))
}

func newStrimziScaler(opts Options, dial Dial, from gatherer, writer client.Client, events recorder) *strimziScaler {
	return &strimziScaler{
		opts: opts, gatherer: from, store: store{live: from.live, writer: writer}, recorder: events,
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
	case len(podSets) == 0:
		return fmt.Sprintf("Strimzi does not run this Kafka, which has no StrimziPodSet: for Sluice to run it, use the annotation %s instead of %s",
			apiv1.AnnotationSluiceManaged, apiv1.AnnotationSluiceRebalance)
	}
	return ""
}
