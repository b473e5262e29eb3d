package deletionhold_test

import (
	"maps"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/sluice-kafka/sluice/internal/kube/deletionhold"
	"github.com/sluice-kafka/sluice/test/stored"
)

func TestRefusalsThatAnEarlierReleaseRecordedAreKeptBesideNewOnes(t *testing.T) {
	lease := stored.Objects[coordinationv1.Lease](t, stored.Sixth, "refused-deletions.jsonl")[0]
	api := fake.NewClientBuilder().WithObjects(lease).Build()
	first := time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)
	want := deletionhold.Holds{"uid-shop": first, "uid-logs": first.Add(time.Minute), "new": first.Add(time.Hour)}
	store := deletionhold.New(api, api, key)
	if err := store.Record(t.Context(), "new", want["new"]); err != nil {
		t.Fatal(err)
	}
	if holds, err := store.Read(t.Context()); err != nil || !maps.Equal(holds, want) {
		t.Errorf("got %v, %v, want %v", holds, err, want)
	}
}
