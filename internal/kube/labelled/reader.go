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

// maxRemembered limits the encoded size of all answers that a Reader remembers.
const maxRemembered = 16 << 20

// Reader reads complete objects of kinds whose informer cache holds only stubs, which are objects stripped down to their name,
// resource version and a few labels (see Stub). It fetches the complete objects from the API server, and remembers the
// responses. It asks again only when the resource versions of the stubs differ from those that it remembers. The objects are
// at least as recent as their stubs, and have no managedFields.
type Reader struct {
	stubs, live client.Reader

	mu      sync.Mutex
	answers map[cacheKey]answer
	size    int
}

var _ client.Reader = (*Reader)(nil)

// NewReader returns a Reader. stubs is an informer cache that uses the transform Stub. live reads from the API server, and
// should be wrapped with Limit.
func NewReader(stubs, live client.Reader) *Reader {
	return &Reader{stubs: stubs, live: live, answers: map[cacheKey]answer{}}
}

// cacheKey identifies a read: a Get by name, or a List by label selector.
type cacheKey struct {
	of                        reflect.Type
	namespace, nameOrSelector string
}

type answer struct {
	// contents are an object or a list, and are never changed.
	contents runtime.Object
	// versions are the resource versions of the objects, by namespace and name.
	versions map[client.ObjectKey]string
	size     int
}

// Get implements client.Reader. If the request to the API server fails, Get returns the version of the object that it read
// last, as a lagging cache would.
func (r *Reader) Get(ctx context.Context, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	q := cacheKey{reflect.TypeOf(into), key.Namespace, key.Name}
	if err := r.stubs.Get(ctx, key, into); err != nil {
		return err
	}
	last, known := r.recall(q)
	if !known || last.versions[key] != into.GetResourceVersion() {
		current := reflect.New(q.of.Elem()).Interface().(client.Object)
		switch err := r.live.Get(ctx, key, current); {
		case err == nil:
			current.SetManagedFields(nil)
			last = r.remember(q, current, map[client.ObjectKey]string{key: current.GetResourceVersion()})
		case !known || apierrors.IsNotFound(err):
			return err
		}
	}
	assign(into, last.contents.DeepCopyObject())
	return nil
}

// List implements client.Reader.
func (r *Reader) List(ctx context.Context, into client.ObjectList, opts ...client.ListOption) error {
	asked := (&client.ListOptions{}).ApplyOptions(opts)
	if !selectsStubs(asked) {
		return r.live.List(ctx, into, opts...)
	}
	q := cacheKey{reflect.TypeOf(into), asked.Namespace, asked.LabelSelector.String()}
	if err := r.stubs.List(ctx, into, opts...); err != nil {
		return err
	}
	versions, err := versionsOf(into)
	if err != nil || len(versions) == 0 {
		return err
	}
	last, _ := r.recall(q)
	if !maps.Equal(last.versions, versions) {
		current := reflect.New(q.of.Elem()).Interface().(client.ObjectList)
		if err := r.live.List(ctx, current, opts...); err != nil {
			return err
		}
		if versions, err = versionsOf(current); err != nil {
			return err
		}
		last = r.remember(q, current, versions)
	}
	assign(into, last.contents.DeepCopyObject())
	return nil
}

// selectsStubs reports whether a list can be evaluated on stubs, which requires that it selects only by labels that stubs keep.
func selectsStubs(asked *client.ListOptions) bool {
	if asked.LabelSelector == nil || asked.FieldSelector != nil || asked.Limit > 0 {
		return false
	}
	requirements, _ := asked.LabelSelector.Requirements()
	return !slices.ContainsFunc(requirements, func(r labels.Requirement) bool { return !slices.Contains(stubLabels, r.Key()) })
}

// versionsOf returns the resource versions of the objects in a list, and removes the managedFields from these objects.
func versionsOf(list client.ObjectList) (map[client.ObjectKey]string, error) {
	versions := map[client.ObjectKey]string{}
	return versions, meta.EachListItem(list, func(item runtime.Object) error {
		o := item.(client.Object)
		o.SetManagedFields(nil)
		versions[client.ObjectKeyFromObject(o)] = o.GetResourceVersion()
		return nil
	})
}

func (r *Reader) recall(q cacheKey) (answer, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	a, known := r.answers[q]
	return a, known
}

// remember caches a response, and evicts random entries to make room. LRU would be the worst policy here: clusters are
// reconciled in turn, so the least recently used entry is the next to be needed.
func (r *Reader) remember(q cacheKey, contents runtime.Object, versions map[client.ObjectKey]string) answer {
	a := answer{contents: contents, versions: versions}
	s, ok := contents.(sized)
	if !ok {
		return a
	}
	a.size = s.Size()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.size += a.size - r.answers[q].size
	r.answers[q] = a
	for other, forgotten := range r.answers {
		if r.size <= maxRemembered {
			break
		}
		r.size -= forgotten.size
		delete(r.answers, other)
	}
	return a
}
