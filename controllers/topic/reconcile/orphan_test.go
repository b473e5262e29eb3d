package reconcile_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

// ofAKafka makes east the cluster of a Kafka resource instead of an external cluster.
func ofAKafka(e *env) { e.cluster.Kafka = &key{Namespace: "ns", Name: "east"} }

func (e *env) createKafka(finalizers ...string) {
	e.T.Helper()
	e.CreateObject(&apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "east", Finalizers: finalizers}})
}

func (e *env) deleteKafka() {
	e.T.Helper()
	e.DeleteObject(&apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "east"}})
}

func TestDeletedKafkaTopicSkipsTopicDeletionIfItsKafkaIsGoneOrTerminating(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*env)
		setUp  func(e *env)
		edit   func(*apiv1.KafkaTopic)
		// wantCalls to Kafka for the deletion.
		wantCalls    []string
		wantOrphaned int
		wantThere    bool
	}{
		"the Kafka exists": {
			setUp:     func(e *env) { e.createKafka() },
			wantCalls: []string{fake.DeleteTopics},
		},
		"the Kafka does not exist": {
			setUp:        func(*env) {},
			wantOrphaned: 1,
		},
		"the Kafka is being deleted": {
			setUp:        func(e *env) { e.createKafka("foregroundDeletion"); e.deleteKafka() },
			wantOrphaned: 1,
		},
		"the finalizer is of Strimzi's operator": {
			setUp: func(*env) {}, edit: fake.FinalizedByStrimzi,
			wantOrphaned: 1,
		},
		"without finalizers": {
			change: withoutFinalizers, setUp: func(*env) {},
			wantOrphaned: 1,
		},
		"a cluster that has no Kafka resource": {
			change: func(e *env) { e.cluster.Kafka = nil }, setUp: func(*env) {},
			wantCalls: []string{fake.DeleteTopics},
		},
	} {
		t.Run(name, func(t *testing.T) {
			changes := []func(*env){ofAKafka}
			if test.change != nil {
				changes = append(changes, test.change)
			}
			e := newEnv(t, changes...)
			e.CreateNamespace("")
			edits := []func(*apiv1.KafkaTopic){}
			if test.edit != nil {
				edits = append(edits, test.edit)
			}
			e.Create(aTopic("orders", edits...))
			e.turn()
			e.WantReady("orders")
			e.kafka.Reset()
			test.setUp(e)
			e.Delete("orders")
			e.turn()
			e.wantCalls(e.kafka.Calls(), test.wantCalls...)
			if e.Exists("orders") != test.wantThere {
				t.Errorf("the resource exists: %v, want %v", e.Exists("orders"), test.wantThere)
			}
			if got := e.CountEvents("TopicOrphaned"); got != test.wantOrphaned {
				t.Errorf("%d events on orphaned topics, want %d: %q", got, test.wantOrphaned, e.Events)
			}
			e.wantNothingLeft()
		})
	}
}

func TestDeletionWaitsUntilItIsKnownWhetherTheKafkaExists(t *testing.T) {
	e := newEnv(t, ofAKafka)
	e.createKafka()
	e.Create(aTopic("orders"))
	e.settle()
	e.FailRead = errors.New("timed out")
	e.Delete("orders")
	e.turn()
	e.wantTopic("orders", true)
	e.elapse(time.Minute)
	e.wantTopic("orders", false)
}

func TestOrphaningATopicRecordsNoEventInATerminatingNamespace(t *testing.T) {
	e := newEnv(t, ofAKafka)
	e.CreateNamespace("", "kubernetes")
	e.Create(aTopic("orders"))
	e.turn()
	e.DeleteObject(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "ns"}})
	e.Delete("orders")
	e.turn()
	if e.Exists("orders") || len(e.Events) > 0 {
		t.Errorf("the resource exists: %v; events: %q", e.Exists("orders"), e.Events)
	}
}

