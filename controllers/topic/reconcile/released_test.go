package reconcile_test

import (
	"testing"
	"time"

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

func TestTopicThatHelmTookOverUnderAnEarlierVersionIsKeptInARollback(t *testing.T) {
	released := stored.Objects[apiv1.KafkaTopic](t, stored.Sixth, "helm-takeover.jsonl")[0]
	// The fake API server takes the time of a deletion from the real clock.
	status := released.Status.DeepCopy()
	for i := range status.Conditions {
		status.Conditions[i].LastTransitionTime = time.Now().UTC().Format(time.RFC3339)
	}
	e := newEnv(t)
	e.clock.SetTime(time.Now())
	e.kafka.SetTopic("orders", fake.Topic{ID: "id-orders", Partitions: 1, Replicas: 1})
	released.ResourceVersion, released.Status = "", *status
	e.Create(released)
	e.Delete("orders")
	e.settle()
	if e.wantTopic("orders", true); e.Exists("orders") || e.CountEvents("TopicKept") != 1 {
		t.Errorf("the resource exists: %v; Events: %q", e.Exists("orders"), e.Events)
	}
}
