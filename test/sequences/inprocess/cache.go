package inprocess

import (
	"context"
	"fmt"
	"slices"

	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// instantCache is the cache of one manager. It never lags behind the API server.
type instantCache struct {
	cache.Informers
	api *API
	// indexes have controller-runtime's format: the name is "field:FIELD", and each value is "NAMESPACE/VALUE".
	indexes toolscache.Indexers
}

// Get implements client.Reader.
func (c *instantCache) Get(ctx context.Context, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	return c.api.Get(ctx, key, into)
}

// List implements client.Reader.
func (c *instantCache) List(_ context.Context, into client.ObjectList, opts ...client.ListOption) error {
	options, objects := (&client.ListOptions{}).ApplyOptions(opts), c.api.allOf(kindOf(into))
	if options.FieldSelector != nil {
		for _, required := range options.FieldSelector.Requirements() {
			index, found := c.indexes["field:"+required.Field]
			if !found {
				return fmt.Errorf("the cache has no index of %s", required.Field)
			}
			objects = slices.DeleteFunc(objects, func(o client.Object) bool {
				values, err := index(o)
				return err != nil || !slices.Contains(values, o.GetNamespace()+"/"+required.Value)
			})
		}
	}
	return fillList(into, objects, options)
}

// IndexField implements client.FieldIndexer.
func (c *instantCache) IndexField(_ context.Context, _ client.Object, field string, valuesOf client.IndexerFunc) error {
	c.indexes["field:"+field] = func(stored any) (values []string, _ error) {
		o := stored.(client.Object)
		for _, value := range valuesOf(o) {
			values = append(values, o.GetNamespace()+"/"+value)
		}
		return values, nil
	}
	return nil
}

// WaitForCacheSync implements cache.Informers.
func (*instantCache) WaitForCacheSync(context.Context) bool { return true }

// GetInformer implements cache.Informers.
func (c *instantCache) GetInformer(_ context.Context, o client.Object, _ ...cache.InformerGetOption) (cache.Informer, error) {
	return informer{cache: c, kind: kindOf(o)}, nil
}

type informer struct {
	cache.Informer
	cache *instantCache
	kind  string
}

// registration is a handler of the events of one kind.
type registration struct {
	toolscache.ResourceEventHandlerRegistration
	toolscache.ResourceEventHandler
	kind  string
	cache *instantCache
}

// HasSynced implements toolscache.ResourceEventHandlerRegistration.
func (*registration) HasSynced() bool { return true }

// AddIndexers implements cache.Informer.
func (i informer) AddIndexers(indexes toolscache.Indexers) error {
	for name, index := range indexes {
		i.cache.indexes[name] = index
	}
	return nil
}

// AddEventHandler implements cache.Informer.
func (i informer) AddEventHandler(h toolscache.ResourceEventHandler) (toolscache.ResourceEventHandlerRegistration, error) {
	api, r := i.cache.api, &registration{ResourceEventHandler: h, kind: i.kind, cache: i.cache}
	api.writing.Lock()
	defer api.writing.Unlock()
	for _, o := range api.allOf(i.kind) {
		h.OnAdd(clone(o), true)
	}
	api.handlers = append(api.handlers, r)
	return r, nil
}

// AddEventHandlerWithOptions implements cache.Informer.
func (i informer) AddEventHandlerWithOptions(h toolscache.ResourceEventHandler, _ toolscache.HandlerOptions) (toolscache.ResourceEventHandlerRegistration, error) {
	return i.AddEventHandler(h)
}

// RemoveEventHandler implements cache.Informer.
func (i informer) RemoveEventHandler(removed toolscache.ResourceEventHandlerRegistration) error {
	i.cache.removeHandlers(func(r *registration) bool { return r == removed })
	return nil
}

// stop ends the delivery of events to the handlers of this cache.
func (c *instantCache) stop() { c.removeHandlers(func(r *registration) bool { return r.cache == c }) }

func (c *instantCache) removeHandlers(matches func(*registration) bool) {
	c.api.writing.Lock()
	defer c.api.writing.Unlock()
	c.api.handlers = slices.DeleteFunc(c.api.handlers, matches)
}
