package reconcile_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

func TestReconcilerTriesAgainWhenARequestToKafkaFails(t *testing.T) {
	fail := fmt.Errorf("%w: cut", kafka.ErrUnreachable)
	for name, inject := range map[string]func(*fake.Admin){
		"describing topics":  func(a *fake.Admin) { a.NextDescribeTopicsErr = fail },
		"describing options": func(a *fake.Admin) { a.NextDescribeConfigsErr = fail },
		"creating":           func(a *fake.Admin) { a.NextCreateTopicsErr = fail },
		"growing":            func(a *fake.Admin) { a.NextCreatePartitionsErr = fail },
		"configuring":        func(a *fake.Admin) { a.NextAlterConfigsErr = fail },
		"deleting":           func(a *fake.Admin) { a.NextDeleteTopicsErr = fail },
		"a slow creation":    func(a *fake.Admin) { a.NextCreateTopicsErr = kafka.ErrTimeout },
		"a slow growth":      func(a *fake.Admin) { a.NextCreatePartitionsErr = kafka.ErrTimeout },
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.Create(aTopic("grown"), aTopic("altered"), aTopic("dying"))
			e.turn()
			e.Change("grown", partitions(3))
			e.Change("altered", config("retention.ms", "5"))
			e.Delete("dying")
			e.Create(aTopic("new"))
			inject(e.kafka)
			for range 3 {
				e.turn()
				for _, kt := range []string{"grown", "altered", "new"} {
					if c := mainCondition(e.Get(kt)); c.Status == "False" {
						t.Errorf("%s was reported as not ready: %+v", kt, c)
					}
				}
				e.clock.Step(2 * time.Second)
			}
			e.WantReady("grown", "altered", "new")
			topics := e.kafka.Topics()
			if topics["grown"].Partitions != 3 || topics["altered"].Config["retention.ms"] != "5" || len(topics) != 3 || e.Exists("dying") {
				t.Errorf("Kafka holds %+v", topics)
			}
		})
	}
}

func TestRefusedTopicDoesNotBlockTheBatch(t *testing.T) {
	e := newEnv(t)
	e.kafka.TopicErrs[fake.CreateTopics+" bad"] = fake.ErrInvalidTopic
	e.kafka.TopicErrs[fake.DescribeTopics+" secret"] = fake.ErrNotAuthorized
	e.Create(aTopic("bad"), aTopic("secret"), aTopic("good"))
	e.turn()
	e.WantReady("good")
	if message := e.WantReason("bad", apiv1.ReasonKafkaError); !strings.Contains(message, "INVALID_TOPIC_EXCEPTION (17)") {
		t.Errorf("message %q does not carry Kafka's code", message)
	}
	e.WantReason("secret", apiv1.ReasonKafkaError)
	if got := e.Get("bad").Status.TopicName; got != "" {
		t.Errorf("name in the status: %q: a resource without a topic must be free to be renamed", got)
	}
	e.TakeWrites()
	e.resync()
	e.WantReady("bad") // Reset lifted the refusal; it is tried again at the next resync
}

func TestThrottledTopicCreationIsRetriedAfterTheThrottleTimeAndNotReported(t *testing.T) {
	e := newEnv(t)
	e.kafka.TopicErrs[fake.CreateTopics+" busy"] = fake.Throttled(7 * time.Second)
	e.Create(aTopic("busy"), aTopic("good"))
	e.turn()
	e.WantReady("good")
	if kt := e.Get("busy"); len(kt.Status.Conditions) > 0 {
		t.Errorf("conditions: %+v, want none yet", kt.Status.Conditions)
	}
	e.kafka.Reset()
	e.clock.Step(6 * time.Second)
	e.turn()
	e.wantCalls(e.kafka.Calls()) // Kafka asked for seven seconds
	e.clock.Step(2 * time.Second)
	e.turn()
	e.WantReady("busy")
}

