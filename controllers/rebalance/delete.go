package rebalance

import (
	"context"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/sluice-kafka/sluice/internal/rebalance/kafkarebalance"
)

// unreachableLimit is how long a KafkaRebalance that is being deleted waits for a Kafka that does not
// answer.
const unreachableLimit = 5 * time.Minute

// failedDeletion tries again to stop the moves of a KafkaRebalance that is being deleted, or whose cluster
// Sluice no longer runs, or gives up. lost reports that they cannot be stopped any more.
func (t *turn) failedDeletion(ctx context.Context, err error, lost bool) (time.Duration, error) {
	if t.memory.failing.IsZero() {
		t.memory.failing = t.opts.Clock.Now()
	}
	if !lost && t.opts.Clock.Since(t.memory.failing) <= unreachableLimit {
		return busyRetry, nil
	}
	ctrl.LoggerFrom(ctx).Info("Released a rebalance that could not be stopped", "reason", err.Error())
	left := "reassignments in flight will complete, and the next rebalance removes their throttles"
	if t.session().CruiseControl.URL != "" {
		left = "Cruise Control may still be moving replicas"
	}
	t.event(reasonAbandoned, "It is deleted without having been stopped: %s: %.850v", left, err)
	return immediately, t.release(ctx, kafkarebalance.Report{})
}