func TestKafkaResourceIsReadOnlyOnceWhenSeveralTopicsAreDeleted(t *testing.T) {
	e := newEnv(t, ofAKafka)
	for i := range 5 {
		e.Create(aTopic(fmt.Sprintf("t%d", i)))
	}
	e.turn()
	reads := e.Reads
	e.Delete("t0", "t1", "t2", "t3", "t4")
	e.turn()
	if got := e.Reads - reads; got != 2 {
		t.Errorf("%d reads past the cache, want one of the Kafka and one of the namespace", got)
	}
	reads = e.Reads
	e.resync()
	if got := e.Reads - reads; got != 0 {
		t.Errorf("%d reads past the cache without a deletion, want none", got)
	}
}

func TestDeletedKafkaTopicStopsWaitingForAnUnreachableKafkaOnlyIfOrphaningIsEnabled(t *testing.T) {
	orphan := func(e *env) { e.config.OrphanUnreachable = true }
	forbidden := apierrors.NewForbidden(schema.GroupResource{Resource: "namespaces"}, "ns", errors.New("no right"))
	for name, test := range map[string]struct {
		change     func(*env)
		annotation string
		read       error // of each read of the namespace
		want       bool  // the resource is released
	}{
		"by default it waits":                          {change: func(*env) {}},
		"with orphan it is released":                   {change: orphan, want: true},
		"its namespace says orphan":                    {change: func(*env) {}, annotation: "orphan", want: true},
		"its namespace says wait":                      {change: orphan, annotation: "wait"},
		"its namespace has an invalid value":           {change: orphan, annotation: "Orphan it"},
		"the namespace may not be read":                {change: orphan, read: forbidden, want: true},
		"without finalizers its topic is orphaned too": {change: func(e *env) { orphan(e); withoutFinalizers(e) }, want: true},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, test.change)
			e.CreateNamespace(test.annotation)
			e.Create(aTopic("orders"))
			e.turn()
			e.kafka.Unreachable = fmt.Errorf("%w: %w", kafka.ErrUnreachable, fake.ErrOutage)
			e.Delete("orders")
			e.unreachableFor(9*time.Minute, test.read)
			if e.CountEvents("TopicOrphaned") > 0 || e.config.UseFinalizers && !e.Exists("orders") {
				t.Error("it was released before ten minutes were over")
			}
			e.unreachableFor(3*time.Minute, test.read)
			if got := e.CountEvents("TopicOrphaned") == 1; got != test.want || e.Exists("orders") == test.want && e.config.UseFinalizers {
				t.Errorf("it was released: %v, want %v; events: %q", got, test.want, e.Events)
			}
			if e.kafka.Unreachable = nil; test.want {
				e.wantNothingLeft()
				return
			}
			e.clock.Step(batch.MaxBackoff)
			e.turn()
			if e.Exists("orders") || len(e.kafka.Topics()) > 0 {
				t.Error("it is not deleted once Kafka answers")
			}
		})
	}
}

func TestNamespaceIsReadOnlyOnceWhenDeletionsGiveUpOnUnreachableKafka(t *testing.T) {
	e := newEnv(t)
	e.CreateNamespace(apiv1.OnUnreachableOrphan)
	e.Create(aTopic("t0"), aTopic("t1"))
	e.turn()
	e.kafka.Unreachable = fmt.Errorf("%w: %w", kafka.ErrUnreachable, fake.ErrOutage)
	e.Delete("t0", "t1")
	reads := e.Reads
	e.unreachableFor(12*time.Minute, nil)
	if got := e.CountEvents("TopicOrphaned"); got != 2 {
		t.Errorf("%d topics were orphaned, want both; events: %q", got, e.Events)
	}
	if got := e.Reads - reads; got != 1 {
		t.Errorf("%d reads past the cache, want one of the namespace", got)
	}
}

// unreachableFor simulates an outage of the given duration.
func (e *env) unreachableFor(d time.Duration, read error) {
	e.T.Helper()
	for ; d > 0; d -= time.Minute {
		e.clock.Step(time.Minute)
		e.FailRead = read
		e.turn()
		e.FailRead = nil
	}
}
