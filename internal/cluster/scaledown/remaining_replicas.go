package scaledown

import (
	"fmt"
	"iter"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// countReplicas counts the replicas of each of the given brokers, in a single pass over the partitions. It uses the
// cluster's metadata, which also lists the replicas on brokers and disks that are down.
func countReplicas(partitions iter.Seq[observed.Partition], ids []int32) map[int32]replicaCount {
	counts := make(map[int32]replicaCount, len(ids))
	for _, id := range ids {
		counts[id] = replicaCount{}
	}
	for p := range partitions {
		for _, id := range p.Adding {
			if c, isCounted := counts[id]; isCounted {
				c.incoming++
				counts[id] = c.withExample(p)
			}
		}
		for _, id := range p.Replicas {
			if c, isCounted := counts[id]; isCounted && !slices.Contains(p.Adding, id) {
				c.replicas++
				counts[id] = c.withExample(p)
			}
		}
	}
	return counts
}

// replicaCount counts the replicas that a broker has, and the replicas that it is about to get.
type replicaCount struct {
	replicas int    // replicas on the broker, not counting those that are still being added
	incoming int    // replicas that reassignments in flight are adding to the broker
	example  string // the first partition that was counted, such as orders-0
}

func (c replicaCount) isEmpty() bool { return c.replicas == 0 && c.incoming == 0 }

func (c replicaCount) withExample(p observed.Partition) replicaCount {
	if c.example == "" {
		c.example = fmt.Sprintf("%s-%d", p.Topic, p.ID)
	}
	return c
}
