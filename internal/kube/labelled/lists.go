package labelled

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	// pageSize is the number of objects in one answer of the API server. Each object can be as large as 1.5 MiB, the limit of
	// etcd.
	pageSize = 20
	// informerPageSize is the page size of informers. It is smaller than pageSize, because the informers of all kinds list at
	// the same time.
	informerPageSize = 10
	// maxList limits the encoded size of a list.
	maxList = 16 << 20
)

// ErrTooLarge means that the objects that match a label selector are too large to be read.
var ErrTooLarge = errors.New("too large to be read")

// sized is an object or a list of one of Kubernetes' own kinds, which know their size in Protobuf.
type sized interface{ Size() int }

// Limit wraps a reader of the API server. Lists of built-in kinds with a label selector are read in pages, and fail with
// ErrTooLarge before they take too much memory.
func Limit(live client.Reader) client.Reader { return limited{live} }

type limited struct{ client.Reader }

// List implements client.Reader.
func (l limited) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	asked := (&client.ListOptions{}).ApplyOptions(opts)
	if _, ok := list.(sized); !ok || asked.LabelSelector == nil || asked.Limit > 0 {
		return l.Reader.List(ctx, list, opts...)
	}
	if err := meta.SetList(list, nil); err != nil {
		return err
	}
	size := 0
	all, err := inPages(func(token string) (runtime.Object, error) {
		page := list.DeepCopyObject().(client.ObjectList)
		if err := l.Reader.List(ctx, page, append(slices.Clip(opts), client.Limit(pageSize), client.Continue(token))...); err != nil {
			return nil, err
		}
		if size += page.(sized).Size(); size > maxList {
			return nil, fmt.Errorf("those with the labels %s are %w, with more than %d MiB: remove the labels from those that do not belong to the cluster",
				asked.LabelSelector, ErrTooLarge, maxList>>20)
		}
		return page, nil
	}, func(o client.Object) client.Object { return o })
	if err == nil {
		assign(list, all)
	}
	return err
}

// inPages reads all pages of a list and joins them. For each object, it retains only what keep returns.
func inPages(read func(token string) (runtime.Object, error), keep func(client.Object) client.Object) (runtime.Object, error) {
	var items []runtime.Object
	for token := ""; ; {
		page, err := read(token)
		if err != nil {
			return nil, err
		}
		err = meta.EachListItem(page, func(o runtime.Object) error {
			items = append(items, keep(o.(client.Object)))
			return nil
		})
		if err != nil {
			return nil, err
		}
		if token = page.(client.ObjectList).GetContinue(); token == "" {
			return page, meta.SetList(page, items)
		}
	}
}

// assign overwrites an object or a list with another of its type.
func assign(to, from runtime.Object) {
	reflect.ValueOf(to).Elem().Set(reflect.ValueOf(from).Elem())
}
