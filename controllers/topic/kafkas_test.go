package topic

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	fakeclient "sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
)

// kafkasEnv is a controller that manages the topics of Kafka resources.
type kafkasEnv struct {
	*env
	kafkas *kafkaWatcher
	// podSets and sluicesPods name the StrimziPodSets and Sluice's pods that exist in the namespace.
	podSets, sluicesPods []string
	// clusters has the fake clusters by bootstrap server. Each is created when it is first dialed.
	clusters map[string]*fake.Admin
	dialled  []connection.Cluster
}

func newKafkasEnv(t *testing.T, change ...func(*Options)) *kafkasEnv {
	t.Helper()
	e := &kafkasEnv{clusters: map[string]*fake.Admin{}}
	e.env = newEnv(t, change...)
	e.c.kafkaWatcher = newKafkaWatcher(e.c, nil, e.mapper())
	e.kafkas = e.c.kafkaWatcher
	e.kafkas.cachedReader = e.Client
	e.setLive(interceptor.NewClient(fakeclient.NewClientBuilder().Build(), interceptor.Funcs{
		Get: func(ctx context.Context, _ client.WithWatch, k client.ObjectKey, o client.Object, opts ...client.GetOption) error {
			return e.Client.Get(ctx, k, o, opts...)
		},
		List: func(_ context.Context, _ client.WithWatch, list client.ObjectList, _ ...client.ListOption) error {
			names := e.podSets
			if list.GetObjectKind().GroupVersionKind().Kind == "PodList" {
				names = e.sluicesPods
			}
			for _, name := range names {
				l := list.(*metav1.PartialObjectMetadataList)
				l.Items = append(l.Items, metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{apiv1.LabelName: "k-kafka"}}})
			}
			return nil
		},
	}))
	e.dial = func(c connection.Cluster) (connection.Clients, error) {
		e.dialled = append(e.dialled, c)
		return connection.Clients{Admin: e.cluster(c.BootstrapServers[0])}, nil
	}
	return e
}

// mapper knows StrimziPodSets.
func (e *kafkasEnv) mapper() meta.RESTMapper {
	m := meta.NewDefaultRESTMapper([]schema.GroupVersion{{Group: apiv1.GroupStrimziPodSet, Version: "v1"}})
	m.Add(schema.GroupVersionKind{Group: apiv1.GroupStrimziPodSet, Version: "v1", Kind: apiv1.KindStrimziPodSet}, meta.RESTScopeNamespace)
	return m
}

func (e *kafkasEnv) cluster(server string) *fake.Admin {
	if e.clusters[server] == nil {
		e.clusters[server] = fake.NewAdmin()
	}
	return e.clusters[server]
}

// reconcile makes the controller reconcile a Kafka.
func (e *kafkasEnv) reconcile(name string) time.Duration {
	e.T.Helper()
	result, err := e.kafkas.Reconcile(e.ctx, key{Namespace: "ns", Name: name})
	if err != nil {
		e.T.Fatal(err)
	}
	return result.RequeueAfter
}

// put creates or updates a Kafka, and has it reconciled.
func (e *kafkasEnv) put(k *apiv1.Kafka) time.Duration {
	e.T.Helper()
	was := &apiv1.Kafka{}
	err := e.Client.Get(e.ctx, client.ObjectKeyFromObject(k), was)
	if err == nil {
		k.ResourceVersion = was.ResourceVersion
		err = e.Client.Update(e.ctx, k)
	} else if apierrors.IsNotFound(err) {
		err = e.Client.Create(e.ctx, k)
	}
	if err != nil {
		e.T.Fatal(err)
	}
	return e.reconcile(k.Name)
}

// use connects the loop of a Kafka, and makes it the loop that turn drives.
func (e *kafkasEnv) use(name string) {
	e.T.Helper()
	e.loop = e.c.activeLoop("ns/" + name)
	if e.loop == nil {
		e.T.Fatalf("the Kafka %s is not served", name)
	}
	if err := e.loop.connection.Check(e.ctx); err != nil {
		e.T.Fatal(err)
	}
}

