package autorebalance

import (
	"slices"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// endingTime is how long the removal of brokers waits for a rebalance to end.
const endingTime = 2 * time.Minute

// removalWaits holds the removal of brokers back while a rebalance may still move replicas to
// them: one that fills them, or one that was planned before their removal. That does not take
// long, because such a rebalance is being stopped or planned again.
func (m *machine) removalWaits(rebalances ...*apiv1.KafkaRebalance) string {
	for _, r := range rebalances {
		if r == nil || !mayFill(r, m.in.ScaleDown.Cordon) {
			continue
		}
		if m.Memory.endingSince.IsZero() {
			m.Memory.endingSince = m.in.Observed.At
		}
		if m.in.Observed.At.Sub(m.Memory.endingSince) < endingTime {
			return "KafkaRebalance " + r.Name + " may still move replicas to them"
		}
		return ""
	}
	m.Memory.endingSince = time.Time{}
	return ""
}

func mayFill(r *apiv1.KafkaRebalance, going []int32) bool {
	brokers, terminating := brokerIDs(r.Spec.Brokers), r.DeletionTimestamp != nil
	switch {
	case terminating && !slices.Contains(r.Finalizers, apiv1.FinalizerRebalance):
		return false
	case !terminating && !slices.Contains(moving, r.State()):
		return false
	case r.Spec.Mode == apiv1.ModeRemoveBrokers:
		return len(without(going, brokers)) > 0 || len(going) > 0 && pending(r)
	case r.Spec.Mode == apiv1.ModeAddBrokers:
		return len(both(brokers, going)) > 0
	}
	return len(going) > 0
}
