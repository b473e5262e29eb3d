package reconcile_test

import (
	"context"
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/testr"
	"k8s.io/apimachinery/pkg/types"
	testingclock "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/controllers/topic/index"
	"github.com/sluice-kafka/sluice/controllers/topic/reconcile"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
	"github.com/sluice-kafka/sluice/internal/topic/topicplan"
)

type key = types.NamespacedName

// Short aliases for the resource builders that most tests use.
var (
	aTopic, partitions, replicas, config = fake.KafkaTopic, fake.Partitions, fake.Replicas, fake.Config
	topicName, createdAfter, annotation  = fake.TopicName, fake.CreatedAfter, fake.Annotation
	hasFinalizer, mainCondition          = fake.HasFinalizer, fake.MainCondition
)

// env is a reconciler of the Kafka cluster east, between a fake API server and a fake Kafka.
type env struct {
	*fake.Kubernetes
	ctx        context.Context
	clock      *testingclock.FakeClock
	config     *reconcile.Config
	cluster    connection.Cluster
	index      *index.Index
	queue      *batch.Queue[key]
	reconciler *reconcile.Reconciler
	heart      *batch.Heartbeat
	kafka      *fake.Admin
	// admin, if set, is called in place of kafka.
	admin connection.Admin
	// engine of the cluster; nil for none.
	engine *fake.Engine
	// unansweredSince is when an outage began; zero where there is none.
	unansweredSince time.Time
	maxBatchSize    int
	// unwatched, if set, hides resource changes from the reconciler.
	unwatched bool
}

func newEnv(t testing.TB, change ...func(*env)) *env {
	t.Helper()
	e := &env{
		Kubernetes: fake.NewKubernetes(t), ctx: logr.NewContext(t.Context(), testr.NewWithInterface(t, testr.Options{})),
		clock: testingclock.NewFakeClock(fake.Start), kafka: fake.NewAdmin(), maxBatchSize: 1000,
		cluster: connection.Cluster{Name: "east", Namespaces: []string{"ns"}, BootstrapServers: []string{"east:9092"}},
	}
	e.Changed = e.sync
	e.heart = batch.NewHeartbeat(e.clock)
	e.config = &reconcile.Config{
		Client: e.Client, Live: e.Client, Recorder: e, Metrics: metrics.NewTopic(nil), Clock: e.clock,
		UseFinalizers: true, ResyncInterval: 2 * time.Minute, UnreachableAfter: 2 * time.Minute, OrphanAfter: 10 * time.Minute,
	}
	for _, f := range change {
		f(e)
	}
	e.start()
	return e
}

// start creates a reconciler with empty state.
func (e *env) start() {
	e.config.Schema = reconcile.NewStatusSchema(e.Schema, e.clock)
	e.config.Schema.Read(e.ctx)
	e.index = index.New()
	e.queue = batch.NewQueue(e.clock, e.index.NameOf)
	e.reconciler = reconcile.New(e.config, e.index, e.queue, e)
}

// restart replaces the reconciler as a new process would.
func (e *env) restart() {
	e.T.Helper()
	e.start()
	e.sync()
}

// Answered implements reconcile.Monitor.
func (e *env) Answered(context.Context) {
	e.unansweredSince = time.Time{}
	e.queue.Resume()
}

// ReplicasChanging implements reconcile.Monitor.
func (e *env) ReplicasChanging() {}

// Unanswered implements reconcile.Monitor.
func (e *env) Unanswered(ctx context.Context, err error) time.Duration {
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return 0
	}
	if e.unansweredSince.IsZero() {
		e.unansweredSince = e.clock.Now()
	}
	e.queue.Pause()
	lasts := e.clock.Since(e.unansweredSince)
	if lasts >= e.config.UnreachableAfter {
		e.Eventf(nil, nil, "", "KafkaUnreachable", "", "%v", err)
	}
	return lasts
}

// sync delivers the API server's current resources to the reconciler, as the watch would.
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
		e.observe(&list.Items[i])
	}
	for _, k := range e.index.Keys() {
		switch t, known := e.index.Get(k); {
		case !known || exists[k]:
		case e.serves(t) && !e.config.UseFinalizers:
			e.reconciler.Delete(t, false)
		default:
			e.reconciler.Forget(k)
		}
	}
}

func (e *env) observe(t *apiv1.KafkaTopic) {
	if e.serves(t) {
		e.reconciler.Observe(t, false)
	} else if e.index.Has(client.ObjectKeyFromObject(t)) {
		e.reconciler.Release(t)
	}
}

