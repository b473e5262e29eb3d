package observed

import (
	"cmp"
	"slices"
)

// WithStopped returns r, the cluster's list of brokers, with the stopped brokers added, because Kafka 3 omits them. A broker
// is added if it holds a replica of one of the partitions, or if it is in knownBrokers. Added brokers count as fenced, and
// have no rack. A list from Kafka 4, which lists fenced brokers itself, is returned unchanged.
//
// Kafka 3 does not distinguish a stopped broker from a removed broker. A stopped broker that was mistaken for removed would
// lose its replicas.
func (r Registration) WithStopped(partitions []Partition, knownBrokers ...int32) Registration {
	if !r.OnlyRunning {
		return r
	}
	listed := make(map[int32]bool, len(r.Brokers))
	for _, b := range r.Brokers {
		listed[b.ID] = true
	}
	r.Brokers = slices.Clone(r.Brokers)
	add := func(ids []int32) {
		for _, id := range ids {
			if !listed[id] {
				listed[id], r.Brokers = true, append(r.Brokers, Broker{ID: id, Fenced: true})
			}
		}
	}
	add(knownBrokers)
	for i := range partitions {
		add(partitions[i].Replicas)
	}
	slices.SortFunc(r.Brokers, func(a, b Broker) int { return cmp.Compare(a.ID, b.ID) })
	return r
}

// StrayLogHint returns a hint to append to a message about a stray log: a log that is on a broker's disk although the broker is
// not a replica of the partition.
//
// The hint applies only with ZooKeeper. There, the controller asks a broker only once to delete a log, so a broker that was
// down keeps the log (KafkaController.stopRemovedReplicasOfReassignedPartition). Kafka 4 cannot use ZooKeeper, so the result
// is empty unless beforeKafka4 is true. Callers pass Registration.OnlyRunning, which is true only before Kafka 4.
func StrayLogHint(beforeKafka4 bool) string {
	if !beforeKafka4 {
		return ""
	}
	return " (with ZooKeeper, a broker never deletes a replica that was moved while it was down)"
}
