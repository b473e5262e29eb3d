package observed

import (
	"slices"
	"strconv"
	"strings"
)

// ParseThrottledReplica reads an entry of ThrottledReplicas. The wildcard names no replica.
func ParseThrottledReplica(entry string) (partition, broker int32, ok bool) {
	first, second, _ := strings.Cut(entry, ":")
	p, errP := strconv.ParseInt(first, 10, 32)
	b, errB := strconv.ParseInt(second, 10, 32)
	return int32(p), int32(b), errP == nil && errB == nil
}

// OfCopies returns the entries of the partitions that have an explicit follower entry, which only a replica move needs.
// Wildcards and leader-only entries are permanent throttles that someone else has set.
func (t ThrottledReplicas) OfCopies() ThrottledReplicas {
	copied := map[int32]bool{}
	for _, entry := range t.Followers {
		if partition, _, ok := ParseThrottledReplica(entry); ok {
			copied[partition] = true
		}
	}
	return t.OfPartitions(func(partition int32) bool { return copied[partition] })
}

// OfPartitions returns the entries of some partitions.
func (t ThrottledReplicas) OfPartitions(wanted func(partition int32) bool) ThrottledReplicas {
	other := func(entry string) bool {
		partition, _, ok := ParseThrottledReplica(entry)
		return !ok || !wanted(partition)
	}
	return ThrottledReplicas{
		Leaders: slices.DeleteFunc(slices.Clone(t.Leaders), other), Followers: slices.DeleteFunc(slices.Clone(t.Followers), other),
	}
}
