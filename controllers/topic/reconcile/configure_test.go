package reconcile_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// wantWarnings wants the warnings of a resource, each with a part of its message, in order.
func (e *env) wantWarnings(name string, parts ...string) {
	e.T.Helper()
	conditions := e.Get(name).Status.Conditions
	if len(conditions) != len(parts)+1 {
		e.T.Errorf("conditions of %s: %+v, want %d warnings", name, conditions, len(parts))
		return
	}
	for i, part := range parts {
		if c := conditions[i+1]; c.Type != apiv1.ConditionWarning || c.Status != "True" || c.Reason != apiv1.ReasonInvalidConfig || !strings.Contains(c.Message, part) {
			e.T.Errorf("condition %+v of %s, want a warning with %q", c, name, part)
		}
	}
}

func TestConfigsThatAreNotAlterableAreLeftAlone(t *testing.T) {
	alterable, err := topicplan.ParseAlterable("cleanup.policy")
	if err != nil {
		t.Fatal(err)
	}
	e := newEnv(t, func(e *env) { e.config.Alterable = alterable })
	e.Create(aTopic("orders", config("retention.ms", "5"), config("cleanup.policy", `"compact"`)))
	e.turn()
	e.WantReady("orders")
	e.wantWarnings("orders", "retention.ms")
	// As in Strimzi the list limits later changes, never the creation.
	if got := e.kafka.Topics()["orders"].Config; !maps.Equal(got, map[string]string{"cleanup.policy": "compact", "retention.ms": "5"}) {
		t.Errorf("created with %v", got)
	}
	topic := e.kafka.Topics()["orders"]
	topic.Config = map[string]string{"retention.ms": "7", "preallocate": "true", "cleanup.policy": "delete"}
	e.kafka.SetTopic("orders", topic)
	e.clock.Step(time.Hour)
	e.resync()
	e.settle()
	if got := e.kafka.Topics()["orders"].Config; !maps.Equal(got, map[string]string{"retention.ms": "7", "preallocate": "true", "cleanup.policy": "compact"}) {
		t.Errorf("options: %v, want the alterable one as desired, the others as somebody set them", got)
	}
	e.clock.Step(time.Hour)
	e.TakeWrites()
	e.wantCalls(e.resync(), fake.DescribeTopics, fake.DescribeConfigs)
	if w := e.TakeWrites(); len(w) > 0 {
		t.Errorf("writes: %v, want none", w)
	}
}

func TestUnmanagedConfigsAreLeftAlone(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders", annotation(apiv1.AnnotationUnmanagedConfig, "retention.ms")))
	e.turn()
	e.configure("orders", map[string]string{"retention.ms": "7", "preallocate": "true"})
	e.clock.Step(time.Hour)
	e.resync()
	e.settle()
	e.WantReady("orders")
	e.wantUnmanaged("orders", "retention.ms", "retention.ms")
	if got := e.kafka.Topics()["orders"].Config; !maps.Equal(got, map[string]string{"retention.ms": "7"}) {
		t.Errorf("options: %v", got)
	}
	e.Change("orders", config("retention.ms", "9"))
	e.settle()
	e.wantWarnings("orders", "lists retention.ms, so the value")
	if got := e.kafka.Topics()["orders"].Config["retention.ms"]; got != "7" {
		t.Errorf("retention.ms is %q", got)
	}
	e.Change("orders", func(kt *apiv1.KafkaTopic) { kt.Annotations = nil })
	e.settle()
	e.wantWarnings("orders")
	if got := e.kafka.Topics()["orders"].Config["retention.ms"]; got != "9" {
		t.Errorf("retention.ms is %q once it is managed again", got)
	}
}

func TestNewTopicWithFewerReplicasThanTheClustersMinISRGetsAWarningAtOnce(t *testing.T) {
	e := newEnv(t)
	e.kafka.MinInSync = "2"
	e.Create(aTopic("one", replicas(1)), aTopic("two", replicas(2)), aTopic("own", replicas(1), config("min.insync.replicas", "1")))
	e.turn()
	e.WantReady("one", "two", "own")
	e.wantWarnings("one", "which is 2 (the cluster's default)")
	e.wantWarnings("two")
	e.wantWarnings("own")
	e.TakeWrites()
	e.clock.Step(time.Hour)
	e.wantCalls(e.resync(), fake.DescribeTopics, fake.DescribeConfigs)
	if w := e.TakeWrites(); len(w) > 0 {
		t.Errorf("writes: %v, want none: the resync finds what the creation did", w)
	}
	e.kafka.MinInSync = "1"
	e.resync()
	e.wantWarnings("one")
}

