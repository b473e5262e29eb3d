package reconcile_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/controllers/topic/reconcile"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// changing creates topics with two replicas, and then changes their resources to three replicas.
func changing(t *testing.T, names ...string) *env {
	t.Helper()
	e := newEnv(t).withEngine()
	for _, name := range names {
		e.Create(aTopic(name, partitions(1), replicas(2)))
	}
	e.turn()
	e.TakeWrites()
	e.kafka.Reset()
	for _, name := range names {
		e.Change(name, replicas(3))
	}
	return e
}

// move starts reassignments to a replication factor. As in Kafka, the new replicas are listed from the start.
func (e *env) move(name string, factor int16) {
	topic := e.kafka.Topics()[name]
	before := topic.Replicas
	topic.Replicas = max(before, factor)
	e.kafka.SetTopic(name, topic)
	p := observed.Partition{Topic: name, Replicas: make([]int32, topic.Replicas)}
	if factor > before {
		p.Adding = make([]int32, factor-before)
	} else {
		p.Removing = make([]int32, before-factor)
	}
	e.kafka.Moving = map[string][]observed.Partition{name: {p}}
}

// arrive completes the reassignments that move started.
func (e *env) arrive(name string, factor int16) {
	topic := e.kafka.Topics()[name]
	topic.Replicas = factor
	e.kafka.SetTopic(name, topic)
	e.kafka.Moving = nil
}

// later waits until a change is checked again.
func (e *env) later() {
	e.clock.Step(reconcile.ChangeInterval)
	e.turn()
}

func (e *env) wantChange(name string, want *apiv1.ReplicasChange) {
	e.T.Helper()
	if diff := cmp.Diff(want, e.Get(name).Status.ReplicasChange); diff != "" {
		e.T.Errorf("status.replicasChange of %s (-want +got): %s", name, diff)
	}
}

func (e *env) wantBegun(want ...map[string]int16) {
	e.T.Helper()
	if got := e.engine.TakeChanges(); !slices.EqualFunc(got, want, maps.Equal) {
		e.T.Errorf("changes begun: %v, want %v", got, want)
	}
}

func session(n int, message string) *apiv1.ReplicasChange {
	return &apiv1.ReplicasChange{TargetReplicas: 3, State: "ongoing", SessionID: fmt.Sprintf("session-%d", n), Message: message}
}

// Otherwise Cruise Control would make the change when it answers again.
func TestWaitingReplicationFactorChangeIsCanceledWhenTheSpecIsReverted(t *testing.T) {
	e := changing(t, "orders", "payments")
	e.turn()
	e.engine.Progress["session-1"] = replicationfactor.Progress{State: replicationfactor.Waiting}
	e.Change("orders", replicas(2))
	e.later()
	e.wantChange("orders", nil)
	if !slices.Equal(e.engine.Withdrawn, []string{"orders"}) {
		t.Errorf("withdrawn: %v", e.engine.Withdrawn)
	}
}

func TestKafkaTopicStaysReadyAndShowsProgressWhileItsReplicationFactorChanges(t *testing.T) {
	e := changing(t, "orders")
	e.turn()
	e.WantReady("orders")
	e.wantChange("orders", session(1, ""))
	e.wantBegun(map[string]int16{"orders": 3})
	e.wantCalls(e.kafka.Calls(), fake.DescribeTopics, fake.DescribeConfigs, fake.Reassignments)

	e.move("orders", 3)
	e.later()
	e.WantReady("orders")
	e.wantChange("orders", session(1, "moving"))
	e.TakeWrites()
	e.later() // nothing new
	if w := e.TakeWrites(); len(w) > 0 {
		t.Errorf("writes: %v, want none while it goes on", w)
	}

	e.arrive("orders", 3)
	e.later()
	e.wantChange("orders", session(1, "moving")) // until the engine has observed the goal
	e.engine.Progress["session-1"] = replicationfactor.Progress{State: replicationfactor.Done}
	e.later()
	e.WantReady("orders")
	e.wantChange("orders", nil)
	e.wantBegun()
	e.TakeWrites()
	e.engine.TakePolls()
	e.clock.Step(time.Hour)
	e.wantCalls(e.resync(), fake.DescribeTopics, fake.DescribeConfigs)
	if w, polls := e.TakeWrites(), e.engine.TakePolls(); len(w)+len(polls) > 0 {
		t.Errorf("writes %v and polls %v after the end, want none", w, polls)
	}
}

