package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// marks also wants the option to be sensitive: the controller of clusters leaves those alone.
func (m *moveContract) marks(t *testing.T) {
	for _, demoted := range []bool{true, true, false, false} {
		if err := m.MarkDemoted(t.Context(), []int32{2}, demoted); err != nil {
			t.Fatal(err)
		}
		Eventually(t, func(ctx context.Context) error {
			all, errAll := m.DefaultConfig(ctx)
			other, err := m.BrokerConfig(ctx, 0)
			for _, config := range []observed.Config{all, other} {
				if entry := config[observed.DemotionMark(2)]; config.Demotes(2) != demoted || entry.Sensitive != demoted || config.Demotes(0) {
					err = errors.Join(err, fmt.Errorf("the mark is %+v, want it there: %t", entry, demoted))
				}
			}
			return errors.Join(errAll, err)
		})
	}
}
