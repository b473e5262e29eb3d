package reconcile_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

func withoutFinalizers(e *env) { e.config.UseFinalizers = false }

func uid(u types.UID) func(*apiv1.KafkaTopic) { return func(kt *apiv1.KafkaTopic) { kt.UID = u } }

func TestTopicIsDeletedWithItsKafkaTopicWhenFinalizersAreDisabled(t *testing.T) {
	e := newEnv(t, withoutFinalizers)
	e.Create(aTopic("orders"))
	e.turn()
	e.WantReady("orders")
	if got := e.TakeWrites(); !slices.Equal(got, []string{"status orders"}) {
		t.Errorf("writes: %v, want the status alone", got)
	}
	e.kafka.Reset()
	e.Delete("orders")
	e.turn()
	e.wantCalls(e.kafka.Calls(), fake.DeleteTopics)
	if len(e.kafka.Topics()) > 0 || len(e.TakeWrites()) > 0 {
		t.Error("want the topic deleted, and nothing written")
	}
	e.wantNothingLeft()
}

func TestRetainedOrUnmanagedTopicsOutliveTheirKafkaTopicsWhenFinalizersAreDisabled(t *testing.T) {
	paused := annotation(apiv1.AnnotationPauseReconciliation, "true")
	for name, test := range map[string]struct {
		edit func(*apiv1.KafkaTopic)
		// later is done to the resource once it manages its topic.
		later func(*apiv1.KafkaTopic)
		want  bool
	}{
		"retained":                      {later: annotation(apiv1.AnnotationDeletionPolicy, "retain"), want: true},
		"unmanaged":                     {later: annotation(apiv1.AnnotationManaged, "false"), want: true},
		"unmanaged from the start":      {edit: annotation(apiv1.AnnotationManaged, "false"), want: true},
		"paused before it managed it":   {edit: paused, want: true},
		"never valid":                   {edit: partitions(0), want: true},
		"paused since":                  {later: paused},
		"managed":                       {},
		"no longer of a served cluster": {later: func(kt *apiv1.KafkaTopic) { kt.Labels = nil }, want: true},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, withoutFinalizers)
			e.kafka.SetTopic("orders", fake.Topic{Partitions: 1, Replicas: 1})
			edits := []func(*apiv1.KafkaTopic){}
			if test.edit != nil {
				edits = append(edits, test.edit)
			}
			e.Create(aTopic("orders", edits...))
			e.turn()
			if test.later != nil {
				e.Change("orders", test.later)
				// The deletion comes before the change was reconciled.
			}
			e.Delete("orders")
			e.turn()
			if got := len(e.kafka.Topics()) == 1; got != test.want {
				t.Errorf("the topic exists: %v, want %v", got, test.want)
			}
			e.wantNothingLeft()
		})
	}
}

func TestOldTopicIsDeletedFirstWhenAKafkaTopicIsRecreatedWithoutFinalizers(t *testing.T) {
	for name, again := range map[string]*apiv1.KafkaTopic{
		"of the same topic":  aTopic("orders", uid("second"), partitions(3)),
		"of another topic":   aTopic("orders", uid("second"), topicName("payments")),
		"that is unmanaged":  aTopic("orders", uid("second"), annotation(apiv1.AnnotationManaged, "false")),
		"of a later managed": aTopic("orders", uid("second"), createdAfter(time.Hour)),
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, withoutFinalizers)
			e.Create(aTopic("orders"))
			e.turn()
			first := e.kafka.Topics()["orders"].ID
			e.kafka.Reset()
			e.Delete("orders")
			e.Create(again)
			// Kafka does not answer the first time: the order holds across batches.
			e.kafka.NextDeleteTopicsErr = errors.New("cut off")
			e.settleDeletion()
			if got := e.kafka.Calls(); got[0] != fake.DeleteTopics || got[1] != fake.DeleteTopics {
				t.Errorf("calls: %v, want the deletion first, and again", got)
			}
			topics := e.kafka.Topics()
			if there, ok := topics["orders"]; ok && there.ID == first {
				t.Error("the topic of the first resource still exists")
			}
			if again.Managed() {
				e.WantReady("orders")
				if _, ok := topics[again.ClaimedName()]; !ok {
					t.Errorf("topics: %v, want %s", topics, again.ClaimedName())
				}
			}
			e.wantNothingLeft()
		})
	}
}

func TestRecreatedKafkaTopicTakesOverTheTopicThatItsPredecessorRetained(t *testing.T) {
	e := newEnv(t, withoutFinalizers)
	e.Create(aTopic("orders"))
	e.turn()
	id := e.kafka.Topics()["orders"].ID
	e.Change("orders", annotation(apiv1.AnnotationDeletionPolicy, apiv1.DeletionPolicyRetain))
	e.Delete("orders")
	e.Create(aTopic("orders", uid("second")))
	e.oneBatch() // without another event for the later one
	e.oneBatch()
	e.WantReady("orders")
	if got := e.kafka.Topics()["orders"].ID; got != id || !e.index.Has(key{Namespace: "ns", Name: "orders"}) {
		t.Errorf("the topic's ID is %q, was %q; the later resource must be known", got, id)
	}
}

// oneBatch reconciles one batch without showing the changes to the informer.
func (e *env) oneBatch() {
	e.T.Helper()
	b, ready := e.next()
	if !ready {
		e.T.Fatal("no batch is ready")
	}
	e.reconcile(b)
	e.queue.Done(b)
}

