package labelled

import (
	"context"
	"maps"
	"reflect"
	"slices"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// maxCachedBytes limits the total encoded size of the responses that a Reader caches.
const maxCachedBytes = 16 << 20

// Reader reads complete objects of the kinds whose informer cache holds only stubs. A stub is an object stripped down to its
// name, resource version and a few labels (see StripContents).
//
// Reader fetches the complete objects from the API server, and caches the responses. It fetches them again only when the
// stubs show other resource versions than the cached response. The objects that it returns are at least as recent as their
// stubs, and have no managedFields.
type Reader struct {
	stubCache, apiReader client.Reader

	mu          sync.Mutex
	responses   map[cacheKey]cachedResponse
	cachedBytes int
}

var _ client.Reader = (*Reader)(nil)

// NewReader returns a Reader. stubCache is an informer cache that uses the transform StripContents. apiReader reads from the API
// server, and should be wrapped with Limit.
func NewReader(stubCache, apiReader client.Reader) *Reader {
	return &Reader{stubCache: stubCache, apiReader: apiReader, responses: map[cacheKey]cachedResponse{}}
}

// cacheKey identifies a read: a Get by name, or a List by label selector.
type cacheKey struct {
	objectType                reflect.Type
	namespace, nameOrSelector string
}

type cachedResponse struct {
	// contents are an object or a list, and are never changed.
	contents runtime.Object
	// versions are the resource versions of the objects, by namespace and name.
	versions map[client.ObjectKey]string
	size     int
}

// Get implements client.Reader. If the request to the API server fails, Get returns the version of the object that it read
// last, as a lagging cache would.
func (r *Reader) Get(ctx context.Context, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	request := cacheKey{reflect.TypeOf(into), key.Namespace, key.Name}
	if err := r.stubCache.Get(ctx, key, into); err != nil {
		return err
	}
	cached, isCached := r.loadResponse(request)
	if !isCached || cached.versions[key] != into.GetResourceVersion() {
		current := reflect.New(request.objectType.Elem()).Interface().(client.Object)
		switch err := r.apiReader.Get(ctx, key, current); {
		case err == nil:
			current.SetManagedFields(nil)
			cached = r.storeResponse(request, current, map[client.ObjectKey]string{key: current.GetResourceVersion()})
		case !isCached || apierrors.IsNotFound(err):
			return err
		}
	}
	overwrite(into, cached.contents.DeepCopyObject())
	return nil
}

// List implements client.Reader.
func (r *Reader) List(ctx context.Context, into client.ObjectList, opts ...client.ListOption) error {
	listOptions := (&client.ListOptions{}).ApplyOptions(opts)
	if !canListFromStubs(listOptions) {
		return r.apiReader.List(ctx, into, opts...)
	}
	request := cacheKey{reflect.TypeOf(into), listOptions.Namespace, listOptions.LabelSelector.String()}
	if err := r.stubCache.List(ctx, into, opts...); err != nil {
		return err
	}
	versions, err := stripManagedFieldsAndGetVersions(into)
	if err != nil || len(versions) == 0 {
		return err
	}
	cached, _ := r.loadResponse(request)
	if !maps.Equal(cached.versions, versions) {
		current := reflect.New(request.objectType.Elem()).Interface().(client.ObjectList)
		if err := r.apiReader.List(ctx, current, opts...); err != nil {
			return err
		}
		if versions, err = stripManagedFieldsAndGetVersions(current); err != nil {
			return err
		}
		cached = r.storeResponse(request, current, versions)
	}
	overwrite(into, cached.contents.DeepCopyObject())
	return nil
}

// canListFromStubs reports whether the stub cache can tell which objects a list contains. The list must select only by labels
// that stubs keep.
func canListFromStubs(listOptions *client.ListOptions) bool {
	if listOptions.LabelSelector == nil || listOptions.FieldSelector != nil || listOptions.Limit > 0 {
		return false
	}
	requirements, _ := listOptions.LabelSelector.Requirements()
	return !slices.ContainsFunc(requirements, func(r labels.Requirement) bool { return !slices.Contains(stubLabels, r.Key()) })
}

// stripManagedFieldsAndGetVersions returns the resource versions of the objects in a list, and removes the managedFields from
// these objects.
func stripManagedFieldsAndGetVersions(list client.ObjectList) (map[client.ObjectKey]string, error) {
	versions := map[client.ObjectKey]string{}
	return versions, meta.EachListItem(list, func(item runtime.Object) error {
		o := item.(client.Object)
		o.SetManagedFields(nil)
		versions[client.ObjectKeyFromObject(o)] = o.GetResourceVersion()
		return nil
	})
}

func (r *Reader) loadResponse(request cacheKey) (cachedResponse, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	response, isCached := r.responses[request]
	return response, isCached
}

// storeResponse caches a response, and evicts random entries to make room. LRU would be the worst choice here: clusters are
// reconciled one after another in a cycle, so the least recently used entry is the next to be needed.
func (r *Reader) storeResponse(request cacheKey, contents runtime.Object, versions map[client.ObjectKey]string) cachedResponse {
	response := cachedResponse{contents: contents, versions: versions}
	s, ok := contents.(protobufSizer)
	if !ok {
		return response
	}
	response.size = s.Size()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.cachedBytes += response.size - r.responses[request].size
	r.responses[request] = response
	for evictedKey, evicted := range r.responses {
		if r.cachedBytes <= maxCachedBytes {
			break
		}
		r.cachedBytes -= evicted.size
		delete(r.responses, evictedKey)
	}
	return response
}
