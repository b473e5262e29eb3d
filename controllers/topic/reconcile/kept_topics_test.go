package reconcile_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

// A topic that a resource never managed is kept, whatever its name.
func TestDeletingAKafkaTopicKeepsASameNamedTopicWithAnotherTopicID(t *testing.T) {
	someTopic := fake.Topic{ID: "of-somebody-else", Partitions: 1, Replicas: 1}
	for name, test := range map[string]func(e *env){
		"created again by somebody else": func(e *env) {
			e.kafka.RemoveTopic("orders")
			e.kafka.SetTopic("orders", someTopic)
			e.Delete("orders")
		},
		"of the cluster that the address leads to now": func(e *env) {
			e.kafka = fake.NewAdmin()
			e.kafka.SetTopic("orders", someTopic)
			e.Delete("orders")
			e.restart()
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.Create(aTopic("orders"))
			e.turn()
			e.clock.Step(time.Hour)
			test(e)
			e.turn()
			if got := e.kafka.Topics()["orders"].ID; got != "of-somebody-else" {
				t.Error("a topic was deleted that the resource never managed")
			}
			if e.Exists("orders") {
				t.Error("the resource waits for its finalizer")
			}
			if len(e.Events) == 0 || !strings.Contains(e.Events[len(e.Events)-1], "it is kept") {
				t.Errorf("events: %q, want one that says that it is kept", e.Events)
			}
		})
	}
}

func TestTopicIsDeletedEvenIfItsNewIDIsMissingFromTheStatus(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders"))
	e.turn()
	e.kafka.RemoveTopic("orders")
	e.clock.Step(time.Hour)
	e.FailWrite = func(write string) error {
		if write != "status orders" {
			return nil
		}
		e.FailWrite = nil
		return fake.ErrOutage
	}
	e.queue.Add(0, e.index.Keys()...)
	e.turn()
	e.Delete("orders")
	e.turn()
	if len(e.kafka.Topics()) > 0 || e.Exists("orders") {
		t.Error("the topic that was created for the resource still exists")
	}
}

func TestInternalTopicIsKeptWhenItsKafkaTopicIsDeleted(t *testing.T) {
	for _, name := range []string{"__consumer_offsets", "__transaction_state", "__share_group_state"} {
		e := newEnv(t)
		e.kafka.SetTopic(name, fake.Topic{Partitions: 50, Replicas: 1, Config: map[string]string{"cleanup.policy": "compact"}})
		e.Create(aTopic("internal", topicName(name), config("retention.ms", "5")))
		e.settle()
		e.WantReady("internal")
		if got := e.kafka.Topics()[name].Config; got["cleanup.policy"] != "compact" || got["retention.ms"] != "5" {
			t.Errorf("config in Kafka: %v, want compaction left as Kafka set it", got)
		}
		e.Delete("internal")
		e.turn()
		if _, kept := e.kafka.Topics()[name]; !kept || e.Exists("internal") {
			t.Errorf("%s: kept %v, the resource still exists %v", name, kept, e.Exists("internal"))
		}
		if got := strings.Join(e.Events, "\n"); !strings.Contains(got, name) {
			t.Errorf("events: %q, want one that says that %s is kept", got, name)
		}
	}
}

func TestDeletingAKafkaTopicKeepsATopicThatItNeverManaged(t *testing.T) {
	finalizer := func(kt *apiv1.KafkaTopic) { kt.Finalizers = []string{apiv1.FinalizerTopic} }
	for name, edit := range map[string]func(*apiv1.KafkaTopic){
		"paused since its creation":            annotation(apiv1.AnnotationPauseReconciliation, "true"),
		"never valid":                          partitions(0),
		"deleted before it was first observed": func(*apiv1.KafkaTopic) {},
		"unmanaged, then managed and deleted":  annotation(apiv1.AnnotationManaged, "false"),
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.kafka.SetTopic("orders", fake.Topic{Partitions: 1, Replicas: 1})
			e.CreateObject(aTopic("orders", finalizer, edit))
			if !strings.HasPrefix(name, "deleted before") {
				e.sync()
				e.turn()
				e.Change("orders", func(kt *apiv1.KafkaTopic) { delete(kt.Annotations, apiv1.AnnotationManaged) })
			}
			e.Delete("orders")
			e.turn()
			if _, kept := e.kafka.Topics()["orders"]; !kept || e.Exists("orders") {
				t.Errorf("topic kept %v, the resource still exists %v", kept, e.Exists("orders"))
			}
		})
	}
}

