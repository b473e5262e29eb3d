package placement

import "math"

// DefaultDiskLimit is the fraction of a disk up to which a plan fills it by default.
const DefaultDiskLimit = 0.8

// setDiskLimits computes how many bytes of replicas each broker and log directory may hold. That is what it holds now, plus
// the space that is free below the disk limit, or minus the bytes above the limit. Log directories that share a disk split
// this difference equally.
func (p *planner) setDiskLimits() {
	limit := func(capacity, other, bytes int64, sharing int) int64 {
		free := int64(float64(capacity)*p.op.DiskLimit) - other - bytes
		return bytes + int64(math.Floor(float64(free)/float64(max(1, sharing))))
	}
	for i := range p.brokers {
		b := &p.brokers[i]
		b.hardLimit = limit(b.Capacity, b.Other, b.bytes, b.Sharing)
		b.limit = b.hardLimit
		for j := range b.dirs {
			d := &b.dirs[j]
			d.limit = limit(d.Capacity, d.Other, d.bytes, d.Sharing)
		}
	}
}
