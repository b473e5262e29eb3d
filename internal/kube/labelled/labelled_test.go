package labelled

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

func TestPodStrippedForTheCacheKeepsOnlyItsIdentityAndClusterLabel(t *testing.T) {
	identity := metav1.ObjectMeta{Namespace: "n", Name: "p", UID: "u", ResourceVersion: "1", Labels: map[string]string{apiv1.LabelCluster: "c"}}
	pod := &corev1.Pod{ObjectMeta: *identity.DeepCopy(), Spec: corev1.PodSpec{Volumes: []corev1.Volume{{Name: "v"}}}}
	pod.Labels["other"], pod.Annotations, pod.Finalizers = "label", map[string]string{"a": "b"}, []string{"f"}
	pod.OwnerReferences, pod.ManagedFields = []metav1.OwnerReference{{Name: "o"}}, []metav1.ManagedFieldsEntry{{Manager: "m"}}
	got, err := StripContents(pod)
	if diff := cmp.Diff(&corev1.Pod{ObjectMeta: identity}, got); diff != "" || err != nil {
		t.Errorf("error %v, -want +got:\n%s", err, diff)
	}
}

// env is a reader whose cache of stubs never lags.
type env struct {
	*testing.T
	*Reader
	store client.WithWatch
	// calls counts the reads from the API server. If failure is set, the reads fail with it.
	calls   int
	failure error
}

func newEnv(t *testing.T) *env {
	e := &env{T: t, store: fake.NewClientBuilder().Build()}
	stubs := interceptor.NewClient(e.store, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
			err := c.Get(ctx, key, o)
			overwrite(o, stubOf(o))
			return err
		},
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, opts ...client.ListOption) error {
			err := c.List(ctx, list, opts...)
			items := list.(*corev1.ConfigMapList).Items
			for i := range items {
				overwrite(&items[i], stubOf(&items[i]))
			}
			return err
		},
	})
	e.Reader = NewReader(stubs, interceptor.NewClient(e.store, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
			if e.calls++; e.failure != nil {
				return e.failure
			}
			return c.Get(ctx, key, o)
		},
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, opts ...client.ListOption) error {
			e.calls++
			return errors.Join(e.failure, c.List(ctx, list, opts...))
		},
	}))
	return e
}

func (e *env) must(err error) {
	e.Helper()
	if err != nil {
		e.Fatal(err)
	}
}

func (e *env) create(name, text string) *corev1.ConfigMap {
	e.Helper()
	cm := &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: "n", Name: name, Labels: map[string]string{apiv1.LabelCluster: "c", "other": "label"}},
		Data:       map[string]string{"text": text},
	}
	e.must(e.store.Create(e.Context(), cm))
	return cm
}

// wantList checks the texts in a list, and the calls so far. It changes the result, as callers may.
func (e *env) wantList(by client.MatchingLabels, want string, calls int) {
	e.Helper()
	var list corev1.ConfigMapList
	e.must(e.List(e.Context(), &list, client.InNamespace("n"), by))
	got := ""
	for _, cm := range list.Items {
		got += cm.Data["text"]
		clear(cm.Data)
	}
	if got != want || e.calls != calls {
		e.Errorf("read %q after %d calls, want %q after %d", got, e.calls, want, calls)
	}
}

func (e *env) get(name string) (string, error) {
	cm := &corev1.ConfigMap{}
	err := e.Get(e.Context(), client.ObjectKey{Namespace: "n", Name: name}, cm)
	defer clear(cm.Data)
	return cm.Data["text"], err
}

func TestReaderListsConfigMapsFromTheAPIServerAgainOnlyWhenOneChanges(t *testing.T) {
	e, ofCluster := newEnv(t), client.MatchingLabels{apiv1.LabelCluster: "c"}
	e.wantList(ofCluster, "", 0)
	a := e.create("a", "1")
	e.wantList(ofCluster, "1", 1)
	e.wantList(ofCluster, "1", 1)
	e.create("b", "2")
	e.wantList(ofCluster, "12", 2)
	a.Data["text"] = "3"
	e.must(e.store.Update(t.Context(), a))
	e.wantList(ofCluster, "32", 3)
	e.must(e.store.Delete(t.Context(), a))
	e.wantList(ofCluster, "2", 4)
	e.wantList(ofCluster, "2", 4)
	// Stubs do not have this label.
	e.wantList(client.MatchingLabels{"other": "label"}, "2", 5)

	e.create("c", "4")
	e.failure = errors.New("no answer")
	if err := e.List(t.Context(), &corev1.ConfigMapList{}, client.InNamespace("n"), ofCluster); !errors.Is(err, e.failure) {
		t.Errorf("error %v, want that of the API server", err)
	}
}

func TestObjectIsFetchedFromTheAPIServerAgainOnlyAfterItChanges(t *testing.T) {
	e := newEnv(t)
	want := func(text string, calls int) {
		t.Helper()
		if got, err := e.get("a"); got != text || e.calls != calls || err != nil {
			t.Errorf("read %q after %d calls (%v), want %q after %d", got, e.calls, err, text, calls)
		}
	}
	if _, err := e.get("a"); !apierrors.IsNotFound(err) {
		t.Errorf("error %v, want NotFound", err)
	}
	a := e.create("a", "1")
	want("1", 1)
	want("1", 1)
	a.Data["text"] = "2"
	e.must(e.store.Update(t.Context(), a))
	e.failure = errors.New("no answer")
	want("1", 2)
	e.create("b", "3")
	if _, err := e.get("b"); !errors.Is(err, e.failure) {
		t.Errorf("error %v, want that of the API server", err)
	}
	e.failure = nil
	want("2", 4)
}

func TestReaderLimitsTheMemoryUsedByCachedConfigMaps(t *testing.T) {
	e, text := newEnv(t), strings.Repeat("x", 1<<20)
	for i := range maxCachedBytes>>20 + 2 {
		if got, err := e.get(e.create(fmt.Sprint("c", i), text).Name); got != text || err != nil {
			t.Fatalf("read %d bytes: %v", len(got), err)
		}
	}
	if want := maxCachedBytes>>20 - 1; len(e.responses) != want {
		t.Errorf("%d answers of more than 1 MiB are remembered, want %d", len(e.responses), want)
	}
}
