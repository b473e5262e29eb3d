package topic

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"
	toolscache "k8s.io/client-go/tools/cache"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

func TestKafkaTopicDeletionMissedByTheWatchIsVerifiedBeforeTheTopicIsDeleted(t *testing.T) {
	for name, test := range map[string]struct {
		there  bool
		unsure error // of the first read
		want   bool
	}{
		"the resource was deleted":                {},
		"the resource exists":                     {there: true, want: true},
		"the API server does not answer at first": {unsure: errors.New("timed out")},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, withoutFinalizers)
			e.Create(aTopic("orders"))
			e.turn()
			last := e.Get("orders")
			fake.Finalized(last) // it may be an old state, from when finalizers were in use
			if !test.there {
				e.DeleteObject(e.Get("orders"))
			}
			e.FailRead = test.unsure
			e.c.topicEventHandler().OnDelete(toolscache.DeletedFinalStateUnknown{Key: "ns/orders", Obj: last})
			e.turn()
			e.clock.Step(batch.MinBackoff)
			e.turn()
			if got := len(e.kafka.Topics()) == 1; got != test.want {
				t.Errorf("the topic exists: %v, want %v", got, test.want)
			}
			if e.loop.queue.Len() > 0 || len(e.loop.index.Deleted()) > 0 {
				t.Error("the deletion waits, or is kept in memory")
			}
		})
	}
}

func TestDeleteEventDeletesTheTopicWithoutAnotherKubernetesRead(t *testing.T) {
	e := newEnv(t, withoutFinalizers)
	e.Create(aTopic("orders"))
	e.turn()
	e.FailRead = errors.New("nobody asked for this")
	e.Delete("orders")
	e.turn()
	if len(e.kafka.Topics()) > 0 {
		t.Error("the topic exists")
	}
}

func TestStartupLogWarnsThatDeletionsCanBeMissedIfFinalizersAreDisabled(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*Options)
		want   int
	}{
		"without finalizers": {withoutFinalizers, 1},
		"with finalizers":    {func(*Options) {}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, test.change)
			said := 0
			e.c.warnOfMissedDeletions(logr.NewContext(t.Context(), funcr.New(func(_, args string) {
				if strings.Contains(args, "while no operator leads") {
					said++
				}
			}, funcr.Options{})))
			if said != test.want {
				t.Errorf("logged %d times, want %d", said, test.want)
			}
		})
	}
}

func TestKafkaTopicsWithAnUnobservedGenerationAreReconciledFirstAtStartup(t *testing.T) {
	e := newEnv(t)
	e.settled(3)
	behind := e.Get("t2")
	behind.Generation++
	e.c, e.loop = nil, nil
	c, err := newController(e.Client, e.Client, e, e.Schema, Options{
		Clusters: []connection.Cluster{{Name: "east", Namespaces: []string{"ns"}, BootstrapServers: []string{"east:9092"}}}, UseFinalizers: true, Clock: e.clock,
	}, func(connection.Cluster) (connection.Clients, error) {
		return connection.Clients{Admin: fake.NewAdmin()}, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, kt := range []*apiv1.KafkaTopic{e.Get("t0"), e.Get("t1"), behind} {
		c.topicEventHandler().OnAdd(kt, true)
	}
	b, err := c.allLoops()[0].queue.Next(context.WithoutCancel(t.Context()), batch.Window{MaxSize: 3})
	if err != nil || len(b.Keys) != 2 || b.Keys[0].Name != "t2" {
		t.Errorf("order %v, error %v; want t2 first, and one other beside it", b.Keys, err)
	}
}

// One of four workers is blocked in a Kafka call until all events have happened.
func TestSharedTopicIsDeletedWithBothKafkaTopicsEvenIfAKafkaCallHangs(t *testing.T) {
	// "+" creates a resource, "-" deletes it.
	for _, order := range []string{"+a +b -a -b", "+a +b -b -a", "+a -a +b -b", "+b +a -a -b", "+b +a -b -a", "+b -b +a -a"} {
		for mode, change := range map[string]func(*Options){"finalizers": func(*Options) {}, "none": withoutFinalizers} {
			t.Run(order+"/"+mode, func(t *testing.T) {
				t.Parallel()
				e := newEnv(t, change, func(o *Options) { o.Workers, o.Clock, o.MaxBatchLinger = 4, nil, time.Millisecond })
				held, release := make(chan struct{}), make(chan struct{})
				var begun atomic.Bool
				e.kafka.BeforeCall = func(_ string, names []string) {
					if slices.Contains(names, "orders") && begun.CompareAndSwap(false, true) {
						close(held)
						<-release
					}
				}
				ctx, cancel := context.WithCancel(logr.NewContext(e.ctx, logr.Discard()))
				ended := make(chan struct{})
				go func() { defer close(ended); _ = e.c.run(ctx) }()
				defer func() { cancel(); <-ended }()

				for i, event := range strings.Fields(order) {
					if name := event[1:]; event[0] == '-' {
						e.Delete(name)
					} else {
						e.Create(aTopic(name, topicName("orders"), createdAfter(time.Duration(i+1)*time.Minute)))
					}
					if i == 0 {
						<-held
					}
				}
				// The other workers reconcile other topics.
				e.Create(aTopic("free"))
				e.Await("another topic is made", func() bool { return e.kafka.Topics()["free"].ID != "" })
				close(release)
				e.Await("all is done", func() bool {
					e.sync()
					_, there := e.kafka.Topics()["orders"]
					return !there && !e.Exists("a") && !e.Exists("b") && e.loop.queue.Len() == 0
				})
			})
		}
	}
}
