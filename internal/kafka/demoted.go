package kafka

import (
	"context"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// MarkDemoted atomically sets or removes the observed.DemotionMark of the given brokers, which do not have to be running.
func (c *Client) MarkDemoted(ctx context.Context, brokers []int32, demoted bool) error {
	ops := make([]ConfigOp, len(brokers))
	for i, id := range brokers {
		ops[i] = ConfigOp{Name: observed.DemotionMark(id), Value: "true", Delete: !demoted}
	}
	return c.AlterDefaultConfig(ctx, ops)
}
