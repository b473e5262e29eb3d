package simulated

import (
	"context"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// MarkDemoted shows on all brokers at once.
func (c *Cluster) MarkDemoted(ctx context.Context, brokers []int32, demoted bool) error {
	_, err := answer(ctx, c, "MarkDemoted", func() (struct{}, error) {
		if c.demoted = brokerids.Without(c.demoted, brokers); demoted {
			c.demoted = append(c.demoted, brokers...)
		}
		return struct{}{}, nil
	})
	return err
}

// DefaultConfig returns the cluster-wide broker config, which has only the marks of demotions.
func (c *Cluster) DefaultConfig(ctx context.Context) (observed.Config, error) {
	return answer(ctx, c, "DefaultConfig", func() (observed.Config, error) { return c.withMarks(observed.Config{}), nil })
}

func (c *Cluster) withMarks(config observed.Config) observed.Config {
	for _, id := range c.demoted {
		config[observed.DemotionConfigName(id)] = observed.ConfigEntry{Sensitive: true}
	}
	return config
}