func (e *kafkasEnv) wantEvents(reasons ...string) {
	e.T.Helper()
	var got []string
	for _, said := range e.Events {
		reason, _, _ := strings.Cut(said, ":")
		got = append(got, reason)
	}
	if !slices.Equal(got, reasons) {
		e.T.Errorf("events %q, want those of the reasons %q", e.Events, reasons)
	}
	e.Events = nil
}

const kServer = "k-kafka-bootstrap.ns.svc:9092"

func TestKafkaTopicsAreReconciledOnlyWhileTheirKafkaHasTheTopicsAnnotation(t *testing.T) {
	e := newKafkasEnv(t)
	e.Create(aTopic("orders", fake.InCluster("k")), aTopic("other", fake.InCluster("another")))
	e.put(fake.Kafka("k", func(k *apiv1.Kafka) { k.Annotations = nil }))
	if e.c.activeLoop("ns/k") != nil {
		t.Fatal("a Kafka without the annotation is served")
	}
	e.put(fake.Kafka("k"))
	e.use("k")
	first := e.loop
	e.turn()
	e.WantReady("orders")
	id := e.cluster(kServer).Topics()["orders"].ID

	e.put(fake.Kafka("k", func(k *apiv1.Kafka) { k.Annotations = map[string]string{} }))
	e.wantEvents(reasonTopicsReleased)
	e.turn()
	if hasFinalizer(e.Get("orders")) {
		t.Error("the finalizer of a topic stayed that is not reconciled any more")
	}
	if got := e.cluster(kServer).Topics()["orders"].ID; got != id {
		t.Errorf("the topic has the ID %q, want %q", got, id)
	}
	// Changes are not reconciled any more.
	e.Change("orders", partitions(3))
	if e.c.activeLoop("ns/k") != nil || first.index.Len() > 0 || first.queue.Len() > 0 {
		t.Error("the topic is still known")
	}

	e.put(fake.Kafka("k"))
	e.use("k")
	if e.loop == first {
		t.Error("the old loop is still used")
	}
	e.settle()
	e.WantReady("orders")
	if got := e.cluster(kServer).Topics()["orders"]; got.ID != id || got.Partitions != 3 {
		t.Errorf("the topic: %+v, want 3 partitions and the ID %s", got, id)
	}
	if e.Get("other").Status.ObservedGeneration != 0 {
		t.Error("a topic of another cluster was reconciled")
	}
}

func TestDeletingAKafkaStopsTheReconciliationOfItsKafkaTopics(t *testing.T) {
	for name, leaves := range map[string]func(e *kafkasEnv, k *apiv1.Kafka){
		"deleted": func(e *kafkasEnv, k *apiv1.Kafka) {
			e.DeleteObject(k)
		},
		"being deleted": func(e *kafkasEnv, k *apiv1.Kafka) {
			k.Finalizers = []string{"example.com/hold"}
			e.put(k)
			e.DeleteObject(k)
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := newKafkasEnv(t)
			e.Create(aTopic("orders", fake.InCluster("k")))
			k := fake.Kafka("k")
			e.put(k)
			e.use("k")
			e.turn()
			leaves(e, k)
			e.TakeWrites()
			e.reconcile("k")
			if e.c.activeLoop("ns/k") != nil || e.loop.index.Len() > 0 {
				t.Error("it is still served")
			}
			if w := e.TakeWrites(); len(w) > 0 || !hasFinalizer(e.Get("orders")) {
				t.Errorf("writes: %q", w)
			}
			if _, stray := e.c.unassigned[key{Namespace: "ns", Name: "orders"}]; !stray {
				t.Error("the resource is lost for whoever removes its finalizer")
			}
		})
	}
}

func TestRecreatedKafkaGetsANewReconcileLoopThatUsesItsNewAddress(t *testing.T) {
	e := newKafkasEnv(t)
	e.Create(aTopic("orders", fake.InCluster("k")))
	e.put(fake.Kafka("k"))
	e.use("k")
	old := e.loop
	e.put(fake.Kafka("k", func(k *apiv1.Kafka) { k.UID = "another"; k.Status.Listeners[0].BootstrapServers = "new:9092" }))
	e.use("k")
	e.turn()
	if e.loop == old || old.index.Len() > 0 || len(e.cluster("new:9092").Topics()) != 1 || len(e.cluster(kServer).Topics()) != 0 {
		t.Error("what was known of the old Kafka was kept")
	}
}