func TestStatusListsConfigProblemsBeforePartitionAndReplicaProblems(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders", partitions(2)))
	e.turn()
	e.kafka.TopicErrs[fake.AlterConfigs+" orders"] = fake.ErrInvalidConfig
	e.kafka.TopicErrs[fake.CreatePartitions+" orders"] = fake.ErrNotAuthorized
	e.Change("orders", func(kt *apiv1.KafkaTopic) { partitions(4)(kt); replicas(3)(kt); config("retention.ms", "5")(kt) })
	e.turn()
	message := e.WantReason("orders", apiv1.ReasonKafkaError)
	last := -1
	for _, part := range []string{"INVALID_CONFIG", "TOPIC_AUTHORIZATION_FAILED", "spec.replicas"} {
		at := strings.Index(message, part)
		if at <= last {
			t.Errorf("%q is not in its place in %q", part, message)
		}
		last = at
	}
	delete(e.kafka.TopicErrs, fake.AlterConfigs+" orders")
	delete(e.kafka.TopicErrs, fake.CreatePartitions+" orders")
	e.queue.Add(0, e.index.Keys()...)
	e.turn()
	e.WantReason("orders", apiv1.ReasonNotSupported)
	if topic := e.kafka.Topics()["orders"]; topic.Partitions != 4 || topic.Config["retention.ms"] != "5" {
		t.Errorf("topic in Kafka: %+v: one refusal blocked another change", topic)
	}
}

func TestStatusHasNoWarningWhenAConfigPropagatesSlowly(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders"))
	e.turn()
	e.kafka.Reset()
	e.Change("orders", config("retention.ms", "1"))
	e.kafka.ShownConfigs["orders"] = nil // what was shown before
	e.turn()
	e.WantReady("orders")
	e.TakeWrites()
	for range 9 {
		e.clock.Step(topicplan.MaxPropagationDelay / 10)
		e.turn()
	}
	delete(e.kafka.ShownConfigs, "orders")
	e.clock.Step(topicplan.MaxPropagationDelay)
	if e.turn() == 0 {
		t.Error("the write was not checked")
	}
	if w := e.TakeWrites(); len(w) > 0 {
		t.Errorf("writes: %v, conditions: %+v: an outdated description was used", w, e.Get("orders").Status.Conditions)
	}
	if n := count(e.kafka.Calls(), fake.AlterConfigs); n != 1 {
		t.Errorf("the option was written %d times, want once", n)
	}
}

func TestRevertedConfigIsAppliedWhenBrokerMetadataIsStale(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders"))
	e.turn()
	e.Change("orders", config("retention.ms", "1"))
	e.turn()
	e.kafka.ShownConfigs["orders"] = nil // as is desired again
	e.Change("orders", func(kt *apiv1.KafkaTopic) { kt.Spec.Config = nil })
	e.turn()
	if s := e.Get("orders").Status; s.ObservedGeneration == e.Get("orders").Generation {
		t.Errorf("status %+v: an outdated description was used", s)
	}
	delete(e.kafka.ShownConfigs, "orders")
	e.clock.Step(2 * time.Second)
	e.turn()
	e.WantReady("orders")
	if got := e.kafka.Topics()["orders"].Config; len(got) > 0 {
		t.Errorf("options in Kafka: %v, want none", got)
	}
}

// retention is the cluster's default for retention.ms.
const retention = "604800000"

// Topics that existed before have the value only as the cluster's default, and would change with it.
func TestInheritedConfigIsSetExplicitlyAndNotWrittenAgain(t *testing.T) {
	const topics = 20
	for name, hidden := range map[string]bool{"Kafka shows it": false, "Kafka never shows it as set on the topic": true} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.kafka.HidesDefaults = hidden
			for i := range topics {
				name := fmt.Sprintf("orders-%d", i)
				e.kafka.SetTopic(name, fake.Topic{Partitions: 1, Replicas: 1})
				e.Create(aTopic(name, config("retention.ms", retention)))
			}
			set := func() (n int) {
				for _, topic := range e.kafka.Topics() {
					if topic.Config["retention.ms"] == retention {
						n++
					}
				}
				return n
			}
			e.settle()
			if n := set(); n != 1 {
				t.Errorf("set on %d topics before Kafka has accepted it on one", n)
			}
			if calls := e.resync(); count(calls, fake.AlterConfigs) != 1 || set() != topics {
				t.Errorf("calls %v, set on %d topics, want all set with one call", calls, set())
			}
			e.TakeWrites()
			e.clock.Step(time.Hour)
			e.wantCalls(e.resync(), fake.DescribeTopics, fake.DescribeConfigs)
			if w := e.TakeWrites(); len(w) > 0 {
				t.Errorf("writes: %v, want none", w)
			}
			for i := range topics {
				e.WantReady(fmt.Sprintf("orders-%d", i))
				e.wantWarnings(fmt.Sprintf("orders-%d", i))
			}
		})
	}
}

