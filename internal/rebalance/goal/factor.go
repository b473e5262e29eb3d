package goal

import (
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Factor is Check for the replication factor of one topic, for a caller that has just read all partitions,
// sorted by topic and ID.
//
// A broker with stale metadata shows a canceled copy as a replica outside the ISR, at the end of the assignment,
// where new replicas are added. So the last replica has to be in sync. The others need not be: a dead broker
// does not keep a topic from getting more replicas.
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
