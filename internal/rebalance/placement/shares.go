package placement

// A difference in disk usage between brokers is ignored if it is at most negligibleBytes and also at most
// negligibleDiskFraction of the mean disk capacity.
const (
	negligibleBytes        = 1 << 20
	negligibleDiskFraction = 0.001
)

// computeBrokerShares computes each broker's share, which is what the broker would hold in a perfectly balanced cluster. It also
// computes the average bytes, replicas and leaders per broker, from which the planner measures imbalance.
func (p *planner) computeBrokerShares() {
	var capacity, brokersWithCapacity, bytes, remainingBrokers, leaderBrokers float64
	for i := range p.brokers {
		if b := &p.brokers[i]; b.staysInCluster() {
			remainingBrokers++
			if !b.Demoted {
				leaderBrokers++
			}
			// Reassigned is the size of the replicas whose partitions are already being reassigned.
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
	// meanBytes therefore has a minimum. DefaultDeviation, 4.2%, is the standard deviation of disk usage that counts as
	// balanced by default. The minimum is the size of which ignoredBytes is 4.2%: about 24 MiB if 1 MiB is ignored.
	ignoredBytes := min(negligibleBytes, negligibleDiskFraction*meanCapacity)
	p.meanBytes = max(bytes/brokerCount, ignoredBytes/DefaultDeviation)
	// Disk usage is measured in units of meanBytes. The mean usage is therefore 1, unless meanBytes was raised to its
	// minimum.
	p.meanUsage = bytes / brokerCount / p.meanBytes
	p.desiredDeviation = max(p.op.TargetDiskDeviation, ignoredBytes/p.meanBytes)
	p.meanReplicas = float64(max(1, p.replicas)) / brokerCount
	p.meanLeaders = float64(len(p.partitions)) / max(1, leaderBrokers)
	// Crowding is the cost of a broker holding too many replicas of one topic (crowding.go).
	p.crowdingCost = baseCrowdingCost / p.meanReplicas
	p.baseCostStep = 2 * p.replicaWeight / (p.meanReplicas * p.meanReplicas)
	for i := range p.brokers {
		b := &p.brokers[i]
		relativeCapacity := 1.0
		if b.Capacity > 0 {
			// A broker that holds exactly its share of the bytes has a usage of 1.
			b.usagePerByte = max(1, capacity) / (float64(b.Capacity) * p.meanBytes * brokerCount)
			relativeCapacity = float64(b.Capacity) / meanCapacity
		}
		minReplicas, maxReplicas := p.replicaRangeInRack(b.rack, partitionsByFactor)
		// minShareToMeanRatio and maxShareToMeanRatio are the range of the broker's replica count, as multiples of the mean.
		// A small disk, or a rack with many brokers, lowers minShareToMeanRatio below 1. A large disk, or a rack with few
		// brokers, raises maxShareToMeanRatio.
		b.minShareToMeanRatio = min(1, relativeCapacity, maxReplicas/p.meanReplicas)
		b.maxShareToMeanRatio = max(1, relativeCapacity, minReplicas/p.meanReplicas)
		// Partitions with a reassignment in progress are missing from the broker's replica count, but use its disk. Expect
		// fewer replicas on the broker, in proportion to the space that those partitions take.
		b.minShareToMeanRatio *= max(0, 1-float64(b.Reassigned)*b.usagePerByte)
	}
	p.setTopicLimits(brokerCount, max(1, leaderBrokers))
}

// replicaRangeInRack returns the fewest and the most replicas that rack awareness puts on each broker of rack r. For example,
// with three racks and 100 partitions of replication factor 3, a rack gets exactly 100 replicas. If the rack has two brokers,
// both results are 50.
func (p *planner) replicaRangeInRack(r int32, partitionsByFactor map[int]float64) (minReplicas, maxReplicas float64) {
	racks := max(1, p.racksAfterOperation)
	brokers := max(1, p.racks[r].brokersAfterOperation)
	for factor, partitions := range partitionsByFactor {
		if r == p.noRackIndex {
			maxReplicas += partitions * float64(max(0, factor-racks))
			continue
		}
		minReplicas += partitions * float64(min(brokers, factor/racks))
		maxReplicas += partitions * float64((factor+racks-1)/racks)
	}
	return minReplicas / float64(brokers), maxReplicas / float64(brokers)
}
