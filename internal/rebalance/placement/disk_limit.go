package placement

import "math"

// DefaultDiskLimit is the fraction of a disk up to which a plan fills it by default.
const DefaultDiskLimit = 0.8

// setDiskLimits computes how many bytes of replicas each broker and log directory may hold: its present replicas plus the
// space that is free below the disk limit. On a disk above the limit, that free space is negative. Log directories that share
// a disk split the free space equally.
//
// For example, a 100 GB disk with a limit of 80% holds 50 GB of replicas and 10 GB of other data. 20 GB are free below the
// limit, so the replicas may grow to 70 GB.
func (p *planner) setDiskLimits() {
	byteLimit := func(capacity, otherBytes, replicaBytes int64, dirsOnDisk int) int64 {
		free := int64(float64(capacity)*p.op.DiskLimit) - otherBytes - replicaBytes
		return replicaBytes + int64(math.Floor(float64(free)/float64(max(1, dirsOnDisk))))
	}
	for i := range p.brokers {
		b := &p.brokers[i]
		// b.Other is the size of the data that is not replicas, and b.Sharing is the number of log directories on the disk.
		b.hardByteLimit = byteLimit(b.Capacity, b.Other, b.bytes, b.Sharing)
		// The planner checks byteLimit, which a broker removal lowers for its first attempt. hardByteLimit never changes.
		b.byteLimit = b.hardByteLimit
		for j := range b.dirs {
			d := &b.dirs[j]
			d.byteLimit = byteLimit(d.Capacity, d.Other, d.bytes, d.Sharing)
		}
	}
}
