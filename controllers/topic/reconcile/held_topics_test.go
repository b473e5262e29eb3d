package reconcile_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/kube/deletionhold"
)

// throughAnEntry makes the cluster an external one that leads to the Kafka ns/east.
func throughAnEntry(e *env) {
	e.cluster.LeadsTo = []key{{Namespace: "other", Name: "east"}, {Namespace: "ns", Name: "east"}}
}

// withRealTime starts the clock now, because the fake API server takes a deletionTimestamp from the real clock.
func withRealTime(e *env) { e.clock.SetTime(time.Now()) }

func withHolds(e *env) {
	e.config.Holds = deletionhold.New(e.Client, e.Client, key{Namespace: "sluice", Name: deletionhold.LeaseName})
}

var failingReads = interceptor.Funcs{Get: func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
	return errors.New("no answer")
}}

func (e *env) wantTopic(name string, want bool) {
	e.T.Helper()
	if _, exists := e.kafka.Topics()[name]; exists != want {
		e.T.Errorf("the topic %s exists: %v, want %v; Events: %q", name, exists, want, e.Events)
	}
}

func TestTopicIsKeptIfItWasDeletedTogetherWithAProtectedKafka(t *testing.T) {
	const never = -24 * time.Hour
	for name, tc := range map[string]struct {
		route               func(*env)
		kafkaPolicy, policy string
		// refusedAfter is the time from the deletion of the KafkaTopic to the refusal.
		refusedAfter time.Duration
		kept         bool
	}{
		"just before the Kafka":        {ofAKafka, "protect", "", 2 * time.Second, true},
		"soon after the Kafka":         {ofAKafka, "protect", "", -8 * time.Minute, true},
		"from the namespace of a team": {throughAnEntry, "protect", "", 2 * time.Second, true},
		"after the wait":               {ofAKafka, "protect", "", -11 * time.Minute, false},
		"alone":                        {ofAKafka, "protect", "", never, false},
		"on purpose":                   {ofAKafka, "protect", "delete", 2 * time.Second, false},
		"after lifting the protection": {ofAKafka, "delete", "", -time.Minute, false},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, tc.route, withRealTime, withHolds)
			e.CreateObject(fake.Kafka("east", fake.Annotated(apiv1.AnnotationDeletionPolicy, tc.kafkaPolicy)))
			e.Create(aTopic("orders", annotation(apiv1.AnnotationDeletionPolicy, tc.policy)))
			e.settle()
			e.Delete("orders")
			deletedAt := e.Get("orders").DeletionTimestamp.Time
			e.clock.SetTime(deletedAt)
			if tc.refusedAfter > 0 {
				e.turn()
			}
			if err := e.config.Holds.Record(e.ctx, "uid-east", deletedAt.Add(tc.refusedAfter)); err != nil {
				t.Fatal(err)
			}
			e.clock.Step(time.Hour) // the controller may see the deletion late
			e.turn()
			if e.wantTopic("orders", tc.kept); e.Exists("orders") || (e.CountEvents("TopicKept") == 1) != tc.kept {
				t.Errorf("the resource exists: %v; Events: %q", e.Exists("orders"), e.Events)
			}
		})
	}
}

func TestTopicOfAProtectedKafkaIsNotDeletedWhileTheRefusalsCannotBeRead(t *testing.T) {
	for name, fail := range map[string]func(*env){
		"the Lease": func(e *env) {
			e.config.Holds = deletionhold.New(interceptor.NewClient(e.Client, failingReads), e.Client, key{Name: deletionhold.LeaseName})
		},
		"the Kafka": func(e *env) { e.config.Live = interceptor.NewClient(e.Client, failingReads) },
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, ofAKafka, withRealTime, withHolds)
			e.CreateObject(fake.Kafka("east", fake.Annotated(apiv1.AnnotationDeletionPolicy, "protect")))
			e.Create(aTopic("orders"))
			e.settle()
			fail(e)
			e.Delete("orders")
			e.clock.Step(time.Hour)
			e.turn()
			e.wantTopic("orders", true)
			withHolds(e)
			e.config.Live = e.Client
			e.elapse(time.Minute)
			e.wantTopic("orders", false)
		})
	}
}
