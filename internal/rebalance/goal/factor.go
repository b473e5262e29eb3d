package goal

import (
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// CheckReplicationFactor checks whether one topic has the given replication factor. Unlike Check, it does not ask Kafka: the caller passes
// all partitions, freshly read and sorted by topic and ID.
//
// Counting the replicas is not enough, because a broker with stale metadata may still show a new replica whose reassignment was
// canceled. New replicas are added at the end of the assignment, and a canceled one is outside the ISR. So the last replica has
// to be in sync. The other replicas need not be, because a dead broker does not keep a topic from getting more replicas.
func CheckReplicationFactor(partitions []observed.Partition, topic string, factor int16) Verdict {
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
	var reassigning, wrongFactor, newestOutOfSync countWithExample
	first, _ := observed.SearchPartition(partitions, observed.TopicPartition{Topic: topic})
	i := first
	for ; i < len(partitions) && partitions[i].Topic == topic; i++ {
		switch p := &partitions[i]; {
		case p.Reassigning():
			reassigning.add(topic, p.ID)
		case len(p.Replicas) != int(factor):
			wrongFactor.add(topic, p.ID)
		case factor > 1 && !slices.Contains(p.InSync, p.Replicas[factor-1]):
			newestOutOfSync.add(topic, p.ID)
		}
	}
	// The first argument of each finding says what it takes for the problem to go away.
	if i == first {
		f.addUnknown(mayResolveSoon, "Kafka does not show topic %s: it was deleted, or this user may not describe it", topic)
	}
	if reassigning.count > 0 {
		f.addNotMet(willNotResolveSoon, "a reassignment is still in flight for %s", reassigning.describe("partition"))
	}
	if newestOutOfSync.count > 0 {
		f.addUnknown(mayResolveSoon, "the newest replica of %s is not in sync; start its broker if it is down", newestOutOfSync.describe("partition"))
	}
	if wrongFactor.count > 0 {
		f.addNotMet(mayResolveSoon, "the replication factor is not %d for %s", factor, wrongFactor.describe("partition"))
	}
}
