package integration

import (
	"context"
	"testing"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestRealKafkaBehavesLikeTheFakeUsedInClusterControllerTests checks that real Kafka behaves as the cluster controller's fake does.
func TestRealKafkaBehavesLikeTheFakeUsedInClusterControllerTests(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Kafka)
	t.Parallel()
	cluster := kafkatest.Start(t, kafka.Options{
		Brokers: 3, MetadataVersion: kafkatest.ClusterContractMetadata, Config: kafkatest.ClusterContractConfig(),
	})
	c, err := kafkaclient.New(kafkaclient.Config{BootstrapServers: cluster.Bootstrap(), Controllers: cluster.Controllers(), Timeout: kafkatest.Timeout})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	kafkatest.ClusterContract(t, kafkatest.Driven{
		ClusterAdmin: c,
		Kill: func(t *testing.T, id int32) {
			if err := cluster.KillNode(id); err != nil {
				t.Fatal(err)
			}
		},
		Start: func(t *testing.T, id int32) {
			if err := cluster.StartNode(t.Context(), id); err != nil {
				t.Fatal(err)
			}
		},
		Create: func(ctx context.Context, topic string, factor int) error {
			created, err := c.CreateTopics(ctx, []kafkaclient.NewTopic{{Name: topic, Partitions: 1, ReplicationFactor: int16(factor)}})
			if err != nil {
				return err
			}
			return created[topic].Err
		},
	})
}
