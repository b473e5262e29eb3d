package reconcile_test

import (
	"slices"
	"testing"

	"github.com/sluice-kafka/sluice/controllers/topic/fake"
)

func TestKafkaTopicBecomesReadyWhenAnotherClientCreatesTheTopicFirst(t *testing.T) {
	e := newEnv(t)
	e.kafka.BeforeCall = func(call string, _ []string) {
		if call == fake.CreateTopics {
			e.kafka.SetTopic("orders", fake.Topic{ID: "theirs", Partitions: 1, Replicas: 1, Config: map[string]string{}})
		}
	}
	e.Create(aTopic("orders", partitions(3)))
	b, _ := e.next()
	e.reconcile(b)
	e.queue.Done(b)
	e.sync()
	if calls := e.kafka.Calls(); !slices.Contains(calls, fake.CreateTopics) {
		t.Fatalf("calls to Kafka: %v, want a creation", calls)
	}
	if conditions := e.Get("orders").Status.Conditions; len(conditions) > 0 {
		t.Errorf("conditions: %+v, want none before the topic is described again", conditions)
	}

	// The reconciliation continues without waiting for a resync.
	e.settle()
	e.WantReady("orders")
	if got := e.kafka.Topics()["orders"]; got.ID != "theirs" || got.Partitions != 3 {
		t.Errorf("Kafka has %+v, want the topic that appeared, with 3 partitions", got)
	}
}
