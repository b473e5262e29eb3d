package cluster

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	ctrl "sigs.k8s.io/controller-runtime"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/connection"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/conditions"
	"github.com/sluice-kafka/sluice/internal/rebalance/autorebalance"
	"github.com/sluice-kafka/sluice/internal/words"
)

// writeStatuses writes the statuses of the Kafka and its pools. reconcileErr is the error of the reconciliation so far, which
// the conditions report.
func (r *reconciliation) writeStatuses(ctx context.Context, reconcileErr error) error {
	// The statuses must show what was really done, so they use the copy of the plan that reflects failed writes.
	planAsCarriedOut, changed := r.planAsCarriedOut(), r.state.Kafka.DeepCopy()
	planAsCarriedOut.FillStatus(r.state, r.observed, &changed.Status)
	changed.Status.Conditions = conditions.SetTransitionTimes(changed.Status.Conditions, r.kafkaConditions(reconcileErr),
		conditions.ByReason, r.opts.Clock.Now())
	r.opts.Metrics.Conditions(r.key.Namespace, r.key.Name, changed.Status.Conditions)
	var errs []error
	if !reflect.DeepEqual(changed.Status, r.state.Kafka.Status) {
		if err := r.objects.PatchStatus(ctx, changed, r.state.Kafka); err != nil {
			errs = append(errs, fmt.Errorf("writing the status of Kafka %s: %w", r.key, err))
		}
	}
	for _, p := range r.state.Pools {
		pool := p.DeepCopy()
		planAsCarriedOut.FillPoolStatus(pool)
		pool.Status.Conditions = conditions.SetTransitionTimes(pool.Status.Conditions, planAsCarriedOut.PoolConditions(pool.Name),
			conditions.ByReason, r.opts.Clock.Now())
		if reflect.DeepEqual(pool.Status, p.Status) {
			continue
		}
		if err := r.objects.PatchStatus(ctx, pool, p); err != nil {
			errs = append(errs, fmt.Errorf("writing the status of KafkaNodePool %s/%s: %w", p.Namespace, p.Name, err))
		}
	}
	return errors.Join(errs...)
}

// recordEventsAndMetrics records Events about ongoing states, such as a scale-down that has to wait, and updates the cluster's
// metrics. Each Event is recorded once. If recordEventOnce gets an empty message, it records nothing and treats the state as
// ended, so that the Event is recorded again if the state returns.
func (r *reconciliation) recordEventsAndMetrics() {
	var heldBrokers []int32
	for _, h := range r.plan.ScaleDown.Held {
		heldBrokers = append(heldBrokers, h.ID)
	}
	// A broker is "held" while a scale-down cannot remove it yet. A new Event is recorded only when the set of held brokers
	// changes. The message is not compared, because it changes with every replica that is moved.
	if r.history.reportedStates.IsNew(reasonScaleDownHeld, words.Join(heldBrokers, ", ")) {
		r.recordEvent(nil, reasonScaleDownHeld, "%s", r.plan.HeldMessage)
	}
	if !r.plan.LacksPools {
		r.recordEventOnce(reasonInvalidResource, strings.Join(r.plan.Problems, "; "))
	}
	// NotStarted is the error that keeps a new cluster from starting, or nil. ErrKeptDisks means that PVCs of an earlier
	// cluster still exist, and that a user has to decide what happens to their data.
	if errors.Is(r.outcome.NotStarted, plan.ErrKeptDisks) {
		r.recordEventOnce(reasonClusterNotStarted, r.outcome.NotStarted.Error())
	}
	if w := r.plan.Rebalance.Warning; w.Reason == autorebalance.ReasonRebalanceControllerDisabled {
		r.recordEventOnce(reasonRebalanceControllerDisabled, w.Message)
	} else {
		r.allowEventAgain(reasonRebalanceControllerDisabled)
	}
	r.allowEventAgain(reasonStrimziPodSetExists)
	r.recordEventOnce(reasonEntityOperatorRuns, r.state.RemainingEntityOperator())
	r.recordEventOnce(reasonVersionRefused, r.plan.VersionRefusal())
	_, reachable := r.observed.Registration.Get()
	r.opts.Metrics.Reachable(r.key.Namespace, r.key.Name, reachable)
	r.opts.Metrics.CertificateExpiry(r.key.Namespace, r.key.Name, r.plan.Certificates.FirstExpiry)
	r.opts.Metrics.Brokers(r.key.Namespace, r.key.Name, len(r.plan.Nodes), len(r.plan.Cordoned), len(r.plan.ScaleDown.Held), len(r.plan.ScaleDown.Drain))
}

