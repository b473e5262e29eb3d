package reconcile_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/kafka"
)

const (
	oneDay     = "86400000"
	threeDays  = "259200000"
	thirtyDays = "2592000000"
)

var protected = annotation(apiv1.AnnotationDeletionPolicy, apiv1.DeletionPolicyProtect)

func withoutConfig(t *apiv1.KafkaTopic) { t.Spec.Config = nil }

func unprotected(t *apiv1.KafkaTopic) { delete(t.Annotations, apiv1.AnnotationDeletionPolicy) }

func TestRetentionIsNotShortenedUntilDeletionProtectionIsRemoved(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders", protected, config("retention.ms", oneDay)))
	e.settle()
	e.configure("orders", map[string]string{"retention.ms": "-1"})
	e.Change("orders", func(kt *apiv1.KafkaTopic) {
		config("segment.ms", "5")(kt)
		partitions(4)(kt)
	})
	e.elapse(time.Minute)
	if message := e.WantReason("orders", apiv1.ReasonConfigHeldBack); !strings.Contains(message, `retention.ms: "-1"`) {
		t.Errorf("the status does not name the value to keep: %s", message)
	}
	e.wantOptions("orders", map[string]string{"retention.ms": "-1", "segment.ms": "5"})
	if got := e.kafka.Topics()["orders"].Partitions; got != 4 || len(e.Events) > 0 {
		t.Errorf("%d partitions and the Events %q, want 4 and none", got, e.Events)
	}
	e.TakeWrites()
	e.wantCalls(e.resync(), fake.DescribeTopics, fake.DescribeConfigs)
	if writes := e.TakeWrites(); len(writes) > 0 {
		t.Errorf("a resync wrote %v", writes)
	}

	e.Change("orders", unprotected)
	e.settle()
	e.WantReady("orders")
	if events := e.TakeEvents(); len(events) != 1 || !strings.Contains(events[0], "ConfigDeletesRecords: retention.ms of the topic orders drops from unlimited to 1 day") {
		t.Errorf("Events: %q", events)
	}
}

func TestDeletionProtectionPreventsResettingRetentionToAShorterDefault(t *testing.T) {
	for name, test := range map[string]struct {
		prepare func(*fake.Admin)
		held    bool
	}{
		"a longer default":           {func(*fake.Admin) {}, false},
		"a shorter dynamic default":  {func(a *fake.Admin) { a.SetBrokerOption("log.retention.ms", oneDay) }, true},
		"one broker keeps an hour":   {func(a *fake.Admin) { a.OptionsOfBroker = map[int32]map[string]string{2: {"log.retention.hours": "1"}} }, true},
		"the default cannot be read": {func(a *fake.Admin) { a.BrokerOptionsErr = fake.ErrClusterNotAuthorized }, true},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.Create(aTopic("orders", protected, config("retention.ms", threeDays)))
			e.settle()
			test.prepare(e.kafka)
			e.Change("orders", withoutConfig)
			e.settle()
			if !test.held {
				e.WantReady("orders")
				e.wantOptions("orders", nil)
				return
			}
			e.WantReason("orders", apiv1.ReasonConfigHeldBack)
			e.wantOptions("orders", map[string]string{"retention.ms": threeDays})
		})
	}
}

func TestDeletionProtectionRejectsARetentionIfOneBrokerHasALongerDefault(t *testing.T) {
	e := newEnv(t)
	e.kafka.OptionsOfBroker = map[int32]map[string]string{2: {"log.retention.ms": "-1"}}
	e.Create(aTopic("orders", protected))
	e.settle()
	e.Change("orders", config("retention.ms", thirtyDays))
	e.settle()
	e.WantReason("orders", apiv1.ReasonConfigHeldBack)
	e.wantOptions("orders", nil)
}

func TestRetentionCanBeRaisedWithoutPermissionToReadBrokerDefaults(t *testing.T) {
	e := newEnv(t)
	e.kafka.BrokerOptionsErr = fake.ErrClusterNotAuthorized
	e.Create(aTopic("orders", protected))
	e.settle()
	e.Change("orders", config("retention.ms", thirtyDays))
	e.settle()
	e.WantReady("orders")
	e.wantOptions("orders", map[string]string{"retention.ms": thirtyDays})
}

