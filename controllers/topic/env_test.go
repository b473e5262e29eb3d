package topic

import (
	"context"
	"testing"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/testr"
	testingclock "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

// Short aliases for the resource builders that most tests use.
var (
	aTopic, partitions, replicas, config = fake.KafkaTopic, fake.Partitions, fake.Replicas, fake.Config
	topicName, createdAfter, annotation  = fake.TopicName, fake.CreatedAfter, fake.Annotation
	hasFinalizer, mainCondition          = fake.HasFinalizer, fake.MainCondition
)

func withoutFinalizers(o *Options) { o.UseFinalizers = false }

// env is a controller of the clusters east and west, between a fake API server and a fake Kafka. Nothing runs on its own: tests
// deliver changes to the controller and trigger each batch.
type env struct {
	*fake.Kubernetes
	ctx   context.Context
	clock *testingclock.FakeClock
	// kafka is the cluster east, and westKafka is the cluster west. They must differ, or their loops would compete for one
	// cluster.
	kafka, westKafka *fake.Admin
	// engine of the cluster east; nil for none.
	engine *fake.Engine
	c      *Controller
	// loop is the loop that turn drives, initially the loop of east. other is the loop of west.
	loop, other *loop
	// dial, if set, replaces the default connection to kafka.
	dial func(connection.Cluster) (connection.Clients, error)
	// unwatched, if set, hides resource changes from the controller.
	unwatched bool
}

func newEnv(t testing.TB, change ...func(*Options)) *env {
	t.Helper()
	e := &env{
		Kubernetes: fake.NewKubernetes(t), ctx: logr.NewContext(t.Context(), testr.NewWithInterface(t, testr.Options{})),
		clock: testingclock.NewFakeClock(fake.Start), kafka: fake.NewAdmin(), westKafka: fake.NewAdmin(),
	}
	e.Changed = e.sync
	opts := Options{
		Clusters: []connection.Cluster{
			{Name: "east", Namespaces: []string{"ns"}, BootstrapServers: []string{"east:9092"}},
			{Name: "west", Namespaces: []string{"ns"}, BootstrapServers: []string{"west:9092"}},
		},
		UseFinalizers: true,
		Clock:         e.clock,
	}
	for _, f := range change {
		f(&opts)
	}
	e.start(opts)
	return e
}

// start creates a controller with empty state.
func (e *env) start(opts Options) {
	e.T.Helper()
	c, err := newController(e.Client, e.Client, e, e.Schema, opts, e.connect)
	if err != nil {
		e.T.Fatal(err)
	}
	e.c, e.loop, e.other = c, c.allLoops()[0], c.allLoops()[1]
	e.useClients()
	e.other.connection.Use(connection.Clients{Admin: e.westKafka})
	c.reconcileConfig.Schema.Read(e.ctx)
}

// restart replaces the controller as a new process would.
func (e *env) restart() {
	e.T.Helper()
	e.start(e.c.opts)
	e.sync()
}

func (e *env) useClients() {
	clients := connection.Clients{Admin: e.kafka}
	if e.engine != nil {
		clients.Engine = e.engine
	}
	e.loop.connection.Use(clients)
}

// setLive replaces the reader that bypasses the cache.
func (e *env) setLive(live client.Reader) {
	e.c.connections.Live, e.c.reconcileConfig.Live = live, live
}

func (e *env) connect(c connection.Cluster) (connection.Clients, error) {
	if e.dial != nil {
		return e.dial(c)
	}
	if c.Name == "west" {
		return connection.Clients{Admin: e.westKafka}, nil
	}
	return connection.Clients{Admin: e.kafka}, nil
}

// sync delivers the API server's current resources to the controller, as the informer would.
func (e *env) sync() {
	e.T.Helper()
	if e.unwatched {
		return
	}
	var list apiv1.KafkaTopicList
	if err := e.Client.List(e.T.Context(), &list); err != nil {
		e.T.Fatal(err)
	}
	exists := map[key]bool{}
	for i := range list.Items {
		exists[client.ObjectKeyFromObject(&list.Items[i])] = true
		e.c.onTopicChanged(&list.Items[i], false)
	}
	// The informer reports the last state that it observed.
	for _, l := range e.c.allLoops() {
		for _, k := range l.index.Keys() {
			if t, known := l.index.Get(k); known && !exists[k] {
				e.c.onTopicDeleted(t, false)
			}
		}
	}
}

// turn works on batches until none is ready, and returns how many there were.
func (e *env) turn() int {
	e.T.Helper()
	for turns := 0; ; turns++ {
		if turns > 50 {
			e.T.Fatal("the queue does not come to rest")
		}
		b, ready := e.next(e.loop.queue)
		if !ready {
			return turns
		}
		e.loop.reconcileBatch(e.ctx, b, e.loop.heartbeats[0])
		e.loop.queue.Done(b)
		e.sync()
	}
}

// next returns the next batch of a queue if one is ready.
func (e *env) next(from *batch.Queue[key]) (b batch.Batch[key], ready bool) {
	ctx, cancel := context.WithCancel(e.ctx)
	defer cancel()
	b, err := from.Next(fake.WithoutWaiting(ctx, cancel), batch.Window{MaxSize: e.c.opts.MaxBatchSize})
	return b, err == nil
}

// settle reconciles all batches, and advances the clock so that delayed checks run too.
func (e *env) settle() {
	e.T.Helper()
	e.turn()
	e.clock.Step(topicplan.VerifyWriteDelay)
	e.turn()
}
