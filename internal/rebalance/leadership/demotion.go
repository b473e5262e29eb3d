package leadership

import (
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Demotion is what the annotation asks of the brokers now.
type Demotion struct {
	// Demote must lead nothing, and Promote get their share back.
	Demote, Promote []int32
	// Record are the brokers that are owed their share when the annotation no longer lists them.
	Record []int32
	// Waits say what keeps other brokers from being demoted or promoted.
	Waits []string
}

// DecideDemotion compares the brokers in the annotation with those in the record.
func DecideDemotion(s *proposal.Snapshot, asked, recorded []int32) (d Demotion) {
	for _, id := range brokerids.Union(asked, recorded) {
		i := slices.IndexFunc(s.Brokers, func(b proposal.BrokerSnapshot) bool { return b.ID == id })
		switch listed := slices.Contains(asked, id); {
		case i < 0 && listed:
			d.Waits = append(d.Waits, fmt.Sprintf("there is no broker %d: correct the annotation", id))
		case listed:
			d.Demote = append(d.Demote, id)
			d.Record = append(d.Record, id)
		case i < 0: // it was removed
		case s.Brokers[i].Demoted: // by the command, which also has to promote it
		default:
			d.Record = append(d.Record, id)
			if why := unfit(s, &s.Brokers[i]); why != "" {
				d.Waits = append(d.Waits, fmt.Sprintf("broker %d gets its leaders back when %s", id, why))
			} else {
				d.Promote = append(d.Promote, id)
			}
		}
	}
	return d
}

// unfit says what a broker lacks to take its whole share.
func unfit(s *proposal.Snapshot, b *proposal.BrokerSnapshot) string {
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
