package fakeapi

import (
	"context"
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	corev1apply "k8s.io/client-go/applyconfigurations/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

// A call writes a pod, which the caller has read and then changed.
type call func(ctx context.Context, c client.Client, read, changed *corev1.Pod) error

var calls = []call{
	func(ctx context.Context, c client.Client, _, changed *corev1.Pod) error {
		changed.ResourceVersion, changed.Status = "", corev1.PodStatus{}
		return c.Create(ctx, changed)
	},
	func(ctx context.Context, c client.Client, _, changed *corev1.Pod) error {
		return c.Update(ctx, changed)
	},
	func(ctx context.Context, c client.Client, _, changed *corev1.Pod) error {
		return c.Status().Update(ctx, changed)
	},
	func(ctx context.Context, c client.Client, read, changed *corev1.Pod) error {
		return c.Patch(ctx, changed, client.MergeFrom(read))
	},
	func(ctx context.Context, c client.Client, read, changed *corev1.Pod) error {
		return c.Patch(ctx, changed, client.MergeFrom(read), client.DryRunAll)
	},
	func(ctx context.Context, c client.Client, read, changed *corev1.Pod) error {
		return c.Patch(ctx, changed, client.MergeFromWithOptions(read, client.MergeFromWithOptimisticLock{}), client.FieldOwner("patcher"))
	},
	func(ctx context.Context, c client.Client, read, changed *corev1.Pod) error {
		return c.Status().Patch(ctx, changed, client.MergeFromWithOptions(read, client.MergeFromWithOptimisticLock{}))
	},
	func(ctx context.Context, c client.Client, _, changed *corev1.Pod) error {
		return c.Delete(ctx, changed)
	},
}

func bothClients(t *testing.T) (original, fast client.Client) {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := corev1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	builder := func() *fake.ClientBuilder {
		return fake.NewClientBuilder().WithScheme(scheme).
			WithIndex(&corev1.Pod{}, metav1.ObjectNameField, func(o client.Object) []string { return []string{o.GetName()} })
	}
	return builder().Build(), Build(builder(), scheme, &corev1.Pod{})
}

// outcome is what a caller can tell after a call.
type outcome struct {
	Failed   bool
	Reason   metav1.StatusReason
	Pods     [][]corev1.Pod
	Metadata []metav1.PartialObjectMetadata
}

// randomCall makes the same call for the same seed. One call in four starts from an outdated version.
func randomCall(t *testing.T, c client.Client, seed uint64) outcome {
	t.Helper()
	r := rand.New(rand.NewPCG(seed, 1))
	read := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: fmt.Sprint("ns-", r.IntN(2)), Name: fmt.Sprint("pod-", r.IntN(2))}}
	if err := c.Get(t.Context(), client.ObjectKeyFromObject(read), read); client.IgnoreNotFound(err) != nil {
		t.Fatal(err)
	}
	if r.IntN(4) == 0 {
		read.ResourceVersion = "1"
	}
	changed := read.DeepCopy()
	changed.Labels = []map[string]string{{}, {"role": "broker"}, {"role": "controller"}}[r.IntN(3)]
	changed.Finalizers = [][]string{nil, {"test/hold"}}[r.IntN(2)]
	changed.Spec.NodeName = fmt.Sprint("node-", seed)
	changed.Status.StartTime = &metav1.Time{Time: time.Unix(int64(seed), 500)}
	err := calls[r.IntN(len(calls))](t.Context(), c, read, changed)

	got := outcome{Failed: err != nil, Reason: apierrors.ReasonForError(err)}
	if err == nil {
		// The fake client returns from an update what it was given, and not what it stored.
		answered, err := throughJSON(changed)
		if err != nil {
			t.Fatal(err)
		}
		got.Pods = append(got.Pods, []corev1.Pod{*answered.(*corev1.Pod)})
	}
	clear(changed.Labels) // This must not reach the stored pod.
	for _, selection := range []client.ListOption{
		client.InNamespace(""), client.InNamespace("ns-0"), client.MatchingLabels{"role": "broker"}, client.MatchingFields{metav1.ObjectNameField: "pod-1"},
	} {
		var list corev1.PodList
		if err := c.List(t.Context(), &list, selection); err != nil {
			t.Fatal(err)
		}
		got.Pods = append(got.Pods, list.Items)
	}
	var metadata metav1.PartialObjectMetadataList
	metadata.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("PodList"))
	if err := c.List(t.Context(), &metadata, client.MatchingLabels{"role": "controller"}); err != nil {
		t.Fatal(err)
	}
	got.Metadata = metadata.Items
	for i := range got.Metadata {
		forgetTimeOfDeletion(&got.Metadata[i])
	}
	for _, pods := range got.Pods {
		for i := range pods {
			forgetTimeOfDeletion(&pods[i])
		}
	}
	return got
}

// forgetTimeOfDeletion removes a time that comes from the real clock.
func forgetTimeOfDeletion(o client.Object) {
	if o.GetDeletionTimestamp() != nil {
		o.SetDeletionTimestamp(&metav1.Time{})
	}
}

func TestRandomCallsGiveTheSameResultsAsControllerRuntimesFakeClient(t *testing.T) {
	original, fast := bothClients(t)
	reasons := map[metav1.StatusReason]int{}
	for seed := range uint64(500) {
		want, got := randomCall(t, original, seed), randomCall(t, fast, seed)
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("call %d:\n got %+v\nwant %+v", seed, got, want)
		}
		reasons[got.Reason]++
	}
	for _, reason := range []metav1.StatusReason{"", metav1.StatusReasonConflict, metav1.StatusReasonNotFound, metav1.StatusReasonAlreadyExists} {
		if reasons[reason] == 0 {
			t.Errorf("no call ended with the reason %q", reason)
		}
	}
}

func TestApplyRemovesOnlyTheFieldsThatItsManagerNoLongerSets(t *testing.T) {
	original, fast := bothClients(t)
	for name, c := range map[string]client.Client{"the fake client": original, "the fast client": fast} {
		t.Run(name, func(t *testing.T) {
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			apply := func(data map[string]string) {
				t.Helper()
				must(c.Apply(t.Context(), corev1apply.ConfigMap("c", "ns").WithData(data), client.FieldOwner("operator"), client.ForceOwnership))
			}
			cm := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "c"}, Data: map[string]string{"created": "1"}}
			must(c.Create(t.Context(), cm))
			apply(map[string]string{"kept": "1", "dropped": "1", "edited": "1"})
			must(c.Get(t.Context(), client.ObjectKeyFromObject(cm), cm))
			cm.Data["edited"] = "2"
			must(c.Update(t.Context(), cm))
			apply(map[string]string{"kept": "2"})
			must(c.Get(t.Context(), client.ObjectKeyFromObject(cm), cm))
			if want := map[string]string{"created": "1", "kept": "2", "edited": "2"}; !reflect.DeepEqual(cm.Data, want) {
				t.Errorf("the data is %v, want %v", cm.Data, want)
			}
		})
	}
}