func TestTopicCreationThatStaysThrottledForMinutesIsReportedInTheStatus(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("old"))
	e.turn()
	e.kafka.TopicErrs[fake.CreateTopics+" busy"] = fake.Throttled(time.Second)
	e.kafka.TopicErrs[fake.DescribeTopics+" old"] = fake.ErrTimedOut
	e.Create(aTopic("busy"))
	e.queue.Add(batch.PriorityResync, key{Namespace: "ns", Name: "old"})
	for range 50 {
		e.turn()
		e.clock.Step(5 * time.Second)
	}
	e.WantReady("old") // it was, and nothing was asked of it since
	if message := e.WantReason("busy", apiv1.ReasonKafkaError); !strings.Contains(message, "THROTTLING_QUOTA_EXCEEDED") {
		t.Errorf("message %q does not carry Kafka's code", message)
	}
	if s := e.Get("busy").Status; s.TopicName != "" {
		t.Errorf("status %+v: a resource without a topic must be free to be renamed", s)
	}
	e.kafka.Reset()
	e.clock.Step(batch.MaxBackoff)
	e.turn()
	e.WantReady("busy", "old")
}

func TestAllProblemsOfATopicAreReported(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders", partitions(4), replicas(1)))
	e.turn()
	e.kafka.TopicErrs[fake.AlterConfigs+" orders"] = fake.ErrInvalidConfig
	e.Change("orders", func(kt *apiv1.KafkaTopic) { partitions(2)(kt); replicas(3)(kt); config("retention.ms", `"x"`)(kt) })
	e.turn()
	message := e.WantReason("orders", apiv1.ReasonKafkaError)
	for _, part := range []string{"INVALID_CONFIG", "spec.partitions", "spec.replicas"} {
		if !strings.Contains(message, part) {
			t.Errorf("message %q lacks %q", message, part)
		}
	}
}

func TestNullOrObjectConfigValuesAreReportedWithoutCallingKafka(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("null", config("retention.ms", "")), aTopic("map", config("retention.ms", `{"a":1}`)))
	e.turn()
	e.WantReason("null", apiv1.ReasonKafkaError)
	e.WantReason("map", apiv1.ReasonInternalError)
	e.wantCalls(e.kafka.Calls())
}

func TestStaleTopicMetadataIsReadAgainAndNotWrittenToTheStatus(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*env)
		late   func(before fake.Topic) kafka.TopicDescription
	}{
		"new partitions are not described yet": {
			change: func(e *env) { e.Change("orders", partitions(5)) },
			late:   fake.Description,
		},
		"a deleted topic is still described": {
			change: func(e *env) { e.Delete("orders"); e.turn(); e.Create(aTopic("orders")) },
			late:   fake.Description,
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.Create(aTopic("orders", partitions(2)))
			e.turn()
			before := e.kafka.Topics()["orders"]
			test.change(e)
			if e.Exists("orders") && strings.HasPrefix(name, "new partitions") {
				e.turn()
				e.Change("orders", annotation("a", "change"))
			}
			e.kafka.Shown["orders"] = test.late(before)
			e.TakeWrites()
			e.turn()
			if w := e.TakeWrites(); slices.Contains(w, "status orders") {
				t.Errorf("writes: %v: an outdated description was used", w)
			}
			delete(e.kafka.Shown, "orders")
			e.clock.Step(2 * time.Second)
			e.turn()
			e.WantReady("orders")
			if got := e.Get("orders").Status.TopicID; got != e.kafka.Topics()["orders"].ID {
				t.Errorf("topic ID %q is that of the deleted topic", got)
			}
		})
	}
}

func TestPartitionIncreaseRefusedBecauseOfStaleMetadataIsNotReported(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders", partitions(2)))
	e.turn()
	e.clock.Step(time.Minute)
	late := fake.Description(e.kafka.Topics()["orders"])
	grown := e.kafka.Topics()["orders"]
	grown.Partitions = 5
	e.kafka.SetTopic("orders", grown) // by somebody else
	e.kafka.Shown["orders"] = late
	e.Change("orders", partitions(5))
	e.turn()
	if c := mainCondition(e.Get("orders")); c.Status != "True" {
		t.Errorf("condition %+v: the refusal was judged by an outdated description", c)
	}
	delete(e.kafka.Shown, "orders")
	e.clock.Step(2 * time.Second)
	e.turn()
	e.WantReady("orders")
}

