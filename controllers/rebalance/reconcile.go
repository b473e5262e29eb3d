package rebalance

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
	"github.com/sluice-kafka/sluice/internal/kube/events"
	"github.com/sluice-kafka/sluice/internal/kube/perobject"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
)

const (
	// immediately is the pause before a next step that waits for nothing.
	immediately = time.Millisecond
	// staleRetry is the pause after a conflict.
	staleRetry = time.Second
	// recheckInterval is how often to check whether Strimzi still runs a cluster.
	recheckInterval = 2 * time.Minute
)

// reconciler reconciles KafkaRebalances, several of them concurrently.
type reconciler struct {
	opts        Options
	gatherer    gatherer
	store       store
	runner      *runner
	writer      client.Client
	recorder    events.Recorder
	allAttempts perobject.Store[attempts]
	remoteTurns remoteTurns
}

// Reconcile makes the next step for a KafkaRebalance.
func (r *reconciler) Reconcile(ctx context.Context, k key) (ctrl.Result, error) {
	log := ctrl.LoggerFrom(ctx).WithValues("kafkarebalance", k.String())
	s, err := r.gatherer.gather(ctx, k)
	if err != nil {
		return ctrl.Result{}, err
	}
	if s == nil {
		r.forget(k)
		return ctrl.Result{}, nil
	}
	t := &turn{reconciler: r, state: s, attempts: r.allAttempts.Of(s.Rebalance), decision: kafkarebalance.Decide(s.Input)}
	log.V(1).Info("Decided on a rebalance", "do", t.decision.Verb, "next", t.decision.Next, "why", t.decision.Why)
	if t.callsCruiseControl() {
		if !r.remoteTurns.begin(k.Namespace) {
			return ctrl.Result{RequeueAfter: 2 * staleRetry}, nil
		}
		defer r.remoteTurns.end(k.Namespace)
	}
	after, err := t.apply(ctrl.LoggerInto(ctx, log))
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		log.V(1).Info("Something changed meanwhile: trying again", "error", err.Error())
		return ctrl.Result{RequeueAfter: staleRetry}, nil
	}
	return ctrl.Result{RequeueAfter: after}, err
}

// forget a KafkaRebalance that is gone.
func (r *reconciler) forget(k key) {
	gone := &apiv1.KafkaRebalance{}
	gone.Namespace, gone.Name = k.Namespace, k.Name
	r.runner.end(holder(gone))
	r.allAttempts.Forget(k)
	r.opts.Metrics.Forget(k.Namespace, k.Name)
}

// turn is one reconciliation of a KafkaRebalance.
type turn struct {
	*reconciler
	*state
	attempts *attempts
	decision kafkarebalance.Decision
}

// apply does what was decided, and returns when to check again; zero waits for an event.
func (t *turn) apply(ctx context.Context) (time.Duration, error) {
	if t.decision.Verb != kafkarebalance.Move && t.decision.Verb != kafkarebalance.Halt {
		t.runner.end(holder(t.Rebalance)) // it may have been about to begin
		t.opts.Metrics.Forget(t.Rebalance.Namespace, t.Rebalance.Name)
	}
	t.attempts.decided(t.decision)
	switch d := t.decision; d.Verb {
	case kafkarebalance.Enter:
		return t.enter(ctx)
	case kafkarebalance.Propose:
		return t.propose(ctx)
	case kafkarebalance.Move, kafkarebalance.Halt:
		return t.move(ctx)
	case kafkarebalance.Release:
		return immediately, t.release(ctx, kafkarebalance.Report{State: d.Next, Reason: d.Reason, Message: d.Why})
	}
	if len(t.podSets) == 0 {
		return 0, nil
	}
	t.eventOnce(reasonIgnored, "Strimzi runs Kafka %s from the StrimziPodSets %s, and moves its replicas: Sluice ignores this KafkaRebalance. "+
		"Remove the annotation %s from the Kafka, or stop Strimzi from running it", t.kafka.Name, strings.Join(t.podSets, ", "), apiv1.AnnotationSluiceManaged)
	return recheckInterval, nil
}

