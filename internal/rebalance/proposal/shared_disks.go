package proposal

import (
	"cmp"
	"slices"
)

const (
	// sameUse is up to which difference two disks are as full as one another, as a share of
	// their size: the brokers are not asked in the same moment.
	sameUse = 0.001
	// littleElse is how much else there usually is on a disk that holds a log directory alone,
	// what the file system keeps for itself included.
	littleElse = 0.1
)

// reportedDisk is the disk of a log directory as its broker reports it.
type reportedDisk struct {
	at                place
	total, used, held int64
}

// findShared finds log directories of several brokers on one disk, as in kind, in minikube or
// with hostPath. Kafka reports no more than the size of a disk and what is free of it, so
// those count that are equally large, equally full, and full of what is not their own.
func (d *disks) findShared(s *Snapshot) {
	d.sharing = map[place]int{}
	var all []reportedDisk
	for i := range s.Brokers {
		b := &s.Brokers[i]
		for j, dir := range b.LogDirs {
			at := place{b.ID, j}
			if len(b.LogDirs) == 1 {
				at.dir = wholeBroker
			}
			if !dir.Offline && dir.Total > 0 && dir.Usable >= 0 {
				all = append(all, reportedDisk{at, dir.Total, dir.Total - dir.Usable, d.held[at]})
			}
		}
	}
	slices.SortFunc(all, func(a, b reportedDisk) int {
		return cmp.Or(cmp.Compare(a.total, b.total), cmp.Compare(a.used, b.used), cmp.Compare(a.at.broker, b.at.broker), cmp.Compare(a.at.dir, b.at.dir))
	})
	for len(all) > 0 {
		n := slices.IndexFunc(all, func(other reportedDisk) bool {
			return other.total != all[0].total || float64(other.used-all[0].used) > sameUse*float64(other.total)
		})
		if n < 0 {
			n = len(all)
		}
		if onOneDisk(all[:n]) {
			for _, disk := range all[:n] {
				d.sharing[disk.at] = n
			}
		}
		all = all[n:]
	}
}

// onOneDisk judges log directories whose disks are equally large and equally full.
func onOneDisk(dirs []reportedDisk) bool {
	var held int64
	for _, d := range dirs {
		if float64(d.used-d.held) < littleElse*float64(d.total) {
			return false
		}
		held += d.held
	}
	// Replicas differ a little in size. New brokers that are all empty may well be alike.
	return held > 0 && float64(dirs[0].used) >= 0.9*float64(held) &&
		slices.ContainsFunc(dirs, func(d reportedDisk) bool { return d.at.broker != dirs[0].at.broker })
}

// shared reports whether a broker shares a disk with another one.
func (d *disks) shared(b *BrokerSnapshot) bool {
	for j := range b.LogDirs {
		if d.sharing[place{b.ID, j}] > 0 {
			return true
		}
	}
	return d.sharing[place{b.ID, wholeBroker}] > 0
}
