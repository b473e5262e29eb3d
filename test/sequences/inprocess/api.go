// Package inprocess runs Sluice's real webhooks and its real topic controller around an API server in memory. It opens no
// socket, so it works in a synctest bubble, where minutes pass without waiting.
package inprocess

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// API is an API server in memory. Unlike controller-runtime's fake client, it calls admission, maintains generations and the
// owner of Sluice's finalizer, and feeds informers. A method of client.Client that it does not implement panics.
type API struct {
	client.Client
	// admission is nil while admission is disabled.
	admission *webhookServer

	// writing is held from a write until its event is delivered, so that informers see the writes in order.
	writing  sync.Mutex
	handlers []*registration
	version  int

	mu sync.RWMutex
	// objects are never changed, but replaced.
	objects map[objectID]client.Object
}

type objectID struct {
	kind string
	client.ObjectKey
}

// NewAPI returns an empty API server without admission.
func NewAPI() *API { return &API{objects: map[objectID]client.Object{}} }

// kindOf returns the kind of an object, or of the items of a list.
func kindOf(o runtime.Object) string {
	kind := reflect.TypeOf(o).Elem().Name()
	if strings.HasPrefix(kind, "PartialObjectMetadata") {
		kind = o.GetObjectKind().GroupVersionKind().Kind
	}
	return strings.TrimSuffix(kind, "List")
}

func idOf(o client.Object) objectID { return objectID{kindOf(o), client.ObjectKeyFromObject(o)} }

func (id objectID) resource() schema.GroupResource {
	return schema.GroupResource{Resource: strings.ToLower(id.kind) + "s"}
}

func (a *API) stored(id objectID) (client.Object, error) {
	a.mu.RLock()
	defer a.mu.RUnlock()
	if o, found := a.objects[id]; found {
		return o, nil
	}
	return nil, apierrors.NewNotFound(id.resource(), id.Name)
}

// allOf returns the stored objects of a kind, sorted by namespace and name.
func (a *API) allOf(kind string) []client.Object {
	a.mu.RLock()
	defer a.mu.RUnlock()
	all := slices.DeleteFunc(slices.Collect(maps.Values(a.objects)), func(o client.Object) bool { return kindOf(o) != kind })
	slices.SortFunc(all, func(x, y client.Object) int {
		return cmp.Or(cmp.Compare(x.GetNamespace(), y.GetNamespace()), cmp.Compare(x.GetName(), y.GetName()))
	})
	return all
}

// Find returns a copy of an object, or nil if it does not exist.
func (a *API) Find(kind string, key client.ObjectKey) client.Object {
	a.mu.RLock()
	defer a.mu.RUnlock()
	if o, found := a.objects[objectID{kind, key}]; found {
		return clone(o)
	}
	return nil
}

// Get implements client.Reader.
func (a *API) Get(_ context.Context, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	o, err := a.stored(objectID{kindOf(into), key})
	if err == nil {
		copyInto(into, o)
	}
	return err
}

// List implements client.Reader. Only the cache can select by fields.
func (a *API) List(_ context.Context, into client.ObjectList, opts ...client.ListOption) error {
	options := (&client.ListOptions{}).ApplyOptions(opts)
	if options.FieldSelector != nil {
		return errors.ErrUnsupported
	}
	return fillList(into, a.allOf(kindOf(into)), options)
}

// fillList sets the items of a list to those objects that have the requested namespace and labels.
func fillList(into client.ObjectList, objects []client.Object, options *client.ListOptions) error {
	_, onlyMetadata := into.(*metav1.PartialObjectMetadataList)
	var items []runtime.Object
	for _, o := range objects {
		switch {
		case options.Namespace != "" && o.GetNamespace() != options.Namespace:
		case options.LabelSelector != nil && !options.LabelSelector.Matches(labels.Set(o.GetLabels())):
		case onlyMetadata:
			items = append(items, meta.AsPartialObjectMetadata(o).DeepCopy())
		default:
			items = append(items, o.DeepCopyObject())
		}
	}
	return meta.SetList(into, items)
}

func copyInto(into, from client.Object) {
	if metadata, ok := into.(*metav1.PartialObjectMetadata); ok {
		meta.AsPartialObjectMetadata(from).ObjectMeta.DeepCopyInto(&metadata.ObjectMeta)
		return
	}
	reflect.ValueOf(into).Elem().Set(reflect.ValueOf(from.DeepCopyObject()).Elem())
}

func clone(o client.Object) client.Object { return o.DeepCopyObject().(client.Object) }