func TestReplicationFactorChangesOfABatchAreStartedAndPolledTogether(t *testing.T) {
	e := changing(t, "a", "b", "c")
	e.engine.Errs["b"] = errors.New("there are only two brokers")
	e.turn()
	e.wantBegun(map[string]int16{"a": 3, "b": 3, "c": 3})
	e.wantChange("a", session(1, ""))
	e.wantChange("b", &apiv1.ReplicasChange{TargetReplicas: 3, State: "pending", Message: "there are only two brokers"})
	e.WantReady("a", "c")
	if !topicplan.HasWarning(e.Get("a"), topicplan.Problem{Reason: apiv1.ReasonReplicasChanging, Message: "spec.replicas: the change to 3 is not complete. See status.replicasChange for its progress"}) {
		t.Errorf("conditions: %+v, want a warning of the change", e.Get("a").Status.Conditions)
	}
	if message := e.WantReason("b", apiv1.ReasonKafkaError); !strings.Contains(message, "only two brokers") {
		t.Errorf("message: %q", message)
	}
	delete(e.engine.Errs, "b")
	e.later()
	if polls := e.engine.TakePolls(); len(polls) != 1 || !maps.Equal(polls[0], map[string]string{"a": "session-1", "c": "session-1"}) {
		t.Errorf("asked for %v, want the two that were begun together", polls)
	}
	e.wantBegun(map[string]int16{"b": 3})
	e.wantChange("b", session(2, ""))
	e.WantReady("b")
}

func TestReplicationFactorChangeThatDoesNotStartIsRetriedWithBackoff(t *testing.T) {
	e := changing(t, "orders")
	e.engine.Errs["orders"] = errors.New("busy")
	e.turn()
	for range 25 {
		e.clock.Step(4 * time.Second)
		e.turn()
	}
	// The first attempt and the retries after 1, 2, 4, 8, 16 and 32 seconds fit into 100 seconds.
	if n := len(e.engine.TakeChanges()); n != 7 {
		t.Errorf("begun %d times in 100 s, want 7", n)
	}
	if w := e.TakeWrites(); len(w) != 1 {
		t.Errorf("writes: %v, want one", w)
	}
	e.WantReason("orders", apiv1.ReasonKafkaError)
}

func TestTimeoutDuringAReplicationFactorChangeLeavesNoMessageInTheStatus(t *testing.T) {
	e := changing(t, "orders")
	e.engine.NextChangeErr = fmt.Errorf("asking: %w", kafka.ErrTimeout)
	e.turn()
	e.wantChange("orders", &apiv1.ReplicasChange{TargetReplicas: 3, State: "pending"})
	e.later()
	e.wantChange("orders", session(1, ""))
	e.engine.NextPollErr = fmt.Errorf("asking: %w", kafka.ErrTimeout)
	e.TakeWrites()
	e.later()
	e.wantChange("orders", session(1, ""))
	if w := e.TakeWrites(); len(w) > 0 {
		t.Errorf("writes: %v, want none", w)
	}
	e.engine.NextPollErr = errors.New("no route to the engine")
	e.later()
	if got := e.Get("orders").Status.ReplicasChange; got == nil || got.SessionID != "session-1" || !strings.Contains(got.Message, "no route") {
		t.Errorf("change: %+v, want the session kept and the error reported", got)
	}
	e.later()
	e.wantChange("orders", session(1, "moving"))
	e.WantReady("orders")
}

func TestReplicationFactorChangeContinuesAfterAnOperatorRestart(t *testing.T) {
	for name, test := range map[string]struct {
		engineToo bool
		want      *apiv1.ReplicasChange
	}{
		"and its engine knows the session":   {false, session(1, "moving")},
		"and its engine, which begins again": {true, session(2, "")},
	} {
		t.Run(name, func(t *testing.T) {
			e := changing(t, "orders")
			e.turn()
			e.engine.TakeChanges()
			if test.engineToo {
				clear(e.engine.Progress)
			}
			e.restart()
			e.turn()
			e.wantChange("orders", test.want)
			if begun := len(e.engine.TakeChanges()); begun > 0 != test.engineToo {
				t.Errorf("begun %d times", begun)
			}
		})
	}
}