// A recreated resource does not win against a resource that already claims the topic, even if both were created in the same
// second.
func TestRecreatedKafkaTopicLosesItsTopicToAWaitingDuplicate(t *testing.T) {
	e := newEnv(t, withoutFinalizers)
	e.Create(aTopic("a", topicName("orders")), aTopic("b", topicName("orders"), createdAfter(time.Minute)))
	e.turn()
	id := e.kafka.Topics()["orders"].ID
	e.Delete("a")
	e.Create(aTopic("a", uid("second"), topicName("orders"), createdAfter(time.Minute)))
	e.turn()
	if got := e.kafka.Topics()["orders"].ID; got != id {
		t.Errorf("the topic's ID is %q, was %q", got, id)
	}
	e.WantReady("b")
	e.WantReason("a", apiv1.ReasonResourceConflict)
}

func TestDisablingFinalizersRemovesThemFromAllButUnmanagedKafkaTopics(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("ready"), aTopic("conflicting", topicName("ready"), createdAfter(time.Minute), fake.Finalized), aTopic("paused"), aTopic("unmanaged"), aTopic("dying", finalized2))
	e.turn()
	e.Change("paused", annotation(apiv1.AnnotationPauseReconciliation, "true"))
	e.Change("unmanaged", annotation(apiv1.AnnotationManaged, "false"))
	e.turn()
	e.Delete("dying")
	e.config.UseFinalizers = false
	e.restart()
	e.kafka.Reset()
	e.turn()
	for name, want := range map[string]bool{"ready": false, "conflicting": false, "paused": false, "unmanaged": true, "dying": false} {
		if got := hasFinalizer(e.Get(name)); got != want {
			t.Errorf("%s has the finalizer: %v, want %v", name, got, want)
		}
	}
	// Its topic was deleted before the finalizer was removed: nothing is left to do.
	if _, there := e.kafka.Topics()["dying"]; there {
		t.Error("the topic of the one that was being deleted exists")
	}
	e.kafka.SetTopic("dying", fake.Topic{Partitions: 1, Replicas: 1})
	e.kafka.Reset()
	e.Change("dying", func(kt *apiv1.KafkaTopic) { kt.Finalizers = nil })
	e.turn()
	if e.Exists("dying") || len(e.kafka.Calls()) > 0 {
		t.Errorf("calls: %v, want none when the resource is deleted", e.kafka.Calls())
	}
	e.TakeWrites()
	e.resync()
	if got := e.TakeWrites(); len(got) > 0 {
		t.Errorf("writes: %v, want none once all is done", got)
	}
	e.wantNothingLeft()
}

func finalized2(kt *apiv1.KafkaTopic) { kt.Finalizers = []string{"example.com/another"} }

func TestFailedDeletionIsReportedAndRetriedWhenFinalizersAreDisabled(t *testing.T) {
	for name, test := range map[string]struct {
		err   error
		after time.Duration
		event bool
	}{
		"a refusal":            {fake.ErrNotAuthorized, 2 * time.Minute, true},
		"deletion is disabled": {fake.ErrDeletionDisabled, 10 * time.Minute, true},
		"a temporary error":    {fake.ErrTimedOut, time.Second, false},
		"a quota":              {fake.Throttled(5 * time.Second), 5 * time.Second, false},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, withoutFinalizers)
			e.Create(aTopic("orders"))
			e.turn()
			e.kafka.TopicErrs[fake.DeleteTopics+" orders"] = test.err
			e.Delete("orders")
			e.turn()
			said := strings.Join(e.Events, "\n")
			if got := strings.Contains(said, "TopicNotDeleted: The topic orders could not be deleted from east"); got != test.event {
				t.Errorf("events: %s; on the failure: %v, want %v", said, got, test.event)
			}
			e.kafka.Reset()
			e.clock.Step(test.after - time.Second/2)
			e.turn()
			e.wantCalls(e.kafka.Calls())
			e.clock.Step(time.Second / 2)
			e.turn()
			if len(e.kafka.Topics()) > 0 {
				t.Error("the topic exists")
			}
			e.wantNothingLeft()
		})
	}
}

// A batch locks the topic name of each resource. If the resource has claimed another name since, which another batch may have
// locked, it waits for the next batch.
func TestKafkaTopicWaitsForTheNextBatchIfItsTopicNameChangesAfterDequeuing(t *testing.T) {
	e := newEnv(t, withoutFinalizers)
	e.Create(aTopic("orders"))
	b, err := e.queue.Next(e.ctx, batch.Window{MaxSize: 1})
	if err != nil {
		t.Fatal(err)
	}
	e.Change("orders", topicName("payments"))
	e.reconcile(b)
	e.queue.Done(b)
	if len(e.kafka.Topics()) > 0 {
		t.Errorf("topics: %v, want none before the next batch", e.kafka.Topics())
	}
	e.turn()
	if _, ok := e.kafka.Topics()["payments"]; !ok || len(e.kafka.Topics()) != 1 {
		t.Errorf("topics: %v, want payments", e.kafka.Topics())
	}
}

func TestDeletingAKafkaTopicWhileItIsBeingReconciledStillDeletesItsTopic(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("marked"))
	e.turn()
	e.config.UseFinalizers = false
	e.Create(aTopic("orders"))
	e.queue.Add(batch.PriorityChange, key{Namespace: "ns", Name: "marked"})
	e.AfterWrite = func(string) { e.AfterWrite = nil; e.Delete("orders") }
	e.turn()
	e.clock.Step(time.Minute)
	e.turn()
	if e.AfterWrite != nil {
		t.Fatal("no finalizer was removed")
	}
	if _, there := e.kafka.Topics()["orders"]; there {
		t.Error("the topic exists though its resource was deleted")
	}
	e.wantNothingLeft()
}
