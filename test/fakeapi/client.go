// Package fakeapi makes controller-runtime's fake client fast enough for tests that simulate whole clusters.
//
// The fake client converts an object to JSON and back for each read, and up to eight times for a patch. This
// package answers ordinary reads, updates and merge patches of Go types itself. It leaves everything else to
// the fake client, including conflicts, dry runs, unstructured objects and objects that are being deleted.
package fakeapi

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"

	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

// Build builds a fake client in which the kinds of withStatus have a status subresource. The builder must have no
// interceptors, because some calls would bypass them: wrap the result instead. Managed fields are never returned.
func Build(builder *fake.ClientBuilder, scheme *runtime.Scheme, withStatus ...client.Object) client.WithWatch {
	s := &shortcuts{tracker: newTracker(scheme)}
	for _, o := range withStatus {
		s.withStatus = append(s.withStatus, reflect.TypeOf(o))
	}
	slow := builder.WithScheme(scheme).WithObjectTracker(s.tracker).WithStatusSubresource(withStatus...).Build()
	return interceptor.NewClient(slow, s.funcs())
}

// shortcuts are the calls that bypass the fake client.
type shortcuts struct {
	tracker    *tracker
	withStatus []reflect.Type
	// writing keeps the fake client from changing an object between the read and the write of a shortcut.
	writing sync.Mutex
}

func (s *shortcuts) funcs() interceptor.Funcs {
	return interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
			if _, resource, ok := s.kindOf(o); ok {
				return s.get(resource, key, o)
			}
			return c.Get(ctx, key, o, opts...)
		},
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, opts ...client.ListOption) error {
			if s.list(list, (&client.ListOptions{}).ApplyOptions(opts)) {
				return nil
			}
			return c.List(ctx, list, opts...)
		},
		Update: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.UpdateOption) error {
			defer s.lock()()
			if len(opts) == 0 && s.write(o, nil, false) {
				return nil
			}
			return c.Update(ctx, o, opts...)
		},
		SubResourceUpdate: func(ctx context.Context, c client.Client, sub string, o client.Object, opts ...client.SubResourceUpdateOption) error {
			defer s.lock()()
			if sub == "status" && len(opts) == 0 && s.write(o, nil, true) {
				return nil
			}
			return c.SubResource(sub).Update(ctx, o, opts...)
		},
		Patch: func(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, opts ...client.PatchOption) error {
			defer s.lock()()
			if onlyNameTheOwner(opts) && s.write(o, p, false) {
				return nil
			}
			return c.Patch(ctx, o, p, opts...)
		},
		SubResourcePatch: func(ctx context.Context, c client.Client, sub string, o client.Object, p client.Patch, opts ...client.SubResourcePatchOption) error {
			defer s.lock()()
			if sub == "status" && onlyNameTheOwner(opts) && s.write(o, p, true) {
				return nil
			}
			return c.SubResource(sub).Patch(ctx, o, p, opts...)
		},
		Apply: func(ctx context.Context, c client.WithWatch, o runtime.ApplyConfiguration, opts ...client.ApplyOption) error {
			defer s.lock()()
			return c.Apply(ctx, o, opts...)
		},
		Delete: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.DeleteOption) error {
			defer s.lock()()
			return c.Delete(ctx, o, opts...)
		},
		DeleteAllOf: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.DeleteAllOfOption) error {
			defer s.lock()()
			return c.DeleteAllOf(ctx, o, opts...)
		},
	}
}

func (s *shortcuts) lock() (unlock func()) {
	s.writing.Lock()
	return s.writing.Unlock
}

func onlyNameTheOwner[Option any](opts []Option) bool {
	return !slices.ContainsFunc(opts, func(o Option) bool {
		_, isOwner := any(o).(client.FieldOwner)
		return !isOwner
	})
}

// kindOf returns the kind and the resource of an object, or of the items of a list, unless it is unstructured
// or the metadata of a single object.
func (s *shortcuts) kindOf(o runtime.Object) (schema.GroupVersionKind, schema.GroupVersionResource, bool) {
	switch o.(type) {
	case runtime.Unstructured, *metav1.PartialObjectMetadata:
		return schema.GroupVersionKind{}, schema.GroupVersionResource{}, false
	}
	kind, err := apiutil.GVKForObject(o, s.tracker.scheme)
	if _, isList := o.(client.ObjectList); isList {
		kind.Kind = strings.TrimSuffix(kind.Kind, "List")
	}
	resource, _ := meta.UnsafeGuessKindToResource(kind)
	return kind, resource, err == nil
}

