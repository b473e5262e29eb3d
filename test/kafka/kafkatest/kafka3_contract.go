package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Describer has the calls about a whole cluster that a rebalance makes.
type Describer interface {
	DescribeCluster(ctx context.Context) (observed.Registration, error)
	Features(ctx context.Context) (observed.Features, error)
	Quorum(ctx context.Context) (observed.Quorum, error)
}

// Kafka3 is a cluster for Kafka3Contract.
type Kafka3 struct {
	Movable
	Describer
	ZooKeeper bool
}

// Kafka3Contract is ReassignContract and MoveContract for Kafka 3, which differs once a broker is stopped.
func Kafka3Contract(t *testing.T, cluster Kafka3) {
	m := newMoveContract(cluster.Movable)
	ReassignContract(t, m.moved.Moved)
	m.withAllBrokers(t)
	k := &kafka3Contract{cluster, &faultContract{Faulty{Movable: cluster.Movable}, m}, m}
	t.Run("only KRaft has a metadata version and a quorum", k.kraft)

	for topic, replicas := range map[string][]int32{"old-only": {2}, "old-beside": {0, 2}, "old-away": {2, 0}, "old-added": {0}} {
		m.moved.create(t, topic, replicas)
	}
	k.f.awaitLogs(t, 2, at("old-away", 0), exists)
	k.Stop(t, 2)
	t.Run("a stopped broker is not listed, but partitions name it", k.notListed)
	t.Run("the throttle of a stopped broker is neither read nor set", k.noThrottle)
	t.Run("only KRaft adds a replica on a stopped broker", k.added)
	t.Run("a move waits for a stopped broker that keeps its replica, and can be cancelled", k.beside)
	t.Run("only KRaft refuses a cancellation that leaves nothing in sync", k.cancelledOffline)
	t.Run("only with KRaft a broker deletes what was moved while it was stopped", k.stray)
}

type kafka3Contract struct {
	Kafka3
	f *faultContract
	m *moveContract
}

func (k *kafka3Contract) kraft(t *testing.T) {
	want := observed.Features{MetadataLevel: 21}
	var noQuorum error
	if k.ZooKeeper {
		want, noQuorum = observed.Features{}, kafkaclient.ErrUnsupportedVersion
	}
	if got, err := k.Features(t.Context()); err != nil || got.MetadataLevel != want.MetadataLevel || got.EligibleLeaderReplicas {
		t.Errorf("the features are %+v, want %+v: %v", got, want, err)
	}
	if _, err := k.Quorum(t.Context()); !errors.Is(err, noQuorum) {
		t.Errorf("the quorum: got %v, want %v", err, noQuorum)
	}
}

func (k *kafka3Contract) notListed(t *testing.T) {
	k.f.eventually(t, func(ctx context.Context) error {
		r, err := k.DescribeCluster(ctx)
		if diff := cmp.Diff([]observed.Broker{{ID: 0}, {ID: 1}}, r.Brokers); err == nil && (diff != "" || !r.OnlyRunning) {
			err = fmt.Errorf("the registration is %+v", r)
		}
		return err
	})
	k.f.awaitPartition(t, "old-beside", func(p observed.Partition) bool { return slices.Equal(p.Replicas, []int32{0, 2}) && inSync(0)(p) })
	// The last replica stays in sync.
	k.f.awaitPartition(t, "old-only", func(p observed.Partition) bool {
		return slices.Equal(p.Replicas, []int32{2}) && inSync(2)(p) && p.Leader < 0
	})
}

func (k *kafka3Contract) noThrottle(t *testing.T) {
	_, read := k.ThrottleRates(t.Context(), 2)
	set := k.SetThrottleRates(t.Context(), 2, observed.ThrottleRates{})
	if !errors.Is(read, kafkaclient.ErrUnreachable) || !errors.Is(set, kafkaclient.ErrUnreachable) {
		t.Errorf("reading: %v; setting: %v", read, set)
	}
}

func (k *kafka3Contract) added(t *testing.T) {
	var want error
	if k.ZooKeeper {
		want = kafkaclient.ErrInvalidReplicaAssignment
	}
	k.m.moved.reassign(t, "old-added", 0, []int32{0, 2}, want)
	k.f.cancel(t, "old-added", nil)
	k.m.moved.settles(t, "old-added", []int32{0})
}

func (k *kafka3Contract) beside(t *testing.T) {
	const topic = "old-beside"
	k.m.moved.reassign(t, topic, 0, []int32{1, 2}, nil)
	k.f.awaitPartition(t, topic, func(p observed.Partition) bool { return inSync(0, 1)(p) && len(p.Adding) == 1 })
	k.f.cancel(t, topic, nil)
	// The replica that would have been removed comes last.
	k.f.awaitPartition(t, topic, func(p observed.Partition) bool { return slices.Equal(p.Replicas, []int32{2, 0}) && !p.Reassigning() })
	k.f.awaitLogs(t, 1, at(topic, 0), func(l logs) bool { return !exists(l) })
}

func (k *kafka3Contract) cancelledOffline(t *testing.T) {
	const topic = "old-offline"
	// Only the added replica on broker 1 is left in sync, once broker 0 has stopped, too.
	k.Start(t, 2)
	k.m.moved.create(t, topic, []int32{0, 2})
	k.Stop(t, 2)
	k.m.moved.reassign(t, topic, 0, []int32{1, 2}, nil)
	k.f.awaitPartition(t, topic, inSync(0, 1))
	k.Stop(t, 0)
	defer k.Start(t, 0)
	k.f.awaitPartition(t, topic, inSync(1))
	want := kafkaclient.ErrInvalidReplicaAssignment
	if k.ZooKeeper {
		want = nil
	}
	k.f.cancel(t, topic, want)
	k.f.awaitLogs(t, 1, at(topic, 0), func(l logs) bool { return exists(l) != k.ZooKeeper })
}

func (k *kafka3Contract) stray(t *testing.T) {
	const topic = "old-away"
	k.f.awaitPartition(t, topic, func(p observed.Partition) bool { return p.Leader == 0 })
	k.m.moved.reassign(t, topic, 0, []int32{1, 0}, nil)
	k.m.moved.settles(t, topic, []int32{1, 0})
	k.Start(t, 2)
	k.m.moved.settles(t, "old-beside", []int32{2, 0}) // so the broker has heard from the controller
	k.f.awaitLogs(t, 2, at(topic, 0), func(l logs) bool { return exists(l) == k.ZooKeeper })
}
