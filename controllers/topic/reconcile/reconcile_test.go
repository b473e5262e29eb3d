package reconcile_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

func TestNewTopicIsCreatedFromTheSpecAndShownInTheStatus(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders", partitions(3), replicas(2), config("retention.ms", "1e6"), config("cleanup.policy", `["compact","delete"]`)))
	e.turn()
	e.WantReady("orders")
	got := e.kafka.Topics()["orders"]
	if got.Partitions != 3 || got.Replicas != 2 || got.Config["retention.ms"] != "1000000" || got.Config["cleanup.policy"] != "compact,delete" {
		t.Errorf("topic in Kafka: %+v", got)
	}
	kt := e.Get("orders")
	if !slices.Equal(kt.Finalizers, []string{apiv1.FinalizerTopic}) {
		t.Errorf("finalizers: %v", kt.Finalizers)
	}
	if s := kt.Status; s.TopicName != "orders" || s.TopicID != got.ID || s.Partitions != 3 || s.Replicas != 2 {
		t.Errorf("status: %+v", s)
	}
	e.wantCalls(e.kafka.Calls(), fake.DescribeTopics, fake.CreateTopics)
	if w := e.TakeWrites(); !slices.Equal(w, []string{"finalizer orders", "status orders"}) {
		t.Errorf("writes: %v, want one of each kind", w)
	}
}

func TestResyncOfUnchangedTopicsOnlyDescribesThemAndWritesNothing(t *testing.T) {
	e := newEnv(t, func(e *env) { e.maxBatchSize = 50 })
	var topics []*apiv1.KafkaTopic
	for i := range 100 {
		topics = append(topics, aTopic(fmt.Sprintf("topic-%d", i), partitions(2), config("retention.ms", "1000")))
	}
	e.Create(topics...)
	e.turn()
	e.TakeWrites()
	e.clock.Step(time.Hour)
	e.wantCalls(e.resync(), fake.DescribeTopics, fake.DescribeConfigs, fake.DescribeTopics, fake.DescribeConfigs)
	if w := e.TakeWrites(); len(w) > 0 {
		t.Errorf("writes: %v, want none", w)
	}
}

func TestBatchOfManyTopicsCallsEachKafkaAPIOnce(t *testing.T) {
	e := newEnv(t)
	for i := range 20 {
		e.Create(aTopic(fmt.Sprintf("old-%d", i), partitions(1)), aTopic(fmt.Sprintf("dying-%d", i)))
	}
	e.turn()
	e.kafka.Reset()
	for i := range 20 {
		e.Change(fmt.Sprintf("old-%d", i), func(kt *apiv1.KafkaTopic) { partitions(4)(kt); config("retention.ms", "5")(kt) })
		e.Delete(fmt.Sprintf("dying-%d", i))
		e.Create(aTopic(fmt.Sprintf("new-%d", i)))
	}
	e.turn()
	e.wantCalls(e.kafka.Calls(), fake.DeleteTopics, fake.DescribeTopics, fake.DescribeConfigs,
		fake.CreateTopics, fake.AlterConfigs, fake.CreatePartitions)
	if n := len(e.kafka.Topics()); n != 40 {
		t.Errorf("%d topics in Kafka, want 40", n)
	}
	e.WantReady("old-7", "new-7")
}

func TestChangedConfigsAreSetAndRemovedConfigsAreDeleted(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders", config("retention.ms", "1000"), config("preallocate", "true")))
	e.turn()
	e.Change("orders", func(kt *apiv1.KafkaTopic) {
		delete(kt.Spec.Config, "preallocate")
		config("retention.ms", `"2000"`)(kt)
	})
	e.turn()
	e.WantReady("orders")
	if got := e.kafka.Topics()["orders"].Config; len(got) != 1 || got["retention.ms"] != "2000" {
		t.Errorf("config in Kafka: %v", got)
	}
	e.settle()
	e.TakeWrites()
	e.wantCalls(e.resync(), fake.DescribeTopics, fake.DescribeConfigs)
}

func TestReplicationThrottleIsNotRemovedWhenDriftIsCorrected(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders"))
	e.turn()
	e.configure("orders", map[string]string{"leader.replication.throttled.replicas": "*", "retention.ms": "5"})
	e.clock.Step(time.Hour)
	e.resync()
	e.WantReady("orders")
	if got := e.kafka.Topics()["orders"].Config; len(got) != 1 || got["leader.replication.throttled.replicas"] != "*" {
		t.Errorf("config in Kafka: %v, want only the throttle", got)
	}
}

func TestPartitionsGrowAndNeverShrink(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders", partitions(2)))
	e.turn()
	e.Change("orders", partitions(5))
	e.turn()
	e.WantReady("orders")
	if got := e.Get("orders").Status.Partitions; got != 5 {
		t.Errorf("partitions in the status: %d, want 5", got)
	}
	e.Change("orders", partitions(3))
	e.turn()
	message := e.WantReason("orders", apiv1.ReasonNotSupported)
	if !strings.Contains(message, "has 5") {
		t.Errorf("message %q does not say what the topic has", message)
	}
	if got := e.kafka.Topics()["orders"].Partitions; got != 5 {
		t.Errorf("partitions in Kafka: %d, want 5", got)
	}
}

