package connection

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/types"

	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

// newConnectedEnv has made no call to Kafka yet.
func newConnectedEnv(t *testing.T) *env {
	e := newEnv(t)
	e.east.Use(Clients{Admin: e.kafka})
	return e
}

// reviewing runs the broker config review until the test ends, and returns a function that triggers another review.
func (e *env) reviewing() (again func()) {
	e.T.Helper()
	ctx, cancel := context.WithCancel(e.ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		e.east.ReviewBrokerOptions(ctx)
	}()
	e.T.Cleanup(func() { cancel(); <-done })
	e.Await("the first review", e.clock.HasWaiters)
	return func() {
		e.clock.Step(ReviewInterval)
		e.Await("another review", e.clock.HasWaiters)
	}
}

func TestSluiceWarnsOnlyOnceWhenBrokersHaveTopicAutoCreationEnabled(t *testing.T) {
	for name, test := range map[string]struct {
		value string
		want  int
	}{
		"clients may not create topics": {"false", 0},
		"clients may create topics":     {"true", 1},
		"written as Kafka allows":       {"TRUE", 1},
	} {
		t.Run(name, func(t *testing.T) {
			e := newConnectedEnv(t)
			e.kafka.SetBrokerOption("auto.create.topics.enable", test.value)
			again := e.reviewing()
			again()
			events := e.TakeEvents()
			if len(events) != test.want {
				t.Fatalf("events after two reviews: %v, want %d", events, test.want)
			}
			for _, event := range events {
				if !strings.HasPrefix(event, "TopicsCreatedByClients") || !strings.Contains(event, "auto.create.topics.enable=false") || !strings.Contains(event, "east") {
					t.Errorf("the Event does not say where and what to do: %s", event)
				}
			}
			if n := len(e.kafka.Calls()); n != 2 {
				t.Errorf("%d calls for two reviews", n)
			}
		})
	}
}

func TestWarningIsRepeatedWhenAutoCreateTopicsIsEnabledAgain(t *testing.T) {
	e := newConnectedEnv(t)
	again := e.reviewing()
	for _, value := range []string{"true", "false", "true"} {
		e.kafka.SetBrokerOption("auto.create.topics.enable", value)
		again()
	}
	if events := e.TakeEvents(); len(events) != 2 {
		t.Errorf("events: %v, want two", events)
	}
}

func TestMissingPermissionToDescribeBrokerConfigsCausesOneEvent(t *testing.T) {
	e := newConnectedEnv(t)
	e.kafka.BrokerOptionsErr = fmt.Errorf("describe the configuration of broker 0: %w (the principal needs DESCRIBE_CONFIGS on the cluster)", fake.ErrClusterNotAuthorized)
	again := e.reviewing()
	again()
	events := e.TakeEvents()
	if len(events) != 1 || !strings.HasPrefix(events[0], "PermissionMissing") || !strings.Contains(events[0], "DESCRIBE_CONFIGS on the cluster") ||
		!strings.Contains(events[0], "--skip-cluster-config-review") {
		t.Errorf("events: %v, want one that names the permission and how to disable the review", events)
	}
	e.kafka.BrokerOptionsErr = nil
	e.kafka.SetBrokerOption("auto.create.topics.enable", "true")
	again()
	if events := e.TakeEvents(); len(events) != 1 || !strings.HasPrefix(events[0], "TopicsCreatedByClients") {
		t.Errorf("events after the permission was granted: %v", events)
	}
}

func TestExternalClusterWithSkipClusterConfigReviewReadsNoBrokerConfigs(t *testing.T) {
	e := newEnv(t, func(c *Cluster) { c.SkipReview = true })
	e.east.ReviewBrokerOptions(e.ctx) // returns
	if calls := e.kafka.Calls(); len(calls) > 0 {
		t.Errorf("calls to Kafka: %v", calls)
	}
	const field = "skipClusterConfigReview: true in its entry"
	if got := e.east.describeHowToSkipCheck(); !strings.Contains(got, field) {
		t.Errorf("the advice for an entry is %s", got)
	}
	e = newEnv(t, func(c *Cluster) { c.Kafka = &types.NamespacedName{Name: c.Name} })
	if got := e.east.describeHowToSkipCheck(); strings.Contains(got, field) {
		t.Errorf("the advice for a Kafka is %s", got)
	}
}

func TestAutoCreationCheckIsSkippedSilentlyWhenKafkaHidesBrokerConfigs(t *testing.T) {
	e := newConnectedEnv(t)
	e.kafka.BrokerOptionsErr = kafka.ErrUnsupportedVersion
	again := e.reviewing()
	again() // only the first pause is shorter than ReviewInterval
	e.clock.Step(ReviewInterval - 1)
	e.Await("the next review", e.clock.HasWaiters)
	if calls, events := e.kafka.Calls(), e.TakeEvents(); len(calls) != 2 || len(events) > 0 {
		t.Errorf("calls %v, events %v", calls, events)
	}
}

func TestAutoCreateTopicsCheckIsRetriedWhileKafkaIsUnreachable(t *testing.T) {
	e := newConnectedEnv(t)
	e.kafka.SetBrokerOption("auto.create.topics.enable", "true")
	e.kafka.Unreachable = fmt.Errorf("%w: %w", kafka.ErrUnreachable, fake.ErrOutage)
	e.reviewing()
	if events := e.TakeEvents(); len(events) > 0 {
		t.Errorf("events: %v", events)
	}
	e.kafka.Unreachable = nil
	e.clock.Step(batch.MinBackoff)
	e.Await("the second try", e.clock.HasWaiters)
	if events := e.TakeEvents(); len(events) != 1 {
		t.Errorf("events: %v, want the warning", events)
	}
}
