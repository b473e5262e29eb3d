package proposal

import (
	"cmp"
	"slices"
)

const (
	// usageTolerance is by how much two brokers' reports of the used space of one disk may differ, as a fraction of the
	// disk's size. The reports differ because the brokers are not asked at the same moment.
	usageTolerance = 0.001
	// maxDedicatedOverhead is how much of a disk is usually taken at most by data other than the broker's replicas,
	// including the file system's reserve, if the broker has the disk to itself. More than this fraction suggests a shared
	// disk.
	maxDedicatedOverhead = 0.1
)

// reportedDisk is the disk of a log directory as its broker reports it.
type reportedDisk struct {
	id                        diskID
	total, used, replicaBytes int64
}

// findShared detects log directories of several brokers on one disk, as happens in local clusters (kind, minikube) or with
// hostPath volumes. Kafka reports only the size and the free space of a disk. Directories therefore count as shared if both
// figures match and much of the used space is not explained by their own replicas.
func (d *diskUsage) findShared(s *Snapshot) {
	d.sharing = map[diskID]int{}
	var all []reportedDisk
	for i := range s.Brokers {
		b := &s.Brokers[i]
		for j, dir := range b.LogDirs {
			at := diskID{b.ID, j}
			if len(b.LogDirs) == 1 {
				at.dir = wholeBroker
			}
			if !dir.Offline && dir.Total > 0 && dir.Usable >= 0 {
				all = append(all, reportedDisk{at, dir.Total, dir.Total - dir.Usable, d.replicaBytes[at]})
			}
		}
	}
	slices.SortFunc(all, func(a, b reportedDisk) int {
		return cmp.Or(cmp.Compare(a.total, b.total), cmp.Compare(a.used, b.used), cmp.Compare(a.id.broker, b.id.broker), cmp.Compare(a.id.dir, b.id.dir))
	})
	for len(all) > 0 {
		n := slices.IndexFunc(all, func(other reportedDisk) bool {
			return other.total != all[0].total || float64(other.used-all[0].used) > usageTolerance*float64(other.total)
		})
		if n < 0 {
			n = len(all)
		}
		if onOneDisk(all[:n]) {
			for _, disk := range all[:n] {
				d.sharing[disk.id] = n
			}
		}
		all = all[n:]
	}
}

// onOneDisk reports whether log directories with the same disk size and usage appear to share one disk.
func onOneDisk(dirs []reportedDisk) bool {
	var held int64
	for _, d := range dirs {
		if float64(d.used-d.replicaBytes) < maxDedicatedOverhead*float64(d.total) {
			return false
		}
		held += d.replicaBytes
	}
	// Three more conditions have to hold. The directories hold some data, because empty new brokers can report equal
	// figures without sharing a disk. The used space is enough for all their replicas together, with a tolerance because
	// replica sizes are approximate. And the directories belong to more than one broker.
	return held > 0 && float64(dirs[0].used) >= 0.9*float64(held) &&
		slices.ContainsFunc(dirs, func(d reportedDisk) bool { return d.id.broker != dirs[0].id.broker })
}

// isShared reports whether a broker shares a disk with another one.
func (d *diskUsage) isShared(b *BrokerSnapshot) bool {
	for j := range b.LogDirs {
		if d.sharing[diskID{b.ID, j}] > 0 {
			return true
		}
	}
	return d.sharing[diskID{b.ID, wholeBroker}] > 0
}
