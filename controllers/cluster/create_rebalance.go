package cluster

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/objects"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
)

// recordNewBrokers lists newly added brokers in status.autoRebalance of the Kafka, where they stay until an automatic rebalance
// has moved replicas to them.
func (r *reconciliation) recordNewBrokers(ctx context.Context) error {
	brokersToFill := r.plan.Rebalance.Status.BrokersOf(apiv1.ModeAddBrokers)
	recordedBrokers := r.state.Kafka.Status.AutoRebalance.BrokersOf(apiv1.ModeAddBrokers)
	if !slices.ContainsFunc(brokersToFill, func(id int64) bool { return !slices.Contains(recordedBrokers, id) }) {
		return nil
	}
	changed := r.state.Kafka.DeepCopy()
	changed.Status.AutoRebalance = r.plan.Rebalance.Status
	if err := r.objects.PatchStatus(ctx, changed, r.state.Kafka); err != nil {
		return fmt.Errorf("writing the new brokers to Kafka %s: %w", r.key, err)
	}
	r.state.Kafka = changed
	return nil
}

// applyAutoRebalance creates, changes or deletes the KafkaRebalance that moves replicas when the cluster is scaled.
func (r *reconciliation) applyAutoRebalance(ctx context.Context) error {
	action := r.plan.Rebalance.Action
	if action.Verb == "" {
		return nil
	}
	// An earlier step may have asked Kafka to cordon a broker, so that the broker accepts no new replicas. If Kafka did not
	// answer, leave the KafkaRebalance to the next reconciliation, because it might move replicas to that broker.
	if r.cordonRequestUnanswered && action.Verb != autorebalance.Delete {
		// RebalanceUnchanged means that the planned action was not carried out, so status.autoRebalance keeps its old value.
		r.outcome.RebalanceUnchanged = true
		return nil
	}
	rebalance := action.Rebalance.DeepCopy()
	ctrl.LoggerFrom(ctx).Info("Changing a KafkaRebalance", "verb", string(action.Verb), "name", rebalance.Name, "brokers", rebalance.Spec.Brokers, "reason", action.Note)
	var err error
	switch action.Verb {
	case autorebalance.Create:
		err = r.objects.Create(ctx, rebalance)
	case autorebalance.Refresh:
		err = r.objects.Patch(ctx, rebalance, r.rebalanceNamed(rebalance.Name))
	case autorebalance.Delete:
		err = deleteRebalance(ctx, r.objects, rebalance)
	}
	r.outcome.RebalanceUnchanged = err != nil
	switch {
	case apierrors.IsAlreadyExists(err):
		r.requeueSoon = true // an earlier reconciliation created the KafkaRebalance, and the cache does not show it yet
		return nil
	case apierrors.IsInvalid(err), apierrors.IsForbidden(err):
		r.warn(autorebalance.ReasonFailed, "the replicas of this cluster cannot be moved: the KafkaRebalance was refused: %v", err)
		return nil
	case err != nil:
		return fmt.Errorf("%s of KafkaRebalance %s/%s: %w", action.Verb, rebalance.Namespace, rebalance.Name, err)
	}
	if action.Event != "" {
		r.recordEvent(rebalance, eventReason(action.Event), "%s", action.Note)
	}
	return nil
}

func (r *reconciliation) rebalanceNamed(name string) *apiv1.KafkaRebalance {
	for _, rebalance := range r.state.Rebalances {
		if rebalance.Name == name {
			return rebalance
		}
	}
	return nil
}

// deleteRebalance deletes a KafkaRebalance and removes this controller's finalizer from it. The rebalance controller has a
// finalizer of its own, which keeps the resource until its reassignments have stopped.
func deleteRebalance(ctx context.Context, w *objects.Writer, rebalance *apiv1.KafkaRebalance) error {
	if changed := rebalance.DeepCopy(); controllerutil.RemoveFinalizer(changed, apiv1.FinalizerAutoRebalance) {
		if err := w.Patch(ctx, changed, rebalance); err != nil {
			return client.IgnoreNotFound(err)
		}
	}
	if rebalance.DeletionTimestamp != nil {
		return nil
	}
	return w.Delete(ctx, rebalance)
}
