package nodepool

import (
	"maps"
	"slices"
)

// removed picks count of the current IDs, which ascend. It visits each span
// only where current nodes are, however long it is.
func removed(current []int32, first IDs, count int) []int32 {
	gone := map[int32]bool{}
	for _, s := range first.spans {
		low, high := s.bounds()
		var within []int32
		for _, id := range current {
			if low <= id && id <= high {
				within = append(within, id)
			}
		}
		if s.first > s.last {
			slices.Reverse(within)
		}
		for _, id := range within {
			if len(gone) < count {
				gone[id] = true
			}
		}
	}
	for _, id := range slices.Backward(current) {
		if len(gone) < count {
			gone[id] = true
		}
	}
	return slices.Sorted(maps.Keys(gone))
}
