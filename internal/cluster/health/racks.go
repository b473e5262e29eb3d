package health

import "slices"

// Racks returns the sorted broker IDs of each rack. Stopped brokers without replicas are left out, because they have probably
// been removed.
func (c *Cluster) Racks() map[string][]int32 {
	down := c.BrokersDown()
	racks := map[string][]int32{}
	for _, b := range c.Registration.Brokers {
		if b.Rack != "" && (!b.Fenced || slices.Contains(down, b.ID)) {
			racks[b.Rack] = append(racks[b.Rack], b.ID)
		}
	}
	return racks
}

type rackIndex struct {
	rackByBroker map[int32]string
	rackCount    int
}

// indexRacks returns an index of the brokers' racks. The index is empty for a cluster in a single rack, because such a cluster
// was not built to survive the loss of that rack.
func (c *Cluster) indexRacks() rackIndex {
	racks := c.Racks()
	if len(racks) < 2 {
		return rackIndex{}
	}
	index := rackIndex{rackByBroker: map[int32]string{}, rackCount: len(racks)}
	for rack, brokers := range racks {
		for _, id := range brokers {
			index.rackByBroker[id] = rack
		}
	}
	return index
}

// spread returns the number of racks that the replicas are in, and the largest number of replicas in one rack. known is
// false if the rack of a replica is not known.
func (r rackIndex) spread(replicas []int32) (racksUsed, maxPerRack int, known bool) {
	replicasPerRack := map[string]int{}
	for _, id := range replicas {
		rack, hasRack := r.rackByBroker[id]
		if !hasRack {
			return 0, 0, false
		}
		replicasPerRack[rack]++
		maxPerRack = max(maxPerRack, replicasPerRack[rack])
	}
	return len(replicasPerRack), maxPerRack, true
}
