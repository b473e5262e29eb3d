package metadata

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// compare checks the view against the metadata of a second broker: the first of others that answers. If the two brokers
// disagree, it sets v.Stale. The metadata of a busy cluster changes between any two responses, so compare reads both brokers
// again after a pause, and a difference counts only if the same partition or broker still differs.
func (v *View) compare(ctx context.Context, kafka Kafka, others []int32) {
	other, _ := askFirst(ctx, kafka, others, nil)
	if other == nil {
		return
	}
	partitions, _ := v.Partitions.Get()
	before := differences(&answer{registration: v.Registration, partitions: partitions}, other)
	if len(before) == 0 {
		return
	}
	pair := []int32{*v.source, other.broker}
	pause(ctx, secondReadingDelay)
	first, errFirst := ask(ctx, kafka, pair[0], nil)
	second, errSecond := ask(ctx, kafka, pair[1], nil)
	if cmp.Or(errFirst, errSecond) == nil {
		v.take(first)
		now := differences(first, second)
		maps.DeleteFunc(before, func(subject string, _ bool) bool { return !now[subject] })
	}
	if len(before) > 0 {
		v.Stale = fmt.Errorf("%w: brokers %d and %d disagree about %s", observed.ErrStaleMetadata,
			slices.Min(pair), slices.Max(pair), slices.Min(slices.Collect(maps.Keys(before))))
	}
}

// differences returns the brokers and partitions on which two responses disagree in a way that affects availability.
func differences(a, b *answer) map[string]bool {
	found := map[string]bool{}
	for _, pair := range [][2]*answer{{a, b}, {b, a}} {
		one, other := pair[0], pair[1]
		for _, broker := range one.registration.Brokers {
			if twin, listed := other.registration.Broker(broker.ID); !listed || twin.Fenced != broker.Fenced {
				found[fmt.Sprint("broker ", broker.ID)] = true
			}
		}
		for i := range one.partitions {
			p := &one.partitions[i]
			twin := observed.FindPartition(other.partitions, p.Key())
			if twin == nil || (p.Leader < 0) != (twin.Leader < 0) || !isSubset(p.InSync, twin.InSync) || !isSubset(p.Replicas, twin.Replicas) {
				found[fmt.Sprintf("partition %s-%d", p.Topic, p.ID)] = true
			}
		}
	}
	return found
}

func isSubset(some, all []int32) bool {
	return !slices.ContainsFunc(some, func(id int32) bool { return !slices.Contains(all, id) })
}
