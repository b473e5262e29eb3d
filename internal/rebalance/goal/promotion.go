package goal

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// checkPromoted checks that each promoted broker runs, is in sync, and leads its fair share of the partitions (see
// proposal.LeaderShare). Promoting a broker gives it back the leadership that a demotion has taken away. Each problem is
// added to f.
func (c *cluster) checkPromoted(f *findings, g Goal) {
	// Brokers do not always report a cordon, so those that could not get replicas when the plan was made count as cordoned, too.
	cordoned := brokerids.Union(c.cordonedBrokers(), g.PossiblyCordoned)
	s := c.leaderSnapshot(cordoned, g.DemotedAtPlanning)
	shares := proposal.LeaderShares(s, g.Operation, c.isInScope)
	for _, id := range brokerids.Union(g.Operation.Brokers) {
		replicas := c.promotedReplicas(s, g, id)
		share := shares[id]
		ledPartitions := words.Count(replicas.leaderCount, "partition")
		switch {
		case !c.isRunning(id):
			f.addNotMet(needsManualFix, "broker %d is down; start it", id)
		case replicas.lagging.count > 0:
			f.addNotMet(needsManualFix, "broker %d is not in sync for %s; promote it again when it is", id, replicas.lagging.describe("partition"))
		case replicas.notElected.count > 0:
			f.addNotMet(mayResolveSoon, "broker %d is the preferred leader of %s, but has not been elected", id, replicas.notElected.describe("partition"))
		case slices.Contains(g.BrokersWithFairTraffic, id):
			// The broker has its share of the traffic, so the number of partitions that it leads does not matter.
		// The broker leads clearly fewer partitions than reordering replicas could give it now.
		case share.LeadsFewerThan(share.Achievable):
			f.addNotMet(mayResolveSoon, "broker %d leads %s, but its fair share is %d", id, ledPartitions, share.Achievable)
		case share.LeadsFewerThan(share.AfterReassignments):
			f.addNotMet(willNotResolveSoon, "broker %d leads %s, and its share of %d includes partitions that are being reassigned; promote it again when that is done", id, ledPartitions, share.AfterReassignments)
		// The promotion had no effect at all, and cordons are the cause. If cordons only reduce the effect, the next case
		// warns.
		case !replicas.leadsReplicatedPartition && share.WithoutCordons > share.Current+1 && len(cordoned) > 0:
			f.addNotMet(needsManualFix, "broker %d has got no leadership back; uncordon %s first", id, words.Brokers(cordoned, maxListedItems))
		case share.LeadsFewerThan(share.WithoutCordons):
			f.warn("broker %d leads %s instead of %d, because partitions with a replica on a cordoned or unregistered broker cannot change", id, ledPartitions, share.WithoutCordons)
		}
	}
}

// promotedReplicas describes the replicas of a promoted broker, for the topics that the operation covers.
type promotedReplicas struct {
	// lagging are the replicas that are out of sync. notElected are those that are the preferred leader, but do not lead.
	lagging, notElected countWithExample
	// leaderCount counts the partitions that the broker leads.
	leaderCount int
	// leadsReplicatedPartition reports that the broker leads a partition with several replicas. Only that is a sign of a
	// promotion, because even a demoted broker keeps leading the partitions that have a single replica.
	leadsReplicatedPartition bool
}

func (c *cluster) promotedReplicas(s *proposal.Snapshot, g Goal, id int32) (r promotedReplicas) {
	for i := range s.Partitions {
		switch p := &s.Partitions[i]; {
		case !slices.Contains(p.Replicas, id) || !c.isInScope(p.Topic) || slices.Contains(g.Operation.ExcludedTopics, p.Topic):
		case p.Lags(id):
			r.lagging.add(p.Topic, p.ID)
		case p.Leader == id:
			r.leaderCount++
			r.leadsReplicatedPartition = r.leadsReplicatedPartition || len(p.Replicas) > 1
		case p.Replicas[0] == id && !p.Reassigning() && !g.Operation.Scope.ExcludesBroker(id):
			r.notElected.add(p.Topic, p.ID)
		}
	}
	return r
}

// leaderSnapshot converts the cluster state into the input of proposal.LeaderShares. It fills in only the fields that decide
// which broker can lead which partition.
func (c *cluster) leaderSnapshot(cordoned, demoted []int32) *proposal.Snapshot {
	s := &proposal.Snapshot{Partitions: make([]proposal.PartitionSnapshot, len(c.partitions))}
	for _, b := range c.brokerList.Brokers {
		s.Brokers = append(s.Brokers, proposal.BrokerSnapshot{
			ID: b.ID, Fenced: b.Fenced, Cordoned: slices.Contains(cordoned, b.ID), Demoted: slices.Contains(demoted, b.ID),
		})
	}
	for i := range c.partitions {
		p := &c.partitions[i]
		s.Partitions[i] = proposal.PartitionSnapshot{
			Topic: p.Topic, ID: p.ID, Replicas: p.Replicas, Leader: p.Leader,
			Adding: p.Adding, Removing: p.Removing, OutOfSync: brokerids.Without(p.Replicas, p.InSync),
		}
	}
	return s
}
