package goal

import (
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Factor checks whether one topic has the given replication factor. Unlike Check, it does not ask Kafka: the caller passes
// all partitions, freshly read and sorted by topic and ID.
//
// The last replica of each assignment has to be in sync. New replicas are added at the end, and a broker with stale metadata
// still shows a canceled copy there, as a replica outside the ISR. The other replicas need not be in sync, because a dead
// broker does not keep a topic from getting more replicas.
func Factor(partitions []observed.Partition, topic string, factor int16) Verdict {
	var f findings
	checkFactor(&f, partitions, topic, factor)
	return f.verdict()
}

func (c *cluster) checkFactors(f *findings, factors map[string]int16) {
	for _, topic := range slices.Sorted(maps.Keys(factors)) {
		checkFactor(f, c.partitions, topic, factors[topic])
	}
}

func checkFactor(f *findings, partitions []observed.Partition, topic string, factor int16) {
	var moving, other, newestOutOfSync tally
	first, _ := observed.SearchPartition(partitions, observed.TopicPartition{Topic: topic})
	i := first
	for ; i < len(partitions) && partitions[i].Topic == topic; i++ {
		switch p := &partitions[i]; {
		case p.Reassigning():
			moving.add(topic, p.ID)
		case len(p.Replicas) != int(factor):
			other.add(topic, p.ID)
		case factor > 1 && !slices.Contains(p.InSync, p.Replicas[factor-1]):
			newestOutOfSync.add(topic, p.ID)
		}
	}
	if i == first {
		f.unknown(transient, "Kafka does not show topic %s: it was deleted, or this user may not describe it", topic)
	}
	if moving.count > 0 {
		f.notMet(needsMoves, "a reassignment is still in flight for %s", moving.describe("partition"))
	}
	if newestOutOfSync.count > 0 {
		f.unknown(transient, "the newest replica of %s is not in sync; start its broker if it is down", newestOutOfSync.describe("partition"))
	}
	if other.count > 0 {
		f.notMet(transient, "the replication factor is not %d for %s", factor, other.describe("partition"))
	}
}