// replaceConditions replaces all conditions of the Kafka. It is for reconciliations that end early, and the new conditions say
// why.
func (r *reconciliation) replaceConditions(ctx context.Context, newConditions ...apiv1.Condition) error {
	previous := r.state.Kafka.Status.Conditions
	updated := conditions.SetTransitionTimes(previous, newConditions, conditions.ByReason, r.opts.Clock.Now())
	r.opts.Metrics.Unobserved(r.key.Namespace, r.key.Name)
	r.opts.Metrics.Conditions(r.key.Namespace, r.key.Name, updated)
	if slices.Equal(previous, updated) {
		return nil
	}
	changed := r.state.Kafka.DeepCopy()
	changed.Status.Conditions = updated
	if err := r.objects.PatchStatus(ctx, changed, r.state.Kafka); err != nil {
		return fmt.Errorf("writing the status of Kafka %s: %w", r.key, err)
	}
	return nil
}

// warn adds a Warning condition to the status that this reconciliation writes.
func (r *reconciliation) warn(reason, format string, args ...any) {
	r.warnings = append(r.warnings, plan.Warning{Reason: reason, Message: fmt.Sprintf(format, args...)})
}

// publishFacts writes the "facts": a ConfigMap with the observed state of the Kafka cluster, which the admission webhooks and
// the other controllers read instead of asking Kafka. It skips the write if the ConfigMap belongs to somebody else, or is up to
// date.
func (r *reconciliation) publishFacts(ctx context.Context) error {
	desired, err := r.plan.PublishedFacts(r.state, r.observed)
	if err != nil || desired == nil {
		return err
	}
	if r.state.Facts != nil {
		if !r.objects.IsOwn("ConfigMap", r.state.Facts) || len(r.state.Facts.OwnerReferences) > 0 && !r.state.HasNewFacts(desired) {
			return nil
		}
	}
	return r.objects.Apply(ctx, desired)
}

// kafkaConditions returns the new conditions of the Kafka.
func (r *reconciliation) kafkaConditions(reconcileErr error) []apiv1.Condition {
	if isStaleReadError(reconcileErr) {
		reconcileErr = nil
	}
	if message := r.objects.TakenNames(); message != "" {
		r.warn(plan.ReasonNameTaken, "%s", message)
	}
	if err := r.observed.Registration.Err(); err != nil && r.admin != nil {
		r.warn(plan.ReasonKafkaUnreachable, "%s", connection.Unreachable(err))
	}
	all := r.planAsCarriedOut().Conditions(r.state, r.observed, reconcileErr, r.warnings)
	if r.pdbBlocksEvictions {
		all = append(all, plan.Condition(apiv1.ConditionEvictionsWait, plan.ReasonEvictionUnsafe, r.evictions.Message))
	}
	return r.hideTransientFault(all)
}

// recordNodeIDs writes the node IDs and roles to the statuses of the pools.
func (r *reconciliation) recordNodeIDs(ctx context.Context) error {
	// UncommittedPools returns an updated copy of each pool whose status lacks the planned node IDs, roles or cluster ID.
	for _, changed := range r.plan.UncommittedPools(r.state) {
		pool, status := r.state.Pool(changed.Name), changed.Status
		if r.poolErrors[pool.Name] != nil {
			continue
		}
		ctrl.LoggerFrom(ctx).Info("Recording the nodes of a pool", "pool", pool.Name, "nodeIds", status.NodeIDs, "before", pool.Status.NodeIDs, "roles", status.Roles)
		if err := r.objects.PatchStatus(ctx, changed, pool); err != nil {
			if err := r.skipPoolOrFail(pool, fmt.Errorf("writing the node IDs to KafkaNodePool %s/%s: %w", pool.Namespace, pool.Name, err)); err != nil {
				return err
			}
			continue
		}
		r.replacePoolInState(changed)
	}
	r.reportRevertedRemovals()
	return nil
}

func (r *reconciliation) replacePoolInState(changed *apiv1.KafkaNodePool) {
	for i, p := range r.state.Pools {
		if p.Name == changed.Name {
			r.state.Pools[i] = changed
		}
	}
}

// skipPoolOrFail handles a failed write to a KafkaNodePool, such as a patch that an admission policy denies. Normally it
// leaves the pool out of this reconciliation and returns nil, so that the other pools are still reconciled. The skipped pool's
// Kafka nodes are neither created nor removed until the pool's status can be written.
//
// It returns err if the reconciliation cannot continue without the pool:
//   - The pool was changed since it was read.
//   - The pool adds or removes KRaft controllers, which every node's configuration lists.
func (r *reconciliation) skipPoolOrFail(p *apiv1.KafkaNodePool, err error) error {
	if isStaleReadError(err) || !r.plan.SkipPool(r.state, p, &r.changes) {
		return err
	}
	if r.poolErrors == nil {
		r.poolErrors = map[string]error{}
	}
	r.poolErrors[p.Name] = err
	return nil
}