// The shorter retention has no effect on a compacted topic, but the compaction is held back.
func TestProtectedTopicGetsNeitherCompactionNorShorterRetentionWhenBothAreRequested(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders", protected))
	e.settle()
	e.Change("orders", func(kt *apiv1.KafkaTopic) {
		config("cleanup.policy", `"compact"`)(kt)
		config("retention.ms", "1")(kt)
	})
	e.settle()
	e.WantReason("orders", apiv1.ReasonConfigHeldBack)
	e.wantOptions("orders", nil)
}

func TestDeletionProtectionAppliesEvenIfAnotherKafkaTopicManagesTheTopic(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("manager", topicName("orders"), config("retention.ms", "-1")))
	e.settle()
	e.Create(aTopic("protector", topicName("orders"), protected, annotation(apiv1.AnnotationManaged, "false")))
	e.Change("manager", config("retention.ms", oneDay))
	e.settle()
	if message := e.WantReason("manager", apiv1.ReasonConfigHeldBack); !strings.Contains(message, "ns/protector") {
		t.Errorf("the status does not name the protected resource: %s", message)
	}
	e.Delete("manager")
	e.settle()
	if e.wantOptions("orders", map[string]string{"retention.ms": "-1"}); e.Exists("manager") || e.CountEvents("TopicKept") != 1 {
		t.Errorf("the resource exists: %v; Events: %q", e.Exists("manager"), e.Events)
	}
}

func TestInheritedRetentionIsSetExplicitlyBeforeAProtectedTopicBecomesReady(t *testing.T) {
	e := newEnv(t, func(e *env) { e.cluster.Kafka = &types.NamespacedName{Namespace: "ns", Name: "east"} })
	e.Create(aTopic("orders", protected))
	e.settle()
	want := map[string]string{"retention.ms": "604800000", "retention.bytes": "-1"}
	e.FailWrite = func(string) error {
		e.wantOptions("orders", want)
		return nil
	}
	e.Change("orders", func(kt *apiv1.KafkaTopic) {
		config("retention.ms", want["retention.ms"])(kt)
		config("retention.bytes", "-1")(kt)
	})
	e.turn()
	e.WantReady("orders")
}

func TestDeletingATopicEmitsExactlyOneEvent(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders"))
	e.settle()
	id, failed := e.kafka.Topics()["orders"].ID, false
	e.FailWrite = func(string) error {
		if !failed {
			failed = true
			return errors.New("the finalizer is not removed at the first attempt")
		}
		return nil
	}
	e.Delete("orders")
	e.elapse(time.Minute)
	if e.Exists("orders") || len(e.Events) != 1 || e.CountEvents("TopicDeleted") != 1 || !strings.Contains(e.Events[0], id) {
		t.Errorf("the resource exists: %v; Events: %q", e.Exists("orders"), e.Events)
	}
}

func TestTopicDeletedEventIsEmittedOnlyAfterAnUnreachableKafkaReturns(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders"))
	e.settle()
	e.kafka.Unreachable = fmt.Errorf("%w: %w", kafka.ErrUnreachable, fake.ErrOutage)
	e.Delete("orders")
	e.unreachableFor(3*time.Minute, nil)
	if e.CountEvents("TopicDeleted") > 0 {
		t.Errorf("Events while the topic still exists: %q", e.Events)
	}
	e.kafka.Unreachable = nil
	e.elapse(10 * time.Minute)
	if e.Exists("orders") || e.CountEvents("TopicDeleted") != 1 {
		t.Errorf("the resource exists: %v; Events: %q", e.Exists("orders"), e.Events)
	}
}

func TestChangeThatDeletesRecordsCausesAnEventUnlessKafkaRefusesIt(t *testing.T) {
	for name, test := range map[string]struct {
		prepare func(*fake.Admin)
		events  int
	}{
		"accepted":     {func(*fake.Admin) {}, 1},
		"not answered": {func(a *fake.Admin) { a.NextAlterConfigsErr = fmt.Errorf("%w: cut", kafka.ErrTimeout) }, 1},
		"refused":      {func(a *fake.Admin) { a.TopicErrs[fake.AlterConfigs+" orders"] = fake.ErrNotAuthorized }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.Create(aTopic("orders", config("retention.ms", thirtyDays)))
			e.settle()
			test.prepare(e.kafka)
			e.Change("orders", withoutConfig)
			e.turn()
			if e.CountEvents("ConfigDeletesRecords") != test.events || test.events > 0 && !strings.Contains(e.Events[0], "from 30 days to 7 days") {
				t.Errorf("Events: %q, want %d with both values", e.Events, test.events)
			}
		})
	}
}