func TestReplicationFactorChangeIsRefusedWithoutARebalanceEngineButConfigsAreApplied(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders", partitions(2), replicas(1)))
	e.turn()
	e.Change("orders", func(kt *apiv1.KafkaTopic) { replicas(3)(kt); config("retention.ms", "7")(kt) })
	e.turn()
	message := e.WantReason("orders", apiv1.ReasonNotSupported)
	if !strings.Contains(message, "0-1") {
		t.Errorf("message %q does not name the partitions", message)
	}
	if got := e.kafka.Topics()["orders"].Config["retention.ms"]; got != "7" {
		t.Errorf("retention.ms is %q: the option should be set whatever the replicas gave", got)
	}
}

func TestTopicIsDeletedWithItsResource(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders"), aTopic("kept", annotation(apiv1.AnnotationDeletionPolicy, apiv1.DeletionPolicyRetain)))
	e.turn()
	e.Delete("orders", "kept")
	e.turn()
	if e.Exists("orders") || e.Exists("kept") {
		t.Error("a resource waits for its finalizer")
	}
	topics := e.kafka.Topics()
	if _, ok := topics["orders"]; ok {
		t.Error("the topic exists though its resource was deleted")
	}
	if _, ok := topics["kept"]; !ok {
		t.Error("a retained topic was deleted")
	}
}

func TestDeletionOfAMissingTopicSucceeds(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders"))
	e.turn()
	e.kafka.RemoveTopic("orders")
	e.Delete("orders")
	e.turn()
	if e.Exists("orders") {
		t.Error("the resource waits for its finalizer")
	}
}

func TestTopicDeletionDisabledErrorIsReportedAndRetriedAfterTenMinutes(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders"))
	e.turn()
	e.Delete("orders")
	e.kafka.TopicErrs[fake.DeleteTopics+" orders"] = fake.ErrDeletionDisabled
	e.turn()
	if message := e.WantReason("orders", apiv1.ReasonKafkaError); !strings.Contains(message, "TOPIC_DELETION_DISABLED") ||
		!strings.Contains(message, "delete.topic.enable") {
		t.Errorf("message: %q", message)
	}
	e.kafka.Reset()
	e.resync()
	e.wantCalls(e.kafka.Calls()) // the resync does not shorten the wait
	e.clock.Step(10 * time.Minute)
	e.turn()
	if e.Exists("orders") {
		t.Error("the deletion was not tried again after ten minutes")
	}
}

func TestFinalizerRemovedByHandIsRestored(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders"))
	e.turn()
	kt := e.Get("orders")
	kt.Finalizers = nil
	if err := e.Client.Update(e.ctx, kt); err != nil {
		t.Fatal(err)
	}
	e.sync()
	e.turn()
	if !hasFinalizer(e.Get("orders")) {
		t.Error("the finalizer is still missing")
	}
}

func TestTopicDeletedBySomebodyElseIsCreatedAgain(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders"))
	e.turn()
	first := e.Get("orders").Status.TopicID
	e.kafka.RemoveTopic("orders")
	e.clock.Step(time.Hour)
	e.resync()
	if now := e.Get("orders").Status.TopicID; now == first || now == "" {
		t.Errorf("topic ID %q after %q: want a new one", now, first)
	}
}

func TestResyncOfTenThousandUnchangedTopicsMakesFewCallsAndNoWrites(t *testing.T) {
	e := newEnv(t)
	for i := range 10_000 {
		kt := aTopic(fmt.Sprintf("topic-%d", i), partitions(2))
		kt.Finalizers = []string{apiv1.FinalizerTopic}
		kt.Status = apiv1.KafkaTopicStatus{
			TopicName: kt.Name, TopicID: kt.Name, ObservedGeneration: 1, Partitions: 2, Replicas: 1,
			Conditions: []apiv1.Condition{{Type: apiv1.ConditionReady, Status: "True"}},
		}
		e.kafka.SetTopic(kt.Name, fake.Topic{ID: kt.Name, Partitions: 2, Replicas: 1})
		e.observe(kt)
	}
	e.unwatched = true
	e.queue.Add(batch.PriorityResync, e.index.Keys()...)
	e.turn()
	if calls, writes := e.kafka.Calls(), e.TakeWrites(); len(calls) > 21 || len(writes) > 0 {
		t.Errorf("%d Admin calls and %d writes, want 21 calls at most and no write", len(calls), len(writes))
	}
}

func TestSluicesOwnWritesTriggerNoReconciliation(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders"))
	if turns := e.turn(); turns != 1 {
		t.Errorf("%d batches, want 1", turns)
	}
	if n := e.queue.Len(); n != 0 {
		t.Errorf("%d keys queued, want none", n)
	}
}
