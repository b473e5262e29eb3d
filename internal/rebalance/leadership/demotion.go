package leadership

import (
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Demotion lists the brokers that have to be demoted or promoted to match the Kafka's annotation sluice.dev/demote.
type Demotion struct {
	// Demote lists the brokers that must lead nothing, and Promote the brokers that get their share of leaders back.
	Demote, Promote []int32
	// Record lists the brokers to remember, so that they are promoted when the annotation no longer names them.
	Record []int32
	// Waits explains why other brokers cannot be demoted or promoted yet.
	Waits []string
}

// DecideDemotion decides which brokers to demote and to promote. requested are the brokers that sluice.dev/demote lists now.
// recorded is Demotion.Record of the previous decision. A recorded broker that is no longer requested is promoted.
func DecideDemotion(s *proposal.Snapshot, requested, recorded []int32) (d Demotion) {
	for _, id := range brokerids.Union(requested, recorded) {
		i := slices.IndexFunc(s.Brokers, func(b proposal.BrokerSnapshot) bool { return b.ID == id })
		switch listed := slices.Contains(requested, id); {
		case i < 0 && listed:
			d.Waits = append(d.Waits, fmt.Sprintf("there is no broker %d: correct the annotation", id))
		case listed:
			d.Demote = append(d.Demote, id)
			d.Record = append(d.Record, id)
		case i < 0: // The broker was removed.
		case s.Brokers[i].Demoted: // The sluice CLI has demoted the broker too, so only the CLI may promote it.
		default:
			d.Record = append(d.Record, id)
			if why := promotionPrecondition(s, &s.Brokers[i]); why != "" {
				d.Waits = append(d.Waits, fmt.Sprintf("broker %d gets its leaders back when %s", id, why))
			} else {
				d.Promote = append(d.Promote, id)
			}
		}
	}
	return d
}

// promotionPrecondition returns the condition that a broker still has to meet before it can lead its share, or ""
// if it is ready.
func promotionPrecondition(s *proposal.Snapshot, b *proposal.BrokerSnapshot) string {
	switch {
	case b.Fenced || b.Unread != "":
		return "it runs and answers"
	case b.Cordoned || b.Excluded:
		return "it is no longer cordoned"
	case slices.ContainsFunc(s.Partitions, func(p proposal.PartitionSnapshot) bool { return p.Lags(b.ID) }):
		return "its replicas are in sync"
	}
	return ""
}
