package traffic_test

import (
	"maps"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

func TestHistoryAveragesTrafficOverHours(t *testing.T) {
	t.Parallel()
	type rates = map[observed.TopicPartition]traffic.Rate
	a, b := observed.TopicPartition{Topic: "a"}, observed.TopicPartition{Topic: "b"}
	var h traffic.History
	now := time.Unix(0, 0)
	for _, step := range []struct {
		name           string
		minutes        int
		measured, want rates
		spots          []traffic.BlindSpot
		window         time.Duration
	}{
		{"steady", 59, rates{a: {In: 10, Out: 20}}, rates{a: {In: 10, Out: 20}}, nil, time.Hour},
		{"a new topic was not idle before", 60, rates{a: {In: 30}, b: {In: 8}}, rates{a: {In: 20, Out: 10}, b: {In: 8}}, nil, 2 * time.Hour},
		{"nor is one that does not answer", 60, rates{b: {In: 8}}, rates{a: {In: 20, Out: 10}, b: {In: 8}}, []traffic.BlindSpot{{Reason: traffic.UnmeasuredPartitions}}, 3 * time.Hour},
		{"a topic is deleted", 120, rates{b: {In: 2}}, rates{b: {In: 5}}, nil, 5 * time.Hour},
		{"old hours are dropped", 120, rates{b: {In: 2}}, rates{b: {In: 2}}, nil, 4 * time.Hour},
	} {
		for range step.minutes {
			now = now.Add(time.Minute)
			h.Add(&traffic.Measurement{Window: traffic.Window{From: now.Add(-2 * time.Minute), To: now}, Rates: step.measured, BlindSpots: step.spots})
		}
		if got := h.Mean(); !maps.Equal(got.Rates, step.want) || got.Window.Length() != step.window {
			t.Errorf("%s: got %v in %s, want %v in %s", step.name, got.Rates, got.Window.Length(), step.want, step.window)
		}
	}
}

// The bytes that it allocates are those that the operator keeps for a cluster of 100,000 partitions.
func BenchmarkHistory(b *testing.B) {
	m := &traffic.Measurement{Window: traffic.Window{From: time.Unix(0, 0), To: time.Unix(120, 0)}, Rates: map[observed.TopicPartition]traffic.Rate{}}
	for p := range int32(100_000) {
		m.Rates[observed.TopicPartition{Topic: "orders", Partition: p}] = traffic.Rate{In: 1}
	}
	b.ReportAllocs()
	for b.Loop() {
		new(traffic.History).Add(m)
	}
}