func TestTopicCreatedBeforeACrashIsDeletedWithItsResource(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders"))
	e.FailWrite = func(write string) error {
		if strings.HasPrefix(write, "status") {
			return fake.ErrOutage
		}
		return nil
	}
	e.dieTurning()
	e.FailWrite = nil
	e.restart()
	e.Delete("orders")
	e.turn()
	if len(e.kafka.Topics()) > 0 || e.Exists("orders") {
		t.Error("the topic that was created for the resource still exists")
	}
}

func TestInvalidDeletionPolicyKeepsTheTopic(t *testing.T) {
	for _, c := range []struct {
		policy   string
		wantKept bool
	}{{"retain", true}, {"Retain", true}, {" retain ", true}, {"retian", true}, {"keep", true}, {"delete", false}, {"Delete", false}, {"", false}} {
		policy, wantKept := c.policy, c.wantKept
		e := newEnv(t)
		e.Create(aTopic("orders", annotation(apiv1.AnnotationDeletionPolicy, policy)))
		e.turn()
		e.Delete("orders")
		e.turn()
		if _, kept := e.kafka.Topics()["orders"]; kept != wantKept || e.Exists("orders") {
			t.Errorf("policy %q: kept %v, want %v", policy, kept, wantKept)
		}
	}
}

func TestTopicIsKeptWhenAResourceThatNoLongerManagesItIsDeleted(t *testing.T) {
	retain := annotation(apiv1.AnnotationDeletionPolicy, apiv1.DeletionPolicyRetain)
	paused := annotation(apiv1.AnnotationPauseReconciliation, "true")
	// The topic is handed over to an older resource, and the first claims it again.
	lose := func(e *env, edits ...func(*apiv1.KafkaTopic)) {
		e.Change("gives", annotation(apiv1.AnnotationManaged, "false"))
		e.Create(aTopic("older", topicName("orders"), createdAfter(-time.Minute)))
		e.turn()
		for _, edit := range edits {
			e.Change("older", edit)
		}
		e.Change("gives", annotation(apiv1.AnnotationManaged, "true"))
		e.turn()
		e.resync()
		e.WantReason("gives", apiv1.ReasonResourceConflict)
	}
	for name, test := range map[string]func(e *env){
		"deleted right before its manager, which retains it": func(e *env) {
			lose(e, retain)
			e.Delete("gives", "older")
		},
		"deleted right after its manager, which retains it": func(e *env) {
			lose(e, retain)
			e.Delete("older", "gives")
		},
		"deleted together with its manager, which is paused and retains it": func(e *env) {
			lose(e, retain, paused)
			e.Delete("gives", "older")
		},
		"replaced by another, and renamed": func(e *env) {
			lose(e)
			e.Change("gives", topicName("payments"))
			e.Delete("gives")
		},
		"unmanaged, renamed and managed": func(e *env) {
			e.Change("gives", annotation(apiv1.AnnotationManaged, "false"))
			e.turn()
			e.Change("gives", topicName("payments"))
			e.Change("gives", annotation(apiv1.AnnotationManaged, "true"))
			e.Delete("gives")
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.kafka.SetTopic("payments", fake.Topic{Partitions: 1, Replicas: 1})
			e.Create(aTopic("gives", topicName("orders")))
			e.turn()
			test(e)
			e.turn()
			e.clock.Step(time.Minute)
			e.turn()
			if len(e.kafka.Topics()) != 2 || e.Exists("gives") {
				t.Errorf("want both topics kept and the resource deleted: %v", e.kafka.Topics())
			}
		})
	}
}

