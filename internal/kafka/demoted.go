package kafka

import (
	"context"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// MarkDemoted records in Kafka that the given brokers are demoted, which means that they should lead no partitions, or removes
// that record. It atomically sets or deletes one cluster-wide config per broker (observed.DemotionConfigName). The brokers do not
// have to be running.
func (c *Client) MarkDemoted(ctx context.Context, brokers []int32, demoted bool) error {
	ops := make([]ConfigOp, len(brokers))
	for i, id := range brokers {
		ops[i] = ConfigOp{Name: observed.DemotionConfigName(id), Value: "true", Delete: !demoted}
	}
	return c.AlterDefaultConfig(ctx, ops)
}