// Strimzi keeps the state of a change that failed and drops its session.
func TestReplicationFactorChangeLeftUnfinishedByStrimziIsContinued(t *testing.T) {
	for name, left := range map[string]*apiv1.ReplicasChange{
		"pending":           {TargetReplicas: 3, State: "pending"},
		"failed":            {TargetReplicas: 3, State: "ongoing", Message: "Replicas change failed, Connection refused"},
		"ongoing elsewhere": {TargetReplicas: 3, State: "ongoing", SessionID: "1c6f8b3a-user-task"},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t).withEngine()
			e.kafka.Brokers = 3
			e.kafka.SetTopic("orders", fake.Topic{Partitions: 1, Replicas: 2})
			e.Create(aTopic("orders", replicas(3), func(kt *apiv1.KafkaTopic) { kt.Status.ReplicasChange = left }))
			if kt := e.Get("orders"); kt.Status.ReplicasChange == nil {
				kt.Status.ReplicasChange = left
				if err := e.Client.Status().Update(e.ctx, kt); err != nil {
					t.Fatal(err)
				}
				e.sync()
			}
			e.turn()
			e.WantReady("orders")
			e.wantChange("orders", session(1, ""))
		})
	}
}

func TestReplicationFactorChangeIsNotStartedTwiceIfTheStatusWriteFails(t *testing.T) {
	e := changing(t, "orders")
	e.FailWrite = func(string) error {
		e.FailWrite = nil
		return apierrors.NewConflict(schema.GroupResource{Resource: "kafkatopics"}, "orders", errors.New("changed"))
	}
	e.turn()
	e.wantChange("orders", nil)
	e.later()
	e.wantChange("orders", session(1, "moving"))
	e.wantBegun(map[string]int16{"orders": 3})
}

func TestStatusShowsANewReplicationFactorChangeEvenIfAnotherRequestMustBeRetried(t *testing.T) {
	e := changing(t, "orders")
	e.kafka.TopicErrs[fake.CreatePartitions+" orders"] = fake.Throttled(time.Minute)
	e.Change("orders", partitions(2))
	e.turn()
	e.wantChange("orders", session(1, ""))
	if kt := e.Get("orders"); kt.Status.ObservedGeneration == kt.Generation {
		t.Error("the status claims more than is known")
	}
}

func TestSecondReplicationFactorChangeWaitsUntilTheFirstIsDone(t *testing.T) {
	e := changing(t, "orders")
	e.turn()
	e.engine.TakeChanges()
	e.Change("orders", replicas(4))
	e.turn()
	e.wantChange("orders", session(1, "moving"))
	e.wantBegun()
	e.WantReady("orders")
	e.arrive("orders", 3)
	e.engine.Progress["session-1"] = replicationfactor.Progress{State: replicationfactor.Done}
	e.later()
	e.later()
	e.wantBegun(map[string]int16{"orders": 4})
	e.wantChange("orders", &apiv1.ReplicasChange{TargetReplicas: 4, State: "ongoing", SessionID: "session-2"})
}

func TestReassignmentByAnotherToolIsNotTreatedAsDrift(t *testing.T) {
	for name, engine := range map[string]bool{"beside an engine": true, "without an engine": false} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t)
			if engine {
				e.withEngine()
			}
			e.Create(aTopic("orders", replicas(2)), aTopic("other", replicas(2)))
			e.turn()
			e.move("orders", 2)
			topic := e.kafka.Topics()["orders"]
			topic.Replicas = 3 // one is added before another goes
			e.kafka.SetTopic("orders", topic)
			e.kafka.Moving["orders"][0].Replicas = make([]int32, 3)
			e.kafka.Moving["orders"][0].Removing = make([]int32, 1)
			e.TakeWrites()
			e.wantCalls(e.resync(), fake.DescribeTopics, fake.DescribeConfigs, fake.Reassignments)
			e.WantReady("orders", "other")
			e.wantChange("orders", nil)
			if engine {
				e.wantBegun()
			}
		})
	}
}