func TestReconcilerBacksOffWhenKafkaRefusesToSetAnInheritedConfig(t *testing.T) {
	const topics = 20
	for name, test := range map[string]struct {
		refuse   func(topic, option string) error
		readOnly bool
		// calls is the most calls that Kafka may refuse in the first hour.
		calls int
		// unset are how many topics do not have retention.ms and preallocate after eleven hours.
		unset map[string]int
	}{
		"one of two options": {
			refuse: func(_, option string) error {
				if option == "retention.ms" {
					return fake.ErrInvalidConfig
				}
				return nil
			},
			calls: 1, unset: map[string]int{"retention.ms": topics},
		},
		"no permission for any topic": {
			refuse: func(string, string) error { return fake.ErrNotAuthorized },
			calls:  2, unset: map[string]int{"retention.ms": topics, "preallocate": topics},
		},
		"no permission for the first topic": {
			refuse: func(topic, _ string) error {
				if topic == "orders-000" {
					return fake.ErrNotAuthorized
				}
				return nil
			},
			calls: 2, unset: map[string]int{"retention.ms": 1, "preallocate": 1},
		},
		"options that it reports as read-only": {
			refuse:   func(string, string) error { return fake.ErrInvalidConfig },
			readOnly: true, unset: map[string]int{"retention.ms": topics, "preallocate": topics},
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.maxBatchSize = topics / 10
			refusing := &refusing{Admin: e.kafka, refuse: test.refuse, readOnly: test.readOnly}
			e.admin = refusing
			for i := range topics {
				name := fmt.Sprintf("orders-%03d", i)
				e.kafka.SetTopic(name, fake.Topic{Partitions: 1, Replicas: 1})
				e.Create(aTopic(name, config("retention.ms", retention), config("preallocate", "false")))
			}
			e.settle()
			e.restart()
			e.TakeWrites()
			refusing.times = 0
			resyncs := func(n int, interval time.Duration) {
				for range n {
					e.clock.Step(interval)
					e.resync()
				}
			}
			resyncs(25, 2*time.Minute)
			if refusing.times > test.calls {
				t.Errorf("Kafka refused %d calls in an hour, want at most %d", refusing.times, test.calls)
			}
			resyncs(10, time.Hour)
			if w := e.TakeWrites(); len(w) > 0 {
				t.Errorf("%d writes: %v, want none", len(w), w[0])
			}
			unset := map[string]int{}
			for _, topic := range e.kafka.Topics() {
				for _, option := range []string{"retention.ms", "preallocate"} {
					if topic.Config[option] == "" {
						unset[option]++
					}
				}
			}
			if !maps.Equal(unset, test.unset) {
				t.Errorf("not set on %v topics, want %v", unset, test.unset)
			}
			refusing.refuse, refusing.readOnly = func(string, string) error { return nil }, false // as after a change of the permissions
			resyncs(30, time.Hour)
			if got := e.kafka.Topics()["orders-000"].Config; len(got) != 2 {
				t.Errorf("options of the first topic: %v, want both once Kafka accepts them", got)
			}
		})
	}
}

// refusing refuses some configs of some topics, and counts the calls in which it did.
type refusing struct {
	*fake.Admin
	refuse   func(topic, option string) error
	readOnly bool
	times    int
}

func (r *refusing) DescribeTopicConfigs(ctx context.Context, names []string, options ...string) (map[string]kafka.TopicConfig, error) {
	configs, err := r.Admin.DescribeTopicConfigs(ctx, names, options...)
	for _, config := range configs {
		for name, entry := range config.Entries {
			entry.ReadOnly = r.readOnly
			config.Entries[name] = entry
		}
	}
	return configs, err
}

func (r *refusing) AlterTopicConfigs(ctx context.Context, changes []kafka.TopicConfigChange) (map[string]error, error) {
	refused := map[string]error{}
	for _, c := range changes {
		for _, op := range c.Ops {
			if err := r.refuse(c.Name, op.Name); err != nil {
				refused[c.Name] = err
			}
		}
	}
	if len(refused) > 0 {
		r.times++
	}
	answers, err := r.Admin.AlterTopicConfigs(ctx, slices.DeleteFunc(changes, func(c kafka.TopicConfigChange) bool { return refused[c.Name] != nil }))
	maps.Copy(answers, refused)
	return answers, err
}

func TestTemporaryErrorWhileSettingAConfigToItsDefaultIsNotReported(t *testing.T) {
	e := newEnv(t)
	e.kafka.SetTopic("orders", fake.Topic{Partitions: 1, Replicas: 1})
	e.kafka.TopicErrs[fake.AlterConfigs+" orders"] = fake.ErrTimedOut
	e.Create(aTopic("orders", config("retention.ms", retention)))
	e.turn()
	e.WantReady("orders")
	e.clock.Step(time.Hour)
	e.resync()
	if got := e.kafka.Topics()["orders"].Config["retention.ms"]; got != retention {
		t.Errorf("retention.ms on the topic is %q", got)
	}
}
