package reach

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/kafka"
)

func TestKeptClientCostsOnlyAnOccasionalReadOfItsSecret(t *testing.T) {
	e := newEnv(t)
	for range 2 { // the second call is the first one to the advertised address
		e.must(e.call())
	}
	e.takeRequests()
	for range 4 {
		e.clock.Step(routeLifetime / 4)
		e.must(e.call())
	}
	if got := e.takeRequests(); !slices.Equal(got, []string{"get *v1.Secret login"}) {
		t.Errorf("requests %q", got)
	}
}

func TestClientIsReplacedAfterAFailedCallWithTheCurrentPassword(t *testing.T) {
	e := newEnv(t)
	e.setPassword("wrong")
	if err := e.call(); err == nil {
		t.Fatal("the wrong password was accepted")
	}
	e.setPassword("right")
	e.must(e.call())
}

func TestWorkingClientIsReplacedWhenItsSecretOrItsKafkaChanges(t *testing.T) {
	e := newEnv(t)
	first := e.borrow()
	e.setPassword("next")
	e.clock.Step(routeLifetime)
	if next := e.borrow(); next == first || next.route.Security.SASL.Password != "next" {
		t.Error("the old password is still used")
	}
	e.editKafka(func(k *apiv1.Kafka) { k.Annotations[apiv1.AnnotationTopicsCredentials] = "missing" })
	if blocked, ok := errors.AsType[*BlockedError](e.call()); !ok || blocked.Reason != ReasonCredentialsMissing {
		t.Errorf("got %v", blocked)
	}
}

func TestWorkingClientOutlastsAnOutageOfTheAPIServer(t *testing.T) {
	e := newEnv(t)
	for range 2 {
		e.must(e.call())
	}
	e.mu.Lock()
	e.apiErr = errors.New("connection refused")
	e.mu.Unlock()
	e.clock.Step(routeLifetime)
	e.must(e.call())
}

func TestKeptClientChecksThePodsAgainForEachNewConnection(t *testing.T) {
	e := newEnv(t)
	e.must(e.call())
	e.must(e.store.DeleteAllOf(t.Context(), &corev1.Pod{}, client.InNamespace(shop.Namespace)))
	e.dropConnections()
	if err := e.call(); !errors.Is(err, kafka.ErrUnreachable) {
		t.Errorf("the address of a deleted pod gave %v", err)
	}
}

func TestBorrowersNeverShareAClientAndUnusedClientsAreClosed(t *testing.T) {
	e := newEnv(t)
	first, err := e.pool.ThroughListener(t.Context(), shop)
	e.must(err)
	second := e.borrow()
	first.Close()
	if first == second {
		t.Fatal("a client was lent twice")
	}
	e.clock.Step(idleLifetime)
	for _, c := range []*Client{first, second} {
		if _, err := c.ClusterID(t.Context()); !errors.Is(err, kafka.ErrClosed) {
			t.Errorf("after the idle time: %v", err)
		}
	}
	if len(e.pool.idle) > 0 {
		t.Errorf("still in the pool: %v", e.pool.idle)
	}
}

func TestClientOfAClusterThatSluiceRunsIsKeptUntilItsNodesChange(t *testing.T) {
	e := newEnv(t)
	borrow := func(brokers int) *Client {
		var addresses []string
		for id := range brokers {
			addresses = append(addresses, fmt.Sprintf("shop-brokers-%d.shop-kafka-brokers.team.svc:9091", id))
		}
		c, err := e.pool.ThroughNodes(shop, addresses, nil)
		e.must(err)
		c.Close()
		return c
	}
	if first, second, scaled := borrow(1), borrow(1), borrow(2); first != second || second == scaled {
		t.Errorf("kept: %t, replaced: %t", first == second, second != scaled)
	}
}
