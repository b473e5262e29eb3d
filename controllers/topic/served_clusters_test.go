package topic

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
	fakeclient "sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/kafka"
)

// withCA makes the external clusters use a CA from a Secret.
func withCA(o *Options) {
	for i := range o.Clusters {
		o.Clusters[i].CA = &connection.SecretKey{NamespacedName: types.NamespacedName{Namespace: "sluice", Name: "ca"}, Key: "ca.crt"}
	}
}

// setSecret creates or replaces the Secret.
func (e *env) setSecret(value string) {
	e.T.Helper()
	s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "sluice", Name: "ca"}, Data: map[string][]byte{"ca.crt": []byte(value)}}
	err := e.Client.Update(e.ctx, s)
	if apierrors.IsNotFound(err) {
		err = e.Client.Create(e.ctx, s)
	}
	if err != nil {
		e.T.Fatal(err)
	}
}

// recordDials records the certificates of each dial of east.
func (e *env) recordDials() (dials func() []string) {
	var mu sync.Mutex
	var cas []string
	e.dial = func(c connection.Cluster) (connection.Clients, error) {
		if c.Name == "west" {
			return connection.Clients{Admin: e.westKafka}, nil
		}
		mu.Lock()
		defer mu.Unlock()
		cas = append(cas, string(c.Security.TLS.CA))
		return connection.Clients{Admin: e.kafka}, nil
	}
	return func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(cas)
	}
}

func TestReconciliationFinishesOnTheOldConnectionWhenTheSecretIsChanged(t *testing.T) {
	e := newEnv(t, withCA)
	e.loop.connection.Disconnect(nil)
	dials := e.recordDials()
	e.setSecret("one")
	for range 3 {
		if err := e.loop.connection.Check(e.ctx); err != nil {
			t.Fatal(err)
		}
	}
	if got := dials(); !slices.Equal(got, []string{"one"}) {
		t.Fatalf("dialled with %q: the same content again is none", got)
	}
	closed := e.kafka.Closed()
	e.Create(aTopic("orders"))
	during := -1
	e.kafka.BeforeCall = func(call string, _ []string) {
		if call != "DescribeTopics" {
			if call == "CreateTopics" {
				during = e.kafka.Closed()
			}
			return
		}
		e.setSecret("two")
		if err := e.loop.connection.Check(e.ctx); err != nil {
			t.Error(err)
		}
	}
	e.turn()
	e.WantReady("orders")
	if during != closed || e.kafka.Closed() != closed+1 {
		t.Errorf("%d connections were closed during the batch, %d after it; want none and one", during-closed, e.kafka.Closed()-closed)
	}
	if got := dials(); !slices.Equal(got, []string{"one", "two"}) {
		t.Errorf("dialled with %q", got)
	}
}

func TestOldConnectionIsKeptWhenReconnectingWithTheCurrentSecretFails(t *testing.T) {
	for name, breaks := range map[string]func(e *env){
		"a deleted Secret": func(e *env) {
			e.DeleteObject(&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "sluice", Name: "ca"}})
		},
		"an API server that does not answer": func(e *env) {
			e.setLive(interceptor.NewClient(fakeclient.NewClientBuilder().Build(), interceptor.Funcs{
				Get: func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
					return fake.ErrOutage
				},
			}))
		},
		"a Kafka that refuses the new ones": func(e *env) {
			e.setSecret("two")
			e.kafka.NextClusterIDErr = &kafka.Error{Code: 58, Name: "SASL_AUTHENTICATION_FAILED"}
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEnv(t, withCA)
			e.loop.connection.Disconnect(nil)
			e.recordDials()
			e.setSecret("one")
			if err := e.loop.connection.Check(e.ctx); err != nil {
				t.Fatal(err)
			}
			breaks(e)
			if err := e.loop.connection.Check(e.ctx); err == nil {
				t.Fatal("nothing failed")
			}
			e.Create(aTopic("orders"))
			e.turn()
			e.WantReady("orders")
		})
	}
}

// running runs the controller with a real clock.
func (e *env) running(run func()) {
	e.T.Helper()
	ctx, cancel := context.WithCancel(e.ctx)
	ended := make(chan struct{})
	go func() { defer close(ended); _ = e.c.run(ctx) }()
	run()
	cancel()
	select {
	case <-ended:
	case <-time.After(fake.Patience):
		e.T.Fatal("the controller does not end")
	}
}

func fast(o *Options) {
	o.Clock, o.MaxBatchLinger, o.Workers = clock.RealClock{}, time.Millisecond, 4
}

