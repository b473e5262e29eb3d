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
//
// Brokers and log directories both have two fields that describe their disk. Other is the size in bytes of the data that is
// not replicas. Sharing is the number of log directories that share the disk, or zero if the disk is not shared.
func (p *planner) setDiskLimits() {
	allowedReplicaBytes := func(capacity, otherBytes, replicaBytes int64, dirsOnDisk int) int64 {
		free := int64(float64(capacity)*p.op.DiskLimit) - otherBytes - replicaBytes
		return replicaBytes + int64(math.Floor(float64(free)/float64(max(1, dirsOnDisk))))
	}
	for i := range p.brokers {
		b := &p.brokers[i]
		b.hardByteLimit = allowedReplicaBytes(b.Capacity, b.Other, b.bytes, b.Sharing)
		// The planner checks its moves against b.byteLimit. When brokers are removed, the planner first tries to place their
		// replicas with a lower b.byteLimit, and then goes back to b.hardByteLimit, which never changes
		// (emptyLeavingBrokers).
		b.byteLimit = b.hardByteLimit
		for j := range b.dirs {
			d := &b.dirs[j]
			d.byteLimit = allowedReplicaBytes(d.Capacity, d.Other, d.bytes, d.Sharing)
		}
	}
}
