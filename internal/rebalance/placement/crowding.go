package placement

import (
	"math"
	"slices"
)

// What the spread of a topic's replicas costs, in the units of cost.go. Within a band around
// a broker's share it costs nothing, so that disks decide there. Outside it each replica costs
// more than the one before. A copy also costs more the larger the topic's replicas are: else the
// bytes of a large topic would outweigh it, and an empty broker would be filled with that one topic.
// A replica that is at home does not, as only copying much would save that.
const (
	// crowding is for each replica beyond the mean and spareOfTopic.
	crowding     = 0.02
	spareOfTopic = 2
	// mostOfTopic is where the band ends, as a part of a broker's share. It has a beginning only for fresh
	// brokers: their share.
	mostOfTopic = 1.1
	// leastOfTopic is the part of that share up to which size counts. The disks choose the remaining copies, and
	// so take them from the fullest brokers.
	leastOfTopic = 0.85
	// perReplica, in evenReplicas, and perSize are what a replica costs that is a whole share outside the band.
	perReplica, perSize = 3, 4
	// nearlyEmpty is the part of its share of replicas below which a broker is fresh without being named.
	nearlyEmpty = 0.1
)

type topic struct {
	// on counts the replicas on each broker; nil where the topic cannot move, or is too small to leave the band.
	on []int32
	// No replica costs anything on a broker that has from enough to fewer than allowed.
	enough, allowed int32
	// lowest is below what the topic's next replica costs on any target, and not above zero.
	lowest float64
	// mean replicas of a broker. Each outside the band costs more by slope, and a copy by steep.
	mean, slope, steep float64
	// mostLed is how many of its partitions one broker should lead at most.
	mostLed int32
	// leads counts those that each broker leads; nil where counting them again is as fast.
	leads []int32
	// parts are sorted by ID.
	parts    []*partition
	replicas int
	bytes    float64
	// movable topics have a partition that may get other brokers.
	excluded, movable bool
	// pinned topics are out of scope: they are excluded, and stay even on leaving brokers and disks.
	pinned bool
}

// setBands finds what each of so many brokers should hold of each topic, and each leading one should lead.
func (p *planner) setBands(brokers, leading float64) {
	for i := range p.topics {
		t := &p.topics[i]
		t.mean = float64(t.replicas) / brokers
		if factor, asked := p.op.Factors[t.parts[0].in.Topic]; asked && factor > 0 {
			t.mean = float64(len(t.parts)) * float64(factor) / brokers
		}
		t.allowed = int32(math.Ceil(t.mean)) + spareOfTopic
		size := t.bytes / float64(len(t.parts)) / p.meanBytes
		t.slope = perReplica * p.evenReplicas / p.meanReplicas / (t.mean + spareOfTopic)
		t.steep = t.slope + perSize*size/(t.mean+spareOfTopic)
		if (t.movable || p.op.Mode == ChangeReplicas) && (t.mean >= 1 || len(t.parts) > int(t.allowed)) {
			t.on = make([]int32, len(p.brokers))
		}
		t.mostLed = int32(math.Ceil(float64(len(t.parts))/leading)) + spareLeaders
		if len(t.parts) > fewPartitions {
			t.leads = make([]int32, len(p.brokers))
		}
	}
}

// findFresh marks the brokers that are to get their share of each topic.
func (p *planner) findFresh() {
	found := false
	for i := range p.brokers {
		b := &p.brokers[i]
		b.fresh = b.target && (b.added || float64(b.replicas) < nearlyEmpty*b.least*p.meanReplicas)
		found = found || b.fresh
	}
	for i := range p.topics {
		t := &p.topics[i]
		t.enough = 0
		t.lowest = 0
		if found && t.on != nil {
			t.enough = int32(t.mean)
		}
	}
	p.setLowest()
}

// crowding is what it costs that a broker which holds so many replicas of a topic gets one more.
func (p *planner) crowding(t *topic, on, held int32, slope float64) float64 {
	b := &p.brokers[on]
	next := float64(held + 1)
	switch {
	case held >= t.allowed:
		return p.crowdingCost + slope*max(0, next-(t.mean*b.most*mostOfTopic+spareOfTopic))
	case b.fresh && next <= t.mean*b.least:
		share := t.mean * b.least
		return -t.slope*(share-next+1) - (t.steep-t.slope)*max(0, leastOfTopic*share-next)
	}
	return 0
}

// outside is the crowding of a replica of a partition beside so many others of its topic.
func (p *planner) outside(part *partition, on, held int32) float64 {
	t := &p.topics[part.topic]
	if slices.Contains(part.home, on) {
		return p.crowding(t, on, held, t.slope)
	}
	return p.crowding(t, on, held, t.steep)
}

// crowdGain is what it saves that a topic loses a replica on a broker.
func (p *planner) crowdGain(part *partition, from int32) float64 {
	if t := &p.topics[part.topic]; t.on != nil && (t.on[from] <= t.enough || t.on[from] > t.allowed) {
		return p.outside(part, from, t.on[from]-1)
	}
	return 0
}

// crowds is what it costs that a topic gets one more replica on a broker.
func (p *planner) crowds(part *partition, to int32) float64 {
	if t := &p.topics[part.topic]; t.on != nil && (t.on[to] < t.enough || t.on[to] >= t.allowed) {
		return p.outside(part, to, t.on[to])
	}
	return 0
}

// countOfTopic adds replicas to those that a broker holds of a topic, or removes them.
func (p *planner) countOfTopic(t *topic, b, replicas int32) {
	if t.on == nil {
		return
	}
	t.on[b] += replicas
	if replicas < 0 && p.brokers[b].fresh {
		t.lowest = min(t.lowest, p.crowding(t, b, t.on[b], 0))
	}
}

// setLowest raises the topics' lowest costs to what they are: moves only ever lower them.
func (p *planner) setLowest() {
	for i := range p.topics {
		t := &p.topics[i]
		if t.enough == 0 {
			continue
		}
		t.lowest = 0
		for _, r := range p.racks {
			for b := r.first; b < r.end; b++ {
				t.lowest = min(t.lowest, p.crowding(t, b, t.on[b], 0))
			}
		}
	}
}
