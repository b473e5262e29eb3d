package health

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Report is the health of a cluster. Each list has the most urgent problem first.
type Report struct {
	// Broken lists the problems that exist now.
	Broken []Finding
	// Risks lists weaknesses that do no harm until something else fails.
	Risks []Finding
	// Unknown lists the parts of the cluster that could not be observed, and that may hide further problems.
	Unknown []Finding
	// Notices lists states that are not problems, but that explain other findings or are easy to forget.
	Notices []Finding
}

// Judge returns the health of the cluster.
func (c *Cluster) Judge() Report {
	expired, expiring := c.NewClients.certificateFindings()
	noGroups, unknownGroups := c.offsetsTopicFindings()
	return Report{
		Broken:  slices.Concat(expired, c.brokenFindings(), noGroups),
		Risks:   c.riskFindings(),
		Unknown: slices.Concat(c.newConnectionFindings(), c.unknownFindings(), unknownGroups),
		Notices: slices.Concat(expiring, c.notices()),
	}
}

// availability returns what clients could do with a partition without the brokers in stopped. stopped must include the
// brokers that are already down, because the ISR may have been read before they went down. If the topic's
// min.insync.replicas is not known, the result is never BelowMinISR; Report.Unknown then lists the topic.
func (c *Cluster) availability(p *observed.Partition, stopped []int32) Availability {
	if p.Leader < 0 {
		// The ISR is ignored here. Without eligible leader replicas (KIP-966), Kafka keeps the last member of the ISR even
		// if that broker is down.
		return Offline
	}
	return AvailabilityWithout(p, c.MinISR[p.Topic], stopped...)
}

// brokenPartitions collects partitions with the same problem. missingBrokers has the broker ID of each of their replicas
// that is down or out of sync.
type brokenPartitions struct {
	partitions     Partitions
	missingBrokers []int32
}

func (b *brokenPartitions) add(p *observed.Partition, down []int32) {
	b.partitions.add(p)
	for _, id := range p.Replicas {
		if p.Leader < 0 || !slices.Contains(p.InSync, id) || slices.Contains(down, id) {
			b.missingBrokers = append(b.missingBrokers, id)
		}
	}
}

// brokenFindings returns the findings about current problems. Each partition is listed once, under its worst problem.
func (c *Cluster) brokenFindings() findings {
	var offline, belowMinISR, underReplicated brokenPartitions
	var lastInSync []int32
	down := c.BrokersDown()
	for i := range c.Partitions {
		p := &c.Partitions[i]
		switch availability := c.availability(p, down); {
		case p.MissingFromMetadata: // known only from its reassignment, so its leader and ISR are unknown
		case availability == Offline:
			offline.add(p, down)
			lastInSync = append(lastInSync, c.LastInSync(p)...)
		case availability == BelowMinISR:
			belowMinISR.add(p, down)
		case slices.ContainsFunc(p.Replicas, func(id int32) bool { return Lags(p, id) }):
			underReplicated.add(p, down)
		}
	}
	found := c.noControllerFindings()
	if found.addBrokenPartitions(OfflinePartitions, "Offline, without a leader: %s", offline); len(lastInSync) > 0 {
		f := &found[len(found)-1]
		f.LastInSync = brokerids.Union(lastInSync)
		f.Message += ", last in sync on " + words.Brokers(f.LastInSync, maxListedItems)
	}
	found.addBrokenPartitions(UnderMinISR, "Below min.insync.replicas, so that writes with acks=all fail: %s", belowMinISR)
	found.addBrokenPartitions(UnderReplicated, "Under-replicated: %s", underReplicated)
	found = append(found, c.throttledFollowerFindings()...)
	found.addBrokers(BrokersDown, "Down, with replicas assigned: %s", down, nil)
	stuck, _ := c.reassignmentFindings()
	found = slices.Concat(found, stuck, c.laggingControllerFindings())
	found.addDisks(DisksOffline, "Offline log directory: %s", c.findDiskProblems().offline)
	return found
}

// LastInSync returns the brokers that have all records of an offline partition. One of them must return for the partition to
// get a leader without data loss. The result is empty if Kafka does not report these brokers.
func (c *Cluster) LastInSync(p *observed.Partition) []int32 {
	switch {
	case len(p.InSync) > 0:
		return p.InSync
	case len(p.Replicas) == 1:
		return p.Replicas
	}
	return c.eligibleLeaders[p.Key()]
}

// BrokersDown returns the sorted IDs of the brokers that have replicas but are fenced or not registered. Stopped brokers
// without replicas are left out, because Kafka keeps the registration of a removed broker.
func (c *Cluster) BrokersDown() (down []int32) {
	skip := map[int32]bool{} // the brokers that are running, or already in down
	for _, b := range c.Registration.Brokers {
		skip[b.ID] = !b.Fenced
	}
	for i := range c.Partitions {
		for _, id := range c.Partitions[i].Replicas {
			if !skip[id] {
				skip[id] = true
				down = append(down, id)
			}
		}
	}
	slices.Sort(down)
	return down
}

// targetAssignment returns the replicas that a partition has once its reassignment, if any, has ended.
func targetAssignment(p *observed.Partition) []int32 {
	if !p.Reassigning() {
		return p.Replicas
	}
	return slices.DeleteFunc(slices.Clone(p.Replicas), func(id int32) bool { return slices.Contains(p.Removing, id) })
}

// riskFindings returns the findings about risks. A partition that is being reassigned is judged by its target assignment.
func (c *Cluster) riskFindings() findings {
	var singleReplica, noSpareReplica, tooFewRacks, dependsOnOneRack Partitions
	racks := c.indexRacks()
	reassigning := false
	for i := range c.Partitions {
		p := &c.Partitions[i]
		target := targetAssignment(p)
		reassigning = reassigning || p.Reassigning()
		// spareReplicas is how many replicas can fail before the partition falls below min.insync.replicas.
		spareReplicas := len(target) - c.MinISR[p.Topic]
		switch {
		case len(target) == 1:
			singleReplica.add(p)
		case spareReplicas <= 0:
			noSpareReplica.add(p)
		}
		switch racksUsed, maxPerRack, known := racks.spread(target); {
		case !known:
		case racksUsed < min(len(target), racks.rackCount):
			tooFewRacks.add(p)
		case spareReplicas > 0 && maxPerRack > spareReplicas:
			dependsOnOneRack.add(p)
		}
	}
	found := c.fullDiskFindings()
	found.addTopics(SingleReplica, "Only one replica: %s", singleReplica.topics(), nil)
	found.addTopics(NoSpareReplica, "Every replica is needed for min.insync.replicas: %s", noSpareReplica.topics(), nil)
	found.addPartitions(TooFewRacks, "In fewer racks than possible: %s", tooFewRacks)
	found.addPartitions(DependsOnOneRack, "Partitions that span all racks, but fall below min.insync.replicas if one rack fails: %s", dependsOnOneRack)
	// Throttles count as leftovers only if no partition at all is being reassigned, because a running rebalance also
	// throttles the partitions that it will move next.
	if throttled, _ := c.ThrottledTopics.Get(); !reassigning {
		found.addTopics(LeftoverThrottles, "Replication is throttled although no reassignment is in flight: %s", throttled, nil)
	}
	return found
}
