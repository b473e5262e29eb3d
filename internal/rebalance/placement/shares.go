package placement

// A difference in disk usage between brokers is ignored if it is at most negligibleBytes and also at most
// negligibleDiskFraction of the mean disk capacity.
const (
	negligibleBytes        = 1 << 20
	negligibleDiskFraction = 0.001
)

// setShares computes each broker's share, which is what the broker would hold in a perfectly balanced cluster. It also sets
// the means from which the planner measures imbalance.
func (p *planner) setShares() {
	var capacity, brokersWithCapacity, bytes, remainingBrokers, leaderBrokers float64
	for i := range p.brokers {
		if b := &p.brokers[i]; b.staysInCluster() {
			remainingBrokers++
			if !b.Demoted {
				leaderBrokers++
			}
			bytes += float64(b.Reassigned)
			if b.Capacity > 0 {
				capacity += float64(b.Capacity)
				brokersWithCapacity++
			}
		}
	}
	partitionsByFactor := map[int]float64{}
	for i := range p.topics {
		t := &p.topics[i]
		partitionsByFactor[(t.replicas+len(t.partitions)/2)/len(t.partitions)] += float64(len(t.partitions))
	}
	for i := range p.partitions {
		bytes += float64(len(p.partitions[i].target)) * float64(p.partitions[i].bytes)
	}
	p.bytes = bytes
	brokerCount := max(1, remainingBrokers)
	meanCapacity := max(1, capacity) / max(1, brokersWithCapacity)
	// Imbalance is relative to meanBytes, so in a nearly empty cluster a few kilobytes would look like a large imbalance.
	// meanBytes therefore has a minimum.
	ignoredBytes := min(negligibleBytes, negligibleDiskFraction*meanCapacity)
	p.meanBytes = max(bytes/brokerCount, ignoredBytes/DefaultDeviation)
	p.meanUsage = bytes / brokerCount / p.meanBytes
	p.desiredDeviation = max(p.op.Deviation, ignoredBytes/p.meanBytes)
	p.meanReplicas = float64(max(1, p.replicas)) / brokerCount
	p.meanLeaders = float64(len(p.partitions)) / max(1, leaderBrokers)
	p.crowdingCost = baseCrowdingCost / p.meanReplicas
	p.replicaCostStep = 2 * p.replicaWeight / (p.meanReplicas * p.meanReplicas)
	for i := range p.brokers {
		b := &p.brokers[i]
		relativeCapacity := 1.0
		if b.Capacity > 0 {
			b.usagePerByte = max(1, capacity) / (float64(b.Capacity) * p.meanBytes * brokerCount)
			relativeCapacity = float64(b.Capacity) / meanCapacity
		}
		minReplicas, maxReplicas := p.replicaRangeInRack(b.rack, partitionsByFactor)
		// minShare and maxShare are the range of the broker's replica count, as multiples of the mean. A small disk, or a
		// rack with many brokers, lowers minShare below 1. A large disk, or a rack with few brokers, raises maxShare.
		b.minShare = min(1, relativeCapacity, maxReplicas/p.meanReplicas)
		b.maxShare = max(1, relativeCapacity, minReplicas/p.meanReplicas)
		// Partitions with a reassignment in progress are missing from the broker's replica count, but use its disk. Expect
		// fewer replicas on the broker, in proportion to the space that those partitions take.
		b.minShare *= max(0, 1-float64(b.Reassigned)*b.usagePerByte)
	}
	p.setTopicLimits(brokerCount, max(1, leaderBrokers))
}

// replicaRangeInRack returns the fewest and the most replicas that rack awareness puts on each broker of rack r. For example,
// with three racks and 100 partitions of replication factor 3, a rack gets exactly 100 replicas. If the rack has two brokers,
// both results are 50.
func (p *planner) replicaRangeInRack(r int32, partitionsByFactor map[int]float64) (minReplicas, maxReplicas float64) {
	racks := max(1, p.remainingRacks)
	brokers := max(1, p.racks[r].remainingBrokers)
	for factor, partitions := range partitionsByFactor {
		if r == p.noRack {
			maxReplicas += partitions * float64(max(0, factor-racks))
			continue
		}
		minReplicas += partitions * float64(min(brokers, factor/racks))
		maxReplicas += partitions * float64((factor+racks-1)/racks)
	}
	return minReplicas / float64(brokers), maxReplicas / float64(brokers)
}
