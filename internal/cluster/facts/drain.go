package facts

import (
	"maps"
	"slices"
)

// Drain describes a planned scale-down, in which all replicas move off the brokers in Leaving.
type Drain struct {
	Leaving map[int32]bool
	// NewDisks has, by broker ID, the disk capacity in bytes of each broker that is being added and is not yet registered;
	// zero if it is not known.
	NewDisks map[int32]int64
	// DiskLimit is the share of a disk up to which it may be filled.
	DiskLimit float64
}

// Destination is a group of brokers that remain after a drain, either a rack or the whole cluster, with the amount of data
// that they must receive.
type Destination struct {
	// Rack is empty for the whole cluster.
	Rack    string
	Brokers int
	// Incoming is the number of bytes that must move to these brokers. For a rack, Estimated is true if some of the replicas
	// could also move to another rack.
	Incoming  int64
	Estimated bool
	// Unmeasured lists the brokers whose disk capacity is not known.
	Unmeasured []int32

	capacity, used int64
	// mostRoom is an upper bound for the bytes that still fit below the disk limit. It includes a margin, because the
	// published disk sizes may be slightly out of date.
	mostRoom float64
	// hasNewBrokers means that capacity includes the requested size of new PVCs, whose volumes may turn out to be larger.
	hasNewBrokers bool
}

// Destinations sums up the data that a drain must move, and the room for it. The first entry is the whole cluster. It is
// followed, in order of their names, by the racks within which data must stay. The result is nil if the size of a leaving
// broker is unknown, or if no broker can take replicas.
//
// Sums can prove that data does not fit, but not that it fits: large partitions may leave gaps.
func (c Cluster) Destinations(drain Drain) []Destination {
	var cluster Destination
	racks := map[string]*Destination{}
	for _, b := range c.Brokers {
		rack := racks[b.Rack]
		if rack == nil {
			rack = &Destination{Rack: b.Rack}
			racks[b.Rack] = rack
		}
		bytes, sized := b.Bytes()
		switch {
		case drain.Leaving[b.ID] && !sized:
			return nil
		case drain.Leaving[b.ID]:
			cluster.Incoming += bytes
			rack.addRackBound(b, bytes)
		case b.Cordoned != nil && *b.Cordoned && !b.Draining: // gets no replicas, unless only a drain has cordoned it
		default:
			cluster.addBroker(b, drain.DiskLimit)
			rack.addBroker(b, drain.DiskLimit)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(drain.NewDisks)) {
		cluster.addBroker(Broker{ID: id, Volumes: []Volume{{Capacity: min(drain.NewDisks[id], maxAmount)}}}, drain.DiskLimit)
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

// addRackBound adds the data of a leaving broker that has to stay in its rack, because its partitions would otherwise lose
// that rack. If that is so for only some of the broker's replicas, their bytes are estimated from their share of all its
// replicas.
func (d *Destination) addRackBound(leaving Broker, bytes int64) {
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
		d.mostRoom += max(0, (diskLimit+2*diskTolerance)*float64(v.Capacity)-float64(v.Used))
	}
	d.capacity += capacity
	d.used += used
}

// Usage returns the share of the disks that would be in use after the drain. It has no meaning if a broker is Unmeasured.
func (d Destination) Usage() float64 {
	return (float64(d.used) + float64(d.Incoming)) / float64(max(1, d.capacity))
}

// Overflows reports whether the data certainly cannot fit below the disk limit. It allows for the published sizes being as
// outdated as they can be, and is false if any size is unknown or estimated.
func (d Destination) Overflows() bool {
	leastIncoming := float64(d.Incoming) - max(minBytesChange, bytesTolerance*float64(d.Incoming))
	return !d.Estimated && !d.hasNewBrokers && len(d.Unmeasured) == 0 && leastIncoming > d.mostRoom
}
