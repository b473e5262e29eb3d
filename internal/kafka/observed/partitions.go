package observed

import (
	"cmp"
	"slices"
)

// Key returns the partition's topic and number.
func (p *Partition) Key() TopicPartition { return TopicPartition{Topic: p.Topic, Partition: p.ID} }

// Reassigning reports whether a reassignment of the partition is in flight.
func (p *Partition) Reassigning() bool { return len(p.Adding)+len(p.Removing) > 0 }

// Compare orders by topic and ID.
func Compare(a, b TopicPartition) int {
	return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}

// SortPartitions sorts by topic and ID.
func SortPartitions(partitions []Partition) {
	slices.SortFunc(partitions, func(a, b Partition) int { return Compare(a.Key(), b.Key()) })
}

// SearchPartition returns the index at which a partition is, or would be, in a sorted slice, and whether it was found.
func SearchPartition(partitions []Partition, key TopicPartition) (int, bool) {
	return slices.BinarySearchFunc(partitions, key, func(p Partition, key TopicPartition) int { return Compare(p.Key(), key) })
}

// FindPartition returns the partition with the given key from a sorted slice, or nil if the slice lacks it.
func FindPartition(partitions []Partition, key TopicPartition) *Partition {
	i, found := SearchPartition(partitions, key)
	if !found {
		return nil
	}
	return &partitions[i]
}

// FindReplica returns a partition's replica in a broker's log directories, and the index of its directory. The index is -1 if
// there is no such replica. If future is set, it looks for the future replica, which is the unfinished copy of a move between
// log directories, instead of the current replica.
func FindReplica(dirs []LogDir, key TopicPartition, future bool) (Replica, int) {
	for i := range dirs {
		// Held lists the replicas in the directory.
		held := dirs[i].Held
		first, _ := slices.BinarySearchFunc(held, key, func(r Replica, key TopicPartition) int {
			return Compare(r.TopicPartition, key)
		})
		for ; first < len(held) && held[first].TopicPartition == key; first++ {
			if held[first].Future == future {
				return held[first], i
			}
		}
	}
	return Replica{}, -1
}
