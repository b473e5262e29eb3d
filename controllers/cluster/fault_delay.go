package cluster

import (
	"slices"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
	"github.com/sluice-kafka/sluice/internal/conditions"
)

// A Kafka that is not ready is either making progress or has a "fault". Only a fault adds the NotReady condition to the status.
// Argo CD fails a sync as soon as it sees NotReady once, although a failed request or image pull may well succeed at the next
// attempt. Faults that may end by themselves are therefore reported as progress at first.

// faultDelay is how long a possibly transient fault must last before the NotReady condition reports it.
const faultDelay = time.Minute

// transientReasons are the reasons of faults that may end by themselves.
var transientReasons = []string{plan.ReasonReconciliationFailed, plan.ReasonPodsNotReady, apiv1.ReasonRollingUpdate}

// hideTransientFault returns the Kafka's new conditions without NotReady, if the fault may be transient and has lasted for less
// than faultDelay. A fault that the Kafka's status already shows with the same reason is never hidden. The first condition has
// the fault's reason.
func (r *reconciliation) hideTransientFault(newConditions []apiv1.Condition) []apiv1.Condition {
	h, now := r.history, r.opts.Clock.Now()
	if !conditions.HasFault(newConditions) || !slices.Contains(transientReasons, newConditions[0].Reason) {
		h.faultSince = time.Time{}
		return newConditions
	}
	if h.faultSince.IsZero() {
		h.faultSince = now
	}
	if now.Sub(h.faultSince) >= faultDelay ||
		conditions.HasFault(r.state.Kafka.Status.Conditions) && r.state.Kafka.Status.Conditions[0].Reason == newConditions[0].Reason {
		return newConditions
	}
	r.requeueSoon = true
	return conditions.WithoutFault(newConditions)
}