// A remembered write applies only to the topic that received it, not to a recreated topic.
func TestTopicRecreatedBySomebodyElseIsDeletedWithItsResource(t *testing.T) {
	e := newEnv(t)
	e.kafka.Normalise = func(_, value string) string { return value + "!" }
	e.Create(aTopic("orders", config("compression.type", `"gzip"`)))
	e.turn()
	e.queue.Add(0, e.index.Keys()...)
	e.turn() // sets it, without effect
	e.elapse(3 * time.Minute)
	if n := len(e.Get("orders").Status.Conditions); n != 2 {
		t.Fatalf("%d conditions, want a warning: the write is remembered", n)
	}
	e.kafka.RemoveTopic("orders")
	e.kafka.SetTopic("orders", fake.Topic{ID: "second", Partitions: 1, Replicas: 1, Config: map[string]string{"compression.type": "gzip!"}})
	e.clock.Step(time.Hour)
	e.resync()
	if got := e.Get("orders").Status.TopicID; got != "second" {
		t.Fatalf("the status names the topic %q", got)
	}
	e.Delete("orders")
	e.turn()
	if len(e.kafka.Topics()) > 0 || e.Exists("orders") {
		t.Errorf("Kafka holds %v: the topic that the resource managed still exists", e.kafka.Topics())
	}
}

// A topic that existed before is deleted only with a resource that adopted it.
func TestPreexistingTopicIsDeletedOnlyIfTheKafkaTopicManagedIt(t *testing.T) {
	for name, test := range map[string]struct {
		edit  func(*apiv1.KafkaTopic)
		fault func(*fake.Admin)
		// want is the reason of the condition; none while Kafka is down.
		want string
	}{
		"Kafka is down": {
			fault: func(a *fake.Admin) { a.Unreachable = fmt.Errorf("%w: down", kafka.ErrUnreachable) },
		},
		"it has more partitions than the resource asks for": {edit: partitions(2), want: apiv1.ReasonNotSupported},
		"nothing can change its replication factor":         {edit: replicas(1), want: apiv1.ReasonNotSupported},
		"the resource asks for no number of partitions":     {edit: partitions(0), want: apiv1.ReasonKafkaError},
		"Kafka refuses an option": {
			edit:  config("retention.ms", `"x"`),
			fault: func(a *fake.Admin) { a.TopicErrs[fake.AlterConfigs+" orders"] = fake.ErrInvalidConfig }, want: apiv1.ReasonKafkaError,
		},
		"Kafka refuses more partitions": {
			edit:  partitions(20),
			fault: func(a *fake.Admin) { a.TopicErrs[fake.CreatePartitions+" orders"] = fake.ErrNotAuthorized }, want: apiv1.ReasonKafkaError,
		},
		"the operator may not describe it": {
			fault: func(a *fake.Admin) { a.TopicErrs[fake.DescribeTopics+" orders"] = fake.ErrNotAuthorized }, want: apiv1.ReasonKafkaError,
		},
		"the operator may not see its options": {
			fault: func(a *fake.Admin) { a.TopicErrs[fake.DescribeConfigs+" orders"] = fake.ErrNotAuthorized }, want: apiv1.ReasonKafkaError,
		},
	} {
		for mode, change := range map[string]func(*env){"finalizers": func(*env) {}, "none": withoutFinalizers} {
			for _, restarted := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s/%s/restarted %v", name, mode, restarted), func(t *testing.T) {
					e := newEnv(t, change)
					e.kafka.SetTopic("orders", fake.Topic{ID: "years-old", Partitions: 4, Replicas: 3})
					edit, fault := test.edit, test.fault
					if edit == nil {
						edit = func(*apiv1.KafkaTopic) {}
					}
					if fault != nil {
						fault(e.kafka)
					}
					e.Create(aTopic("orders", edit))
					e.turn()
					if test.want != "" {
						e.WantReason("orders", test.want)
					}
					if kt := e.Get("orders"); len(kt.Finalizers) > 0 || kt.Status.TopicName != "" || kt.Status.TopicID != "" {
						t.Errorf("finalizers %v, status %+v: the resource never managed the topic", kt.Finalizers, kt.Status)
					}
					if restarted {
						e.restart()
					}
					e.Delete("orders")
					if e.Exists("orders") {
						t.Error("the resource waits for a topic that it never managed")
					}
					e.kafka.Reset()
					e.queue.Resume()
					e.clock.Step(10 * time.Minute)
					e.turn()
					if got := e.kafka.Topics()["orders"].ID; got != "years-old" {
						t.Error("a topic was deleted that the resource never managed")
					}
				})
			}
		}
	}
}

