package facts

import (
	"maps"
	"slices"
)

// This file estimates whether the remaining brokers have enough disk space for a scale-down. It uses only the cluster's
// "facts", the summary of its brokers and disks that the operator publishes in a ConfigMap, and does not ask Kafka.

// Drain describes a planned scale-down, in which all replicas move off the brokers in Leaving.
type Drain struct {
	Leaving map[int32]bool
	// CapacityOfNewBrokers has the disk capacity in bytes of each broker that is being added and is not yet registered, by broker ID. A
	// capacity is zero if it is not known.
	CapacityOfNewBrokers map[int32]int64
	// DiskLimit is the fraction up to which a disk may be filled, such as 0.8.
	DiskLimit float64
}

// Destination is a group of brokers that remain after a drain, either a rack or the whole cluster, with the amount of data
// that they must receive.
type Destination struct {
	// Rack is empty for the whole cluster.
	Rack    string
	Brokers int
	// Incoming is the number of bytes that must move to these brokers. Estimated is true if Incoming is an estimate, which
	// happens for a rack if only some of the leaving replicas have to stay in that rack.
	Incoming  int64
	Estimated bool
	// Unmeasured lists the brokers whose disk capacity is not known.
	Unmeasured []int32

	capacity, used int64
	// maxFreeBytes is an upper bound for the bytes that still fit below the disk limit. It includes a margin, because the
	// published disk sizes may be slightly out of date.
	maxFreeBytes float64
	// hasNewBrokers means that capacity includes the requested size of new PVCs, whose volumes may turn out to be larger.
	hasNewBrokers bool
}

// Destinations sums up the data that a drain must move, and the free space for it. The first entry is the whole cluster. It
// is followed by one entry for each rack that has to take over data from its own leaving brokers, sorted by name. The result
// is nil if the size of a leaving broker is unknown, or if no broker can take replicas.
//
// Sums can prove that data does not fit, but not that it fits: a large partition may be too big for any single disk.
func (c Cluster) Destinations(drain Drain) []Destination {
	var cluster Destination
	racks := map[string]*Destination{}
	for _, b := range c.Brokers {
		rack := racks[b.Rack]
		if rack == nil {
			rack = &Destination{Rack: b.Rack}
			racks[b.Rack] = rack
		}
		bytes, sizeKnown := b.Bytes()
		switch {
		case drain.Leaving[b.ID] && !sizeKnown:
			return nil
		case drain.Leaving[b.ID]:
			cluster.Incoming += bytes
			rack.addRackBoundData(b, bytes)
		case b.Cordoned != nil && *b.Cordoned && !b.Draining:
			// A cordoned broker gets no replicas, so it is no destination. The exception is a Draining broker, whose cordon
			// belongs to a scale-down in progress. For example, a user scales from 5 brokers to 3, so brokers 3 and 4 are
			// Draining, and then changes the count to 4. Only broker 4 is in drain.Leaving. Broker 3 will be uncordoned, so it
			// counts as a destination.
		default:
			cluster.addBroker(b, drain.DiskLimit)
			rack.addBroker(b, drain.DiskLimit)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(drain.CapacityOfNewBrokers)) {
		cluster.addBroker(Broker{ID: id, Volumes: []Volume{{Capacity: min(drain.CapacityOfNewBrokers[id], maxCountOrBytes)}}}, drain.DiskLimit)
		cluster.hasNewBrokers = true
	}
	if cluster.Brokers == 0 {
		return nil
	}
	all := []Destination{cluster}
	if cluster.hasNewBrokers {
		return all // the racks of the new brokers are not known yet
	}
	for _, name := range slices.Sorted(maps.Keys(racks)) {
		// The replicas of a rack that loses its last broker go to the other racks.
		if rack := racks[name]; name != "" && rack.Incoming > 0 && rack.Brokers > 0 {
			all = append(all, *rack)
		}
	}
	return all
}

// addRackBoundData adds the data of a leaving broker that has to stay in its rack, because the partitions would otherwise
// have no replica in that rack. If only some of the broker's replicas have to stay, their size is estimated in proportion:
// 30 of 100 replicas count as 30% of the broker's bytes.
func (d *Destination) addRackBoundData(leaving Broker, bytes int64) {
	if replicas, _ := leaving.ReplicaCount(); replicas > leaving.RackBoundReplicas {
		d.Estimated = true
		bytes = int64(float64(bytes) * float64(leaving.RackBoundReplicas) / float64(replicas))
	}
	d.Incoming += bytes
}

func (d *Destination) addBroker(b Broker, diskLimit float64) {
	d.Brokers++
	if len(b.Volumes) == 0 || slices.ContainsFunc(b.Volumes, func(v Volume) bool { return v.Capacity == 0 }) {
		d.Unmeasured = append(d.Unmeasured, b.ID)
	}
	var capacity, used int64
	for _, v := range b.Volumes {
		capacity, used = cappedSum(capacity, v.Capacity), cappedSum(used, v.Used)
		// The published capacity and the published usage may each be off by diskTolerance, a small fraction of the capacity.
		d.maxFreeBytes += max(0, (diskLimit+2*diskTolerance)*float64(v.Capacity)-float64(v.Used))
	}
	d.capacity += capacity
	d.used += used
}

// Usage returns the fraction of the disk capacity that would be in use after the drain. It has no meaning if a broker is
// Unmeasured.
func (d Destination) Usage() float64 {
	return (float64(d.used) + float64(d.Incoming)) / float64(max(1, d.capacity))
}

// Overflows reports whether the data certainly cannot fit below the disk limit. The published sizes may be slightly out of
// date, so it assumes the least data and the most free space that they allow. It returns false if any size is unknown or
// estimated.
func (d Destination) Overflows() bool {
	// The published size is not updated until the real size differs from it by both minBytesChangeToPublish and bytesTolerance.
	minIncoming := float64(d.Incoming) - max(minBytesChangeToPublish, bytesTolerance*float64(d.Incoming))
	return !d.Estimated && !d.hasNewBrokers && len(d.Unmeasured) == 0 && minIncoming > d.maxFreeBytes
}
