package observed

import (
	"cmp"
	"slices"
)

// WithStopped adds the brokers that Kafka 3 does not list: those that hold replicas, and those that the caller knows of. They
// count as fenced, and have no rack. A complete registration is returned as it is.
//
// Kafka 3 does not distinguish a stopped broker from a removed broker. A stopped broker that was mistaken for removed would
// lose its replicas.
func (r Registration) WithStopped(partitions []Partition, known ...int32) Registration {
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
	add(known)
	for i := range partitions {
		add(partitions[i].Replicas)
	}
	slices.SortFunc(r.Brokers, func(a, b Broker) int { return cmp.Compare(a.ID, b.ID) })
	return r
}

// StrayLogs returns a suffix for a message about a log that belongs to no replica, if the cluster may use ZooKeeper. With
// ZooKeeper, the controller asks a broker only once to delete a log (KafkaController.stopRemovedReplicasOfReassignedPartition).
func StrayLogs(onlyRunning bool) string {
	if !onlyRunning {
		return ""
	}
	return " (with ZooKeeper, a broker never deletes a replica that was moved while it was down)"
}