func TestTopicsAreLeftToStrimziWhileItManagesThem(t *testing.T) {
	e := newKafkasEnv(t)
	e.Create(aTopic("orders", fake.InCluster("k")))
	if again := e.put(fake.Kafka("k", withStrimzisOperator)); again != podSetPollInterval {
		t.Errorf("checks again after %v, want %v", again, podSetPollInterval)
	}
	e.use("k")
	e.turn()
	e.WantReady("orders")
	e.Events, e.podSets = nil, []string{"k-brokers", "k-controllers"}
	e.reconcile("k")
	e.reconcile("k")
	if e.c.activeLoop("ns/k") != nil {
		t.Error("it is reconciled beside Strimzi")
	}
	if !hasFinalizer(e.Get("orders")) {
		t.Error("the finalizer was removed, which is Strimzi's by now")
	}
	if !strings.Contains(strings.Join(e.Events, ""), "k-brokers, k-controllers") {
		t.Errorf("events: %q", e.Events)
	}
	e.wantEvents(reasonTopicsLeftToStrimzi)
	if again := e.put(fake.Kafka("k")); again != 0 {
		t.Errorf("checks again after %v", again)
	}
	e.use("k")
	// The Event is recorded again when Strimzi takes the topics back.
	e.put(fake.Kafka("k", withStrimzisOperator))
	e.wantEvents(reasonTopicsLeftToStrimzi)
}

func TestFinalizersStayWhenTopicsReturnToStrimzi(t *testing.T) {
	withoutAnnotation := func(k *apiv1.Kafka) { k.Annotations = nil }
	for name, steps := range map[string][]*apiv1.Kafka{
		"in one change":            {fake.Kafka("k", withStrimzisOperator, withoutAnnotation)},
		"its topic operator first": {fake.Kafka("k", withStrimzisOperator), fake.Kafka("k", withStrimzisOperator, withoutAnnotation)},
	} {
		t.Run(name, func(t *testing.T) {
			e := newKafkasEnv(t)
			e.podSets = []string{"k-brokers"}
			e.Create(aTopic("orders", fake.InCluster("k")))
			e.put(fake.Kafka("k"))
			e.use("k")
			e.turn()
			e.Events = nil
			for _, kafka := range steps {
				e.put(kafka)
			}
			e.wantEvents(reasonTopicsLeftToStrimzi)
			if e.c.activeLoop("ns/k") != nil || e.loop.index.Len() > 0 || !hasFinalizer(e.Get("orders")) {
				t.Error("the topic is still reconciled, or its finalizer is being removed")
			}
		})
	}
}

func TestTopicsAreNotLeftToStrimzisTopicOperatorWhileSluiceRunsTheBrokerPods(t *testing.T) {
	e := newKafkasEnv(t)
	e.podSets, e.sluicesPods = []string{"k-brokers"}, []string{"k-brokers-0"}
	e.put(fake.Kafka("k", withStrimzisOperator, fake.Annotated(apiv1.AnnotationSluiceManaged, "true")))
	if e.c.activeLoop("ns/k") == nil {
		t.Error("nobody manages the topics")
	}
	e.sluicesPods = nil
	e.reconcile("k")
	if e.c.activeLoop("ns/k") != nil {
		t.Error("they are reconciled although Strimzi runs the cluster")
	}
}

func TestStrimziPodSetsAreNotPolledWhileSluiceRunsAReadyCluster(t *testing.T) {
	e := newKafkasEnv(t)
	e.c.opts.RunsClusters = true
	managed := fake.Annotated(apiv1.AnnotationSluiceManaged, "true")
	ready := func(k *apiv1.Kafka) { k.Status.Conditions = []apiv1.Condition{{Type: "Ready", Status: "True"}} }
	if again := e.put(fake.Kafka("k", withStrimzisOperator, managed)); again != podSetPollInterval {
		t.Errorf("a cluster that is not ready is checked again after %v", again)
	}
	if again := e.put(fake.Kafka("k", withStrimzisOperator, managed, ready)); again != 0 {
		t.Errorf("a ready cluster is checked again after %v", again)
	}
	e.podSets = []string{"k-brokers"}
	if again := e.put(fake.Kafka("k", withStrimzisOperator, managed, ready)); again != podSetPollInterval {
		t.Errorf("a cluster that Strimzi still runs is checked again after %v", again)
	}
}

