package index

import (
	"iter"

	"k8s.io/utils/third_party/forked/golang/btree"
)

// sortedMap is a map that is stored as a B-tree. It replaces a Go map in collections with an element for every topic, because
// it is cheaper to garbage collect. In a hash map, the garbage collector follows pointers to random addresses, and with 100,000
// topics each pointer misses the CPU cache. In a tree, neighbors are mostly neighbors in memory too, because the API server
// lists the resources in sorted order, and they are allocated in that order.
type sortedMap[K, V any] struct{ tree *btree.BTree[pair[K, V]] }

type pair[K, V any] struct {
	key   K
	value *V
}

func newSortedMap[K, V any](compare func(a, b K) int) sortedMap[K, V] {
	const degree = 32
	return sortedMap[K, V]{btree.New(degree, func(a, b pair[K, V]) bool { return compare(a.key, b.key) < 0 })}
}

// get returns nil if the key is not there.
func (m sortedMap[K, V]) get(k K) *V {
	p, _ := m.tree.Get(pair[K, V]{key: k})
	return p.value
}

func (m sortedMap[K, V]) set(k K, v *V) { m.tree.ReplaceOrInsert(pair[K, V]{k, v}) }

func (m sortedMap[K, V]) delete(k K) { m.tree.Delete(pair[K, V]{key: k}) }

func (m sortedMap[K, V]) len() int { return m.tree.Len() }

// all returns the elements in the order of their keys.
func (m sortedMap[K, V]) all() iter.Seq2[K, *V] {
	return func(yield func(K, *V) bool) {
		m.tree.Ascend(func(p pair[K, V]) bool { return yield(p.key, p.value) })
	}
}
