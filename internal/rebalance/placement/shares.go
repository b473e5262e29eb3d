package placement

// A difference in disk usage between brokers is ignored if it is at most negligibleBytes and also at most
// negligibleDiskFraction of the mean disk.
const (
	negligibleBytes        = 1 << 20
	negligibleDiskFraction = 0.001
)

// setShares computes each broker's share, which is what the broker would hold in a perfectly balanced cluster. It also sets
// the means from which the planner measures imbalance.
func (p *planner) setShares() {
	var capacity, disks, bytes, remaining, leading float64
	for i := range p.brokers {
		if b := &p.brokers[i]; b.remains() {
			remaining++
			if !b.Demoted {
				leading++
			}
			bytes += float64(b.Reassigned)
			if b.Capacity > 0 {
				capacity += float64(b.Capacity)
				disks++
			}
		}
	}
	factors := map[int]float64{}
	for i := range p.topics {
		t := &p.topics[i]
		factors[(t.replicas+len(t.partitions)/2)/len(t.partitions)] += float64(len(t.partitions))
	}
	for i := range p.partitions {
		bytes += float64(len(p.partitions[i].target)) * float64(p.partitions[i].bytes)
	}
	p.bytes = bytes
	n := max(1, remaining)
	meanDisk := max(1, capacity) / max(1, disks)
	// Imbalance is relative to meanBytes, so in a nearly empty cluster a few kilobytes would look like a large imbalance.
	// meanBytes therefore has a minimum.
	ignored := min(negligibleBytes, negligibleDiskFraction*meanDisk)
	p.meanBytes = max(bytes/n, ignored/DefaultDeviation)
	p.meanUsage = bytes / n / p.meanBytes
	p.desiredDeviation = max(p.op.Deviation, ignored/p.meanBytes)
	p.meanReplicas = float64(max(1, p.replicas)) / n
	p.meanLeaders = float64(len(p.partitions)) / max(1, leading)
	p.crowdingCost = baseCrowdingCost / p.meanReplicas
	p.replicaCostStep = 2 * p.replicaWeight / (p.meanReplicas * p.meanReplicas)
	for i := range p.brokers {
		b := &p.brokers[i]
		size := 1.0
		if b.Capacity > 0 {
			b.usagePerByte = max(1, capacity) / (float64(b.Capacity) * p.meanBytes * n)
			size = float64(b.Capacity) / meanDisk
		}
		fewest, most := p.replicaRangeInRack(b.rack, factors)
		b.minShare = min(1, size, most/p.meanReplicas)
		b.maxShare = max(1, size, fewest/p.meanReplicas)
		// Partitions with a reassignment in progress are missing from the broker's replica count, but use its disk. Expect
		// fewer replicas on the broker, in proportion to the space that those partitions take.
		b.minShare *= max(0, 1-float64(b.Reassigned)*b.usagePerByte)
	}
	p.setTopicLimits(n, max(1, leading))
}

// replicaRangeInRack returns the least and the most replicas that rack awareness puts on each broker of a rack.
// factors holds the number of partitions for each replication factor.
func (p *planner) replicaRangeInRack(r int32, factors map[int]float64) (fewest, most float64) {
	racks := max(1, p.remainingRacks)
	brokers := max(1, p.racks[r].remaining)
	for factor, partitions := range factors {
		if r == p.noRack {
			most += partitions * float64(max(0, factor-racks))
			continue
		}
		fewest += partitions * float64(min(brokers, factor/racks))
		most += partitions * float64((factor+racks-1)/racks)
	}
	return fewest / float64(brokers), most / float64(brokers)
}
