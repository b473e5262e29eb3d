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

func TestQuorumProblemsRecordedByAnOlderOperatorVersionAreParsedCompletely(t *testing.T) {
	at := func(minute, second int) time.Time { return time.Date(2026, 12, 31, 4, minute, second, 0, time.UTC) }
	for file, want := range map[string]health.Record{
		"health-controller-behind.jsonl": {State: health.Degraded, Since: at(57, 51), Problems: []health.Problem{
			{
				Kind: health.ControllersBehind, Brokers: []int32{2}, Since: at(57, 51),
				Message: "Down or behind the active controller: controller 2. The quorum needs 2 of its 3 voters",
			},
			{
				Kind: health.DependsOnOneMachine, Brokers: []int32{0, 1}, Since: at(54, 46),
				Message: "Without machine node-a (Kafka nodes 0, 1), the controllers would lose their quorum, and 2 partitions (orders-0, orders-1) would be offline",
			},
		}},
		"health-no-controller.jsonl": {State: health.Unavailable, Since: at(54, 51), Problems: []health.Problem{{
			Kind: health.NoActiveController, Since: at(54, 51),
			Message: "Brokers answer, but no active controller does. No leader can be elected, so the partitions of a broker that fails stay unavailable",
		}}},
	} {
		t.Run(file, func(t *testing.T) {
			cm := stored.Objects[corev1.ConfigMap](t, stored.Fifth, file)[0]
			got, err := health.ParseRecord(cm.Data)
			if diff := cmp.Diff(want, got); err != nil || diff != "" {
				t.Fatalf("%v (-want +got):\n%s", err, diff)
			}
			if diff := cmp.Diff(cm.Data, got.Data(nil)); diff != "" {
				t.Errorf("(-stored +written again):\n%s", diff)
			}
		})
	}
}

func TestHealthRecordedByAnOlderOperatorVersionExpiresAfterItsTimeOfObservation(t *testing.T) {
	cm := stored.Objects[corev1.ConfigMap](t, stored.Sixth, "health.jsonl")[0]
	got, err := health.ParseRecord(cm.Data)
	if err != nil || got.State != health.Degraded || got.ObservedAt.Format(time.RFC3339) != cm.Data["observedAt"] {
		t.Fatalf("got %+v, %v", got, err)
	}
	if end := got.ObservedAt.Add(health.MaxAge); got.IsOutdated(end) || !got.IsOutdated(end.Add(time.Second)) {
		t.Errorf("the record does not expire at %s", end)
	}
	if diff := cmp.Diff(cm.Data, got.Data(nil)); diff != "" {
		t.Errorf("(-stored +written again):\n%s", diff)
	}
}
