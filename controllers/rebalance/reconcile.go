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
	remoteSlots remoteSlots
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
	t := &reconciliation{reconciler: r, state: s, attempts: r.allAttempts.Of(s.Rebalance), decision: kafkarebalance.Decide(s.Input)}
	log.V(1).Info("Decided on a rebalance", "do", t.decision.Verb, "next", t.decision.Next, "why", t.decision.Why)
	if t.callsCruiseControl() {
		if !r.remoteSlots.begin(k.Namespace) {
			return ctrl.Result{RequeueAfter: 2 * staleRetry}, nil
		}
		defer r.remoteSlots.end(k.Namespace)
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

// reconciliation is what the steps for one KafkaRebalance share.
type reconciliation struct {
	*reconciler
	*state
	attempts *attempts
	decision kafkarebalance.Decision
}

// apply does what was decided, and returns when to check again; zero waits for an event.
func (r *reconciliation) apply(ctx context.Context) (time.Duration, error) {
	if r.decision.Verb != kafkarebalance.Move && r.decision.Verb != kafkarebalance.Halt {
		r.runner.end(holder(r.Rebalance)) // it may have been about to begin
		r.opts.Metrics.Forget(r.Rebalance.Namespace, r.Rebalance.Name)
	}
	r.attempts.decided(r.decision)
	switch d := r.decision; d.Verb {
	case kafkarebalance.Enter:
		return r.enter(ctx)
	case kafkarebalance.Propose:
		return r.propose(ctx)
	case kafkarebalance.Move, kafkarebalance.Halt:
		return r.move(ctx)
	case kafkarebalance.Release:
		return immediately, r.release(ctx, kafkarebalance.Report{State: d.Next, Reason: d.Reason, Message: d.Why})
	}
	if len(r.podSets) == 0 {
		return 0, nil
	}
	r.eventOnce(reasonRebalanceIgnored, "Kafka %s has the StrimziPodSets %s, so its replicas are left to Strimzi: Sluice ignores this KafkaRebalance. "+
		"Remove the annotation %s from the Kafka, or stop Strimzi from running it", r.kafka.Name, strings.Join(r.podSets, ", "), apiv1.AnnotationSluiceManaged)
	return recheckInterval, nil
}

func (r *reconciliation) enter(ctx context.Context) (time.Duration, error) {
	d := r.decision
	if err := r.finish(ctx, kafkarebalance.Report{State: d.Next, Reason: d.Reason, Message: d.Why}); err != nil {
		return 0, err
	}
	if d.Next == apiv1.RebalancePendingProposal {
		return immediately, nil
	}
	return 0, nil
}

// finish writes the status, and then removes the annotation that was processed: in this order nothing is lost if
// the operator crashes in between.
func (r *reconciliation) finish(ctx context.Context, report kafkarebalance.Report) error {
	if err := r.report(ctx, report); err != nil {
		return err
	}
	return r.editMetadata(ctx, r.decision.Acted, func(*apiv1.KafkaRebalance) {})
}

// release writes the status, removes the finalizer and unlocks the cluster.
func (r *reconciliation) release(ctx context.Context, report kafkarebalance.Report) error {
	if report.State != "" && r.Rebalance.DeletionTimestamp == nil {
		if err := r.report(ctx, report); err != nil {
			return err
		}
	}
	r.runner.end(holder(r.Rebalance))
	r.opts.Metrics.Forget(r.Rebalance.Namespace, r.Rebalance.Name)
	return r.editMetadata(ctx, r.decision.Acted, func(changed *apiv1.KafkaRebalance) { controllerutil.RemoveFinalizer(changed, apiv1.FinalizerRebalance) })
}

// report writes the status if it has changed.
func (r *reconciliation) report(ctx context.Context, report kafkarebalance.Report) error {
	before := r.Rebalance
	if r.decision.Rejected != "" {
		report.Warn(kafkarebalance.ReasonInvalidAnnotation, r.decision.Rejected)
	}
	report.Warn(kafkarebalance.ReasonClusterPaused, r.decision.Held)
	now := r.opts.Clock.Now()
	next := kafkarebalance.Status(before, report, now)
	if kafkarebalance.Same(before.Status, next) {
		return nil
	}
	changed := before.DeepCopy()
	changed.Status = next
	err := r.writer.Status().Patch(ctx, changed, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}), client.FieldOwner(apiv1.FieldManager))
	if err != nil {
		return fmt.Errorf("writing the status of %s: %w", holder(before), err)
	}
	r.Rebalance, r.attempts.written = changed, now
	return nil
}

// editMetadata changes finalizers, and removes the annotation if it was processed.
func (r *reconciliation) editMetadata(ctx context.Context, acted bool, edit func(*apiv1.KafkaRebalance)) error {
	before := r.Rebalance
	changed := before.DeepCopy()
	edit(changed)
	if acted {
		delete(changed.Annotations, apiv1.AnnotationRebalance)
	}
	if len(changed.Annotations) == len(before.Annotations) && len(changed.Finalizers) == len(before.Finalizers) {
		return nil
	}
	err := r.writer.Patch(ctx, changed, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}), client.FieldOwner(apiv1.FieldManager))
	if err != nil {
		return fmt.Errorf("writing the annotations and finalizers of %s: %w", holder(before), err)
	}
	r.Rebalance = changed
	return nil
}

// wait reports what a KafkaRebalance waits for.
func (r *reconciliation) wait(ctx context.Context, why error) (time.Duration, error) {
	report := kafkarebalance.Report{State: r.Rebalance.State(), Message: why.Error(), Progress: kafkarebalance.Waiting(r.Rebalance, why.Error())}
	report.Reason = kafkarebalance.WaitReason(why)
	err := r.report(ctx, report)
	if errors.Is(why, errBusy) || report.Reason != "" {
		return busyRetry, err
	}
	return 0, errors.Join(why, err)
}
