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

// writeStatuses writes the statuses of the Kafka and its pools.
func (r *reconciliation) writeStatuses(ctx context.Context, failed error) error {
	achieved, changed := r.achieved(), r.state.Kafka.DeepCopy()
	achieved.FillStatus(r.state, r.observed, &changed.Status)
	changed.Status.Conditions = conditions.Replace(changed.Status.Conditions, r.conditions(failed), conditions.ByReason, r.opts.Clock.Now())
	r.opts.Metrics.Conditions(r.key.Namespace, r.key.Name, changed.Status.Conditions)
	var errs []error
	if !reflect.DeepEqual(changed.Status, r.state.Kafka.Status) {
		if err := r.objects.PatchStatus(ctx, changed, r.state.Kafka); err != nil {
			errs = append(errs, fmt.Errorf("writing the status of Kafka %s: %w", r.key, err))
		}
	}
	for _, p := range r.state.Pools {
		pool := p.DeepCopy()
		achieved.FillPoolStatus(pool)
		pool.Status.Conditions = conditions.Replace(pool.Status.Conditions, achieved.PoolConditions(pool.Name), conditions.ByReason, r.opts.Clock.Now())
		if reflect.DeepEqual(pool.Status, p.Status) {
			continue
		}
		if err := r.objects.PatchStatus(ctx, pool, p); err != nil {
			errs = append(errs, fmt.Errorf("writing the status of KafkaNodePool %s/%s: %w", p.Namespace, p.Name, err))
		}
	}
	return errors.Join(errs...)
}

// report records Events about ongoing states, such as a scale-down that has to wait, and updates the cluster's metrics. Each
// Event is recorded once. Passing an empty note to eventOnce marks a state as ended.
func (r *reconciliation) report() {
	var ids []int32
	for _, h := range r.plan.ScaleDown.Held {
		ids = append(ids, h.ID)
	}
	// Compare the broker IDs rather than the message, which changes with every replica that is moved.
	if r.history.reported.IsNew(reasonScaleDownHeld, words.Join(ids, ", ")) {
		r.event(nil, reasonScaleDownHeld, "%s", r.plan.HeldMessage)
	}
	if !r.plan.LacksPools {
		r.eventOnce(reasonInvalidResource, strings.Join(r.plan.Problems, "; "))
	}
	if errors.Is(r.outcome.NotStarted, plan.ErrKeptDisks) {
		r.eventOnce(reasonClusterNotStarted, r.outcome.NotStarted.Error())
	}
	if w := r.plan.Rebalance.Warning; w.Reason == autorebalance.ReasonNobodyMoves {
		r.eventOnce(reasonNobodyMovesReplicas, w.Message)
	} else {
		r.eventOnce(reasonNobodyMovesReplicas, "")
	}
	r.eventOnce(reasonStrimziPodSetExists, "")
	r.eventOnce(reasonEntityOperatorRuns, r.state.RemainingEntityOperator())
	r.eventOnce(reasonVersionRefused, r.plan.VersionRefusal())
	_, answered := r.observed.Registration.Get()
	r.opts.Metrics.Reachable(r.key.Namespace, r.key.Name, answered)
	r.opts.Metrics.CertificateExpiry(r.key.Namespace, r.key.Name, r.plan.Certificates.FirstExpiry)
	r.opts.Metrics.Brokers(r.key.Namespace, r.key.Name, len(r.plan.Nodes), len(r.plan.Cordoned), len(r.plan.ScaleDown.Held), len(r.plan.ScaleDown.Drain))
}

// writeCondition replaces all conditions of the Kafka with the given conditions, which say why the cluster is not being
// reconciled.
func (r *reconciliation) writeCondition(ctx context.Context, why ...apiv1.Condition) error {
	before := r.state.Kafka.Status.Conditions
	now := conditions.Replace(before, why, conditions.ByReason, r.opts.Clock.Now())
	r.opts.Metrics.Unobserved(r.key.Namespace, r.key.Name)
	r.opts.Metrics.Conditions(r.key.Namespace, r.key.Name, now)
	if slices.Equal(before, now) {
		return nil
	}
	changed := r.state.Kafka.DeepCopy()
	changed.Status.Conditions = now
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

// conditions returns the new conditions of the Kafka.
func (r *reconciliation) conditions(failed error) []apiv1.Condition {
	if isOutdated(failed) {
		failed = nil
	}
	if message := r.objects.TakenNames(); message != "" {
		r.warn(plan.ReasonNameTaken, "%s", message)
	}
	if err := r.observed.Registration.Err(); err != nil && r.admin != nil {
		r.warn(plan.ReasonKafkaUnreachable, "%s", connection.Unreachable(err))
	}
	all := r.achieved().Conditions(r.state, r.observed, failed, r.warnings)
	if r.budgetClosed {
		all = append(all, plan.Condition(apiv1.ConditionEvictionsWait, plan.ReasonEvictionUnsafe, r.evictions.Message))
	}
	return r.delayFault(all)
}

// recordNodes writes the node IDs and roles to the statuses of the pools.
func (r *reconciliation) recordNodes(ctx context.Context) error {
	for _, changed := range r.plan.UncommittedPools(r.state) {
		pool, status := r.state.Pool(changed.Name), changed.Status
		if r.poolErrors[pool.Name] != nil {
			continue
		}
		ctrl.LoggerFrom(ctx).Info("Recording the nodes of a pool", "pool", pool.Name, "nodeIds", status.NodeIDs, "before", pool.Status.NodeIDs, "roles", status.Roles)
		if err := r.objects.PatchStatus(ctx, changed, pool); err != nil {
			if err := r.skipPool(pool, fmt.Errorf("writing the node IDs to KafkaNodePool %s/%s: %w", pool.Namespace, pool.Name, err)); err != nil {
				return err
			}
			continue
		}
		r.replacePool(changed)
	}
	r.reportRestored()
	return nil
}

func (r *reconciliation) replacePool(changed *apiv1.KafkaNodePool) {
	for i, p := range r.state.Pools {
		if p.Name == changed.Name {
			r.state.Pools[i] = changed
		}
	}
}

// skipPool leaves a pool out of this reconciliation because it cannot be written, for example because of a policy. The
// pool's nodes are neither created nor removed until its status records them. skipPool returns the error if the
// reconciliation cannot continue without the pool: if the pool changed since it was read, or if its controllers change,
// because every node's configuration lists the controllers.
func (r *reconciliation) skipPool(p *apiv1.KafkaNodePool, err error) error {
	if isOutdated(err) || !r.plan.SkipPool(r.state, p, &r.changes) {
		return err
	}
	if r.poolErrors == nil {
		r.poolErrors = map[string]error{}
	}
	r.poolErrors[p.Name] = err
	return nil
}
