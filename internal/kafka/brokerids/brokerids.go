// Package brokerids treats short lists of broker IDs as sets. Unlike a map, a list of replicas has an order.
package brokerids

import "slices"

// Union merges lists, sorted and without duplicates.
func Union(lists ...[]int32) []int32 {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}

// Both returns the IDs that are also in others, in their original order.
func Both(ids, others []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return !slices.Contains(others, id) })
}

// Without returns a copy of ids without those that are in gone.
func Without(ids, gone []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return slices.Contains(gone, id) })
}

// Same reports whether two assignments have the same brokers, in any order.
func Same(a, b []int32) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(id int32) bool { return !slices.Contains(b, id) })
}