// Until the status is written, only the operator knows which resource manages the topic.
func TestTopicIsNotDeletedIfAnOperatorCrashLeftItsOwnerUncertain(t *testing.T) {
	for name, test := range map[string]struct {
		// dies is the write during which the operator is killed.
		dies string
		// meanwhile happens before the next operator starts.
		meanwhile func(e *env)
		wantKept  bool
	}{
		"before it was created": {dies: "create"},
		"after it was created":  {dies: "status"},
		"before it was created, and somebody else did": {
			dies:      "create",
			meanwhile: func(e *env) { e.kafka.SetTopic("orders", fake.Topic{Partitions: 1, Replicas: 1}) }, wantKept: true,
		},
		"after it was created, and somebody wrote to it": {
			dies: "status", wantKept: true,
			meanwhile: func(e *env) {
				topic := e.kafka.Topics()["orders"]
				topic.Unwritten = false
				e.kafka.SetTopic("orders", topic)
			},
		},
		"after it was created, and the address is of another cluster": {
			dies: "status", wantKept: true,
			meanwhile: func(e *env) {
				e.kafka = fake.NewAdmin()
				e.kafka.SetTopic("orders", fake.Topic{Partitions: 1, Replicas: 1})
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.Create(aTopic("orders"))
			e.FailWrite = func(write string) error {
				if strings.HasPrefix(write, "status") {
					return fake.ErrOutage
				}
				return nil
			}
			if test.dies == "create" {
				e.kafka.NextCreateTopicsErr = fmt.Errorf("%w: killed", kafka.ErrUnreachable)
			}
			e.dieTurning()
			e.FailWrite = nil
			if !hasFinalizer(e.Get("orders")) {
				t.Fatal("the finalizer must be added before the creation")
			}
			if test.meanwhile != nil {
				test.meanwhile(e)
			}
			e.Events = nil
			e.restart()
			e.Delete("orders")
			e.turn()
			if _, kept := e.kafka.Topics()["orders"]; kept != test.wantKept || e.Exists("orders") {
				t.Errorf("the topic exists: %v, want %v; the resource: %v", kept, test.wantKept, e.Exists("orders"))
			}
			if said := strings.Contains(strings.Join(e.Events, "\n"), "TopicKept: The topic orders is kept"); said != test.wantKept {
				t.Errorf("events: %q; on the topic: %v, want %v", e.Events, said, test.wantKept)
			}
		})
	}
}

