package cluster

import (
	"context"
	"errors"
	"fmt"

	ctrl "sigs.k8s.io/controller-runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/kafka"
)

// unregister completes the removal of nodes whose pods are gone. It first clears a broker's dynamic configs, which is
// possible only while the broker is registered. It then unregisters the broker and deletes the node's objects.
func (r *reconciliation) unregister(ctx context.Context) error {
	var failed []error
	var unregistered []int32
	for _, id := range r.plan.Departure.Unregister {
		if err := r.unregisterBroker(ctx, id); err != nil {
			failed = append(failed, err)
			continue
		}
		unregistered = append(unregistered, id)
	}
	for _, changes := range r.plan.Deletions(r.state, unregistered) {
		failed = append(failed, r.objects.ChangeAll(ctx, changes))
	}
	r.warnOfBrokersWithoutPool()
	return errors.Join(failed...)
}

func (r *reconciliation) unregisterBroker(ctx context.Context, id int32) error {
	if r.admin == nil {
		return nil
	}
	options := r.plan.OptionsToClear(r.state, r.observed, id)
	ctrl.LoggerFrom(ctx).Info("Unregistering a broker", "broker", id, "clearing", len(options))
	err := r.admin.ClearBrokerConfig(ctx, id, options)
	_, refused := errors.AsType[*kafka.RefusedOptionsError](err)
	switch {
	case errors.Is(err, kafka.ErrBrokerNotRegistered):
		return nil // already unregistered by an earlier operator process, but the queried broker did not show that yet
	case err == nil:
	case refused:
		r.warn(plan.ReasonInvalidConfig, "some options of broker %d could not be removed, and would apply to the next broker with this ID: %v", id, err)
	default:
		r.requeueSoon = true
		return fmt.Errorf("clearing the configuration of broker %d before it is unregistered: %w", id, err)
	}
	if err := r.admin.UnregisterBroker(ctx, id); err != nil {
		r.requeueSoon = true
		return fmt.Errorf("unregistering broker %d: %w", id, err)
	}
	r.history.sent.AddUnregistered(id, r.opts.Clock.Now())
	r.opts.Metrics.Unregistered(r.key.Namespace, r.key.Name)
	r.event(r.podOrReference(nodepool.PodName(r.key.Name, r.plan.PoolOf(id), id)), reasonBrokerUnregistered, "Broker %d is unregistered", id)
	return nil
}

// warnOfBrokersWithoutPool names stopped brokers that hold replicas and belong to no pool.
func (r *reconciliation) warnOfBrokersWithoutPool() {
	for _, v := range r.plan.Departure.Restore {
		if r.plan.Restored[v.ID] != "" {
			continue
		}
		r.warn(plan.ReasonBrokerWithoutPool, "broker %d is stopped, belongs to no node pool and stays registered: %s. Move its replicas to other brokers, "+
			"or assign its ID to a pool with the annotation %s", v.ID, v.Reason, apiv1.AnnotationNextNodeIDs)
	}
}
