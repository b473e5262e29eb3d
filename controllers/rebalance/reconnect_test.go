package rebalance

import (
	"context"
	"errors"
	"testing"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// clientWithCA is a client that fails once the brokers have another CA than the one that it was created with.
type clientWithCA struct {
	connection
	ca      int
	brokers *int
}

func (c clientWithCA) Partitions(ctx context.Context) ([]observed.Partition, error) {
	if c.ca != *c.brokers {
		return nil, kafka.ErrTLS
	}
	return c.connection.Partitions(ctx)
}

func (c clientWithCA) DescribeCluster(ctx context.Context) (observed.Registration, error) {
	if c.ca != *c.brokers {
		return observed.Registration{}, kafka.ErrTLS
	}
	return c.connection.DescribeCluster(ctx)
}

func TestRunningDrainEndsWithoutThrottlesAlthoughTheCAIsReplaced(t *testing.T) {
	e := newEvenEnv(t)
	ca := 1
	e.shared.DialStrimzi = func(context.Context, key, []string, []string) (Kafka, error) {
		e.clients++
		return clientWithCA{connection{e.kafka, e.env}, ca, &ca}, nil
	}
	e.resize(3)
	e.until("% of")
	ca++
	e.until("it is empty")
	e.settled("after the drain")
}

func TestRunningDrainIsStoppedWithItsOwnClientIfTheCredentialsAreGone(t *testing.T) {
	e := newEvenEnv(t)
	e.resize(3)
	e.until("% of")
	e.undialled = SettingsError{Err: errors.New("the Secret is gone")}
	e.resize(4)
	e.until("stopped")
	e.settled("after the stop")
}

func TestDrainDoesNotWaitForAnotherKafkaWithTheSameClusterID(t *testing.T) {
	e := newEvenEnv(t)
	e.shared.Locks.For("restored/my-cluster").Acquire(e.cluster().ID, "the scale-down of the other Kafka")
	e.resize(3)
	e.until("it is empty")
}
