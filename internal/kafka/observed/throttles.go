package observed

import (
	"slices"
	"strconv"
	"strings"
)

// ParseThrottledReplica parses a "partition:broker" entry of ThrottledReplicas. ok is false for anything else, including the
// wildcard "*".
func ParseThrottledReplica(entry string) (partition, broker int32, ok bool) {
	first, second, _ := strings.Cut(entry, ":")
	p, errP := strconv.ParseInt(first, 10, 32)
	b, errB := strconv.ParseInt(second, 10, 32)
	return int32(p), int32(b), errP == nil && errB == nil
}

// OfCopies filters t down to the entries that throttle the copying of replicas in a reassignment. Only a reassignment needs
// an explicit entry in Followers, so OfCopies keeps the leader and follower entries of the partitions that have such an
// entry. It drops wildcards, and partitions that are only in Leaders: those are permanent throttles that someone else has
// set.
func (t ThrottledReplicas) OfCopies() ThrottledReplicas {
	isMoving := map[int32]bool{}
	for _, entry := range t.Followers {
		if partition, _, ok := ParseThrottledReplica(entry); ok {
			isMoving[partition] = true
		}
	}
	return t.OfPartitions(func(partition int32) bool { return isMoving[partition] })
}

// OfPartitions returns the entries of the partitions for which wanted returns true. It drops wildcards.
func (t ThrottledReplicas) OfPartitions(wanted func(partition int32) bool) ThrottledReplicas {
	isUnwanted := func(entry string) bool {
		partition, _, ok := ParseThrottledReplica(entry)
		return !ok || !wanted(partition)
	}
	return ThrottledReplicas{
		Leaders:   slices.DeleteFunc(slices.Clone(t.Leaders), isUnwanted),
		Followers: slices.DeleteFunc(slices.Clone(t.Followers), isUnwanted),
	}
}