func TestAuthenticationFailureCausesTheSecretToBeReadImmediately(t *testing.T) {
	e := newEnv(t, withCA, fast)
	dials := e.recordDials()
	e.setSecret("one")
	e.running(func() {
		e.Await("it is connected", func() bool { return e.loop.connection.Connected() && len(dials()) > 0 })
		e.setSecret("two")
		e.kafka.NextDescribeTopicsErr = fmt.Errorf("%w: %w", kafka.ErrUnreachable, &kafka.Error{Code: 58, Name: "SASL_AUTHENTICATION_FAILED"})
		e.Create(aTopic("orders"))
		e.Await("it connected with the new Secret", func() bool { return slices.Contains(dials(), "two") })
		e.Await("the topic exists", func() bool { return len(e.kafka.Topics()) == 1 })
	})
}

func TestConnectionStaysOpenForTopicsInProgressWhenSluiceStopsManagingACluster(t *testing.T) {
	e := newEnv(t, fast)
	began, goOn := make(chan struct{}), make(chan struct{})
	e.kafka.BeforeCall = func(call string, _ []string) {
		if call == "CreateTopics" {
			close(began)
			<-goOn
		}
	}
	e.running(func() {
		e.Await("it is connected", func() bool { return len(e.kafka.Calls()) > 0 })
		e.Create(aTopic("orders"))
		<-began
		l := e.loop
		e.c.stopManagingCluster("east", false)
		select {
		case <-l.endedSignal:
			t.Error("the loop ended with a batch in progress")
		default:
		}
		// The cluster's new loop waits for the old loop, because both would write to the same resource.
		second := e.c.manageCluster(l.cluster, nil)
		closed := e.kafka.Closed()
		close(goOn)
		<-l.endedSignal
		if e.kafka.Closed() == closed {
			t.Error("the connection was not closed")
		}
		e.Await("the new loop works", func() bool {
			e.sync()
			kt := e.Get("orders")
			return topicReady(kt) && second.index.Has(client.ObjectKeyFromObject(kt))
		})
	})
	if got := len(e.kafka.Topics()); got != 1 {
		t.Errorf("%d topics", got)
	}
}

func topicReady(kt *apiv1.KafkaTopic) bool {
	c := mainCondition(kt)
	return c.Type == apiv1.ConditionReady && c.Status == "True" && kt.Status.ObservedGeneration == kt.Generation
}

func TestSecondClusterIsNotReconciledWhenTwoReportTheSameClusterID(t *testing.T) {
	e, west := newEnv(t), fake.NewAdmin()
	west.ID = e.kafka.ID
	e.dial = func(c connection.Cluster) (connection.Clients, error) {
		if c.Name == "west" {
			return connection.Clients{Admin: west}, nil
		}
		return connection.Clients{Admin: e.kafka}, nil
	}
	for _, l := range []*loop{e.loop, e.other} {
		l.connection.Disconnect(nil)
	}
	if err := e.loop.connection.Check(e.ctx); err != nil {
		t.Fatal(err)
	}
	if err := e.other.connection.Check(e.ctx); err == nil {
		t.Fatal("both are connected")
	}
	e.Create(aTopic("orders", fake.InCluster("west")))
	e.loop = e.other
	e.turn()
	// No outage is reported at first.
	if len(west.Topics()) > 0 || mainCondition(e.Get("orders")).Type != "" {
		t.Error("the second is reconciled too")
	}
}

func TestTopicsAreCreatedWhenAnUnreachableKafkaStartsToAnswer(t *testing.T) {
	e := newEnv(t, fast)
	dead := fake.NewAdmin()
	dead.Unreachable = fmt.Errorf("%w: no broker at west:9092 answers", kafka.ErrUnreachable)
	e.dial = func(c connection.Cluster) (connection.Clients, error) {
		if c.Name == "west" {
			return connection.Clients{Admin: dead}, nil
		}
		return connection.Clients{Admin: e.kafka}, nil
	}
	e.other.connection.Disconnect(nil)
	e.Create(aTopic("waits", fake.InCluster("west")))
	e.running(func() {
		e.Await("the dead one was tried", func() bool { return len(dead.Calls()) > 0 })
		e.Create(aTopic("orders"))
		e.Await("the living one keeps its pace", func() bool { return len(e.kafka.Topics()) == 1 })
		dead.Reset()
		e.Await("the topic of the dead one is made", func() bool { return len(dead.Topics()) == 1 })
	})
}

