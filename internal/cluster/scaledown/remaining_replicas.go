package scaledown

import (
	"fmt"
	"iter"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// holdings counts the replicas of each of the given brokers, in a single pass over the partitions. It uses the cluster's
// metadata, which also lists the replicas on brokers and disks that are down.
func holdings(partitions iter.Seq[observed.Partition], ids []int32) map[int32]holding {
	of := make(map[int32]holding, len(ids))
	for _, id := range ids {
		of[id] = holding{}
	}
	for p := range partitions {
		for _, id := range p.Adding {
			if h, asked := of[id]; asked {
				h.targets++
				of[id] = h.named(p)
			}
		}
		for _, id := range p.Replicas {
			if h, asked := of[id]; asked && !slices.Contains(p.Adding, id) {
				h.replicas++
				of[id] = h.named(p)
			}
		}
	}
	return of
}

// holding counts the replicas that a broker has, and those that it is about to get.
type holding struct {
	replicas int    // replicas on the broker, not counting those that are still being added
	targets  int    // replicas that reassignments in flight are adding to the broker
	example  string // the first partition that was counted, such as orders-0
}

func (h holding) empty() bool { return h.replicas == 0 && h.targets == 0 }

func (h holding) named(p observed.Partition) holding {
	if h.example == "" {
		h.example = fmt.Sprintf("%s-%d", p.Topic, p.ID)
	}
	return h
}