// Kafka may still apply a request that it has answered with REQUEST_TIMED_OUT.
func TestChangeThatDeletesRecordsCausesAnEventIfKafkaAnswersWithATimeout(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders", config("retention.ms", thirtyDays)))
	e.settle()
	e.kafka.TopicErrs[fake.AlterConfigs+" orders"] = fake.ErrTimedOut
	e.Change("orders", config("retention.ms", oneDay))
	e.turn()
	if e.CountEvents("ConfigDeletesRecords") != 1 || !strings.Contains(e.Events[0], "Kafka has not confirmed this yet") {
		t.Errorf("Events: %q", e.Events)
	}
}

func TestProtectedTopicInheritsADefaultOnlyOnceItsKafkaIsReady(t *testing.T) {
	for name, route := range map[string]func(*env){"beside the Kafka": ofAKafka, "through an entry": throughAnEntry} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, route)
			resource := fake.Kafka("east", func(k *apiv1.Kafka) {
				k.Generation, k.Status.ObservedGeneration = 2, 1
				k.Status.Conditions = []apiv1.Condition{{Type: apiv1.ConditionReady, Status: "True"}}
			})
			e.CreateObject(resource)
			e.Create(aTopic("orders", protected, config("retention.ms", threeDays)), aTopic("clicks", config("retention.ms", threeDays)))
			e.settle()
			e.Change("orders", withoutConfig)
			e.Change("clicks", withoutConfig)
			e.settle()
			e.WantReason("orders", apiv1.ReasonConfigHeldBack)
			e.wantOptions("orders", map[string]string{"retention.ms": threeDays})
			e.wantOptions("clicks", nil)

			resource.Status.ObservedGeneration = 2
			if err := e.Client.Update(e.ctx, resource); err != nil {
				t.Fatal(err)
			}
			e.elapse(time.Minute) // shorter than the resync interval
			e.WantReady("orders")
			e.wantOptions("orders", nil)
		})
	}
}

func TestTopicOfAProtectedResourceSurvivesTheDeletionOfItsNamespace(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders", protected))
	e.settle()
	e.Delete("orders") // as the namespace controller does, without admission
	e.turn()
	if e.wantTopic("orders", true); e.Exists("orders") {
		t.Error("the resource still exists")
	}
}

func TestUnmanagedResourceInAnotherNamespaceProtectsATopic(t *testing.T) {
	e := newEnv(t, func(e *env) { e.cluster.Namespaces = []string{"ns", "audit"} })
	e.Create(aTopic("orders"), aTopic("orders", protected, annotation(apiv1.AnnotationManaged, "false"), func(kt *apiv1.KafkaTopic) {
		kt.Namespace, kt.UID = "audit", "uid-audit"
	}))
	e.settle()
	e.Delete("orders")
	e.turn()
	e.wantTopic("orders", true)
}

func TestResettingRetentionToAShorterDefaultCausesAnEvent(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders", config("retention.ms", thirtyDays)))
	e.settle()
	e.Change("orders", withoutConfig)
	e.settle()
	if e.CountEvents("ConfigDeletesRecords") != 1 {
		t.Errorf("Events: %q", e.Events)
	}
}

func TestHeldBackChangeMentionsTheExceptListOnlyIfThereArePolicies(t *testing.T) {
	for _, hasPolicies := range []bool{false, true} {
		e := newEnv(t, func(e *env) { e.config.HasPolicies = hasPolicies })
		e.Create(aTopic("orders", protected, config("retention.ms", thirtyDays)))
		e.settle()
		e.Change("orders", config("retention.ms", oneDay))
		e.settle()
		if message := e.WantReason("orders", apiv1.ReasonConfigHeldBack); strings.Contains(message, `"except" list`) != hasPolicies {
			t.Errorf("with HasPolicies %v: %s", hasPolicies, message)
		}
	}
}
