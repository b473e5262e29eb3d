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

// This file reads lists from the API server in small pages, and limits their total size. Anyone who can create a ConfigMap or
// a pod can give it the labels that Sluice selects by, so an unlimited list could exhaust the operator's memory.

const (
	// pageSize is the number of objects in one response of the API server. Each object can be as large as 1.5 MiB, the limit of
	// etcd.
	pageSize = 20
	// informerPageSize is the page size of informers. It is smaller than pageSize, because at startup the informers of all
	// kinds read their lists at the same time.
	informerPageSize = 10
	// maxListBytes limits the encoded size of a list.
	maxListBytes = 16 << 20
)

// ErrTooLarge means that the objects that match a label selector are too large to be read.
var ErrTooLarge = errors.New("too large to be read")

// protobufSizer is implemented by the objects and lists of Kubernetes' built-in kinds. Size is their Protobuf size in bytes.
type protobufSizer interface{ Size() int }

// Limit returns a reader that limits the size of lists. It reads a list of a built-in kind with a label selector in pages,
// and fails with ErrTooLarge if the pages add up to more than maxListBytes. All other reads go to apiReader unchanged.
func Limit(apiReader client.Reader) client.Reader { return sizeLimitedReader{apiReader} }

type sizeLimitedReader struct{ client.Reader }

// List implements client.Reader.
func (l sizeLimitedReader) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	listOptions := (&client.ListOptions{}).ApplyOptions(opts)
	if _, ok := list.(protobufSizer); !ok || listOptions.LabelSelector == nil || listOptions.Limit > 0 {
		return l.Reader.List(ctx, list, opts...)
	}
	if err := meta.SetList(list, nil); err != nil {
		return err
	}
	size := 0
	all, err := readAllPages(func(token string) (runtime.Object, error) {
		page := list.DeepCopyObject().(client.ObjectList)
		if err := l.Reader.List(ctx, page, append(slices.Clip(opts), client.Limit(pageSize), client.Continue(token))...); err != nil {
			return nil, err
		}
		if size += page.(protobufSizer).Size(); size > maxListBytes {
			return nil, fmt.Errorf("the objects with the labels %s are %w (more than %d MiB): remove the labels from objects that do not belong to the cluster",
				listOptions.LabelSelector, ErrTooLarge, maxListBytes>>20)
		}
		return page, nil
	}, func(o client.Object) client.Object { return o })
	if err == nil {
		overwrite(list, all)
	}
	return err
}

// readAllPages reads all pages of a list and joins them. readPage gets the continue token of the previous page. Each object
// is replaced with the result of transform, which can drop fields to save memory.
func readAllPages(readPage func(token string) (runtime.Object, error), transform func(client.Object) client.Object) (runtime.Object, error) {
	var items []runtime.Object
	for token := ""; ; {
		page, err := readPage(token)
		if err != nil {
			return nil, err
		}
		err = meta.EachListItem(page, func(o runtime.Object) error {
			items = append(items, transform(o.(client.Object)))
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

// overwrite sets *to = *from, for two objects or lists of the same type.
func overwrite(to, from runtime.Object) {
	reflect.ValueOf(to).Elem().Set(reflect.ValueOf(from).Elem())
}
