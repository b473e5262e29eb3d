package nodepool

import (
	"math"
	"slices"
)

// allocator hands out IDs that are free.
type allocator struct {
	used map[int32]bool
	next int32 // all below are used
}

func (f *allocator) take(first IDs, count int64) []int32 {
	var ids []int32
	for id := range first.All() {
		if int64(len(ids)) >= count {
			break
		}
		if !f.used[id] {
			f.used[id] = true
			ids = append(ids, id)
		}
	}
	for int64(len(ids)) < count && f.next < math.MaxInt32 {
		if !f.used[f.next] {
			f.used[f.next] = true
			ids = append(ids, f.next)
		}
		f.next++
	}
	return slices.Sorted(slices.Values(ids))
}
