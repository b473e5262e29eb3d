package leadership

import (
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// Demotion lists the brokers that have to be demoted or promoted to match the annotation sluice.dev/demote of a Kafka. A
// demoted broker keeps its replicas but leads no partitions. A promoted broker gets its share of the leaders back.
type Demotion struct {
	// Demote and Promote list the brokers to demote and to promote now.
	Demote, Promote []int32
	// BrokersToRemember lists the brokers that the caller has to remember as demoted, and pass to the next DecideDemotion. That is how a
	// broker gets promoted after it is removed from the annotation.
	BrokersToRemember []int32
	// Waits holds a message for each broker that cannot be demoted or promoted yet, with the reason.
	Waits []string
}

// DecideDemotion decides which brokers to demote and to promote. requested are the brokers that sluice.dev/demote lists.
// previouslyDemoted is Demotion.BrokersToRemember of the previous decision. A previously demoted broker is promoted once the
// annotation stops listing it.
func DecideDemotion(s *proposal.Snapshot, requested, previouslyDemoted []int32) (d Demotion) {
	for _, id := range brokerids.Union(requested, previouslyDemoted) {
		i := slices.IndexFunc(s.Brokers, func(b proposal.BrokerSnapshot) bool { return b.ID == id })
		switch isRequested := slices.Contains(requested, id); {
		case i < 0 && isRequested:
			d.Waits = append(d.Waits, fmt.Sprintf("there is no broker %d: correct the annotation", id))
		case isRequested:
			d.Demote = append(d.Demote, id)
			d.BrokersToRemember = append(d.BrokersToRemember, id)
		case i < 0: // The broker was removed.
		// The annotation does not list this broker, so the field Demoted is set only if the sluice CLI has recorded a
		// demotion of its own in Kafka. Only the CLI may promote such a broker.
		case s.Brokers[i].Demoted:
		default:
			d.BrokersToRemember = append(d.BrokersToRemember, id)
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
	case b.Fenced || b.DiskReadError != "":
		return "it runs and answers"
	// An excluded broker is cordoned in Sluice alone. Kafka does not know of that cordon.
	case b.Cordoned || b.Excluded:
		return "it is no longer cordoned"
	case slices.ContainsFunc(s.Partitions, func(p proposal.PartitionSnapshot) bool { return p.Lags(b.ID) }):
		return "its replicas are in sync"
	}
	return ""
}
