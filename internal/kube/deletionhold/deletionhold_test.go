package deletionhold_test

import (
	"context"
	"fmt"
	"maps"
	"runtime"
	"sync"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/sluice-kafka/sluice/internal/kube/deletionhold"
)

var (
	key = client.ObjectKey{Namespace: "sluice", Name: deletionhold.LeaseName}
	now = time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)
)

func TestRecordingARefusalDropsOnlyRecordsThatAreADayOld(t *testing.T) {
	lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name, Annotations: map[string]string{
		"kafka-old": "2026-01-01T11:59:59Z", "kafka-recent": "2026-01-01T12:00:01Z", "kafka-unreadable": "soon", "note": "2020-01-01T00:00:00Z",
	}}}
	want, api := maps.Clone(lease.Annotations), fake.NewClientBuilder().WithObjects(lease).Build()
	delete(want, "kafka-old")
	want["kafka-new"] = "2026-01-02T12:00:00Z"
	if err := deletionhold.New(api, api, key).Record(t.Context(), "new", now); err != nil {
		t.Fatal(err)
	}
	if err := api.Get(t.Context(), key, lease); err != nil || !maps.Equal(lease.Annotations, want) {
		t.Errorf("got %v, %v, want %v", lease.Annotations, err, want)
	}
}

func TestRefusalsThatTwoReplicasRecordAtOnceAreBothKept(t *testing.T) {
	api := fake.NewClientBuilder().Build()
	other := deletionhold.New(api, api, key)
	overtaken := interceptor.NewClient(api, interceptor.Funcs{Create: func(ctx context.Context, c client.WithWatch, o client.Object, _ ...client.CreateOption) error {
		if err := other.Record(ctx, "a", now); err != nil {
			return err
		}
		return c.Create(ctx, o)
	}})
	if err := deletionhold.New(overtaken, overtaken, key).Record(t.Context(), "b", now); err != nil {
		t.Fatal(err)
	}
	if holds, err := other.Read(t.Context()); err != nil || !maps.Equal(holds, deletionhold.Holds{"a": now, "b": now}) {
		t.Errorf("got %v, %v", holds, err)
	}
}

func TestSimultaneousRefusalsOnSeveralReplicasLoseNoHold(t *testing.T) {
	api := interceptor.NewClient(fake.NewClientBuilder().Build(), interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, k client.ObjectKey, o client.Object, _ ...client.GetOption) error {
			defer runtime.Gosched() // lets the others read the same version
			return c.Get(ctx, k, o)
		},
	})
	want := deletionhold.Holds{}
	var requests sync.WaitGroup
	for replica := range 3 {
		store := deletionhold.New(api, api, key)
		for i := range 100 {
			uid := types.UID(fmt.Sprint(replica, "-", i))
			want[uid] = now
			requests.Go(func() {
				if err := store.Record(t.Context(), uid, now); err != nil {
					t.Error(err)
				}
			})
		}
	}
	requests.Wait()
	if got, err := deletionhold.New(api, api, key).Read(t.Context()); err != nil || !maps.Equal(got, want) {
		t.Errorf("the Lease has %d of %d refusals: %v", len(got), len(want), err)
	}
}

func TestRefusalThatIsRecordedLateDoesNotShortenAHold(t *testing.T) {
	api := fake.NewClientBuilder().Build()
	store := deletionhold.New(api, api, key)
	for _, at := range []time.Time{now, now.Add(-time.Minute)} {
		if err := store.Record(t.Context(), "a", at); err != nil {
			t.Fatal(err)
		}
	}
	if holds, err := store.Read(t.Context()); err != nil || !holds["a"].Equal(now) {
		t.Errorf("got %v, %v", holds, err)
	}
}
