package cluster

import (
	"slices"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/conditions"
)

// faultDelay is how long a possibly transient fault is reported as mere progress, without the NotReady condition that marks a
// fault. Argo CD fails a sync as soon as it sees NotReady once, although a failed request or image pull may well succeed at the
// next attempt.
const faultDelay = time.Minute

// transientReasons are the reasons of faults that may end by themselves.
var transientReasons = []string{plan.ReasonReconciliationFailed, plan.ReasonPodsNotReady, apiv1.ReasonRollingUpdate}

// delayFault removes a possibly transient fault from the Kafka's conditions until the fault has lasted for faultDelay. A fault
// that the Kafka's status already shows with the same reason is kept.
func (r *reconciliation) delayFault(all []apiv1.Condition) []apiv1.Condition {
	h, now := r.history, r.opts.Clock.Now()
	if !conditions.HasFault(all) || !slices.Contains(transientReasons, all[0].Reason) {
		h.faultSince = time.Time{}
		return all
	}
	if h.faultSince.IsZero() {
		h.faultSince = now
	}
	if now.Sub(h.faultSince) >= faultDelay || conditions.HasFault(r.state.Kafka.Status.Conditions) && r.state.Kafka.Status.Conditions[0].Reason == all[0].Reason {
		return all
	}
	r.requeueSoon = true
	return conditions.WithoutFault(all)
}