func (t *turn) enter(ctx context.Context) (time.Duration, error) {
	d := t.decision
	if err := t.finish(ctx, kafkarebalance.Report{State: d.Next, Reason: d.Reason, Message: d.Why}); err != nil {
		return 0, err
	}
	if d.Next == apiv1.RebalancePendingProposal {
		return immediately, nil
	}
	return 0, nil
}

// finish writes the status, and then removes the annotation that was processed: in this order nothing is lost if
// the operator crashes in between.
func (t *turn) finish(ctx context.Context, report kafkarebalance.Report) error {
	if err := t.report(ctx, report); err != nil {
		return err
	}
	return t.editMetadata(ctx, t.decision.Acted, func(*apiv1.KafkaRebalance) {})
}

// release writes the status, removes the finalizer and unlocks the cluster.
func (t *turn) release(ctx context.Context, report kafkarebalance.Report) error {
	if report.State != "" && t.Rebalance.DeletionTimestamp == nil {
		if err := t.report(ctx, report); err != nil {
			return err
		}
	}
	t.runner.end(holder(t.Rebalance))
	t.opts.Metrics.Forget(t.Rebalance.Namespace, t.Rebalance.Name)
	return t.editMetadata(ctx, t.decision.Acted, func(r *apiv1.KafkaRebalance) { controllerutil.RemoveFinalizer(r, apiv1.FinalizerRebalance) })
}

// report writes the status if it has changed.
func (t *turn) report(ctx context.Context, report kafkarebalance.Report) error {
	r := t.Rebalance
	if t.decision.Rejected != "" {
		report.Warn(kafkarebalance.ReasonInvalidAnnotation, t.decision.Rejected)
	}
	report.Warn(kafkarebalance.ReasonClusterPaused, t.decision.Held)
	now := t.opts.Clock.Now()
	next := kafkarebalance.Status(r, report, now)
	if kafkarebalance.Same(r.Status, next) {
		return nil
	}
	changed := r.DeepCopy()
	changed.Status = next
	err := t.writer.Status().Patch(ctx, changed, client.MergeFromWithOptions(r, client.MergeFromWithOptimisticLock{}), client.FieldOwner(apiv1.FieldManager))
	if err != nil {
		return fmt.Errorf("writing the status of %s: %w", holder(r), err)
	}
	t.Rebalance, t.attempts.written = changed, now
	return nil
}

// editMetadata changes finalizers, and removes the annotation if it was processed.
func (t *turn) editMetadata(ctx context.Context, acted bool, edit func(*apiv1.KafkaRebalance)) error {
	r := t.Rebalance
	changed := r.DeepCopy()
	edit(changed)
	if acted {
		delete(changed.Annotations, apiv1.AnnotationRebalance)
	}
	if len(changed.Annotations) == len(r.Annotations) && len(changed.Finalizers) == len(r.Finalizers) {
		return nil
	}
	err := t.writer.Patch(ctx, changed, client.MergeFromWithOptions(r, client.MergeFromWithOptimisticLock{}), client.FieldOwner(apiv1.FieldManager))
	if err != nil {
		return fmt.Errorf("writing the annotations and finalizers of %s: %w", holder(r), err)
	}
	t.Rebalance = changed
	return nil
}

// wait reports what a KafkaRebalance waits for.
func (t *turn) wait(ctx context.Context, why error) (time.Duration, error) {
	report := kafkarebalance.Report{State: t.Rebalance.State(), Message: why.Error(), Progress: kafkarebalance.Waiting(t.Rebalance, why.Error())}
	report.Reason = kafkarebalance.WaitReason(why)
	err := t.report(ctx, report)
	if errors.Is(why, errBusy) || report.Reason != "" {
		return busyRetry, err
	}
	return 0, errors.Join(why, err)
}
