package health_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/test/stored"
)

func TestHealthConfigMapOfAnOlderOperatorVersionIsParsedCompletely(t *testing.T) {
	cm := stored.Objects[corev1.ConfigMap](t, stored.Fourth, "health.jsonl")[0]
	if name := health.ConfigMapName("my-cluster"); name != cm.Name {
		t.Errorf("the record is looked up as %s, and was stored as %s", name, cm.Name)
	}
	began, failed := time.Date(2026, 5, 4, 3, 2, 6, 0, time.UTC), time.Date(2026, 5, 4, 3, 4, 11, 0, time.UTC)
	want := health.Record{State: health.Unavailable, Since: failed, Problems: []health.Problem{
		{Kind: health.OfflinePartitions, Message: "Offline, without a leader: 1 partition (scratch-0)", Brokers: []int32{2}, Since: failed},
		{Kind: health.BrokersDown, Message: "Down, with replicas assigned: broker 2", Brokers: []int32{2}, Since: failed},
		{Kind: health.SingleReplica, Message: "Only one replica: topic scratch", Since: began},
	}}
	got, err := health.ParseRecord(cm.Data)
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
	if diff := cmp.Diff(cm.Data, got.Data(nil)); diff != "" {
		t.Errorf("(-stored +written again):\n%s", diff)
	}
}
