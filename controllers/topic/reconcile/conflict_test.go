package reconcile_test

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

func TestOlderOfTwoResourcesWithTheSameTopicNameManagesTheTopic(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("younger", topicName("orders"), createdAfter(time.Minute)), aTopic("older", topicName("orders")))
	e.turn()
	e.WantReady("older")
	if message := e.WantReason("younger", apiv1.ReasonResourceConflict); !strings.Contains(message, "ns/older") {
		t.Errorf("message %q does not name the manager", message)
	}
	if kt := e.Get("younger"); kt.Status.TopicName != "" || hasFinalizer(kt) {
		t.Errorf("the younger claims the name: %+v", kt)
	}
	// It can still be given a name of its own.
	e.Change("younger", topicName("payments"))
	e.turn()
	e.WantReady("younger")
}

func TestPausedKafkaTopicDoesNotLoseItsTopicToAnotherKafkaTopic(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("older", topicName("orders")), aTopic("younger", topicName("orders"), createdAfter(time.Minute)))
	e.turn()
	e.Change("older", func(kt *apiv1.KafkaTopic) {
		annotation(apiv1.AnnotationPauseReconciliation, "true")(kt)
		partitions(9)(kt)
	})
	e.turn()
	if c := mainCondition(e.Get("older")); c.Type != apiv1.ConditionReconciliationPaused {
		t.Errorf("condition: %+v", c)
	}
	if s := e.Get("older").Status; s.TopicName != "orders" || s.TopicID != e.kafka.Topics()["orders"].ID {
		t.Errorf("status of the paused: %+v, want the name and the ID", s)
	}
	e.WantReason("younger", apiv1.ReasonResourceConflict)
	if got := e.kafka.Topics()["orders"].Partitions; got != 1 {
		t.Errorf("%d partitions: a paused resource was acted on", got)
	}
}

func TestTopicNamedByTwoResourcesIsDeletedWhenBothAreDeleted(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("a", topicName("orders"), fake.Finalized), aTopic("b", topicName("orders"), fake.Finalized, createdAfter(time.Minute)))
	e.turn()
	e.Delete("b", "a")
	e.turn()
	if e.Exists("a") || e.Exists("b") {
		t.Error("a resource waits for its finalizer")
	}
	if _, there := e.kafka.Topics()["orders"]; there {
		t.Error("the topic exists though all of its resources were deleted")
	}
}

func TestKafkaTopicStillManagesItsOriginalTopicWhenSpecTopicNameIsEdited(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders"), aTopic("payments"))
	e.turn()
	e.Change("orders", topicName("payments"))
	e.turn()
	if message := e.WantReason("orders", apiv1.ReasonNotSupported); !strings.Contains(message, `back to "orders"`) {
		t.Errorf("message %q does not say what to do", message)
	}
	if got := e.Get("orders").Status.TopicName; got != "orders" {
		t.Errorf("name in the status: %q", got)
	}
	e.WantReady("payments") // the refused name is not claimed
	e.Delete("orders")
	e.turn()
	topics := e.kafka.Topics()
	if _, there := topics["orders"]; there {
		t.Error("the old name was not deleted")
	}
	if _, there := topics["payments"]; !there {
		t.Error("another's topic was deleted")
	}
}

func TestUnmanagedResourceIsLeftAlone(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders", annotation(apiv1.AnnotationManaged, "false")))
	e.turn()
	if c := mainCondition(e.Get("orders")); c.Type != apiv1.ConditionUnmanaged {
		t.Errorf("condition: %+v", c)
	}
	e.wantCalls(e.kafka.Calls())
	e.kafka.SetTopic("orders", fake.Topic{Partitions: 1, Replicas: 1})
	e.Delete("orders")
	e.turn()
	if len(e.kafka.Topics()) != 1 || e.Exists("orders") {
		t.Error("want only the resource deleted")
	}
}

func TestDeletedKafkaTopicIsNotProcessedAgainAfterItsFinalizerIsRemoved(t *testing.T) {
	e := newEnv(t)
	dying := aTopic("orders")
	deleted := metav1.NewTime(fake.Start)
	dying.Finalizers, dying.DeletionTimestamp, dying.ResourceVersion = []string{apiv1.FinalizerTopic}, &deleted, "7"
	e.observe(dying)
	// This is the API server's response. The watch reports the deletion later.
	answer := dying.DeepCopy()
	answer.Finalizers = nil
	e.index.PutWritten(answer)
	for _, s := range e.index.All() {
		if v := topicplan.DecideAction(s.ActionInput); v.Action != topicplan.Nothing {
			t.Errorf("decision %+v, want nothing more to be done", v)
		}
	}
}

func TestRecreatedKafkaTopicIsReconciledDespiteALateAPIResponseAboutItsPredecessor(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders"))
	e.turn()
	e.WantReady("orders")
	e.Delete("orders")
	// The watch event arrives before the response to the write that deletes the first resource.
	e.AfterWrite = func(string) {
		e.AfterWrite = nil
		e.sync()
		e.Create(aTopic("orders", func(kt *apiv1.KafkaTopic) { kt.UID = "uid-next" }))
		e.unwatched = true
	}
	e.turn()
	e.unwatched = false
	if kt, known := e.index.Get(key{Namespace: "ns", Name: "orders"}); !known || kt.UID != "uid-next" {
		t.Errorf("known of the name: %+v", kt)
	}
	e.clock.Step(time.Minute)
	e.turn()
	if e.AfterWrite != nil {
		t.Fatal("the first one was not released")
	}
	e.WantReady("orders")
}

func TestOlderKafkaTopicWinsAConflictIfNeitherManagesTheTopicYet(t *testing.T) {
	e := newEnv(t)
	e.kafka.SetTopic("orders", fake.Topic{Partitions: 4, Replicas: 1})
	e.Create(aTopic("younger", topicName("orders"), partitions(2)))
	e.turn()
	e.WantReason("younger", apiv1.ReasonNotSupported)
	e.Create(aTopic("older", topicName("orders"), createdAfter(-time.Minute)))
	e.turn()
	e.WantReady("older")
	e.WantReason("younger", apiv1.ReasonResourceConflict)
}

// The user's change comes between the creation and the status that names the topic.
func TestChangingSpecTopicNameDuringCreationIsRefusedAndCreatesNoSecondTopic(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders", topicName("first")))
	e.kafka.BeforeCall = func(call string, _ []string) {
		if call == fake.CreateTopics {
			e.Change("orders", topicName("second"))
		}
	}
	e.turn()
	e.clock.Step(time.Minute)
	e.turn()
	if topics := e.kafka.Topics(); len(topics) != 1 || topics["first"].ID == "" {
		t.Errorf("Kafka holds %v, want the one topic that was made first", topics)
	}
	e.WantReason("orders", apiv1.ReasonNotSupported)
	e.Delete("orders")
	e.turn()
	if len(e.kafka.Topics()) > 0 || e.Exists("orders") {
		t.Errorf("Kafka holds %v after the resource was deleted", e.kafka.Topics())
	}
}
