package reconcile_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
)

type edit = func(*apiv1.KafkaTopic)

func TestKafkaTopicThatCannotAdoptAnExistingTopicLeavesItUnchanged(t *testing.T) {
	shortLived := []edit{config("cleanup.policy", `"delete"`), config("retention.ms", "3600000"), config("preallocate", "false")}
	for name, test := range map[string]struct {
		edits   []edit
		prepare func(*env)
		// want is a part of the message.
		want string
	}{
		"fewer partitions": {edits: append(shortLived, partitions(3)), want: "cannot be decreased"},
		"fewer partitions in topic-only mode": {
			edits: []edit{partitions(3)}, prepare: func(e *env) { e.config.TopicOnly = true }, want: "cannot be decreased",
		},
		"a factor that nobody can change": {edits: append(shortLived, partitions(8), replicas(1)), want: "spec.replicas"},
		"more replicas than brokers": {
			edits: append(shortLived, replicas(3)), prepare: func(e *env) { e.withEngine().kafka.Brokers = 2 }, want: "Kafka has 2",
		},
		"an option that Kafka refuses": {
			edits: append(shortLived, partitions(8), replicas(1)), want: "INVALID_CONFIG",
			prepare: func(e *env) { e.withEngine().kafka.TopicErrs[fake.AlterConfigs+" balances"] = fake.ErrInvalidConfig },
		},
		"partitions that Kafka refuses": {
			edits: append(shortLived, partitions(8)), want: "TOPIC_AUTHORIZATION_FAILED",
			prepare: func(e *env) { e.kafka.TopicErrs[fake.CreatePartitions+" balances"] = fake.ErrNotAuthorized },
		},
		"partitions about which Kafka does not answer": {
			edits: append(shortLived, partitions(8)), want: "REQUEST_TIMED_OUT",
			prepare: func(e *env) { e.kafka.TopicErrs[fake.CreatePartitions+" balances"] = fake.ErrTimedOut },
		},
		"options that cannot be read": {
			edits: append(shortLived, partitions(8)), want: "TOPIC_AUTHORIZATION_FAILED",
			prepare: func(e *env) { e.kafka.TopicErrs[fake.DescribeConfigs+" balances"] = fake.ErrNotAuthorized },
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.kafka.SetTopic("balances", fake.Topic{Partitions: 6, Replicas: 2, Config: compacted()})
			if test.prepare != nil {
				test.prepare(e)
			}
			before := e.kafka.Topics()
			e.Create(aTopic("balances", test.edits...))
			e.elapse(5 * time.Minute)
			kt := e.Get("balances")
			if c := mainCondition(kt); c.Status != "False" || !strings.Contains(c.Message, test.want) {
				t.Errorf("condition: %+v, want a refusal with %q", c, test.want)
			}
			if hasFinalizer(kt) || kt.Status.TopicID != "" || len(kt.Annotations) > 0 || slices.ContainsFunc(kt.Status.Conditions, isWarning) {
				t.Errorf("the resource looks as if it managed the topic: %+v", kt)
			}
			e.Delete("balances")
			e.turn()
			if diff := cmp.Diff(before, e.kafka.Topics()); diff != "" {
				t.Errorf("the topic was changed (-before +after): %s", diff)
			}
			if e.engine != nil {
				e.wantBegun()
			}
		})
	}
}