func TestExternalClusterTakesPrecedenceOverAKafkaWithTheSameName(t *testing.T) {
	e := newKafkasEnv(t)
	e.put(fake.Kafka("east"))
	e.reconcile("east")
	if e.c.activeLoop("ns/east") != nil || e.c.activeLoop("east") == nil {
		t.Error("the Kafka is served beside the external cluster")
	}
	e.wantEvents(reasonTopicsInExternalClusters)
}

func TestKafkaTopicsWaitUntilAnUnusableListenerOrSecretIsFixed(t *testing.T) {
	named := func(k *apiv1.Kafka) {
		fake.Annotated(apiv1.AnnotationTopicsCredentials, "login")(k)
		fake.Annotated(apiv1.AnnotationTopicsListener, "plain")(k)
	}
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "login"}, Data: map[string][]byte{
		"sasl.mechanism": []byte("PLAIN"), "username": []byte("u"), "password": []byte("p"),
	}}
	create := func(e *kafkasEnv) { e.CreateObject(secret.DeepCopy()) }
	refuse := func(e *kafkasEnv, with error) {
		e.setLive(interceptor.NewClient(fakeclient.NewClientBuilder().Build(), interceptor.Funcs{
			Get: func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
				return with
			},
		}))
	}
	for name, test := range map[string]struct {
		kafka  *apiv1.Kafka
		before func(*kafkasEnv)
		fix    func(*kafkasEnv)
		reason string
		says   []string
	}{
		"no status yet": {
			kafka:  fake.Kafka("k", func(k *apiv1.Kafka) { k.Status.Listeners = nil }),
			fix:    func(e *kafkasEnv) { e.put(fake.Kafka("k")) },
			reason: connection.ReasonTopicsAwaitKafka, says: []string{"status.listeners"},
		},
		"no such listener": {
			kafka:  fake.Kafka("k", fake.Annotated(apiv1.AnnotationTopicsListener, "tls")),
			fix:    func(e *kafkasEnv) { e.put(fake.Kafka("k")) },
			reason: connection.ReasonTopicsListenerMissing, says: []string{"tls"},
		},
		"no Secret": {
			kafka: fake.Kafka("k", named), fix: create, reason: connection.ReasonTopicsCredentialsMissing, says: []string{"ns/login", "create it"},
		},
		"a Secret that may not be read": {
			kafka: fake.Kafka("k", named),
			before: func(e *kafkasEnv) {
				create(e)
				refuse(e, apierrors.NewForbidden(schema.GroupResource{Resource: "secrets"}, "login", errors.New("no")))
			},
			fix:    func(e *kafkasEnv) { e.setLive(e.Client) },
			reason: connection.ReasonTopicsCredentialsForbidden, says: []string{"{namespace: ns, name: login}", "topics.credentials.secrets", "topics.credentials.anySecret"},
		},
		"an invalid Secret": {
			kafka: fake.Kafka("k", named),
			before: func(e *kafkasEnv) {
				s := secret.DeepCopy()
				s.Data["sasl.mechanism"] = []byte("NONSENSE")
				e.CreateObject(s)
			},
			fix: func(e *kafkasEnv) {
				if err := e.Client.Update(e.ctx, secret.DeepCopy()); err != nil {
					e.T.Fatal(err)
				}
			},
			reason: connection.ReasonTopicsCredentialsInvalid, says: []string{"ns/login"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := newKafkasEnv(t)
			e.Create(aTopic("orders", fake.InCluster("k")), aTopic("paused", fake.InCluster("k"), annotation(apiv1.AnnotationPauseReconciliation, "true")))
			if test.before != nil {
				test.before(e)
			}
			e.put(test.kafka)
			e.loop = e.c.activeLoop("ns/k")
			e.fail(test.reason)
			e.turn()
			if c := mainCondition(e.Get("paused")); c.Type != apiv1.ConditionReconciliationPaused {
				t.Errorf("a resource that needs nothing of Kafka waits for it: %+v", c)
			}
			if c := mainCondition(e.Get("orders")); c.Type != "" {
				t.Errorf("a topic was marked at once: %+v", c)
			}
			e.clock.Step(e.c.opts.UnreachableAfter)
			e.fail(test.reason)
			e.turn()
			message := e.WantReason("orders", apiv1.ReasonKafkaError)
			for _, part := range test.says {
				if !strings.Contains(message, part) || !strings.Contains(e.Events[0], part) {
					t.Errorf("condition %q or event %q does not say %q", message, e.Events[0], part)
				}
			}
			e.wantEvents(test.reason)
			test.fix(e)
			e.use("k")
			e.turn()
			e.WantReady("orders")
		})
	}
}

