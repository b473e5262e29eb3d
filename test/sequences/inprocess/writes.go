package inprocess

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strconv"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

var errModified = errors.New("the object has been modified")

// Create implements client.Writer.
func (a *API) Create(ctx context.Context, o client.Object, _ ...client.CreateOption) error {
	created := clone(o)
	created.SetGeneration(1)
	created.SetCreationTimestamp(metav1.Now().Rfc3339Copy())
	if err := a.admission.review(ctx, nil, created); err != nil {
		return err
	}
	if !a.commit(idOf(o), nil, created) {
		return apierrors.NewAlreadyExists(idOf(o).resource(), o.GetName())
	}
	copyInto(o, created)
	return nil
}

// Delete implements client.Writer.
func (a *API) Delete(ctx context.Context, o client.Object, _ ...client.DeleteOption) error {
	for {
		old, err := a.stored(idOf(o))
		if err != nil || old.GetDeletionTimestamp() != nil {
			return err
		}
		if err := a.admission.review(ctx, old, nil); err != nil {
			return err
		}
		deleted := clone(old)
		deleted.SetDeletionTimestamp(new(metav1.Now().Rfc3339Copy()))
		deleted.SetGeneration(old.GetGeneration() + 1)
		if a.commit(idOf(o), old, deleted) {
			return nil
		}
	}
}

// Update implements client.Writer.
func (a *API) Update(ctx context.Context, o client.Object, _ ...client.UpdateOption) error {
	return a.change(ctx, o, func(client.Object) (client.Object, error) { return clone(o), nil })
}

// Patch implements client.Writer for merge patches.
func (a *API) Patch(ctx context.Context, o client.Object, patch client.Patch, opts ...client.PatchOption) error {
	manager := (&client.PatchOptions{}).ApplyOptions(opts).FieldManager
	return a.change(ctx, o, func(old client.Object) (client.Object, error) {
		patched, err := merge(old, patch, o, "metadata", "spec")
		if err == nil && len(patched.GetFinalizers()) > len(old.GetFinalizers()) && slices.Contains(patched.GetFinalizers(), apiv1.FinalizerTopic) {
			patched.SetManagedFields([]metav1.ManagedFieldsEntry{{
				Manager: manager, FieldsV1: metav1.NewFieldsV1(`{"f:metadata":{"f:finalizers":{"v:\"` + apiv1.FinalizerTopic + `\"":{}}}}`),
			}})
		}
		return patched, err
	})
}

// Status implements client.StatusClient.
func (a *API) Status() client.SubResourceWriter { return statusWriter{api: a} }

type statusWriter struct {
	client.SubResourceWriter
	api *API
}

// Patch implements client.SubResourceWriter for merge patches.
func (s statusWriter) Patch(ctx context.Context, o client.Object, patch client.Patch, _ ...client.SubResourcePatchOption) error {
	return s.api.change(ctx, o, func(old client.Object) (client.Object, error) { return merge(old, patch, o, "status") })
}

// change replaces the stored version of o with the result of edit, and copies that result to o.
func (a *API) change(ctx context.Context, o client.Object, edit func(old client.Object) (client.Object, error)) error {
	for {
		old, err := a.stored(idOf(o))
		if err != nil {
			return err
		}
		changed, err := edit(old)
		if err != nil {
			return err
		}
		if changed.GetResourceVersion() != old.GetResourceVersion() {
			return apierrors.NewConflict(idOf(o).resource(), o.GetName(), errModified)
		}
		if spec := fieldOf(old, "Spec"); spec.IsValid() && !equality.Semantic.DeepEqual(spec.Interface(), fieldOf(changed, "Spec").Interface()) {
			changed.SetGeneration(old.GetGeneration() + 1)
		}
		if err := a.admission.review(ctx, old, changed); err != nil {
			return err
		}
		if reflect.DeepEqual(old, changed) || a.commit(idOf(o), old, changed) {
			copyInto(o, changed)
			return nil
		}
	}
}

// commit stores a new version of an object and tells the informers. It returns false if old is no longer the stored version.
func (a *API) commit(id objectID, old, changed client.Object) bool {
	a.writing.Lock()
	defer a.writing.Unlock()
	if current, _ := a.stored(id); current != old {
		return false
	}
	a.version++
	changed.SetResourceVersion(strconv.Itoa(a.version))
	if old == nil {
		changed.SetUID(types.UID("uid-" + changed.GetResourceVersion()))
	}
	isGone := changed.GetDeletionTimestamp() != nil && len(changed.GetFinalizers()) == 0
	a.mu.Lock()
	if a.objects[id] = changed; isGone {
		delete(a.objects, id)
	}
	a.mu.Unlock()
	for _, h := range a.handlers {
		switch {
		case h.kind != id.kind:
		case isGone:
			h.OnDelete(clone(old))
		case old == nil:
			h.OnAdd(clone(changed), false)
		default:
			h.OnUpdate(clone(old), clone(changed))
		}
	}
	return true
}
