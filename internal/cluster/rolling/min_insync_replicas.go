package rolling

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// checkBroker returns a Wait if restarting a broker would take partitions below min.insync.replicas, or if that cannot be
// determined.
func (c *cluster) checkBroker(n Node) *Wait {
	impact := c.restartImpacts[n.ID]
	switch {
	case !c.in.Partitions.Known():
		return c.blockedByFailedRead(n, "the partitions", c.in.Partitions.Err())
	case impact.atRisk.count > 0:
		return blockedByMinISR(n, impact.atRisk)
	case impact.unknownMinISR.count > 0:
		return c.blockedByUnknownMinISR(n, impact.unknownMinISR)
	}
	return nil
}

// blockedByMinISR returns a Wait with a message such as "without node 3, 2 partitions (a-0, b-0) would have too few ...", in
// which 3 is the node's ID.
func blockedByMinISR(n Node, atRisk partitionSample) *Wait {
	return &Wait{n.ID, CausePartitions, fmt.Sprintf("without node %d, %s would have too few replicas in sync for min.insync.replicas; "+
		"bring their other replicas back in sync, or, %s", n.ID, atRisk.format(), manualRestartAdvice(n.Pod))}
}

func (c *cluster) blockedByUnknownMinISR(n Node, partitions partitionSample) *Wait {
	reason := "their topics are new"
	if err := c.in.MinInSync.Err(); err != nil {
		reason = err.Error()
	}
	return &Wait{n.ID, CauseUnobserved, fmt.Sprintf("stopping node %d may be unsafe: it is in the ISR of %s whose min.insync.replicas "+
		"could not be read (%s)",
		n.ID, partitions.format(), reason)}
}

// Topics returns the sorted topics whose min.insync.replicas the caller has to read before it calls Next. These are the
// topics with an in-sync replica on a broker that is due for a restart and waits for nothing else.
func Topics(in Input) []string {
	c := newCluster(in)
	needsISRCheck := map[int32]bool{}
	// The candidates are sorted by ascending rank. Unready nodes and out-of-sync nodes come first. The healthy nodes follow, with
	// ranks greater than rankOutOfSync: standby controllers, then the active controller, then brokers. As in Next, a healthy node
	// is considered only if it has the same rank as the first healthy candidate. For example, while a standby controller needs a
	// restart, the loop stops before the brokers.
	var firstHealthy *Node
	for _, n := range c.restartCandidates() {
		if firstHealthy != nil && c.rank(*firstHealthy) != c.rank(n) {
			break
		}
		if firstHealthy == nil && c.rank(n) > rankOutOfSync {
			firstHealthy = &n
		}
		if c.brokerState(n) == stateServing && c.checkPreconditions(n) == nil {
			needsISRCheck[n.ID] = true
		}
	}
	partitions, _ := in.Partitions.Get()
	topics := map[string]bool{}
	for _, p := range partitions {
		if slices.ContainsFunc(p.InSync, func(id int32) bool { return needsISRCheck[id] }) {
			topics[p.Topic] = true
		}
	}
	return slices.Sorted(maps.Keys(topics))
}

// maxSampleNames is how many partitions a message names.
const maxSampleNames = 3

// partitionSample counts partitions, and keeps the names of the first few for a message.
type partitionSample struct {
	count int
	names []string
}

func (s *partitionSample) add(p observed.Partition) {
	s.count++
	if len(s.names) < maxSampleNames {
		s.names = append(s.names, fmt.Sprintf("%s-%d", p.Topic, p.ID))
	}
}

// format formats the sample for a message, as in "2 partitions (orders-0, orders-1)".
func (s partitionSample) format() string {
	text := words.Count(s.count, "partition") + " (" + strings.Join(s.names, ", ")
	if s.count > len(s.names) {
		text += ", …"
	}
	return text + ")"
}

// restartImpact is what the restart of one node means for the partitions.
type restartImpact struct {
	inISROfOnlinePartition bool            // the node is in the ISR of a partition that has a leader
	outOfSync              partitionSample // partitions whose replica on the node is out of sync
	atRisk                 partitionSample // partitions that would fall below min.insync.replicas until other replicas catch up
	unknownMinISR          partitionSample // partitions with the node in their ISR, whose min.insync.replicas is not known
	noSpareReplica         partitionSample // partitions that fall below min.insync.replicas however long the restart waits
}

// restartImpacts computes the impact of each node's restart, in a single pass over the partitions.
func (in Input) restartImpacts() map[int32]*restartImpact {
	byNode := make(map[int32]*restartImpact, len(in.Nodes))
	for _, n := range in.Nodes {
		byNode[n.ID] = &restartImpact{}
	}
	partitions, _ := in.Partitions.Get()
	minISRByTopic, _ := in.MinInSync.Get()
	for _, p := range partitions {
		minISR, known := minISRByTopic[p.Topic]
		// A partition that is fully in sync never blocks an eviction, so its min.insync.replicas need not be known.
		known = known || in.isForEviction && isFullyInSync(p)
		for _, id := range p.Replicas {
			impact := byNode[id]
			if impact == nil {
				continue
			}
			if !slices.Contains(p.InSync, id) {
				if health.Lags(&p, id) {
					impact.outOfSync.add(p)
				}
				continue
			}
			impact.inISROfOnlinePartition = impact.inISROfOnlinePartition || p.Leader >= 0
			impact.classifyPartition(id, p, minISR, known)
		}
	}
	return byNode
}

// classifyPartition records what happens to a partition when broker leaves its ISR. Normally the partition stays writable,
// and nothing is recorded. Otherwise, with three replicas for example:
//
//   - Two replicas are in sync, and minISR is 2. The partition is atRisk, and the restart waits for the third replica.
//   - All three are in sync, and minISR is 3. The partition has noSpareReplica: any restart blocks writes, so waiting longer
//     would not help. The other replicas keep serving reads.
func (i *restartImpact) classifyPartition(broker int32, p observed.Partition, minISR int, known bool) {
	switch {
	case !known:
		i.unknownMinISR.add(p)
	case health.AvailabilityWithout(&p, minISR, broker) == health.Writable:
	case !isFullyInSync(p):
		i.atRisk.add(p)
	default:
		i.noSpareReplica.add(p)
	}
}
