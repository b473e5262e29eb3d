package replicationfactor

import (
	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/cluster/nodepool"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Cordon is why a broker gets no new replicas.
type Cordon int

// Values of Cordon, the more specific last.
const (
	// NotCordoned brokers can get new replicas.
	NotCordoned Cordon = iota
	// Cordoned brokers are cordoned (KIP-1066) for an unknown reason.
	Cordoned
	// CordonedByHand brokers are cordoned because an administrator asked for it.
	CordonedByHand
	// Draining brokers are being removed: their replicas are being moved away.
	Draining
)

// words describe a Cordon and how to end it.
func (c Cordon) words() (what, remedy string) {
	switch c {
	case Draining:
		return "being removed: a scale-down is in progress", "this continues when its replicas have been moved, or when the scale-down is reverted"
	case CordonedByHand:
		return "cordoned by annotation", "remove it from the annotation sluice.dev/cordon of the Kafka"
	}
	return "", ""
}

// CordonsOf returns which brokers get no new replicas, and why, from the facts that the cluster
// controller published and the list in the Kafka's annotation sluice.dev/cordon. On Kafka 4.2, which has
// no cordons, that is the only way to know that a broker is being removed.
func CordonsOf(published facts.Cluster, byHand nodepool.IDs) map[int32]Cordon {
	cordons := map[int32]Cordon{}
	for _, b := range published.Brokers {
		switch {
		case b.Draining:
			cordons[b.ID] = Draining
		case byHand.Contains(b.ID):
			cordons[b.ID] = CordonedByHand
		case b.Cordoned != nil && *b.Cordoned:
			cordons[b.ID] = Cordoned
		}
	}
	return cordons
}

// addCordons adds these cordons to a snapshot as if Kafka had reported them, so that topics behave the same
// on every version.
func addCordons(s *proposal.Snapshot, cordons map[int32]Cordon) {
	for i := range s.Brokers {
		b := &s.Brokers[i]
		if c := cordons[b.ID]; c != NotCordoned {
			b.Cordoned = true
			b.Why, b.Remedy = c.words()
		}
	}
}
