package placement

// negligible are the bytes by which brokers may differ whatever they hold, unless that is more
// than negligibleShare of a disk.
const (
	negligible      = 1 << 20
	negligibleShare = 0.001
)

// setShares finds what each broker would hold if all were even.
func (p *planner) setShares() {
	var capacity, disks, bytes, staying, leading float64
	for i := range p.brokers {
		if b := &p.brokers[i]; b.stays() {
			staying++
			if !b.Demoted {
				leading++
			}
			bytes += float64(b.Reassigned)
			if b.Capacity > 0 {
				capacity = capacity + float64(b.Capacity)
				disks = disks + 1
			}
		}
	}
	factors := map[int]float64{}
	for i := range p.topics {
		t := &p.topics[i]
		factors[(t.replicas+len(t.parts)/2)/len(t.parts)] += float64(len(t.parts))
	}
	for i := range p.parts {
		bytes += float64(len(p.parts[i].now)) * float64(p.parts[i].bytes)
	}
	p.bytes = bytes
	n := max(1, staying)
	meanDisk := max(1, capacity) / max(1, disks)
	// Nearly empty brokers are measured as if they held more: else a few kilobytes would be all that counts.
	ignored := min(negligible, negligibleShare*meanDisk)
	p.meanBytes = max(bytes/n, ignored/DefaultDeviation)
	p.level = bytes / n / p.meanBytes
	p.desired = max(p.op.Deviation, ignored/p.meanBytes)
	p.meanReplicas = float64(max(1, p.replicas)) / n
	p.meanLeaders = float64(len(p.parts)) / max(1, leading)
	p.crowdingCost = crowding / p.meanReplicas
	p.baseStep = 2 * p.evenReplicas / (p.meanReplicas * p.meanReplicas)
	for i := range p.brokers {
		b := &p.brokers[i]
		size := 1.0
		if b.Capacity > 0 {
			b.share = max(1, capacity) / (float64(b.Capacity) * p.meanBytes * n)
			size = float64(b.Capacity) / meanDisk
		}
		fewest, most := p.ofRack(b.rack, factors)
		b.least = min(1, size, most/p.meanReplicas)
		b.most = max(1, size, fewest/p.meanReplicas)
		// The replicas that are on their way to it are not counted, but their bytes are known.
		b.least *= max(0, 1-float64(b.Reassigned)*b.share)
	}
	p.setBands(n, max(1, leading))
}

// ofRack is how many replicas each broker of a rack has to hold and may hold, where so many partitions of
// each replication factor are spread over the racks.
func (p *planner) ofRack(r int32, factors map[int]float64) (fewest, most float64) {
	racks := max(1, p.stayingRacks)
	brokers := max(1, p.racks[r].staying)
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
