package kafka3

import (
	"context"
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

func TestRealKafka3ReportsTrafficAndConsumerGroupsLikeTheSimulator(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Kafka)
	onBoth(t, kafka.Options{}, func(t *testing.T, c *cluster, _ bool) {
		kafkatest.PrepareTraffic(t, c.nodes.Bootstrap())
		kafkatest.TrafficContract(t, c)
	})
}

// TestRealKafka3WithKRaftOrZooKeeperBehavesLikeTheSimulator checks that real Kafka 3 behaves as the simulator does.
func TestRealKafka3WithKRaftOrZooKeeperBehavesLikeTheSimulator(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Kafka)
	onBoth(t, kafka.Options{Brokers: 3, LogDirs: 3}, func(t *testing.T, c *cluster, zooKeeper bool) {
		t.Run("the client of clusters with a Kafka resource refuses it", c.strictClientRefuses)
		kafkatest.Kafka3Contract(t, kafkatest.Kafka3{Describer: c, ZooKeeper: zooKeeper, Movable: kafkatest.Movable{
			Mover: c, Create: c.create, Stop: c.stop, Start: c.start, Go: func() {},
			Write: func(ctx context.Context, topic string) error {
				return c.raw.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte("a")}).FirstErr()
			},
		}})
	})
}

func (c *cluster) strictClientRefuses(t *testing.T) {
	strict, err := kafkaclient.New(kafkaclient.Config{BootstrapServers: c.nodes.Bootstrap(), Timeout: kafkatest.Timeout})
	if err != nil {
		t.Fatal(err)
	}
	defer strict.Close()
	if _, err := strict.DescribeCluster(t.Context()); !errors.Is(err, kafkaclient.ErrUnsupportedVersion) {
		t.Errorf("got %v", err)
	}
}
