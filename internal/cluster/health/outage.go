package health

import (
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Outage predicts what happens to partitions if a set of brokers stops at the same time. It includes partitions that are
// already broken, because stopping one of their replicas can only delay their recovery.
type Outage struct {
	// Rack is set if all brokers of that rack are among Brokers.
	Rack    string  `json:"rack,omitempty"`
	Brokers []int32 `json:"brokers"`
	// Offline partitions would have no in-sync replica.
	Offline Partitions `json:"offline"`
	// BelowMinISR partitions would have a leader, and refuse writes with acks=all.
	BelowMinISR Partitions `json:"belowMinISR"`
	// LosesQuorum is true if no majority of the controllers would be running and caught up.
	LosesQuorum bool `json:"losesQuorum"`
}

// Harmless reports whether every partition on the brokers would still accept writes, and the controllers would keep their
// quorum.
func (o Outage) Harmless() bool { return len(o.Offline)+len(o.BelowMinISR) == 0 && !o.LosesQuorum }

// Without predicts the outage of all brokers in a rack, together with the given brokers or controllers. rack may be empty.
func (c *Cluster) Without(rack string, brokers ...int32) Outage {
	all := slices.Concat(c.Racks()[rack], brokers)
	slices.Sort(all)
	outage := c.predict([]Outage{{Rack: rack, Brokers: slices.Compact(all)}})[0]
	outage.LosesQuorum = outage.LosesQuorum || c.LacksController()
	return outage
}

// WithoutEach predicts the outage of each running broker, and then of each rack if there are several.
func (c *Cluster) WithoutEach() []Outage {
	outages := []Outage{}
	for _, b := range c.Registration.Brokers {
		if !b.Fenced {
			outages = append(outages, Outage{Brokers: []int32{b.ID}})
		}
	}
	if racks := c.Racks(); len(racks) > 1 {
		for _, rack := range slices.Sorted(maps.Keys(racks)) {
			outages = append(outages, Outage{Rack: rack, Brokers: racks[rack]})
		}
	}
	return c.predict(outages)
}

// predict fills in the partitions of all outages in one pass.
func (c *Cluster) predict(outages []Outage) []Outage {
	byBroker := map[int32][]*Outage{}
	stopped, down := map[*Outage][]int32{}, c.BrokersDown()
	for i := range outages {
		o := &outages[i]
		o.Offline = Partitions{} // encoded in JSON as [] rather than null
		o.BelowMinISR = Partitions{}
		o.LosesQuorum = c.losesQuorum(o.Brokers)
		stopped[o] = slices.Concat(o.Brokers, down)
		for _, id := range o.Brokers {
			byBroker[id] = append(byBroker[id], o)
		}
	}
	var affecting []*Outage
	for i := range c.Partitions {
		p := &c.Partitions[i]
		affecting = affecting[:0]
		for _, id := range p.Replicas {
			affecting = append(affecting, byBroker[id]...)
		}
		for j, o := range affecting {
			if p.Unlisted || slices.Contains(affecting[:j], o) {
				continue
			}
			switch c.availability(p, stopped[o]) {
			case Offline:
				o.Offline.add(p)
			case BelowMinISR:
				o.BelowMinISR.add(p)
			case Writable:
			}
		}
	}
	return outages
}

// LostWith returns the partitions whose data would be lost with a broker. onlyCopy lists those whose only replica is on that
// broker. othersBehind lists those that have other replicas, none of which is in sync.
func LostWith(broker int32, partitions []observed.Partition) (onlyCopy, othersBehind Partitions) {
	for i := range partitions {
		switch p := &partitions[i]; {
		case !slices.Contains(p.Replicas, broker):
		case len(p.Replicas) == 1:
			onlyCopy.add(p)
		case AvailabilityWithout(p, 1, broker) == Offline:
			othersBehind.add(p)
		}
	}
	return onlyCopy, othersBehind
}
