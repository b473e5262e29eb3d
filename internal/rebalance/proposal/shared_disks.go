package proposal

import (
	"cmp"
	"slices"
)

const (
	// usageTolerance is how much two brokers may disagree about the used space of one disk, as a fraction of the disk's
	// size. Their reports differ because the brokers are not asked at the same moment.
	usageTolerance = 0.001
	// maxDedicatedOverhead is how much of a disk may be used by anything but a broker's own replicas, such as the file
	// system's reserve, as a fraction of the disk's size. More than this suggests that other brokers use the disk too.
	maxDedicatedOverhead = 0.1
)

// reportedDisk is the disk of a log directory as its broker reports it.
type reportedDisk struct {
	id                        diskID
	total, used, replicaBytes int64
}

// findSharedDisks detects log directories of several brokers on one disk, as happens in local clusters (kind, minikube) or with
// hostPath volumes. Kafka reports only the size and the free space of a disk. Directories therefore count as shared if both
// figures match and much of the used space is not explained by their own replicas.
func (d *diskUsage) findSharedDisks(s *Snapshot) {
	d.sharedDirCounts = map[diskID]int{}
	var disks []reportedDisk
	for i := range s.Brokers {
		b := &s.Brokers[i]
		for j, dir := range b.LogDirs {
			at := diskID{b.ID, j}
			if len(b.LogDirs) == 1 {
				at.dir = wholeBroker
			}
			if !dir.Offline && dir.Total > 0 && dir.Usable >= 0 {
				disks = append(disks, reportedDisk{at, dir.Total, dir.Total - dir.Usable, d.replicaBytes[at]})
			}
		}
	}
	slices.SortFunc(disks, func(a, b reportedDisk) int {
		return cmp.Or(cmp.Compare(a.total, b.total), cmp.Compare(a.used, b.used), cmp.Compare(a.id.broker, b.id.broker), cmp.Compare(a.id.dir, b.id.dir))
	})
	// Disks with the same size and nearly the same usage are neighbors now. Check one such group, disks[:n], at a time.
	for len(disks) > 0 {
		n := slices.IndexFunc(disks, func(other reportedDisk) bool {
			return other.total != disks[0].total || float64(other.used-disks[0].used) > usageTolerance*float64(other.total)
		})
		if n < 0 {
			n = len(disks)
		}
		if appearToShareDisk(disks[:n]) {
			for _, disk := range disks[:n] {
				d.sharedDirCounts[disk.id] = n
			}
		}
		disks = disks[n:]
	}
}

// appearToShareDisk reports whether log directories with the same disk size and usage appear to share one disk.
func appearToShareDisk(dirs []reportedDisk) bool {
	var replicaBytes int64
	for _, d := range dirs {
		if float64(d.used-d.replicaBytes) < maxDedicatedOverhead*float64(d.total) {
			return false
		}
		replicaBytes += d.replicaBytes
	}
	// Three more conditions have to hold:
	//   - The directories hold some replica data, because empty new brokers can report equal figures without sharing a
	//     disk.
	//   - The used space is enough for all their replicas together. Replica sizes are approximate, so 90% is enough.
	//   - The directories belong to more than one broker.
	return replicaBytes > 0 && float64(dirs[0].used) >= 0.9*float64(replicaBytes) &&
		slices.ContainsFunc(dirs, func(d reportedDisk) bool { return d.id.broker != dirs[0].id.broker })
}

// sharesDisk reports whether a broker shares a disk with another one.
func (d *diskUsage) sharesDisk(b *BrokerSnapshot) bool {
	for j := range b.LogDirs {
		if d.sharedDirCounts[diskID{b.ID, j}] > 0 {
			return true
		}
	}
	return d.sharedDirCounts[diskID{b.ID, wholeBroker}] > 0
}