func TestRefusedPartitionIncreaseAndRefusedConfigAreBothReportedWithoutStatusChurn(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("orders"))
	e.turn()
	e.Change("orders", partitions(9))
	e.Change("orders", config("retention.ms", "1000"))
	refused := map[string]error{fake.CreatePartitions + " orders": fake.ErrInvalidPartitions, fake.AlterConfigs + " orders": fake.ErrInvalidConfig}
	for resync := range 3 {
		maps.Copy(e.kafka.TopicErrs, refused)
		e.queue.Add(batch.PriorityResync, e.index.Keys()...)
		e.turn()
		e.clock.Step(time.Minute) // for the judgement
		e.turn()
		if message := e.WantReason("orders", apiv1.ReasonKafkaError); !strings.Contains(message, "INVALID_CONFIG") || !strings.Contains(message, "INVALID_PARTITIONS") {
			t.Errorf("message: %q, want both", message)
		}
		if w := e.TakeWrites(); resync > 0 && len(w) > 0 {
			t.Errorf("writes of resync %d: %v, want none", resync, w)
		}
		e.clock.Step(time.Minute)
	}
	clear(e.kafka.TopicErrs)
	e.resync()
	e.WantReady("orders")
}

func count(calls []string, call string) int {
	n := 0
	for _, c := range calls {
		if c == call {
			n++
		}
	}
	return n
}

func TestUpdateConflictOnOneKafkaTopicDoesNotDelayOthersInTheBatch(t *testing.T) {
	for name, failing := range map[string]string{"of the finalizer": "finalizer a", "of the status": "status a"} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.FailWrite = func(write string) error {
				if write == failing {
					e.FailWrite = nil
					return apierrors.NewConflict(schema.GroupResource{Resource: "kafkatopics"}, "a", errors.New("changed"))
				}
				return nil
			}
			e.Create(aTopic("a"), aTopic("b"))
			e.turn()
			e.WantReady("b")
			if len(e.Get("a").Status.Conditions) > 0 {
				t.Error("a was written too")
			}
			e.clock.Step(time.Second)
			e.turn()
			e.WantReady("a")
		})
	}
}

// TestReconciliationRecoversFromACrashAfterAnyWrite kills the process after each of its writes, to Kafka and to
// Kubernetes, and starts another.
func TestReconciliationRecoversFromACrashAfterAnyWrite(t *testing.T) {
	for n := range 12 {
		t.Run(fmt.Sprintf("after write %d", n), func(t *testing.T) {
			e := newEnv(t)
			e.Create(aTopic("grown"), aTopic("dying"))
			e.turn()
			e.Change("grown", func(kt *apiv1.KafkaTopic) { partitions(3)(kt); config("retention.ms", "5")(kt) })
			e.Delete("dying")
			e.Create(aTopic("new", partitions(2)))

			ctx := e.ctx
			dead, kill := context.WithCancel(ctx)
			defer kill()
			writes := 0
			count := func() error {
				if writes++; writes > n {
					kill()
					return dead.Err()
				}
				return nil
			}
			e.FailWrite = func(string) error { return count() }
			e.kafka.BeforeCall = func(call string, _ []string) {
				if call != fake.DescribeTopics && call != fake.DescribeConfigs {
					_ = count() // the call sees the dead context
				}
			}
			e.ctx = dead
			e.dieTurning()

			e.ctx, e.FailWrite = ctx, nil
			e.kafka.Reset()
			e.restart()
			e.settle()
			e.WantReady("grown", "new")
			topics := e.kafka.Topics()
			if len(topics) != 2 || topics["grown"].Partitions != 3 || topics["grown"].Config["retention.ms"] != "5" ||
				topics["new"].Partitions != 2 || e.Exists("dying") {
				t.Errorf("Kafka holds %+v", topics)
			}
		})
	}
}

