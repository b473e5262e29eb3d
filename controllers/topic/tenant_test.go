package topic

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/kafka"
	kafkaconnection "github.com/sluice-kafka/sluice/internal/kafka/transport"
)

// Whoever may create a Kafka decides what its brokers report.

func TestTopicsAreStillReconciledWhenTwoKafkaResourcesReportTheSameClusterID(t *testing.T) {
	e := newKafkasEnv(t)
	e.Create(aTopic("orders", fake.InCluster("victim")))
	e.put(fake.Kafka("victim"))
	e.use("victim")
	e.turn()
	e.WantReady("orders")
	victim := e.loop
	e.put(fake.Kafka("evil"))
	e.cluster("evil-kafka-bootstrap.ns.svc:9092").ID = e.cluster("victim-kafka-bootstrap.ns.svc:9092").ID
	e.use("evil")
	e.loop = victim
	if err := victim.connection.Check(e.ctx); err != nil || !victim.connection.Connected() {
		t.Errorf("the topics of the victim wait: %v", err)
	}
	e.Delete("orders")
	e.turn()
	if e.Exists("orders") {
		t.Error("a resource that is being deleted waits forever")
	}
}

func TestSluiceConnectsOnlyToTheExternalClusterIfAKafkaHasItsClusterID(t *testing.T) {
	e := newKafkasEnv(t)
	e.put(fake.Kafka("aaa"))
	e.cluster("aaa-kafka-bootstrap.ns.svc:9092").ID = "same"
	e.cluster("west:9092").ID = "same"
	e.use("aaa")
	if err := e.other.connection.Check(e.ctx); err != nil {
		t.Fatal(err)
	}
	var o *connection.BlockedError
	if err := e.loop.connection.Check(e.ctx); !errors.As(err, &o) || o.Reason != connection.ReasonSameKafkaClusterTwice || e.loop.connection.Connected() {
		t.Errorf("error %v: the Kafka is reconciled beside the external cluster", err)
	}
	if err := e.other.connection.Check(e.ctx); err != nil || !e.other.connection.Connected() {
		t.Errorf("the external cluster waits: %v", err)
	}
}

func TestSluiceRefusesToConnectWhenAKafkaAdvertisesAnAddressOutsideItsPods(t *testing.T) {
	c, err := kafka.New(kafka.Config{BootstrapServers: []string{"victim.example:9092"}, Timeout: 3 * time.Second, Hosts: nowhere{}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	_, foreign := c.ClusterID(t.Context())
	e := newKafkasEnv(t)
	e.Create(aTopic("orders", fake.InCluster("k")))
	e.put(fake.Kafka("k"))
	e.use("k")
	e.turn()
	e.WantReady("orders")
	e.Events = nil
	e.cluster(kServer).Unreachable = foreign
	e.fail(connection.ReasonTopicsAddressForeign)
	e.wantEvents(connection.ReasonTopicsAddressForeign)
	e.Change("orders", partitions(3))
	e.turn()
	e.clock.Step(e.c.opts.UnreachableAfter)
	e.turn()
	if message := e.WantReason("orders", apiv1.ReasonKafkaError); !strings.Contains(message, "victim.example:9092") {
		t.Errorf("%q does not name the address", message)
	}
	e.cluster(kServer).Unreachable = nil
	if err := e.loop.connection.Check(e.ctx); err != nil {
		t.Fatal(err)
	}
	e.turn()
	e.WantReady("orders")
}

// nowhere is a host lookup that finds no host.
type nowhere struct{}

func (nowhere) Check(context.Context, string) error { return kafka.ErrForeignAddress }

func (nowhere) Lookup(context.Context, string, string) (kafkaconnection.Host, error) {
	return kafkaconnection.Host{}, kafka.ErrForeignAddress
}
