package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// marks also requires the demotion config to be sensitive, because the cluster controller leaves sensitive configs alone.
func (m *moveContract) marks(t *testing.T) {
	for _, demoted := range []bool{true, true, false, false} {
		if err := m.MarkDemoted(t.Context(), []int32{2}, demoted); err != nil {
			t.Fatal(err)
		}
		Eventually(t, func(ctx context.Context) error {
			all, errAll := m.DefaultConfig(ctx)
			other, err := m.BrokerConfig(ctx, 0)
			for _, config := range []observed.Config{all, other} {
				if entry := config[observed.DemotionConfigName(2)]; config.Demotes(2) != demoted || entry.Sensitive != demoted || config.Demotes(0) {
					err = errors.Join(err, fmt.Errorf("the mark is %+v, want it there: %t", entry, demoted))
				}
			}
			return errors.Join(errAll, err)
		})
	}
}

func (m *moveContract) reorder(t *testing.T) {
	const topic = "only-reordered"
	features, err := m.Features(t.Context())
	if err := errors.Join(err, m.Create(t.Context(), topic, []int32{0, 1}, []int32{0, 1})); err != nil {
		t.Fatal(err)
	}
	var refusal error
	want := []int32{1, 0, 2}
	if features.GuardsReplicationFactor() {
		refusal = kafkaclient.ErrInvalidReplicationFactor
		want = []int32{0, 1}
	}
	shows := func(first, second []int32) {
		Eventually(t, func(ctx context.Context) error {
			m.Go()
			all, err := m.Partitions(ctx)
			for id, replicas := range [][]int32{first, second} {
				if p := observed.FindPartition(all, at(topic, int32(id))); p == nil || p.Reassigning() || !slices.Equal(p.Replicas, replicas) {
					err = errors.Join(err, fmt.Errorf("got %+v, want the replicas %v", p, replicas))
				}
			}
			return err
		})
	}
	shows([]int32{0, 1}, []int32{0, 1})
	answers, err := m.Reorder(t.Context(), map[string]map[int32][]int32{topic: {0: {1, 0}, 1: {1, 0, 2}}})
	if err != nil || answers[topic][0] != nil || !errors.Is(answers[topic][1], refusal) {
		t.Fatalf("answers %v, error %v; want %v for partition 1", answers, err, refusal)
	}
	shows([]int32{1, 0}, want)
}
