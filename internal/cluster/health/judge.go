package health

import (
	"cmp"
	"math"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// NearlyFullPercent is the usage from which a disk is a risk. It is above the 80% to which rebalances fill disks.
const NearlyFullPercent = 85

// Report is the health of a cluster. Each list has the most urgent problem first.
type Report struct {
	// Broken is what is wrong now.
	Broken []Finding
	// Risks do no harm until something else happens.
	Risks []Finding
	// Unknown is what could not be observed, and may hide further problems.
	Unknown []Finding
}

// Judge returns the health of the cluster.
func (c *Cluster) Judge() Report {
	return Report{Broken: c.broken(), Risks: c.risks(), Unknown: c.unknown()}
}

// availability is AvailabilityWithout for a partition of the cluster. Without a known minimum, it only finds offline
// partitions, and unknown reports the topic.
func (c *Cluster) availability(p *observed.Partition, stopped ...int32) Availability {
	if p.Leader < 0 {
		return Offline // without eligible leader replicas, the last member stays in the ISR while it is down
	}
	return AvailabilityWithout(p, c.MinISR[p.Topic], stopped...)
}

// brokenPartitions have the same problem. missing has the broker of each replica that they lack.
type brokenPartitions struct {
	partitions Partitions
	missing    []int32
}

func (b *brokenPartitions) add(p *observed.Partition) {
	b.partitions.add(p)
	for _, id := range p.Replicas {
		if p.Leader < 0 || !slices.Contains(p.InSync, id) {
			b.missing = append(b.missing, id)
		}
	}
}

// broken lists each partition once, with its worst problem.
func (c *Cluster) broken() (found findings) {
	var offline, belowMinISR, underReplicated brokenPartitions
	for i := range c.Partitions {
		p := &c.Partitions[i]
		switch availability := c.availability(p); {
		case availability == Offline:
			offline.add(p)
		case availability == BelowMinISR:
			belowMinISR.add(p)
		case slices.ContainsFunc(p.Replicas, func(id int32) bool { return Lags(p, id) }):
			underReplicated.add(p)
		}
	}
	found.addBroken(OfflinePartitions, "Offline, without a leader: %s", offline)
	found.addBroken(UnderMinISR, "Below min.insync.replicas, so that writes with acks=all fail: %s", belowMinISR)
	found.addBroken(UnderReplicated, "Under-replicated: %s", underReplicated)
	found.addBrokers(BrokersDown, "Down, with replicas assigned: %s", c.brokersDown(), nil)
	found.addDisks(DisksOffline, "Offline log directory: %s", c.disks().offline)
	return found
}

// brokersDown leaves out stopped brokers without replicas, because Kafka keeps the registration of a removed broker.
// It includes brokers that were unregistered with their replicas.
func (c *Cluster) brokersDown() (down []int32) {
	skip := map[int32]bool{}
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

// risks judges a partition that is being reassigned by its target assignment.
func (c *Cluster) risks() (found findings) {
	var single, noSpare, tooFewRacks, dependsOnOneRack Partitions
	racks := c.racks()
	reassigning := false
	for i := range c.Partitions {
		p := &c.Partitions[i]
		target := p.Replicas
		if p.Reassigning() {
			reassigning = true
			target = slices.DeleteFunc(slices.Clone(target), func(id int32) bool { return slices.Contains(p.Removing, id) })
		}
		spare := len(target) - c.MinISR[p.Topic]
		switch {
		case len(target) == 1:
			single.add(p)
		case spare <= 0:
			noSpare.add(p)
		}
		switch used, mostInOne, known := racks.spread(target); {
		case !known:
		case used < min(len(target), racks.count):
			tooFewRacks.add(p)
		case spare > 0 && mostInOne > spare:
			dependsOnOneRack.add(p)
		}
	}
	found.addDisks(DisksNearlyFull, "Nearly full: %s", c.disks().nearlyFull)
	found.addTopics(SingleReplica, "Only one replica: %s", single.topics(), nil)
	found.addTopics(NoSpareReplica, "Every replica is needed for min.insync.replicas: %s", noSpare.topics(), nil)
	found.addPartitions(TooFewRacks, "In fewer racks than possible: %s", tooFewRacks)
	found.addPartitions(DependsOnOneRack, "In all racks, but below min.insync.replicas if one of them fails: %s", dependsOnOneRack)
	// A running rebalance also throttles the partitions that it will move next.
	if throttled, _ := c.ThrottledTopics.Get(); !reassigning {
		found.addTopics(LeftoverThrottles, "Replication is throttled although no reassignment is in flight: %s", throttled, nil)
	}
	return found
}

type diskProblems struct{ offline, nearlyFull, unknownUsage []Disk }

func (c *Cluster) disks() (found diskProblems) {
	for _, b := range c.Registration.Brokers {
		dirs, _ := c.LogDirs[b.ID].Get()
		for _, d := range dirs {
			disk := Disk{Broker: b.ID, Path: d.Path}
			switch {
			case d.Offline:
				found.offline = append(found.offline, disk)
			case !hasSize(d):
				found.unknownUsage = append(found.unknownUsage, disk)
			default:
				// Elastic file systems report sizes that would overflow an integer here.
				disk.UsedPercent = int(100 * float64(d.Total-d.Usable) / float64(d.Total))
				if disk.UsedPercent >= max(NearlyFullPercent, int(math.Round(100*c.DiskLimit))) {
					found.nearlyFull = append(found.nearlyFull, disk)
				}
			}
		}
	}
	slices.SortStableFunc(found.nearlyFull, func(a, b Disk) int { return cmp.Compare(b.UsedPercent, a.UsedPercent) })
	return found
}

func hasSize(d observed.LogDir) bool { return !d.Offline && d.Total > 0 && d.Usable >= 0 }

// FullestDisk returns the used share of the fullest disk whose size a broker has reported.
func (c *Cluster) FullestDisk(broker int32) (used float64, known bool) {
	dirs, _ := c.LogDirs[broker].Get()
	for _, d := range dirs {
		if hasSize(d) {
			used = max(used, float64(d.Total-d.Usable)/float64(d.Total))
			known = true
		}
	}
	return used, known
}
