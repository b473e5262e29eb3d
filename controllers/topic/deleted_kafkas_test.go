package topic

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

func TestDeletedKafkaTopicLosesItsFinalizerIfItsKafkaIsGone(t *testing.T) {
	ours := func(kt *apiv1.KafkaTopic) {
		fake.FinalizedByStrimzi(kt)
		kt.ManagedFields[0].Manager = apiv1.FieldManager
	}
	nobodys := func(kt *apiv1.KafkaTopic) { kt.Labels[apiv1.LabelCluster] = "nobodys" }
	for name, test := range map[string]struct {
		edits []func(*apiv1.KafkaTopic)
		kafka bool
		keep  bool // not deleted
		read  error
		want  bool // it is released
	}{
		"its Kafka was deleted":                   {edits: []func(*apiv1.KafkaTopic){ours, nobodys}, want: true},
		"its Kafka exists":                        {edits: []func(*apiv1.KafkaTopic){ours, nobodys}, kafka: true},
		"the finalizer is of Strimzi's":           {edits: []func(*apiv1.KafkaTopic){fake.FinalizedByStrimzi, nobodys}},
		"it is not deleted":                       {edits: []func(*apiv1.KafkaTopic){ours, nobodys}, keep: true},
		"it names no cluster":                     {edits: []func(*apiv1.KafkaTopic){ours, func(kt *apiv1.KafkaTopic) { kt.Labels = nil }}},
		"the API server does not answer at first": {edits: []func(*apiv1.KafkaTopic){ours, nobodys}, read: errors.New("timed out"), want: true},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, func(o *Options) { o.Kafkas = true })
			e.CreateNamespace("")
			if test.kafka {
				k := &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "nobodys"}}
				e.CreateObject(k)
			}
			e.Create(aTopic("orders", test.edits...))
			if !test.keep {
				e.Delete("orders")
			}
			e.FailRead = test.read
			e.sweep()
			e.clock.Step(batch.MinBackoff)
			e.sweep()
			if got := !e.Exists("orders") || test.keep && !hasFinalizer(e.Get("orders")); got != test.want {
				t.Errorf("it is released: %v, want %v", got, test.want)
			}
			if got := e.CountEvents("TopicOrphaned") == 1; got != test.want {
				t.Errorf("events: %q", e.Events)
			}
			if test.want && (e.c.missingKafkaHandler.queue.Len() > 0 || len(e.c.missingKafkaHandler.topics) > 0) {
				t.Error("it is still queued")
			}
			if test.kafka && !test.want {
				// The resource is released once its Kafka is deleted too.
				e.DeleteObject(&apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "nobodys"}})
				e.clock.Step(batch.MaxBackoff)
				e.sweep()
				if e.Exists("orders") {
					t.Error("it waits though its Kafka was deleted")
				}
			}
			if slices.Contains(e.kafka.Calls(), fake.DeleteTopics) {
				t.Error("a topic was deleted")
			}
		})
	}
}

func TestDeletedKafkaTopicLosesItsFinalizerIfItsKafkaIsDeletedDuringAnOutage(t *testing.T) {
	e := newEnv(t, func(o *Options) { o.Clusters[0].Kafka, o.Kafkas = &key{Namespace: "ns", Name: "east"}, true })
	east := fake.Kafka("east")
	e.CreateObject(east)
	e.Create(aTopic("orders"), aTopic("later"))
	e.turn()
	e.kafka.Unreachable = fmt.Errorf("%w: %w", kafka.ErrUnreachable, fake.ErrOutage)
	e.Delete("orders")
	e.turn()
	e.DeleteObject(east)
	if !e.c.stopManagingCluster("ns/east", false) {
		t.Fatal("the cluster was not served")
	}
	e.sweep()
	if e.Exists("orders") || !e.Exists("later") {
		t.Error("want orders deleted, and later kept")
	}
	e.Delete("later")
	e.sweep()
	if e.Exists("later") {
		t.Error("a resource that was deleted later waits forever")
	}
}

// sweep releases resources that belong to no cluster, if any are due.
func (e *env) sweep() {
	e.T.Helper()
	b, ready := e.next(e.c.missingKafkaHandler.queue)
	if !ready {
		return
	}
	e.c.missingKafkaHandler.handleBatch(e.ctx, b.Keys)
	e.c.missingKafkaHandler.queue.Done(b)
	e.sync()
}

func TestKafkaTopicReportsInItsStatusThatItsKafkaDoesNotExist(t *testing.T) {
	for name, test := range map[string]struct {
		kafka  bool
		status []apiv1.Condition
		reason string
	}{
		"the label is mistyped":            {reason: apiv1.ReasonKafkaNotFound},
		"somebody else may manage it":      {kafka: true},
		"a standalone operator manages it": {status: []apiv1.Condition{{Type: apiv1.ConditionReady, Status: "True"}}},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, func(o *Options) { o.Kafkas = true })
			e.Create(aTopic("orders", func(kt *apiv1.KafkaTopic) { kt.Labels[apiv1.LabelCluster] = "nobodys" }))
			e.sweep()
			if writes := e.TakeWrites(); len(writes) > 0 {
				t.Errorf("it did not wait for a Kafka that is applied later: %v", writes)
			}
			if test.kafka {
				e.CreateObject(&apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "nobodys"}})
			}
			if kt := e.Get("orders"); test.status != nil {
				if kt.Status.Conditions = test.status; e.Client.Status().Update(t.Context(), kt) != nil {
					t.Fatal("the status was not written")
				}
			}
			e.clock.Step(missingKafkaDelay)
			e.sweep()
			if got := fake.MainCondition(e.Get("orders")).Reason; got != test.reason {
				t.Errorf("the reason is %q, want %q", got, test.reason)
			}
			e.TakeWrites()
			e.clock.Step(time.Hour)
			e.sweep()
			if writes := e.TakeWrites(); len(writes) > 0 {
				t.Errorf("it wrote again: %v", writes)
			}
		})
	}
}