func (s *shortcuts) get(resource schema.GroupVersionResource, key client.ObjectKey, into client.Object) error {
	stored, err := s.tracker.Get(resource, key.Namespace, key.Name)
	if err == nil {
		answer(into, stored)
	}
	return err
}

// list reports whether it has set the items of the list. It can select by labels, and by no field but the name.
func (s *shortcuts) list(into client.ObjectList, opts *client.ListOptions) bool {
	kind, resource, ok := s.kindOf(into)
	var name string
	if ok && opts.FieldSelector != nil {
		name, ok = opts.FieldSelector.RequiresExactMatch(metav1.ObjectNameField)
		ok = ok && name != "" && len(opts.FieldSelector.Requirements()) == 1
	}
	if !ok {
		return false
	}
	all, err := s.tracker.List(resource, kind, opts.Namespace)
	if err != nil {
		return false
	}
	items, err := meta.ExtractList(all)
	if err != nil {
		return false
	}
	items = slices.DeleteFunc(items, func(item runtime.Object) bool {
		o := item.(client.Object)
		return name != "" && o.GetName() != name || opts.LabelSelector != nil && !opts.LabelSelector.Matches(labels.Set(o.GetLabels()))
	})
	_, onlyMetadata := into.(*metav1.PartialObjectMetadataList)
	for i, item := range items {
		hideBookkeeping(item.(client.Object))
		if onlyMetadata {
			items[i] = meta.AsPartialObjectMetadata(item.(client.Object))
			items[i].GetObjectKind().SetGroupVersionKind(kind)
		}
	}
	return meta.SetList(into, items) == nil
}

// write patches an object or its status, or updates it if the patch is nil. It reports whether it has done so.
// Otherwise nothing has changed, and the fake client makes the write or says what is wrong with it.
func (s *shortcuts) write(o client.Object, patch client.Patch, toStatus bool) bool {
	_, resource, ok := s.kindOf(o)
	hasSubresource := slices.Contains(s.withStatus, reflect.TypeOf(o))
	// The fake client gives some built-in kinds a status subresource without being asked.
	if !ok || !hasSubresource && (toStatus || statusOf(o).IsValid()) {
		return false
	}
	stored, err := s.tracker.Get(resource, o.GetNamespace(), o.GetName())
	if err != nil {
		return false
	}
	old := stored.(client.Object)
	changed, err := requested(old, o, patch)
	if err != nil || !isOrdinaryChange(old, changed) {
		return false
	}
	version, err := strconv.Atoi(old.GetResourceVersion())
	if err != nil {
		return false
	}
	switch {
	case toStatus:
		statusOf(old).Set(statusOf(changed))
		changed = old
	case hasSubresource:
		statusOf(changed).Set(statusOf(old))
	}
	changed.SetResourceVersion(strconv.Itoa(version + 1))
	if s.tracker.ObjectTracker.Update(resource, changed, o.GetNamespace()) != nil {
		return false
	}
	answer(o, changed)
	return true
}

// requested returns the object that an update or a merge patch asks for.
func requested(old, o client.Object, patch client.Patch) (client.Object, error) {
	if patch == nil {
		return throughJSON(o)
	}
	if patch.Type() != types.MergePatchType {
		return nil, errors.ErrUnsupported
	}
	difference, err := patch.Data(o)
	if err != nil {
		return nil, err
	}
	before, err := json.Marshal(old)
	if err != nil {
		return nil, err
	}
	after, err := jsonpatch.MergePatch(before, difference)
	if err != nil {
		return nil, err
	}
	return decodeLike(o, after)
}

// isOrdinaryChange is false for conflicts, and for objects that are being deleted or have managed fields.
func isOrdinaryChange(old, changed client.Object) bool {
	return changed.GetResourceVersion() == old.GetResourceVersion() &&
		old.GetDeletionTimestamp() == nil && changed.GetDeletionTimestamp() == nil &&
		len(old.GetManagedFields()) == 0 && len(changed.GetManagedFields()) == 0
}

func statusOf(o client.Object) reflect.Value { return reflect.ValueOf(o).Elem().FieldByName("Status") }

// answer hands an object to the caller. The tracker must not hold the same object, but a copy.
func answer(into client.Object, o runtime.Object) {
	reflect.ValueOf(into).Elem().Set(reflect.ValueOf(o).Elem())
	hideBookkeeping(into)
}

// hideBookkeeping clears the fields that the fake client does not return for a Go type.
func hideBookkeeping(o client.Object) {
	o.SetManagedFields(nil)
	o.GetObjectKind().SetGroupVersionKind(schema.GroupVersionKind{})
}
