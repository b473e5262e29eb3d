package placement

import (
	"cmp"
	"slices"
)

const (
	// spareLeaders is how many partitions of a topic a broker may lead above the mean, rounded up.
	// Clients send to leaders, and the partitions of a topic are about equally busy: so this
	// spreads traffic without measuring it.
	spareLeaders = 1
	// fewPartitions are counted faster than they are looked up.
	fewPartitions = 8
)

// led is how many partitions of a partition's topic a broker leads.
func (p *planner) led(of *partition, b int32) int32 {
	t := &p.topics[of.topic]
	if t.leads != nil {
		return t.leads[b]
	}
	n := int32(0)
	for _, part := range t.parts {
		if part.now[0] == b && !part.leaderless {
			n++
		}
	}
	return n
}

// skews reports whether a move has a broker lead too much of a topic, and more than the one that it
// leaves. Evening out the disks must not do that, or it would undo what spreadLeaders copied.
func (p *planner) skews(part *partition, replica int, to int32) bool {
	t := &p.topics[part.topic]
	if replica != 0 || len(t.parts) <= int(t.mostLed) || t.on != nil && t.on[to] < t.mostLed {
		return false
	}
	led := p.led(part, to)
	return led >= t.mostLed && led >= p.led(part, part.now[0])
}

// topicsToSpread are those of which a broker leads too much. A relief only looks after the topics that it moves.
func (p *planner) topicsToSpread() []*topic {
	var out []*topic
	for i := range p.topics {
		t := &p.topics[i]
		if p.skewed(t) && (p.op.Mode != Relieve || t.moves()) {
			out = append(out, t)
		}
	}
	return out
}

func (p *planner) skewed(t *topic) bool {
	if t.leads != nil {
		return slices.Max(t.leads) > t.mostLed
	}
	return len(t.parts) > int(t.mostLed) && slices.ContainsFunc(t.parts, func(part *partition) bool { return p.led(part, part.now[0]) > t.mostLed })
}

// spreadLeaders has no broker lead too much of a topic, and reports whether that is possible. It tries
// what disturbs least first: other leaders for the partitions of such a broker, then for further ones to
// make room, and only then other brokers for replicas.
func (p *planner) spreadLeaders(t *topic) (spread bool) {
	parts := p.reorderable(t)
	p.handOverExcess(t, parts, t.mostLed)
	for _, copying := range []bool{false, true} {
		for p.skewed(t) && p.newChains(t, parts, copying).handOver() {
		}
	}
	if !p.skewed(t) {
		return true
	}
	for p.handOverExcess(t, parts, t.mostLed) {
	}
	return false
}

// shareLeaders brings brokers down to the mean of the topics that fresh brokers get a share of: those are
// often added to take traffic off the busiest one.
func (p *planner) shareLeaders() {
	for i := range p.topics {
		if t := &p.topics[i]; t.enough > 0 && t.mostLed > 1+spareLeaders && t.moves() {
			p.handOverExcess(t, p.reorderable(t), t.mostLed-spareLeaders)
		}
	}
}

func (t *topic) moves() bool {
	return slices.ContainsFunc(t.parts, func(part *partition) bool { return part.away })
}

func (p *planner) reorderable(t *topic) []*partition {
	return slices.DeleteFunc(slices.Clone(t.parts), func(part *partition) bool { return !p.mayReorder(part) })
}

// handOverExcess gives partitions of brokers that lead more than most to replicas that lead fewer. Such a
// broker goes on down to the mean: a topic that is repaired ends up even, not barely within the limit.
func (p *planner) handOverExcess(t *topic, parts []*partition, most int32) (changed bool) {
	var excess []*partition
	for _, part := range parts {
		if p.led(part, part.now[0]) > most {
			excess = append(excess, part)
		}
	}
	// Receivers are filled up to the mean first, as a later partition may have no other.
	mean := t.mostLed - spareLeaders
	for _, toMean := range []bool{true, false} {
		for _, part := range excess {
			from := p.led(part, part.now[0])
			to := -1
			if from > t.mostLed || toMean && from > mean {
				to = p.leastLeading(part, false)
			}
			if to > 0 && p.led(part, part.now[to]) < from-1 && (!toMean || p.led(part, part.now[to]) < mean) {
				p.lead(part, to)
				changed = true
			}
		}
	}
	return changed
}