// fail checks the connection, and expects it to be blocked with this reason.
func (e *kafkasEnv) fail(reason string) {
	e.T.Helper()
	err := e.loop.connection.Check(e.ctx)
	if o, ok := errors.AsType[*connection.BlockedError](err); !ok || o.Reason != reason {
		e.T.Fatalf("error %v, want one of the reason %s", err, reason)
	}
}

func TestMetricsOfAKafkaAreRemovedWhenSluiceStopsManagingItsTopics(t *testing.T) {
	reg := prometheus.NewRegistry()
	e := newKafkasEnv(t, func(o *Options) { o.Metrics = metrics.NewTopic(reg) })
	if n, err := testutil.GatherAndCount(reg, "sluice_topic_queue_length", "sluice_topic_resources"); err != nil || n != 0 {
		t.Errorf("a replica that does not lead has %d series (%v)", n, err)
	}
	e.Create(aTopic("orders", fake.InCluster("k")))
	e.put(fake.Kafka("k"))
	for _, l := range e.c.allLoops() {
		l.registerMetrics()
	}
	e.use("k")
	e.turn()
	count := func() int {
		n := 0
		families, err := reg.Gather()
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range families {
			for _, m := range f.GetMetric() {
				for _, l := range m.GetLabel() {
					if l.GetName() == "cluster" && l.GetValue() == "ns/k" {
						n++
					}
				}
			}
		}
		return n
	}
	if n := count(); n < 8 {
		t.Errorf("%d series of a cluster that is served", n)
	}
	e.put(fake.Kafka("k", fake.Annotated(apiv1.AnnotationSluiceTopics, "no")))
	if n := count(); n != 0 {
		t.Errorf("%d series of a cluster that is not served any more", n)
	}
	if n, err := testutil.GatherAndCount(reg, "sluice_topic_queue_length"); err != nil || n != 2 {
		t.Errorf("%d queues are measured (%v), want those of the external clusters", n, err)
	}
}

func TestRelabelingKeepsTheOldTopicAndCreatesOneInTheNewCluster(t *testing.T) {
	for _, order := range [][]string{
		{"relabel", "start", "stop"}, {"relabel", "stop", "start"}, {"start", "relabel", "stop"},
		{"start", "stop", "relabel"}, {"stop", "relabel", "start"}, {"stop", "start", "relabel"},
	} {
		t.Run(fmt.Sprint(order), func(t *testing.T) {
			e := newKafkasEnv(t)
			b := fake.Kafka("b")
			e.put(fake.Kafka("a"))
			e.Create(aTopic("orders", fake.InCluster("a")))
			e.use("a")
			e.turn()
			was := e.cluster(b.Status.Listeners[0].BootstrapServers)
			for _, step := range order {
				switch step {
				case "relabel":
					e.Change("orders", fake.InCluster("b"))
				case "start":
					e.put(b)
				case "stop":
					e.put(fake.Kafka("a", func(k *apiv1.Kafka) { k.Annotations = nil }))
				}
				e.turn() // of the loop of a
			}
			a := e.loop
			e.use("b")
			e.settle()
			e.WantReady("orders")
			if !hasFinalizer(e.Get("orders")) || len(was.Topics()) != 1 || len(e.cluster("a-kafka-bootstrap.ns.svc:9092").Topics()) != 1 {
				t.Error("the topic is not in both clusters")
			}
			if a.index.Len() > 0 || len(e.c.unassigned) != 0 || !e.loop.index.Has(key{Namespace: "ns", Name: "orders"}) {
				t.Errorf("the resource is known in the wrong places; unassigned: %v", e.c.unassigned)
			}
		})
	}
}

