package kafka_test

import (
	"testing"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

var (
	_ proposal.Kafka = (*kafka.Client)(nil)
	_ executor.Kafka = (*kafka.Client)(nil)
)

// TestAdminClientPassesTheSameChecksOnFakeAndRealKafka runs the same checks against kfake that test/integration runs against real
// brokers. kfake differs from Kafka: it accepts any config, value and topic name, does not normalize values, lets a topic "grow" to
// its current number of partitions, sends no error messages, reports no defaults on creation, and has no limits on requests.
func TestAdminClientPassesTheSameChecksOnFakeAndRealKafka(t *testing.T) {
	for name, brokers := range map[string]int{"one broker": 1, "three brokers": 3} {
		t.Run(name, func(t *testing.T) {
			kafkatest.Contract(t, kafkatest.StartEmbedded(t, brokers).Bootstrap(), kafkatest.Fake)
		})
	}
}

// TestAdminClientStaysWithinRequestLimitsThatAFakeKafkaEnforces runs the same checks as test/integration, against a kfake
// that enforces Kafka's request limits.
func TestAdminClientStaysWithinRequestLimitsThatAFakeKafkaEnforces(t *testing.T) {
	embedded := kafkatest.StartEmbedded(t, 1)
	kafkatest.Limits(embedded)
	kafkatest.LimitContract(t, embedded.Bootstrap(), kafkatest.Fake)
}
