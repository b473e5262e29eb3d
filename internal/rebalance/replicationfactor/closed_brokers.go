package replicationfactor

import (
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// addCordons adds these cordons to a snapshot as if Kafka had reported them, so that topics behave the same
// on every version.
func addCordons(s *proposal.Snapshot, cordons moves.Closed) {
	for i := range s.Brokers {
		b := &s.Brokers[i]
		if c := cordons[b.ID]; c != moves.Open {
			b.Cordoned = true
			b.Why, b.Remedy = c.Describe()
		}
	}
}