func TestUnlabeledKafkaTopicLosesItsFinalizerEvenIfItsFormerKafkaIsDeleted(t *testing.T) {
	e := newKafkasEnv(t)
	e.Create(aTopic("orders", fake.InCluster("k")))
	k := fake.Kafka("k")
	e.put(k)
	e.use("k")
	e.turn()
	e.c.loopGroup = &loopGroup{ctx: e.ctx, goroutines: &sync.WaitGroup{}}
	e.Change("orders", func(kt *apiv1.KafkaTopic) { kt.Labels = nil })
	e.DeleteObject(k)
	e.reconcile("k")
	select {
	case <-e.loop.stopSignal:
		t.Error("the loop stops before it has released the resource")
	default:
	}
	e.turn()
	if hasFinalizer(e.Get("orders")) {
		t.Error("the finalizer stays forever")
	}
}

func TestUnlabeledKafkaTopicLosesItsFinalizerEvenIfItsReconcileLoopIsReplaced(t *testing.T) {
	e := newKafkasEnv(t)
	e.Create(aTopic("orders", fake.InCluster("k")), aTopic("stays", fake.InCluster("k")))
	e.put(fake.Kafka("k"))
	e.use("k")
	e.turn()
	before := e.loop
	e.c.loopGroup = &loopGroup{ctx: e.ctx, goroutines: &sync.WaitGroup{}}
	e.Change("orders", func(kt *apiv1.KafkaTopic) { kt.Labels = nil })
	e.put(fake.Kafka("k", func(k *apiv1.Kafka) { k.Annotations = map[string]string{} }))
	e.c.loopGroup = nil // no loop is to run by itself
	e.put(fake.Kafka("k"))
	e.use("k")
	if e.loop.predecessor != before {
		t.Fatal("the loops would work side by side")
	}
	e.turn()
	e.WantReady("stays")
	if hasFinalizer(e.Get("orders")) || e.loop.index.Has(key{Namespace: "ns", Name: "orders"}) {
		t.Error("the finalizer stays forever")
	}
}

func TestSluiceRemovesOnlyItsOwnFinalizerWhenAKafkaLosesItsAnnotation(t *testing.T) {
	e := newKafkasEnv(t)
	e.Create(aTopic("orders", fake.InCluster("k"), func(kt *apiv1.KafkaTopic) { kt.Finalizers = []string{"example.com/hold"} }))
	e.put(fake.Kafka("k"))
	e.use("k")
	e.turn()
	e.c.loopGroup = &loopGroup{ctx: e.ctx, goroutines: &sync.WaitGroup{}}
	e.put(fake.Kafka("k", func(k *apiv1.Kafka) { k.Annotations = map[string]string{} }))
	e.Delete("orders")
	e.turn()
	if hasFinalizer(e.Get("orders")) || e.loop.index.Len() > 0 {
		t.Error("it is not released")
	}
}

func TestKafkaTopicIsNotQueuedForFinalizerRemovalWhenItsKafkaIsAnnotatedAgain(t *testing.T) {
	e := newKafkasEnv(t, func(o *Options) { o.Kafkas = true })
	e.Create(aTopic("orders", fake.InCluster("k")))
	e.put(fake.Kafka("k"))
	e.use("k")
	e.turn()
	e.put(fake.Kafka("k", func(k *apiv1.Kafka) { k.Annotations = map[string]string{} }))
	e.Delete("orders")
	e.put(fake.Kafka("k"))
	if n := len(e.c.missingKafkaHandler.topics); n > 0 {
		t.Errorf("%d are released elsewhere", n)
	}
}
