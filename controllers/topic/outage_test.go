package topic

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/utils/ptr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
	"github.com/sluice-kafka/sluice/test/gitops"
)

func TestShortKafkaOutageDoesNotMarkKafkaTopicsAsNotReady(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("ready"))
	e.turn()
	e.Create(aTopic("new"))
	e.TakeWrites()
	e.kafka.Unreachable = fmt.Errorf("%w: %w", kafka.ErrUnreachable, fake.ErrOutage)
	for range 20 {
		e.turn()
		e.clock.Step(5 * time.Second)
	}
	if w := e.TakeWrites(); len(w) > 0 {
		t.Errorf("writes during the outage: %v, want none: nothing is known of the topic", w)
	}
	// Backoffs of 1, 2, 4, 8, 16 and 32 s fit into 100 s, with the first try.
	if n := len(e.kafka.Calls()); n > 10 {
		t.Errorf("%d calls in 100 s of outage: no backoff", n)
	}
	e.kafka.Unreachable = nil
	e.clock.Step(time.Minute)
	e.turn()
	e.WantReady("ready", "new")
	if len(e.Events) > 0 {
		t.Errorf("events: %v", e.Events)
	}
}

func TestLongOutageMakesOnlyKafkaTopicsWithUnappliedChangesNotReady(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("ready"))
	e.turn()
	e.Create(aTopic("new"))
	e.kafka.Unreachable = fmt.Errorf("%w: %w", kafka.ErrUnreachable, fake.ErrOutage)
	for range 60 {
		e.turn()
		e.clock.Step(5 * time.Second)
	}
	e.WantReady("ready")
	gitops.Want(t, "while Kafka is down", e.Get("new"), gitops.Progressing)
	if message := e.WantReason("new", apiv1.ReasonKafkaError); !strings.Contains(message, "east:9092") {
		t.Errorf("message %q does not say which cluster", message)
	}
	if len(e.Events) != 1 || !strings.HasPrefix(e.Events[0], "KafkaUnreachable") {
		t.Errorf("events: %v, want one", e.Events)
	}
	e.kafka.Unreachable = nil
	e.clock.Step(time.Minute)
	e.turn()
	e.WantReady("ready", "new")
}

// An invalid resource does not wait for Kafka, and says what is wrong with it.
func TestInvalidKafkaTopicKeepsItsOwnErrorDuringALongKafkaOutage(t *testing.T) {
	e := newEnv(t)
	e.Create(aTopic("ready"))
	e.turn()
	e.kafka.Unreachable = fmt.Errorf("%w: %w", kafka.ErrUnreachable, fake.ErrOutage)
	invalid := aTopic("invalid")
	invalid.Spec.Partitions = ptr.To[int64](-5)
	e.Create(invalid)
	e.Create(aTopic("new"))
	for range 60 {
		e.turn()
		e.clock.Step(5 * time.Second)
	}
	e.WantReason("new", apiv1.ReasonKafkaError)
	if message := e.WantReason("invalid", apiv1.ReasonKafkaError); !strings.Contains(message, "spec.partitions") {
		t.Errorf("message %q does not name the field", message)
	}
}

// Only an uninterrupted outage counts: Kafka may have been reachable while nothing was asked of it.
func TestDeletionGivesUpOnlyWhenKafkaIsUnreachableForTenMinutesStraight(t *testing.T) {
	unreachable := fmt.Errorf("%w: %w", kafka.ErrUnreachable, fake.ErrOutage)
	for name, breakIt := range map[string]func(e *env){
		"it answered": func(e *env) {
			e.kafka.Unreachable = nil
			e.Create(aTopic("probe"))
			e.clock.Step(batch.MaxBackoff)
			e.turn()
			e.kafka.Unreachable = unreachable
		},
		"nobody asked": func(e *env) { e.clock.Step(time.Hour) },
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, func(o *Options) { o.OrphanUnreachable = true })
			e.Create(aTopic("orders"))
			e.turn()
			e.kafka.Unreachable = unreachable
			e.loop.queue.Add(batch.PriorityResync, e.loop.index.Keys()...)
			e.unreachableFor(9 * time.Minute)
			breakIt(e)
			e.Delete("orders")
			e.unreachableFor(9 * time.Minute)
			if !e.Exists("orders") {
				t.Error("it was released though the outage did not last for ten minutes")
			}
			e.unreachableFor(3 * time.Minute)
			if e.Exists("orders") {
				t.Error("it waits forever")
			}
		})
	}
}

func TestTopicDeletionIsRetriedUntilKafkaIsReachableWhenFinalizersAreDisabled(t *testing.T) {
	e := newEnv(t, withoutFinalizers)
	e.Create(aTopic("orders"))
	e.turn()
	e.kafka.Unreachable = fmt.Errorf("%w: %w", kafka.ErrUnreachable, fake.ErrOutage)
	e.Delete("orders")
	for range 5 {
		e.turn()
		e.clock.Step(batch.MaxBackoff)
	}
	said := 0
	for _, event := range e.Events {
		if strings.HasPrefix(event, "TopicNotDeleted: The topic orders could not be deleted from east") {
			said++
		}
	}
	if said != 1 {
		t.Errorf("%d events on the topic, want one: %q", said, e.Events)
	}
	e.kafka.Unreachable = nil
	e.turn()
	if len(e.kafka.Topics()) > 0 {
		t.Error("the topic exists")
	}
	if e.loop.queue.Len() > 0 || len(e.loop.index.Deleted()) > 0 {
		t.Error("the deletion waits, or is kept in memory")
	}
}

// unreachableFor simulates an outage of the given duration.
func (e *env) unreachableFor(d time.Duration) {
	e.T.Helper()
	for ; d > 0; d -= time.Minute {
		e.clock.Step(time.Minute)
		e.turn()
	}
}