func TestKafkaCallThatIsNeverAnsweredIsRetriedWithBackoff(t *testing.T) {
	unreachable := fmt.Errorf("%w: cut", kafka.ErrUnreachable)
	for call, cut := range map[string]func(*fake.Admin){
		fake.CreateTopics:    func(a *fake.Admin) { a.NextCreateTopicsErr = unreachable },
		fake.AlterConfigs:    func(a *fake.Admin) { a.NextAlterConfigsErr = unreachable },
		fake.DescribeConfigs: func(a *fake.Admin) { a.NextDescribeConfigsErr = unreachable },
	} {
		t.Run(call, func(t *testing.T) {
			e := newEnv(t)
			e.Create(aTopic("old"))
			e.turn()
			e.Events = nil
			e.Create(aTopic("new"))
			e.Change("old", config("segment.ms", "5"))
			made := 0
			e.kafka.BeforeCall = func(now string, _ []string) {
				if now == call {
					made++
					cut(e.kafka)
				}
			}
			for range 60 {
				e.clock.Step(time.Second)
				e.turn()
			}
			if made < 4 || made > 8 {
				t.Errorf("it was made %d times in a minute", made)
			}
			waiting := map[string]string{fake.CreateTopics: "new", fake.AlterConfigs: "old", fake.DescribeConfigs: "old"}[call]
			if c := mainCondition(e.Get(waiting)); c.Status == "False" {
				t.Errorf("%s was reported as not ready within a minute: %+v", waiting, c)
			}
			e.TakeWrites()
			for range 60 {
				e.clock.Step(5 * time.Second)
				e.turn()
			}
			if message := e.WantReason(waiting, apiv1.ReasonKafkaError); !strings.Contains(message, "cut") {
				t.Errorf("message %q does not say what Kafka does not do", message)
			}
			if w := e.TakeWrites(); count(w, "status "+waiting) != 1 {
				t.Errorf("writes in five minutes: %v, want the status of %s once", w, waiting)
			}
			if len(e.Events) > 0 {
				t.Errorf("events: %q", e.Events)
			}
			e.kafka.BeforeCall = func(string, []string) {}
			e.clock.Step(batch.MaxBackoff)
			e.settle()
			e.WantReady("old", "new")
		})
	}
}

func TestNewOwnerOfATopicDoesNotInheritAPartitionError(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("older", topicName("orders")))
	e.turn()
	e.kafka.TopicErrs[fake.CreatePartitions+" orders"] = fake.ErrInvalidPartitions
	e.Change("older", partitions(9))
	e.turn()
	// The refusal is not confirmed yet, so the request is retried.
	e.Create(aTopic("younger", topicName("orders"), createdAfter(time.Minute), partitions(2), func(kt *apiv1.KafkaTopic) { kt.Generation = 2 }))
	delete(e.kafka.TopicErrs, fake.CreatePartitions+" orders")
	e.Delete("older")
	e.turn()
	e.clock.Step(time.Minute)
	e.turn()
	e.WantReady("younger")
}

// Kafka closes the connection on a request with a string that is longer than its protocol
// allows, for all topics in it.
func TestOverlongNameInOneKafkaTopicDoesNotBlockOtherTopics(t *testing.T) {
	e := newEnv(t)
	e.kafka.BeforeCall = func(_ string, names []string) {
		for _, name := range names {
			if len(name) > 32767 {
				cut := fmt.Errorf("%w: EOF", kafka.ErrUnreachable)
				e.kafka.NextDescribeTopicsErr, e.kafka.NextDeleteTopicsErr = cut, cut
			}
		}
	}
	endless := topicName(strings.Repeat("x", 40000))
	e.Create(aTopic("orders"), aTopic("endless", endless))
	e.turn()
	e.WantReady("orders")
	e.WantReason("endless", apiv1.ReasonKafkaError)

	// A resource that was renamed already has Sluice's finalizer.
	e.kafka.TopicErrs[fake.CreateTopics+" renamed"] = fake.ErrInvalidConfig
	e.Create(aTopic("renamed"))
	e.turn()
	e.Change("renamed", endless)
	e.Delete("renamed", "orders")
	e.turn()
	if e.Exists("renamed") || e.Exists("orders") {
		t.Error("a resource waits for its finalizer")
	}
}

func TestErrorInTheStatusDoesNotDependOnTheNumberOfTopics(t *testing.T) {
	for name, fail := range map[string]func(a *fake.Admin, call string){
		"a creation": func(a *fake.Admin, call string) {
			if call == fake.CreateTopics {
				a.NextCreateTopicsErr = kafka.ErrTimeout
			}
		},
		"a creation without an answer": func(a *fake.Admin, call string) {
			if call == fake.CreateTopics {
				a.NextCreateTopicsErr = kafka.ErrUnreachable
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			e.Create(aTopic("orders"), aTopic("payments"))
			e.kafka.BeforeCall = func(call string, _ []string) { fail(e.kafka, call) }
			for range 10 {
				e.clock.Step(batch.MaxBackoff)
				e.turn()
			}
			e.WantReason("orders", apiv1.ReasonKafkaError)
			e.Create(aTopic("later"))
			e.turn()
			e.TakeWrites()
			e.clock.Step(batch.MaxBackoff)
			e.turn()
			if w := e.TakeWrites(); count(w, "status orders") > 0 {
				t.Errorf("writes: %v, condition %+v: nothing is new", w, mainCondition(e.Get("orders")))
			}
		})
	}
}
