package reconcile_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
)

// compacted are the configs of a topic that existed before its resource.
func compacted() map[string]string {
	return map[string]string{"cleanup.policy": "compact", "retention.ms": "-1"}
}

// wantUnmanaged checks the annotation of a resource, and that a condition names the given configs.
func (e *env) wantUnmanaged(name, annotation string, options ...string) {
	e.T.Helper()
	kt := e.Get(name)
	if got := kt.Annotations[apiv1.AnnotationUnmanagedConfig]; got != annotation {
		e.T.Errorf("annotation: %q, want %q", got, annotation)
	}
	i := slices.IndexFunc(kt.Status.Conditions, func(c apiv1.Condition) bool { return c.Reason == apiv1.ReasonUnmanagedConfig })
	if (i >= 0) != (len(options) > 0) {
		e.T.Errorf("conditions: %+v, want one on %v", kt.Status.Conditions, options)
	} else if i >= 0 && !strings.Contains(kt.Status.Conditions[i].Message, "are missing from spec.config: "+strings.Join(options, ", ")+".") {
		e.T.Errorf("condition: %+v, want it to name %v", kt.Status.Conditions[i], options)
	}
}

func TestAdoptedTopicKeepsItsConfigs(t *testing.T) {
	e := newEnv(t)
	e.kafka.SetTopic("orders", fake.Topic{Partitions: 1, Replicas: 1, Config: compacted()})
	e.Create(aTopic("orders"))
	e.settle()
	e.WantReady("orders")
	e.wantUnmanaged("orders", "cleanup.policy,retention.ms", "cleanup.policy", "retention.ms")
	if w := e.TakeWrites(); !slices.Equal(w, []string{"finalizer orders", "status orders"}) {
		t.Errorf("writes: %v, want one of each kind", w)
	}
	e.clock.Step(time.Hour)
	e.wantCalls(e.resync(), fake.DescribeTopics, fake.DescribeConfigs)
	e.restart()
	e.wantCalls(e.resync(), fake.DescribeTopics, fake.DescribeConfigs)
	if w := e.TakeWrites(); len(w) > 0 || !maps.Equal(e.kafka.Topics()["orders"].Config, compacted()) {
		t.Errorf("writes: %v, options: %v, want nothing done", w, e.kafka.Topics()["orders"].Config)
	}

	e.Change("orders", annotation(apiv1.AnnotationUnmanagedConfig, "cleanup.policy"))
	e.settle()
	e.wantUnmanaged("orders", "cleanup.policy", "cleanup.policy")
	if got := e.kafka.Topics()["orders"].Config; !maps.Equal(got, map[string]string{"cleanup.policy": "compact"}) {
		t.Errorf("options: %v, want the one reset that was given up", got)
	}
	e.Change("orders", annotation(apiv1.AnnotationUnmanagedConfig, ""))
	e.settle()
	e.wantUnmanaged("orders", "")
	if got := e.kafka.Topics()["orders"].Config; len(got) > 0 {
		t.Errorf("options: %v, want none", got)
	}
}

// `kubectl replace` removes the annotation if the manifest lacks it.
func TestExistingTopicKeepsItsConfigsWhenKubectlReplaceDropsTheAnnotations(t *testing.T) {
	for _, restarted := range []bool{false, true} {
		t.Run(fmt.Sprintf("restarted %v", restarted), func(t *testing.T) {
			e := newEnv(t)
			e.kafka.SetTopic("orders", fake.Topic{Partitions: 4, Replicas: 1, Config: compacted()})
			e.Create(aTopic("orders"))
			e.settle()
			if restarted {
				e.restart()
			}
			e.Change("orders", func(kt *apiv1.KafkaTopic) { kt.Annotations, kt.Finalizers = nil, nil })
			e.settle()
			e.WantReady("orders")
			e.wantUnmanaged("orders", "cleanup.policy,retention.ms", "cleanup.policy", "retention.ms")
			e.Change("orders", func(kt *apiv1.KafkaTopic) { kt.Annotations = nil; partitions(2)(kt) }) // which is refused
			e.settle()
			e.Change("orders", partitions(4))
			e.settle()
			e.wantUnmanaged("orders", "cleanup.policy,retention.ms", "cleanup.policy", "retention.ms")
			if got := e.kafka.Topics()["orders"].Config; !maps.Equal(got, compacted()) {
				t.Errorf("options: %v, want them kept", got)
			}
			e.TakeWrites()
			e.resync()
			if w := e.TakeWrites(); len(w) > 0 {
				t.Errorf("writes again: %v", w)
			}
		})
	}
}