// A resource that was refused manages no topic, whoever created it since.
func TestDeletingAFailedKafkaTopicKeepsAForeignTopicOfTheSameName(t *testing.T) {
	empty := fake.Topic{ID: "of-somebody-else", Partitions: 4, Replicas: 1, Unwritten: true}
	for name, prepare := range map[string]func(e *env){
		"its creation was refused, and somebody else created it": func(e *env) {
			e.kafka.TopicErrs[fake.CreateTopics+" orders"] = fake.ErrNotAuthorized
			e.Create(aTopic("orders", partitions(2)))
			e.turn()
			e.kafka.Reset()
			e.kafka.SetTopic("orders", empty)
		},
		"it was the next to manage the topic": func(e *env) {
			e.kafka.SetTopic("orders", empty)
			e.Create(aTopic("before", topicName("orders"), createdAfter(-time.Hour)))
			e.turn()
			e.Create(aTopic("orders", partitions(2)))
			e.turn()
			e.Delete("before")
			e.turn()
			e.WantReason("orders", apiv1.ReasonNotSupported)
		},
	} {
		for _, restarted := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/restarted %v", name, restarted), func(t *testing.T) {
				e := newEnv(t)
				prepare(e)
				if restarted {
					e.restart()
				}
				e.Delete("orders")
				e.turn()
				if got := e.kafka.Topics()["orders"].ID; got != "of-somebody-else" || e.Exists("orders") {
					t.Errorf("the topic: %q; the resource exists: %v", got, e.Exists("orders"))
				}
			})
		}
	}
}

func TestStatusWarnsForSevenDaysWhenAMissingTopicIsRecreated(t *testing.T) {
	for name, meanwhile := range map[string]func(e *env){
		"at once":                         func(*env) {},
		"after Kafka refused it at first": func(e *env) { e.kafka.TopicErrs[fake.CreateTopics+" orders"] = fake.ErrNotAuthorized },
		"by an operator that was killed":  func(e *env) { e.FailWrite = func(string) error { return fake.ErrOutage } },
		"by somebody else":                func(e *env) { e.kafka.SetTopic("orders", fake.Topic{Partitions: 1, Replicas: 1}) },
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.Create(aTopic("orders"))
			e.turn()
			old := e.Get("orders").Status.TopicID
			e.kafka.RemoveTopic("orders")
			e.clock.Step(time.Hour)
			meanwhile(e)
			e.queue.Add(batch.PriorityResync, e.index.Keys()...)
			e.turn()
			if e.FailWrite != nil {
				e.FailWrite = nil
				e.restart()
			}
			e.kafka.Reset()
			e.resync()
			e.WantReady("orders")
			if got := strings.Join(e.Events, "\n"); !strings.Contains(got, "TopicRecreated: ") || !strings.Contains(got, old) {
				t.Errorf("events: %q, want one that names %s", e.Events, old)
			}
			warning := func() bool {
				c := e.Get("orders").Status.Conditions
				return len(c) == 2 && c[1].Type == apiv1.ConditionWarning && c[1].Reason == apiv1.ReasonTopicRecreated && strings.Contains(c[1].Message, old)
			}
			if !warning() {
				t.Fatalf("conditions: %+v, want a warning", e.Get("orders").Status.Conditions)
			}
			e.TakeWrites()
			e.Events = nil
			for range 6 {
				e.clock.Step(24 * time.Hour)
				e.resync()
			}
			if w := e.TakeWrites(); len(w) > 0 || !warning() || len(e.Events) > 0 {
				t.Errorf("six days later: writes %v, events %q, conditions %+v", w, e.Events, e.Get("orders").Status.Conditions)
			}
			e.Change("orders", annotation(apiv1.AnnotationPauseReconciliation, "true"))
			e.turn()
			if !warning() {
				t.Errorf("conditions while paused: %+v", e.Get("orders").Status.Conditions)
			}
			e.Change("orders", annotation(apiv1.AnnotationPauseReconciliation, "false"))
			e.turn()
			e.TakeWrites()
			e.clock.Step(24 * time.Hour)
			e.resync()
			e.resync()
			if w := e.TakeWrites(); len(w) != 1 || len(e.Get("orders").Status.Conditions) != 1 {
				t.Errorf("after seven days: writes %v, conditions %+v", w, e.Get("orders").Status.Conditions)
			}
		})
	}
}