// chains lead from brokers that lead too much of a topic to those with room: each broker on the way hands one
// partition to the next. This is a phase of Dinic's algorithm for the largest flow, so where no chain is left,
// no order of replicas and no choice of brokers does better.
type chains struct {
	*planner
	topic *topic
	// copying lets a partition go to a broker that has no replica of it yet.
	copying bool
	// untried are the partitions that each broker leads, and may still hand on.
	untried map[int32][]*partition
	// depth is the length of the shortest chain to each broker, from 1; zero if there is none.
	depth []int32
	first []int32
}

func (p *planner) newChains(t *topic, parts []*partition, copying bool) *chains {
	c := &chains{planner: p, topic: t, copying: copying, untried: map[int32][]*partition{}, depth: make([]int32, len(p.brokers))}
	if copying {
		// What is copied anyway costs nothing, and then the smallest least.
		slices.SortStableFunc(parts, func(a, b *partition) int {
			return cmp.Or(compareBools(b.away, a.away), cmp.Compare(a.bytes, b.bytes))
		})
	}
	for _, part := range parts {
		b := part.now[0]
		c.untried[b] = append(c.untried[b], part)
		if c.depth[b] == 0 && c.room(b) < 0 {
			c.depth[b] = 1
			c.first = append(c.first, b)
		}
	}
	for queue := slices.Clone(c.first); len(queue) > 0; queue = queue[1:] {
		for _, part := range c.untried[queue[0]] {
			for _, b := range c.successors(part, 0) {
				c.depth[b] = c.depth[queue[0]] + 1
				if c.room(b) <= 0 {
					queue = append(queue, b)
				}
			}
		}
	}
	return c
}

// room is how many more partitions of the topic a broker may lead.
func (c *chains) room(b int32) int32 { return c.topic.mostLed - c.led(c.topic.parts[0], b) }

// successors are the brokers of a depth that could lead a partition, those with a replica first.
func (c *chains) successors(part *partition, depth int32) []int32 {
	var out []int32
	for _, b := range part.now {
		if c.depth[b] == depth && c.mayLead(part, b) {
			out = append(out, b)
		}
	}
	if !c.copying || !c.op.balances() && !part.away {
		return out
	}
	c.steps += len(c.brokers)
	for b := range int32(len(c.brokers)) {
		if c.depth[b] == depth && c.mayLead(part, b) && c.replaced(part, b) >= 0 {
			out = append(out, b)
		}
	}
	return out
}

// handOver uses all shortest chains, and reports whether there was one.
func (c *chains) handOver() (changed bool) {
	for _, b := range c.first {
		for c.room(b) < 0 && c.handOn(b) {
			changed = true
		}
	}
	return changed
}

// handOn has a broker lead one partition fewer, and reports whether it could.
func (c *chains) handOn(from int32) bool {
	for len(c.untried[from]) > 0 {
		part := c.untried[from][0]
		c.untried[from] = c.untried[from][1:]
		next := c.successors(part, c.depth[from]+1)
		to := c.best(part, next)
		for i := 0; to < 0 && i < len(next); i++ {
			if c.room(next[i]) == 0 && c.handOn(next[i]) {
				to = next[i]
			}
		}
		if to < 0 {
			continue
		}
		if !slices.Contains(part.now, to) {
			c.move(part, c.replaced(part, to), to)
			part.unled = false
		}
		c.lead(part, slices.Index(part.now, to))
		return true
	}
	return false
}

// best is the broker with room that needs no copy, or else where a copy costs least; -1 if none has room.
func (c *chains) best(part *partition, brokers []int32) int32 {
	best := int32(-1)
	least := infinite
	for _, b := range brokers {
		if c.room(b) <= 0 {
			continue
		}
		if slices.Contains(part.now, b) {
			return b
		}
		if cost := c.entries[b].at(float64(part.bytes)) + c.crowds(part, b); cost < least {
			best = b
			least = cost
		}
	}
	return best
}

// replaced is the replica that best makes way for one on another broker; -1 if the operation, the racks or
// the disk allow none to.
func (p *planner) replaced(part *partition, to int32) int {
	if b := &p.brokers[to]; !b.target && (b.leaving || !p.stayed(part, to)) || !p.fits(part, to) {
		return -1
	}
	best := -1
	most := 0.0
	copied := false
	for i, from := range part.now {
		isCopy := !p.stayed(part, from)
		if !p.mayMove(part, i) || p.op.Mode == Relieve && !isCopy || p.others(part, i, p.brokers[to].rack) > p.others(part, i, p.brokers[from].rack) {
			continue
		}
		gain := p.evenGain(part, from) + p.crowdGain(part, from)
		if best < 0 || cmp.Or(compareBools(isCopy, copied), cmp.Compare(gain, most)) > 0 {
			best = i
			most = gain
			copied = isCopy
		}
	}
	return best
}