func TestExistingTopicIsNotAlteredUntilItsAdoptionIsWrittenToTheStatus(t *testing.T) {
	e := newEnv(t)
	e.kafka.SetTopic("orders", fake.Topic{ID: "old", Partitions: 1, Replicas: 1, Config: compacted()})
	e.kafka.BeforeCall = func(call string, _ []string) {
		if call != fake.AlterConfigs && call != fake.CreatePartitions {
			return
		}
		kt := e.Get("orders")
		applied := e.kafka.Topics()["orders"].Partitions == 2
		if kt.Status.TopicID != "old" || !hasFinalizer(kt) || !applied && mainCondition(kt).Reason != apiv1.ReasonTakingOver {
			t.Errorf("%s for a resource with the status %+v", call, kt.Status)
		}
	}
	e.FailWrite = func(write string) error {
		if write == "status orders" {
			return fake.ErrOutage
		}
		return nil
	}
	e.Create(aTopic("orders", partitions(2), config("retention.ms", "5"), config("preallocate", "false")))
	e.turn()
	e.wantOptions("orders", compacted())
	e.FailWrite = nil
	before := len(e.kafka.Calls())
	e.clock.Step(time.Minute)
	e.turn()
	e.WantReady("orders")
	e.wantCalls(slices.DeleteFunc(e.kafka.Calls()[before:], func(call string) bool { return strings.HasPrefix(call, "Describe") })[:4],
		fake.ValidateConfigs, fake.ValidatePartitions, fake.AlterConfigs, fake.CreatePartitions)
}

func TestExistingTopicKeepsItsConfigsWhenAManifestOverwritesTheAnnotations(t *testing.T) {
	const unmanaged, kept = apiv1.AnnotationUnmanagedConfig, apiv1.AnnotationKeptConfig
	for name, test := range map[string]struct {
		// created are the annotations of the new resource, and applied those after each apply.
		created, applied map[string]string
	}{
		"a backup, and then the manifest without the annotation": {created: map[string]string{unmanaged: "cleanup.policy,retention.ms"}},
		"a manifest that lists another option": {
			created: map[string]string{unmanaged: "segment.ms"}, applied: map[string]string{unmanaged: "segment.ms"},
		},
		"a manifest with an empty list": {created: map[string]string{unmanaged: ""}, applied: map[string]string{unmanaged: ""}},
		"a backup of such a resource": {
			created: map[string]string{unmanaged: "segment.ms", kept: "cleanup.policy,retention.ms"}, applied: map[string]string{unmanaged: "segment.ms"},
		},
		"a backup with both lists, and then a manifest with none": {created: map[string]string{unmanaged: "retention.ms", kept: "cleanup.policy"}},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.kafka.SetTopic("profiles", fake.Topic{Partitions: 1, Replicas: 1, Config: compacted()})
			e.Create(aTopic("profiles", fake.Finalized, func(kt *apiv1.KafkaTopic) { kt.Annotations = test.created }))
			e.settle()
			for range 3 {
				e.Change("profiles", func(kt *apiv1.KafkaTopic) { kt.Annotations = test.applied })
				e.restart()
				e.settle()
				e.WantReady("profiles")
				e.wantOptions("profiles", compacted())
			}
		})
	}
}

func TestUserCanSetOrResetAConfigThatWasPreservedFromAnExistingTopic(t *testing.T) {
	e := newEnv(t)
	e.kafka.SetTopic("orders", fake.Topic{Partitions: 1, Replicas: 1, Config: compacted()})
	e.Create(aTopic("orders", annotation(apiv1.AnnotationUnmanagedConfig, "segment.ms")))
	e.settle()
	if got := e.Get("orders").Annotations[apiv1.AnnotationKeptConfig]; got != "cleanup.policy,retention.ms" {
		t.Errorf("annotation: %q", got)
	}
	e.Change("orders", func(kt *apiv1.KafkaTopic) {
		config("retention.ms", "5")(kt)
		annotation(apiv1.AnnotationKeptConfig, "retention.ms")(kt)
	})
	e.settle()
	e.wantWarnings("orders")
	e.wantOptions("orders", map[string]string{"retention.ms": "5"})
}

