package goal

import (
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Factor is Check for the replication factor of one topic, for a caller that has just read all partitions,
// sorted by topic and ID.
//
// A broker that is behind shows a cancelled copy as a replica that is out of sync, at the end of the list,
// where new replicas are added. So the last replica has to be in sync. The others need not be: a dead broker
// does not keep a topic from getting more replicas.
func Factor(partitions []observed.Partition, topic string, factor int16) Verdict {
	var f findings
	factorReached(&f, partitions, topic, factor)
	return f.verdict()
}

func (c *cluster) factorsReached(f *findings, factors map[string]int16) {
	for _, topic := range slices.Sorted(maps.Keys(factors)) {
		factorReached(f, c.partitions, topic, factors[topic])
	}
}

func factorReached(f *findings, partitions []observed.Partition, topic string, factor int16) {
	var moving, other, unsure some
	first, _ := observed.SearchPartition(partitions, observed.TopicPartition{Topic: topic})
	i := first
	for ; i < len(partitions) && partitions[i].Topic == topic; i++ {
		switch p := &partitions[i]; {
		case p.Reassigning():
			moving.add(topic, p.ID)
		case len(p.Replicas) != int(factor):
			other.add(topic, p.ID)
		case factor > 1 && !slices.Contains(p.InSync, p.Replicas[factor-1]):
			unsure.add(topic, p.ID)
		}
	}
	if i == first {
		f.unknown(settles, "Kafka does not show topic %s: it was deleted, or this user may not describe it", topic)
	}
	if moving.n > 0 {
		f.left(lasts, "a reassignment is still in flight for %s", moving.of("partition"))
	}
	if unsure.n > 0 {
		f.unknown(settles, "the newest replica of %s is not in sync; start its broker if it is down", unsure.of("partition"))
	}
	if other.n > 0 {
		f.left(settles, "the replication factor is not %d for %s", factor, other.of("partition"))
	}
}
