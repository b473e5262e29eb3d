package nodepool

import (
	"cmp"
	"maps"
	"math"
	"slices"
)

// Assign returns the node IDs of every pool, by pool name. Existing nodes keep their IDs. A new node gets the first free ID
// in the pool's Next, or else the lowest ID that no pool uses. The IDs in taken, such as those still registered with Kafka,
// are not free. When a pool shrinks, the nodes in Remove are removed first, then the nodes with the highest IDs. Pools are
// handled in the order of their names.
//
// The result has one ID for each replica, so the caller must limit replica counts that come from a user.
func Assign(pools []Pool, taken []int32) map[string]Assignment {
	sorted := slices.SortedFunc(slices.Values(pools), func(a, b Pool) int { return cmp.Compare(a.Name, b.Name) })
	used := map[int32]bool{}
	for _, id := range taken {
		used[id] = true
	}
	for _, p := range sorted {
		for _, id := range p.Current {
			used[id] = true
		}
	}
	free := allocator{used: used}
	all := make(map[string]Assignment, len(sorted))
	for _, p := range sorted {
		all[p.Name] = assign(p, &free)
	}
	return all
}

// Pool is the input of Assign for one pool.
type Pool struct {
	// Name of the pool.
	Name string
	// Replicas is the desired number of nodes. A negative number counts as zero.
	Replicas int64
	// Current are the IDs of the existing nodes.
	Current []int32
	// Next lists the IDs to prefer for new nodes, from the annotation strimzi.io/next-node-ids.
	Next IDs
	// Remove lists the nodes to remove first, from the annotation strimzi.io/remove-node-ids.
	Remove IDs
	// Broker reports whether the nodes should be brokers, WasBroker whether the existing
	// ones are.
	Broker, WasBroker bool
}

// Assignment is the result of Assign for one pool. All lists are sorted in ascending order.
type Assignment struct {
	// Current are the existing nodes.
	Current []int32
	// Desired are the node IDs that there should be.
	Desired []int32
	// Added are the nodes to create: those in Desired but not in Current.
	Added []int32
	// Removed are the nodes to remove: those in Current but not in Desired.
	Removed []int32
	// UsedToBeBroker are nodes that stay and lose the broker role.
	UsedToBeBroker []int32
}

func assign(p Pool, free *allocator) Assignment {
	a := Assignment{Current: slices.Compact(slices.Sorted(slices.Values(p.Current)))}
	replicas := max(p.Replicas, 0)
	switch have := int64(len(a.Current)); {
	case replicas < have:
		a.Removed = pickRemoved(a.Current, p.Remove, int(have-replicas))
	case replicas > have:
		a.Added = free.take(p.Next, replicas-have)
	}
	for _, id := range a.Current {
		if _, gone := slices.BinarySearch(a.Removed, id); !gone {
			a.Desired = append(a.Desired, id)
		}
	}
	if p.WasBroker && !p.Broker {
		a.UsedToBeBroker = slices.Clone(a.Desired)
	}
	a.Desired = slices.Sorted(slices.Values(append(a.Desired, a.Added...)))
	return a
}

// allocator hands out IDs that are free.
type allocator struct {
	used map[int32]bool
	next int32 // all lower IDs are in use
}

func (a *allocator) take(first IDs, count int64) []int32 {
	var ids []int32
	for id := range first.All() {
		if int64(len(ids)) >= count {
			break
		}
		if !a.used[id] {
			a.used[id] = true
			ids = append(ids, id)
		}
	}
	for int64(len(ids)) < count && a.next < math.MaxInt32 {
		if !a.used[a.next] {
			a.used[a.next] = true
			ids = append(ids, a.next)
		}
		a.next++
	}
	return slices.Sorted(slices.Values(ids))
}

// pickRemoved picks count nodes to remove from current, which must be sorted: those listed in the parameter first, in its
// order, and then the highest IDs. It iterates over current rather than over the listed ranges, which can be very long.
func pickRemoved(current []int32, first IDs, count int) []int32 {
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
