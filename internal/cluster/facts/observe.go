package facts

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Of converts an observation of Kafka to the summary of its brokers that the operator publishes in a ConfigMap. It is used
// whether Sluice or Strimzi runs the cluster. It returns nil if Kafka did not list its brokers. Parts that were not observed
// are left out.
func Of(observation observed.Cluster) *Cluster {
	registration, answered := observation.Registration.Get()
	if !answered {
		return nil
	}
	partitions, partitionsKnown := observation.Partitions.Get()
	c := &Cluster{ObservedAt: observation.At, Brokers: []Broker{}, HighestFactor: highestFactor(partitions)}
	replicaCounts, rackBound := countReplicas(registration.Brokers, partitions)
	for _, b := range registration.Brokers {
		dirs, _ := observation.LogDirs[b.ID].Get()
		broker := Broker{ID: b.ID, Rack: b.Rack, RackBoundReplicas: rackBound[b.ID], Volumes: volumesOf(b.ID, dirs)}
		if partitionsKnown {
			broker.Replicas = new(replicaCounts[b.ID])
		}
		c.Brokers = append(c.Brokers, broker)
	}
	return c
}

// highestFactor returns the highest replication factor with the first topic that has it, or nil if there are no partitions.
//
// When a reassignment ends, the controller stops listing it while a broker may still report the old and the new replicas
// together, the new ones out of sync. Replicas beyond those of the topic's other partitions therefore count only if they are
// in sync or are being added.
func highestFactor(partitions []observed.Partition) (highest *TopicFactor) {
	lowest := map[string]int{}
	for i := range partitions {
		p := &partitions[i]
		if n := len(p.Replicas) - len(p.Removing); n > 0 && (lowest[p.Topic] == 0 || n < lowest[p.Topic]) {
			lowest[p.Topic] = n
		}
	}
	for i := range partitions {
		p := &partitions[i]
		certain := max(lowest[p.Topic], len(p.InSync)+len(p.Adding))
		if n := int64(min(len(p.Replicas)-len(p.Removing), certain)); n > 0 && (highest == nil || n > highest.Factor) {
			highest = &TopicFactor{Topic: p.Topic, Factor: n}
		}
	}
	return highest
}

// countReplicas returns, by broker ID, the number of replicas and the number of rack-bound replicas. A replica is rack-bound
// if its partition has replicas in all racks, and it is the partition's only replica in its rack. Moving it to another rack
// would leave the partition in fewer racks.
func countReplicas(brokers []observed.Broker, partitions []observed.Partition) (replicaCounts, rackBound map[int32]int64) {
	replicaCounts, rackBound = map[int32]int64{}, map[int32]int64{}
	var racks []string
	rackIndex := map[int32]int{}
	for _, b := range brokers {
		if b.Rack == "" {
			continue
		}
		if !slices.Contains(racks, b.Rack) {
			racks = append(racks, b.Rack)
		}
		rackIndex[b.ID] = slices.Index(racks, b.Rack)
	}
	replicasPerRack := make([]int, len(racks))
	for i := range partitions {
		clear(replicasPerRack)
		for _, id := range partitions[i].Replicas {
			replicaCounts[id]++
			if r, hasRack := rackIndex[id]; hasRack {
				replicasPerRack[r]++
			}
		}
		if slices.Contains(replicasPerRack, 0) {
			continue
		}
		for _, id := range partitions[i].Replicas {
			if r, hasRack := rackIndex[id]; hasRack && replicasPerRack[r] == 1 {
				rackBound[id]++
			}
		}
	}
	return replicaCounts, rackBound
}

// volumesOf converts a broker's log directories to volumes. It skips directories that are offline, or that are not on a
// volume of a node pool.
func volumesOf(broker int32, dirs []observed.LogDir) (volumes []Volume) {
	for _, d := range dirs {
		id, isVolume := brokerconfig.VolumeOfLogDir(d.Path, broker)
		if !isVolume || d.Offline {
			continue
		}
		v := Volume{ID: id, Replicas: d.Replicas, Bytes: d.Bytes}
		// Some file systems without a fixed size, such as Amazon EFS, report 8 EiB. That is above maxCountOrBytes (1 PiB), so
		// their capacity is left unknown.
		if d.Total > 0 && d.Usable >= 0 && isValidCountOrBytes(d.Total) {
			v.Capacity, v.Used = d.Total, max(0, d.Total-d.Usable)
		}
		volumes = append(volumes, v)
	}
	return volumes
}
