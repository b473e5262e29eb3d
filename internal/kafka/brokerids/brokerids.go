// Package brokerids has set operations for short lists of broker IDs. It works on slices instead of maps, because the order
// of a list of replicas matters.
package brokerids

import "slices"

// Union merges lists, sorted and without duplicates.
func Union(lists ...[]int32) []int32 {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}

// Intersection returns the intersection of ids and others, in the order of ids.
func Intersection(ids, others []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return !slices.Contains(others, id) })
}

// Without returns a copy of ids without the excluded IDs.
func Without(ids, excluded []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return slices.Contains(excluded, id) })
}

// Same reports whether two assignments have the same brokers, in any order.
func Same(a, b []int32) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(id int32) bool { return !slices.Contains(b, id) })
}
