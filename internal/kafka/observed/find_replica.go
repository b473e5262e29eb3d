package observed

import (
	"cmp"
	"slices"
)

// FindReplica returns the replica of a partition in the log directories of a broker, and the index of its
// directory; -1 without one. With future set it is the one that is to replace the present one.
func FindReplica(dirs []LogDir, of TopicPartition, future bool) (Replica, int) {
	for i := range dirs {
		held := dirs[i].Held
		first, _ := slices.BinarySearchFunc(held, of, func(r Replica, of TopicPartition) int {
			return cmp.Or(cmp.Compare(r.Topic, of.Topic), cmp.Compare(r.Partition, of.Partition))
		})
		for ; first < len(held) && held[first].TopicPartition == of; first++ {
			if held[first].Future == future {
				return held[first], i
			}
		}
	}
	return Replica{}, -1
}