func (e *env) serves(t *apiv1.KafkaTopic) bool {
	return e.cluster.Serves(t.Namespace, t.Labels[apiv1.LabelCluster])
}

// reconcile reconciles a batch.
func (e *env) reconcile(b batch.Batch[key]) {
	clients := connection.Clients{Admin: e.kafka}
	if e.admin != nil {
		clients.Admin = e.admin
	}
	if e.engine != nil {
		clients.Engine = e.engine
	}
	result := e.reconciler.Batch(e.ctx, b, e.cluster, clients, e.heart)
	if result.UnreachableFor >= e.config.UnreachableAfter {
		e.reconciler.MarkUnready(e.ctx, e.cluster, e.heart, "Kafka does not answer")
	}
}

// turn works on batches until none is ready, and returns how many there were.
func (e *env) turn() int {
	e.T.Helper()
	for turns := 0; ; turns++ {
		if turns > 50 {
			e.T.Fatal("the queue does not come to rest")
		}
		b, ready := e.next()
		if !ready {
			return turns
		}
		e.reconcile(b)
		e.queue.Done(b)
		e.sync()
	}
}

// next returns the next batch if one is ready.
func (e *env) next() (b batch.Batch[key], ready bool) {
	ctx, cancel := context.WithCancel(e.ctx)
	defer cancel()
	b, err := e.queue.Next(fake.WithoutWaiting(ctx, cancel), batch.Window{MaxSize: e.maxBatchSize})
	return b, err == nil
}

// dieTurning reconciles one batch with a context that may be canceled midway, as in a crash.
func (e *env) dieTurning() {
	e.T.Helper()
	b, err := e.queue.Next(e.T.Context(), batch.Window{MaxSize: e.maxBatchSize})
	if err != nil {
		e.T.Fatal(err)
	}
	e.reconcile(b)
}

// settle reconciles all batches, and advances the clock so that delayed checks run too.
func (e *env) settle() {
	e.T.Helper()
	e.turn()
	e.clock.Step(topicplan.VerifyWriteDelay)
	e.turn()
}

// elapse advances the clock, and resyncs all topics in each resync interval.
func (e *env) elapse(d time.Duration) {
	e.T.Helper()
	const step = 5 * time.Second
	for gone := step; gone <= d; gone += step {
		e.turn()
		e.clock.Step(step)
		if gone%e.config.ResyncInterval == 0 {
			e.queue.Add(batch.PriorityResync, e.index.Keys()...)
		}
	}
	e.turn()
}

// wantOptions wants exactly these configs to be set on a topic.
func (e *env) wantOptions(name string, want map[string]string) {
	e.T.Helper()
	if got := e.kafka.Topics()[name].Config; !maps.Equal(got, want) {
		e.T.Errorf("options of %s: %v, want %v", name, got, want)
	}
}

// settleDeletion waits out the backoff of a deletion that failed once.
func (e *env) settleDeletion() {
	e.T.Helper()
	e.turn()
	e.clock.Step(batch.MinBackoff)
	e.turn()
}

// resync reconciles everything once more and returns the calls to Kafka.
func (e *env) resync() []string {
	e.T.Helper()
	e.kafka.Reset()
	e.queue.Add(batch.PriorityResync, e.index.Keys()...)
	e.turn()
	return e.kafka.Calls()
}

// configure gives a topic other configs, as somebody else would.
func (e *env) configure(name string, options map[string]string) {
	e.T.Helper()
	topic, exists := e.kafka.Topics()[name]
	if !exists {
		e.T.Fatalf("there is no topic %s", name)
	}
	topic.Config = options
	e.kafka.SetTopic(name, topic)
}

// withEngine gives the cluster an engine.
func (e *env) withEngine() *env {
	e.engine = fake.NewEngine()
	return e
}

func (e *env) wantCalls(got []string, want ...string) {
	e.T.Helper()
	if !slices.Equal(got, want) {
		e.T.Errorf("calls to Kafka: %v, want %v", got, want)
	}
}

// wantNothingLeft checks that nothing is queued or kept in memory.
func (e *env) wantNothingLeft() {
	e.T.Helper()
	if n := e.queue.Len(); n > 0 || len(e.index.Deleted()) > 0 {
		e.T.Errorf("%d keys wait, and the last states of %d deleted resources are kept", n, len(e.index.Deleted()))
	}
}
