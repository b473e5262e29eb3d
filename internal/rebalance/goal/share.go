package goal

import (
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

const (
	// enough of its share is what a broker has to hold. Plans give it far more where they can: this
	// tells a broker that was filled, by whichever engine, from one that only got some new topics.
	enough = 0.5
	// negligible is the share of a disk below which bytes say nothing.
	negligible = 0.01
)

func (c *cluster) brokersFilled(f *findings, g Goal) {
	shares := c.shares(g)
	for _, id := range slices.Compact(slices.Sorted(slices.Values(g.Operation.Brokers))) {
		_, registered := c.registration.Broker(id)
		switch {
		case !registered:
			f.left(lasts, "broker %d is not registered; start it", id)
		case !c.runs(id):
			f.left(lasts, "broker %d is down; start it", id)
		case !c.dirs[id].Known():
			f.unknown(mayBlock, "broker %d does not say which logs it has: %v", id, c.dirs[id].Err())
		case !c.open(id, g):
			f.left(lasts, "broker %d takes no replicas: it is cordoned or being removed, or its disks are offline", id)
		case shares[id].lack() != "":
			f.left(lasts, "broker %d holds %s", id, shares[id].lack())
		}
	}
}

func (c *cluster) warnOfImbalance(f *findings, g Goal) {
	shares := c.shares(g)
	for _, b := range c.registration.Brokers {
		if c.open(b.ID, g) && shares[b.ID].lack() != "" {
			f.warn("broker %d holds %s", b.ID, shares[b.ID].lack())
		}
	}
}

// open reports whether a broker is known to take replicas.
func (c *cluster) open(id int32, g Goal) bool {
	cordoned, known := observed.Cluster{LogDirs: c.dirs}.Cordoned(id)
	return known && !cordoned && !g.Cordons[id] && !g.Operation.Scope.Bars(id)
}

// load counts replicas of topics that may move.
type load struct{ replicas, bytes float64 }

// share is what a broker holds, and what is due to it.
type share struct {
	held, due load
	// capacity of its disks; zero where it is not known. largest is the largest of all partitions.
	capacity, largest float64
	// even is how many replicas would be due to it with disks of the usual size.
	even float64
}

// lack says what a broker holds of its share; empty if that is enough.
func (s share) lack() string {
	noise := negligible * s.capacity
	// A few large partitions can be a whole share.
	fullByBytes := s.due.bytes > noise && s.held.bytes >= 0.9*s.due.bytes
	switch {
	case s.held.replicas+1 <= enough*s.due.replicas && !fullByBytes:
		return fmt.Sprintf("%s, and its share is about %.0f", words.Count(int(s.held.replicas), "replica"), s.due.replicas)
	case s.held.replicas == 0 && 1 <= enough*s.even:
		return "0 replicas, and its disks are far smaller than those of the others"
	case s.held.bytes+s.largest+noise < enough*s.due.bytes:
		return fmt.Sprintf("%s, and its share is about %s", words.Size(int64(s.held.bytes)), words.Size(int64(s.due.bytes)))
	}
	return ""
}

// shares divides the replicas among the brokers that take or hold some. A broker is due less than the mean
// if its disks are smaller, or if its rack has more brokers than others: each rack gets an equal part of
// every partition.
func (c *cluster) shares(g Goal) map[int32]share {
	held, byFactor, largest := c.loads(g)
	var brokers []observed.Broker
	inRack := map[string]float64{}
	for _, b := range c.registration.Brokers {
		if c.open(b.ID, g) || held[b.ID].replicas > 0 {
			brokers = append(brokers, b)
			inRack[b.Rack]++
		}
	}
	capacities, mean := c.capacities(brokers)
	out := map[int32]share{}
	for _, b := range brokers {
		s := share{held: held[b.ID], capacity: capacities[b.ID], largest: largest}
		size := 1.0
		if s.capacity > 0 {
			size = min(1, s.capacity/mean)
		}
		for factor, partitions := range byFactor {
			perRack := float64((factor + len(inRack) - 1) / len(inRack))
			part := min(1, float64(factor)/float64(len(brokers)), perRack/inRack[b.Rack])
			s.even += part * partitions.replicas
			s.due.replicas += size * part * partitions.replicas
			s.due.bytes += size * part * partitions.bytes
		}
		out[b.ID] = s
	}
	return out
}

// loads are what each broker holds, and one replica of each partition by replication factor.
func (c *cluster) loads(g Goal) (held map[int32]load, byFactor []load, largest float64) {
	sizes := c.sizes()
	excluded := map[string]bool{}
	for _, topic := range g.Operation.ExcludedTopics {
		excluded[topic] = true
	}
	held = map[int32]load{}
	for i := range c.partitions {
		p := &c.partitions[i]
		if excluded[p.Topic] || !c.includes(p.Topic) {
			continue
		}
		bytes := sizes[p.Key()]
		factor := len(p.Replicas) - len(p.Adding)
		for _, id := range p.Replicas {
			if !slices.Contains(p.Adding, id) {
				held[id] = load{held[id].replicas + 1, held[id].bytes + bytes}
			}
		}
		for len(byFactor) <= factor {
			byFactor = append(byFactor, load{})
		}
		byFactor[factor] = load{byFactor[factor].replicas + 1, byFactor[factor].bytes + bytes}
		largest = max(largest, bytes)
	}
	return held, byFactor, largest
}

// sizes are those of the largest log of each partition.
func (c *cluster) sizes() map[observed.TopicPartition]float64 {
	out := make(map[observed.TopicPartition]float64, len(c.partitions))
	for _, answer := range c.dirs {
		dirs, _ := answer.Get()
		for i := range dirs {
			for _, log := range dirs[i].Held {
				out[log.TopicPartition] = max(out[log.TopicPartition], float64(log.Bytes))
			}
		}
	}
	return out
}

// capacities are those that are known, with their mean.
func (c *cluster) capacities(brokers []observed.Broker) (of map[int32]float64, mean float64) {
	of = map[int32]float64{}
	for _, b := range brokers {
		dirs, _ := c.dirs[b.ID].Get()
		for i := range dirs {
			if dirs[i].Total > 0 {
				of[b.ID] += float64(dirs[i].Total)
				mean += float64(dirs[i].Total)
			}
		}
	}
	return of, mean / float64(max(1, len(of)))
}
