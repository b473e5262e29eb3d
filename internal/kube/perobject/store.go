// Package perobject reconciles each object in a goroutine of its own, and keeps what a controller knows of the object between
// reconciliations.
package perobject

import (
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// Store holds one value of type T for each Kubernetes object. Only one goroutine reconciles an object at a time, so the values
// need no lock. The zero Store is ready to use.
type Store[T any] struct{ entries sync.Map }

type entry[T any] struct {
	uid   types.UID
	value T
}

// Of returns a pointer to the value for an object. A new object starts with the zero value, even if it has the name of a
// deleted object.
func (s *Store[T]) Of(o metav1.Object) *T {
	name := types.NamespacedName{Namespace: o.GetNamespace(), Name: o.GetName()}
	stored, _ := s.entries.Load(name)
	e, ok := stored.(*entry[T])
	if !ok || e.uid != o.GetUID() {
		e = &entry[T]{uid: o.GetUID()}
		s.entries.Store(name, e)
	}
	return &e.value
}

// Forget drops the value of an object.
func (s *Store[T]) Forget(name types.NamespacedName) { s.entries.Delete(name) }