func TestRecreatedTopicCausesOnlyOneEventWhileTheKafkaTopicStaysNotReady(t *testing.T) {
	e := newEnv(t)
	e.kafka.SetTopic("clicks", fake.Topic{ID: "first", Partitions: 2, Replicas: 1, Config: compacted()})
	e.Create(aTopic("clicks", partitions(2), config("segment.ms", "3600000")))
	e.elapse(time.Minute)
	e.kafka.SetTopic("clicks", fake.Topic{ID: "second", Partitions: 4, Replicas: 1})
	wantReport := func() {
		t.Helper()
		conditions := e.Get("clicks").Status.Conditions
		i := slices.IndexFunc(conditions, func(c apiv1.Condition) bool { return c.Reason == apiv1.ReasonTopicRecreated })
		if i < 0 || !strings.Contains(conditions[i].Message, "cleanup.policy, retention.ms") {
			t.Errorf("conditions: %+v, want a warning that names the lost options", conditions)
		}
		if n := e.CountEvents(apiv1.ReasonTopicRecreated); n != 1 {
			t.Errorf("%d Events, want one", n)
		}
	}
	e.resync()
	e.WantReason("clicks", apiv1.ReasonNotSupported)
	wantReport()
	e.restart()
	e.elapse(5 * time.Minute)
	e.wantOptions("clicks", nil)
	e.Change("clicks", partitions(4))
	e.settle()
	e.WantReady("clicks")
	wantReport()
}

func TestSluiceNeverCreatesResizesOrDeletesTheRemoteLogMetadataTopic(t *testing.T) {
	const name = "__remote_log_metadata"
	e := newEnv(t)
	e.Create(aTopic("metadata", topicName(name)))
	e.turn()
	e.WantReason("metadata", apiv1.ReasonNotSupported)
	e.kafka.SetTopic(name, fake.Topic{Partitions: 50, Replicas: 1, Config: map[string]string{"retention.ms": "-1"}})
	before := e.kafka.Topics()
	e.resync()
	e.WantReady("metadata")
	e.Change("metadata", partitions(60))
	e.turn()
	e.WantReason("metadata", apiv1.ReasonNotSupported)
	e.Delete("metadata")
	e.turn()
	if diff := cmp.Diff(before, e.kafka.Topics()); diff != "" || e.Exists("metadata") {
		t.Errorf("the resource exists: %v; the topic (-before +after): %s", e.Exists("metadata"), diff)
	}
}

func isWarning(c apiv1.Condition) bool { return c.Type == apiv1.ConditionWarning }

func TestDeletionProtectionRejectsASpecThatWouldTruncateAnExistingTopic(t *testing.T) {
	for name, test := range map[string]struct {
		edit             edit
		topicOnly, loses bool
	}{
		"a shorter retention":        {edit: config("retention.ms", "1000"), loses: true},
		"a limit of the size":        {edit: config("retention.bytes", "1000"), loses: true},
		"compaction":                 {edit: config("cleanup.policy", `"compact"`), loses: true},
		"a reset in topic-only mode": {edit: partitions(1), topicOnly: true, loses: true},
		"a kept retention":           {edit: partitions(2)},
		"a longer retention":         {edit: config("retention.ms", "-1")},
		"another config":             {edit: config("max.message.bytes", "1000")},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.config.TopicOnly = test.topicOnly
			e.kafka.SetTopic("ledger", fake.Topic{Partitions: 1, Replicas: 1, Config: map[string]string{"retention.ms": "31536000000"}})
			before := e.kafka.Topics()
			e.Create(aTopic("ledger", test.edit, annotation(apiv1.AnnotationDeletionPolicy, apiv1.DeletionPolicyProtect)))
			e.elapse(5 * time.Minute)
			if test.loses {
				if c, diff := mainCondition(e.Get("ledger")), cmp.Diff(before, e.kafka.Topics()); c.Reason != apiv1.ReasonInvalidConfig || diff != "" {
					t.Fatalf("condition %+v, and changes in Kafka: %s", c, diff)
				}
				e.Change("ledger", annotation(apiv1.AnnotationDeletionPolicy, apiv1.DeletionPolicyRetain))
				e.settle()
			}
			if e.WantReady("ledger"); cmp.Equal(before, e.kafka.Topics()) {
				t.Error("the resource was not applied")
			}
		})
	}
}
