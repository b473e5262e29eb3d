package facts_test

import (
	"testing"

	"github.com/sluice-kafka/sluice/internal/cluster/facts"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

func TestHighestFactorIgnoresTheExtraReplicaOfAReassignment(t *testing.T) {
	t.Parallel()
	three, four := []int32{0, 1, 2}, []int32{3, 0, 1, 2}
	for name, tc := range map[string]struct {
		partition observed.Partition
		want      int64
	}{
		"a move is under way":                      {observed.Partition{Topic: "orders", Replicas: four, InSync: three, Adding: []int32{3}, Removing: []int32{2}}, 3},
		"only the controller knows the move's end": {observed.Partition{Topic: "orders", Replicas: four, InSync: three}, 3},
		"the factor is being raised":               {observed.Partition{Topic: "orders", Replicas: four, InSync: three, Adding: []int32{3}}, 4},
		"one partition really has more replicas":   {observed.Partition{Topic: "orders", Replicas: four, InSync: four}, 4},
		"a wider topic is under-replicated":        {observed.Partition{Topic: "wide", Replicas: four, InSync: three}, 4},
	} {
		got := facts.Of(observed.Cluster{
			Registration: observed.Known(observed.Registration{}),
			Partitions:   observed.Known([]observed.Partition{tc.partition, {Topic: "orders", ID: 1, Replicas: three, InSync: three}}),
		}).HighestFactor
		if got == nil || got.Factor != tc.want || got.Topic != tc.partition.Topic {
			t.Errorf("%s: got %+v, want the factor %d", name, got, tc.want)
		}
	}
}