func TestExistingConfigsAreListedInAnAnnotationIfTheSpecLacksThem(t *testing.T) {
	retained := annotation(apiv1.AnnotationDeletionPolicy, apiv1.DeletionPolicyRetain)
	for name, test := range map[string]struct {
		prepare func(e *env)
		edits   []func(*apiv1.KafkaTopic)
		// want is the annotation afterwards, and wantConfig what is set in Kafka.
		want       string
		wantConfig map[string]string
	}{
		"a topic of whose options the resource names one": {
			edits: []func(*apiv1.KafkaTopic){config("retention.ms", "5")},
			want:  "cleanup.policy", wantConfig: map[string]string{"cleanup.policy": "compact", "retention.ms": "5"},
		},
		"a topic of whose options the resource leaves one alone already": {
			edits: []func(*apiv1.KafkaTopic){annotation(apiv1.AnnotationUnmanagedConfig, "Retention.ms, segment.bytes,")},
			want:  "Retention.ms, segment.bytes,", wantConfig: compacted(),
		},
		"a topic that somebody retained": {
			prepare: func(e *env) {
				e.kafka.RemoveTopic("orders")
				e.Create(aTopic("before", topicName("orders"), retained, config("cleanup.policy", `"compact"`), config("retention.ms", "-1")))
				e.turn()
				e.Delete("before")
				e.turn()
			},
			want: "cleanup.policy,retention.ms", wantConfig: compacted(),
		},
		"a topic that another resource hands over": {
			prepare: func(e *env) {
				e.kafka.RemoveTopic("orders")
				e.Create(aTopic("before", topicName("orders"), createdAfter(-time.Hour), config("cleanup.policy", `"compact"`), config("retention.ms", "-1")))
				e.turn()
				e.Create(aTopic("orders"))
				e.turn()
				e.Delete("before")
				e.turn()
			},
			want: "cleanup.policy,retention.ms", wantConfig: compacted(),
		},
		"no topic that Strimzi's operator managed for the resource": {
			edits: []func(*apiv1.KafkaTopic){fake.Finalized, func(kt *apiv1.KafkaTopic) {
				kt.Status = apiv1.KafkaTopicStatus{TopicName: "orders", ObservedGeneration: 1, Conditions: []apiv1.Condition{{Type: "Ready", Status: "True"}}}
			}},
			wantConfig: map[string]string{},
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.kafka.SetTopic("orders", fake.Topic{Partitions: 1, Replicas: 1, Config: compacted()})
			if test.prepare != nil {
				test.prepare(e)
			}
			if !e.Exists("orders") {
				e.Create(aTopic("orders", test.edits...))
				if status := aTopic("orders", test.edits...).Status; status.TopicName != "" {
					kt := e.Get("orders")
					kt.Status = status
					if err := e.Client.Status().Update(e.ctx, kt); err != nil {
						t.Fatal(err)
					}
					e.sync()
				}
			}
			e.settle()
			e.WantReady("orders")
			if got := e.Get("orders").Annotations[apiv1.AnnotationUnmanagedConfig]; got != test.want {
				t.Errorf("annotation: %q, want %q", got, test.want)
			}
			if got := e.kafka.Topics()["orders"].Config; !maps.Equal(got, test.wantConfig) {
				t.Errorf("options: %v, want %v", got, test.wantConfig)
			}
		})
	}
}

func TestExistingTopicKeepsItsConfigsWhenTheFirstReconciliationIsInterrupted(t *testing.T) {
	for _, write := range []string{"finalizer", "status"} {
		for _, killed := range []bool{false, true} {
			t.Run(fmt.Sprintf("at the %s/killed %v", write, killed), func(t *testing.T) {
				e := newEnv(t)
				e.kafka.SetTopic("orders", fake.Topic{Partitions: 1, Replicas: 1, Config: compacted()})
				e.FailWrite = func(w string) error {
					if !strings.HasPrefix(w, write) {
						return nil
					}
					return fake.ErrOutage
				}
				e.Create(aTopic("orders", config("segment.bytes", "1048576")))
				e.turn()
				e.FailWrite = nil
				if killed {
					e.restart()
				}
				e.clock.Step(time.Minute)
				e.settle()
				e.WantReady("orders")
				e.wantUnmanaged("orders", "cleanup.policy,retention.ms", "cleanup.policy", "retention.ms")
				want := compacted()
				want["segment.bytes"] = "1048576"
				if got := e.kafka.Topics()["orders"].Config; !maps.Equal(got, want) {
					t.Errorf("options: %v, want %v", got, want)
				}
			})
		}
	}
}

func TestKafkaTopicIsNotReadyIfExistingConfigsDoNotFitInAnAnnotation(t *testing.T) {
	e := newEnv(t)
	e.kafka.SetTopic("orders", fake.Topic{Partitions: 1, Replicas: 1, Config: compacted()})
	e.Create(aTopic("orders", annotation(apiv1.AnnotationUnmanagedConfig, ""), annotation(apiv1.AnnotationKeptConfig, strings.Repeat("x", 4090))))
	e.settle()
	if message := e.WantReason("orders", apiv1.ReasonInvalidConfig); !strings.Contains(message, "cleanup.policy, retention.ms") {
		t.Errorf("message: %q", message)
	}
	if got := e.kafka.Topics()["orders"].Config; !maps.Equal(got, compacted()) || len(e.Get("orders").Finalizers) > 0 {
		t.Errorf("options: %v, finalizers: %v", got, e.Get("orders").Finalizers)
	}
}

func TestStandaloneTopicOperatorResetsConfigsMissingFromTheSpecAsStrimziDoes(t *testing.T) {
	e := newEnv(t, func(e *env) { e.config.TopicOnly = true })
	e.kafka.SetTopic("orders", fake.Topic{Partitions: 1, Replicas: 1, Config: compacted()})
	e.Create(aTopic("orders"))
	e.settle()
	e.WantReady("orders")
	e.wantUnmanaged("orders", "")
	if got := e.kafka.Topics()["orders"].Config; len(got) > 0 {
		t.Errorf("options: %v", got)
	}
}
