package placement

import "math"

// DefaultDiskLimit is the share of a disk up to which replicas are moved to it.
const DefaultDiskLimit = 0.8

// setLimits finds how many bytes of partitions the disks may hold.
func (p *planner) setLimits() {
	limit := func(capacity, other, bytes int64, sharing int) int64 {
		free := int64(float64(capacity)*p.op.DiskLimit) - other - bytes
		return bytes + int64(math.Floor(float64(free)/float64(max(1, sharing))))
	}
	for i := range p.brokers {
		b := &p.brokers[i]
		b.room = limit(b.Capacity, b.Other, b.bytes, b.Sharing)
		b.limit = b.room
		for j := range b.dirs {
			d := &b.dirs[j]
			d.limit = limit(d.Capacity, d.Other, d.bytes, d.Sharing)
		}
	}
}
