package kafka

import (
	"context"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// MarkDemoted sets or removes the observed.DemotionMark of brokers, all or none. They need not run.
func (c *Client) MarkDemoted(ctx context.Context, brokers []int32, demoted bool) error {
	ops := make([]ConfigOp, len(brokers))
	for i, id := range brokers {
		ops[i] = ConfigOp{Name: observed.DemotionMark(id), Value: "true", Delete: !demoted}
	}
	return c.AlterDefaultConfig(ctx, ops)
}
