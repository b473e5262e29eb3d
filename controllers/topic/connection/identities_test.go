package connection

import (
	"errors"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/internal/kafka"
)

func TestOnlyOneOfTwoConnectionsToTheSameKafkaClusterIsUsed(t *testing.T) {
	e := newEnv(t)
	e.westKafka.ID = e.kafka.ID
	// west connects first, although east takes precedence.
	if err := e.west.Check(e.ctx); err != nil {
		t.Fatal(err)
	}
	inProgress := e.west.Lease()
	var b *BlockedError
	if err := e.east.Check(e.ctx); !errors.As(err, &b) || !b.Temporary {
		t.Fatalf("error %v: the first must wait for the batch of the second", err)
	}
	if e.west.Connected() {
		t.Error("the second begins more batches")
	}
	inProgress.Release()
	if err := e.east.Check(e.ctx); err != nil {
		t.Fatal(err)
	}
	e.TakeEvents()
	for range 2 {
		err := e.west.Check(e.ctx)
		if !errors.As(err, &b) || b.Temporary || !strings.Contains(b.Message, "east") || !strings.Contains(b.Message, "west") || !strings.Contains(b.Message, e.kafka.ID) {
			t.Fatalf("error %v, want one that names both", err)
		}
	}
	if events := e.TakeEvents(); len(events) != 1 || !strings.HasPrefix(events[0], ReasonSameKafkaClusterTwice) {
		t.Errorf("events: %q", events)
	}
	// When east is closed, west is checked immediately.
	drain(e.west.recheckSignal)
	e.east.Close()
	if !drain(e.west.recheckSignal) {
		t.Error("the second is not checked")
	}
	if err := e.west.Check(e.ctx); err != nil {
		t.Error(err)
	}
}

func TestDuplicateClusterIDIsAllowedOnlyIfOneClusterIsDeclaredDistinct(t *testing.T) {
	for _, distinct := range []string{"", "east", "west"} {
		e := newEnv(t, func(c *Cluster) { c.Distinct = c.Name == distinct })
		e.westKafka.ID = e.kafka.ID
		err := errors.Join(e.east.Check(e.ctx), e.west.Check(e.ctx))
		if both := e.east.Connected() && e.west.Connected(); both != (distinct != "") || both != (err == nil) {
			t.Fatalf("distinct %q: both connected: %t, error %v", distinct, both, err)
		}
		if err != nil && (!strings.Contains(err.Error(), "CLUSTER_ID") || !strings.Contains(err.Error(), "distinctCluster: true in the entry west")) {
			t.Errorf("%v\nnames neither the other cause nor its remedy", err)
		}
	}
}

func drain(c chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// A cluster's address may start to reach another Kafka, or the Kafka behind the address may be recreated.
func TestConnectionIsClosedWhenItStartsToReportTheClusterIDOfAnotherConnection(t *testing.T) {
	e := newEnv(t)
	for _, c := range []*Connection{e.east, e.west} {
		if err := c.Check(e.ctx); err != nil {
			t.Fatal(err)
		}
	}
	e.westKafka.ID = e.kafka.ID
	var b *BlockedError
	if err := e.west.Check(e.ctx); !errors.As(err, &b) || b.Reason != ReasonSameKafkaClusterTwice {
		t.Errorf("error %v, want one that says that both are the same", err)
	}
	if e.west.Connected() || !e.east.Connected() {
		t.Error("both are connected")
	}
	// A Kafka that does not answer is noticed by the batches.
	e.kafka.NextClusterIDErr = kafka.ErrUnreachable
	if err := e.east.Check(e.ctx); err != nil || !e.east.Connected() {
		t.Errorf("error %v: the connection of the first was given up", err)
	}
}
