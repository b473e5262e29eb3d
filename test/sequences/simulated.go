package sequences

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/runtime"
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

// simulated is a World with the real admission rules and the real reconciler, between a fake API server and a fake Kafka.
type simulated struct {
	tb        testing.TB
	ctx       context.Context
	namespace string
	api       *simulatedAPI
	kafka     *fake.Admin
	clock     *testingclock.FakeClock
	defaults  Fields

	operator    Operator
	strimzi     *StrimziModel
	startOrders uint8
	// reconciler is nil unless Sluice serves the cluster, or is releasing its topics.
	reconciler *reconcile.Reconciler
	cluster    connection.Cluster
	index      *index.Index
	queue      *batch.Queue[types.NamespacedName]
}

// Simulate plays a scenario in a simulated world.
func Simulate(tb testing.TB, namespace string, scenario Scenario) []Outcome {
	tb.Helper()
	w := &simulated{tb: tb, ctx: logr.NewContext(tb.Context(), logr.Discard()), namespace: namespace, kafka: fake.NewAdmin(), clock: testingclock.NewFakeClock(fake.Start)}
	var err error
	w.api, err = newSimulatedAPI(func() time.Time {
		w.clock.Step(time.Second)
		return w.clock.Now()
	})
	w.must(err)
	w.startOrders = scenario.StartOrders
	return Play(tb, w, scenario)
}

func (w *simulated) must(err error) {
	w.tb.Helper()
	if err != nil {
		w.tb.Fatal(err)
	}
}

// Client implements World.
func (w *simulated) Client() client.Client { return w.api }

// Namespace implements World.
func (w *simulated) Namespace() string { return w.namespace }

// Kafka implements World.
func (w *simulated) Kafka() Admin { return w.kafka }

// Begin implements World.
func (w *simulated) Begin() { w.api.admits = true }

// Publish implements World.
func (w *simulated) Publish(brokerConfigs Fields) {
	for name := range w.defaults {
		w.kafka.RemoveBrokerOption(name)
	}
	w.defaults = brokerConfigs
	for name, value := range brokerConfigs {
		w.kafka.SetBrokerOption(name, value)
	}
	k := &apiv1.Kafka{}
	err := w.api.Get(w.ctx, client.ObjectKey{Namespace: w.namespace, Name: Cluster}, k)
	if MarkReady(k); err == nil {
		err = w.api.Update(w.ctx, k)
	}
	w.must(client.IgnoreNotFound(err))
}

// Run implements World.
func (w *simulated) Run(operator Operator, restart bool) {
	if operator == w.operator && !restart {
		return
	}
	if w.operator, w.strimzi = operator, nil; operator != nobody || restart {
		w.reconciler = nil // else it goes on to release its resources
	}
	switch operator {
	case Strimzi:
		w.strimzi = &StrimziModel{Client: w.api, Kafka: w.kafka, Namespace: w.namespace, StartsInReverse: w.startOrders&1 == 1}
		w.startOrders >>= 1
	case Sluice:
		w.startSluice(connection.Cluster{Name: Cluster, Kafka: &types.NamespacedName{Namespace: w.namespace, Name: Cluster}})
	case External:
		w.startSluice(connection.Cluster{Name: ExternalCluster})
	default:
	}
}

func (w *simulated) startSluice(cluster connection.Cluster) {
	cluster.Namespaces = []string{w.namespace}
	config := &reconcile.Config{
		Client: w.api, Live: w.api, Recorder: w, Metrics: metrics.NewTopic(nil), Clock: w.clock, UseFinalizers: true,
		Schema: reconcile.NewStatusSchema(&fake.Schema{}, w.clock), ResyncInterval: time.Hour, UnreachableAfter: time.Hour,
	}
	w.cluster, w.index = cluster, index.New()
	w.queue = batch.NewQueue(w.clock, w.index.NameOf)
	w.reconciler = reconcile.New(config, w.index, w.queue, w)
}

// Settle implements World.
func (w *simulated) Settle(observe func()) {
	wrote := true
	w.kafka.BeforeCall = func(call string, _ []string) {
		if call == fake.AlterConfigs || call == fake.CreateTopics || call == fake.DeleteTopics {
			wrote = true
			observe()
		}
	}
	defer w.kafka.Reset()
	if w.operator != "" {
		w.releaseOrphans()
	}
	for changed := w.strimzi != nil; changed; {
		var err error
		changed, err = w.strimzi.ReconcileAll(w.ctx)
		w.must(err)
	}
	// A write that Kafka refuses is repeated in each resync.
	for resyncs := 0; w.reconciler != nil && wrote && resyncs <= len(configs); resyncs++ {
		w.reconcile()
		wrote = false
		w.clock.Step(topicplan.MaxPropagationDelay)
		w.queue.Add(batch.PriorityResync, w.index.Keys()...)
		w.reconcile()
	}
}

// releaseOrphans removes Sluice's finalizer from deleted resources whose Kafka does not exist, as the controller does.
func (w *simulated) releaseOrphans() {
	var list apiv1.KafkaTopicList
	w.must(w.api.List(w.ctx, &list, client.MatchingLabels{apiv1.LabelCluster: missingCluster}))
	for _, t := range list.Items {
		if t.DeletionTimestamp != nil && w.api.finalizedBySluice[t.UID] {
			t.Finalizers = nil
			w.must(w.api.Update(w.ctx, &t))
		}
	}
}

// reconcile works on batches until none is ready.
func (w *simulated) reconcile() {
	for range 100 {
		w.watch()
		ctx, cancel := context.WithCancel(w.ctx)
		b, err := w.queue.Next(fake.WithoutWaiting(ctx, cancel), batch.Window{MaxSize: 100})
		if cancel(); err != nil {
			return
		}
		w.reconciler.Batch(w.ctx, b, w.cluster, connection.Clients{Admin: w.kafka}, batch.NewHeartbeat(w.clock))
		w.queue.Done(b)
	}
	w.tb.Fatal("the topic controller does not come to rest")
}

// watch shows the reconciler the stored resources, as the controller's informer does.
func (w *simulated) watch() {
	var list apiv1.KafkaTopicList
	w.must(w.api.List(w.ctx, &list))
	gone := w.index.Keys()
	for i := range list.Items {
		t, key := &list.Items[i], client.ObjectKeyFromObject(&list.Items[i])
		gone = slices.DeleteFunc(gone, func(k types.NamespacedName) bool { return k == key })
		switch known := w.index.Has(key); {
		case w.operator != nobody && t.Labels[apiv1.LabelCluster] == w.cluster.Name:
			if !known && mainCondition(t).Reason == apiv1.ReasonKafkaNotFound {
				w.index.SetMoved(t)
			}
			w.reconciler.Observe(t, false)
		case known:
			w.reconciler.Release(t)
		}
	}
	for _, key := range gone {
		w.reconciler.Forget(key)
	}
}

// Eventf implements events.Recorder.
func (*simulated) Eventf(_, _ runtime.Object, _, _, _, _ string, _ ...any) {}

// Answered implements reconcile.Monitor.
func (*simulated) Answered(context.Context) {}

// Unanswered implements reconcile.Monitor.
func (*simulated) Unanswered(context.Context, error) time.Duration { return 0 }

// ReplicasChanging implements reconcile.Monitor.
func (*simulated) ReplicasChanging() {}