func TestFailureToListReassignmentsBlocksAReplicationFactorChangeButNotConfigChanges(t *testing.T) {
	e := changing(t, "orders")
	e.Change("orders", config("retention.ms", "5"))
	e.kafka.NextReassignmentsErr = fmt.Errorf("list the reassignments in flight: %w", fake.ErrNotAuthorized)
	e.turn()
	if message := e.WantReason("orders", apiv1.ReasonKafkaError); !strings.Contains(message, "reassignments in flight") {
		t.Errorf("message: %q", message)
	}
	e.wantBegun()
	if got := e.kafka.Topics()["orders"].Config["retention.ms"]; got != "5" {
		t.Errorf("retention.ms is %q: a missing permission affected what does not need it", got)
	}
	e.clock.Step(time.Minute)
	e.resync() // by then it may
	e.WantReady("orders")
	e.wantBegun(map[string]int16{"orders": 3})

	e = changing(t, "orders")
	e.kafka.NextReassignmentsErr = kafka.ErrTimeout
	e.TakeWrites()
	e.turn()
	if w := e.TakeWrites(); len(w) > 0 {
		t.Errorf("writes: %v: a temporary error was reported", w)
	}
	e.later()
	e.WantReady("orders")
	e.wantChange("orders", session(1, ""))
}

func TestStatusExplainsWhyWhenChangingTheReplicationFactorIsNotEnabled(t *testing.T) {
	withCruiseControl, _ := connection.ClusterOf(fake.Kafka("k", func(k *apiv1.Kafka) { k.Spec.CruiseControl = &apiv1.CruiseControlSpec{} }))
	for why, want := range map[string]string{
		"": "nothing changes replication factors", connection.NoEngineExternal: "replicasEngine: builtin",
		withCruiseControl.NoEngine: "sluice.dev/rebalance-engine: builtin", connection.NoEngineTopicOnly: "topic operator",
	} {
		e := newEnv(t, func(e *env) { e.cluster.NoEngine = why })
		e.kafka.SetTopic("orders", fake.Topic{Partitions: 3, Replicas: 1})
		e.Create(aTopic("orders", replicas(3)))
		e.turn()
		message := e.WantReason("orders", apiv1.ReasonNotSupported)
		if !strings.Contains(message, want) || !strings.Contains(message, "partitions 0-2") {
			t.Errorf("message %q lacks %q or the partitions", message, want)
		}
	}
}

func TestReplicationFactorChangeIsNotPolledForPausedOrUnmanagedKafkaTopics(t *testing.T) {
	e := changing(t, "orders")
	e.turn()
	e.Change("orders", annotation(apiv1.AnnotationPauseReconciliation, "true"))
	e.turn()
	e.engine.TakePolls()
	e.later()
	e.wantChange("orders", session(1, ""))
	if polls := e.engine.TakePolls(); len(polls) > 0 {
		t.Errorf("asked %v for a paused resource", polls)
	}
	e.Change("orders", func(kt *apiv1.KafkaTopic) {
		kt.Annotations = map[string]string{apiv1.AnnotationManaged: "false"}
	})
	e.turn()
	e.wantChange("orders", nil)
}

func TestFirstTimeoutIsNotReportedEvenAfterEarlierUnrelatedRetries(t *testing.T) {
	e := changing(t, "orders")
	e.engine.Errs["orders"] = errors.New("a broker is cordoned")
	for range 50 {
		e.clock.Step(4 * time.Second)
		e.turn()
	}
	e.WantReason("orders", apiv1.ReasonKafkaError)
	e.kafka.TopicErrs[fake.AlterConfigs+" orders"] = fake.ErrTimedOut
	e.Change("orders", config("retention.ms", "5"))
	e.turn()
	if c := mainCondition(e.Get("orders")); strings.Contains(c.Message, "REQUEST_TIMED_OUT") {
		t.Errorf("a first REQUEST_TIMED_OUT was reported at once: %+v", c)
	}
	// A lasting error is reported.
	for range 50 {
		e.clock.Step(4 * time.Second)
		e.turn()
	}
	if message := e.WantReason("orders", apiv1.ReasonKafkaError); !strings.Contains(message, "REQUEST_TIMED_OUT") {
		t.Errorf("message: %q", message)
	}
}

func TestStatusStillShowsAnOngoingReplicationFactorChangeWhenKafkaTimesOut(t *testing.T) {
	e := changing(t, "orders")
	e.turn()
	e.move("orders", 3)
	e.kafka.TopicErrs[fake.DescribeConfigs+" orders"] = fake.ErrTimedOut
	e.Change("orders", config("retention.ms", "5"))
	for range 50 {
		e.clock.Step(4 * time.Second)
		e.turn()
	}
	e.WantReason("orders", apiv1.ReasonKafkaError)
	if got := e.Get("orders").Status.ReplicasChange; got == nil || got.SessionID != "session-1" {
		t.Errorf("status.replicasChange is %+v, want the session", got)
	}
}
