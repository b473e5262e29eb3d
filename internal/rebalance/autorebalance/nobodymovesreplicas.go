package autorebalance

import (
	"fmt"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// withoutMover creates nothing, because a KafkaRebalance would wait for ever, and deletes
// those that have not begun. One in progress is left to the controller that began it.
func (m *machine) withoutMover(rebalances ...*apiv1.KafkaRebalance) {
	m.state = apiv1.AutoRebalanceIdle
	for _, r := range rebalances {
		if r != nil && slices.Contains(r.Finalizers, apiv1.FinalizerAutoRebalance) && !slices.Contains(r.Finalizers, apiv1.FinalizerRebalance) {
			m.delete(r, "", "")
			break
		}
	}
	mode, brokers := m.next.Mode, m.next.Brokers
	if len(brokers) == 0 {
		return
	}
	m.Warning = Warning{ReasonNobodyMoves, fmt.Sprintf("%s cannot be %s: Sluice runs without the controller rebalance, which moves replicas. "+
		"Add it to controllers in the chart's values, or move the replicas yourself, for example with: sluice rebalance --bootstrap-server HOST:PORT --%s %s. "+
		"If you always do that, annotate the Kafka with %s: none", list(brokers), pastTense(mode), mode, JoinIDs(brokers), apiv1.AnnotationAutoRebalance)}
}
