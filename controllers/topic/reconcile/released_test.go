package reconcile_test

import (
	"testing"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/test/stored"
)

func TestUpgradeDoesNotResetConfigsThatAnEarlierVersionPreserved(t *testing.T) {
	released := stored.Objects[apiv1.KafkaTopic](t, stored.Third, "kept-config.jsonl")[0]
	e := newEnv(t)
	e.kafka.SetTopic("orders", fake.Topic{ID: "id-orders", Partitions: 1, Replicas: 1, Config: compacted()})
	released.ResourceVersion = ""
	e.Create(released)
	e.settle()
	e.WantReady("orders")
	e.wantOptions("orders", compacted())
	if got := e.Get("orders").Annotations[apiv1.AnnotationKeptConfig]; got != "cleanup.policy,retention.ms" {
		t.Errorf("%s is %q", apiv1.AnnotationKeptConfig, got)
	}
}