// Clusters come and go, and topics move between them, while batches are in progress.
func TestKafkaTopicsCanBeRelabeledWhileClustersAreAddedAndRemoved(t *testing.T) {
	e := newKafkasEnv(t, fast, func(o *Options) { o.MaxBatchSize = 3 })
	var mu sync.Mutex
	dial := e.dial
	e.dial = func(c connection.Cluster) (connection.Clients, error) {
		mu.Lock()
		defer mu.Unlock()
		return dial(c)
	}
	const topics = 20
	for i := range topics {
		e.Create(aTopic(fmt.Sprintf("t%02d", i), fake.InCluster("a")))
	}
	e.c.kafkaWatcher = nil // shown by hand
	e.running(func() {
		for round := range 30 {
			name, other := "a", "b"
			if round%2 == 1 {
				name, other = other, name
			}
			e.put(fake.Kafka(name))
			for i := range topics {
				if (i+round)%3 == 0 {
					e.tryChange(fmt.Sprintf("t%02d", i), fake.InCluster(name))
				}
			}
			e.sync()
			if round%4 < 2 {
				e.put(fake.Kafka(other, func(k *apiv1.Kafka) { k.Annotations = nil }))
			}
		}
		e.put(fake.Kafka("a"))
		e.put(fake.Kafka("b"))
		e.Await("all topics are ready", func() bool {
			e.sync()
			for i := range topics {
				if kt := e.Get(fmt.Sprintf("t%02d", i)); !topicReady(kt) || !hasFinalizer(kt) {
					return false
				}
			}
			return len(e.c.allLoops()) == 4 // with those of the external clusters
		})
	})
	a, b := e.c.activeLoop("ns/a"), e.c.activeLoop("ns/b")
	for i := range topics {
		kt := e.Get(fmt.Sprintf("t%02d", i))
		inA := kt.Labels[apiv1.LabelCluster] == "a"
		if a.index.Has(client.ObjectKeyFromObject(kt)) != inA || b.index.Has(client.ObjectKeyFromObject(kt)) == inA {
			t.Errorf("%s is of %s, and known to a: %v, to b: %v", kt.Name, kt.Labels[apiv1.LabelCluster], a.index.Has(client.ObjectKeyFromObject(kt)), b.index.Has(client.ObjectKeyFromObject(kt)))
		}
	}
	if len(e.c.unassigned) > 0 {
		t.Errorf("unassigned: %v", e.c.unassigned)
	}
}

// tryChange edits a resource that the controller writes to at the same time.
func (e *env) tryChange(name string, edit func(*apiv1.KafkaTopic)) {
	e.T.Helper()
	e.Await("the resource is changed", func() bool {
		kt := e.Get(name)
		edit(kt)
		kt.Generation++
		err := e.Client.Update(e.ctx, kt)
		if err != nil && !apierrors.IsConflict(err) {
			e.T.Fatal(err)
		}
		return err == nil
	})
}

func TestSkipClusterConfigReviewOptionPreventsReadingBrokerConfigs(t *testing.T) {
	e := newEnv(t, func(o *Options) { o.SkipClusterConfigReview = true })
	e.loop.watchBrokerConfigs(e.ctx) // returns
	if calls := e.kafka.Calls(); len(calls) > 0 {
		t.Errorf("calls to Kafka: %v", calls)
	}
}

func TestTopicsAreReconciledWithoutPermissionToDescribeBrokerConfigs(t *testing.T) {
	e := newEnv(t)
	e.kafka.BrokerOptionsErr = fake.ErrClusterNotAuthorized
	ctx, cancel := context.WithCancel(e.ctx)
	ended := make(chan struct{})
	go func() { defer close(ended); e.loop.watchBrokerConfigs(ctx) }()
	e.Await("the first review", e.clock.HasWaiters)
	e.Create(aTopic("orders"))
	e.turn()
	e.WantReady("orders")
	cancel()
	<-ended
}

func TestKafkaTopicRelabeledWithoutALoopGoesToItsNewCluster(t *testing.T) {
	e := newEnv(t)
	orders, relabeled := key{Namespace: "ns", Name: "orders"}, aTopic("orders", fake.InCluster("b"))
	manage := func(name string) *loop {
		return e.c.manageCluster(connection.Cluster{Name: name, Namespaces: []string{"ns"}, Kafka: &key{Namespace: "ns", Name: name}}, nil)
	}
	e.c.onTopicChanged(aTopic("orders", fake.InCluster("a")), true)
	e.c.onTopicChanged(relabeled, false)
	a, b := manage("a"), manage("b")
	if a.index.Has(orders) || !b.index.Has(orders) {
		t.Errorf("a has %v, and b has %v", a.index.Keys(), b.index.Keys())
	}
	e.c.onTopicDeleted(relabeled, false)
	if b.index.Len()+len(e.c.unassignedByKafka)+len(e.c.lastCluster) > 0 {
		t.Errorf("the deleted KafkaTopic is remembered: %v, %v, %v", b.index.Keys(), e.c.unassignedByKafka, e.c.lastCluster)
	}
}
