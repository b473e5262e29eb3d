package placement

import (
	"math"
	"slices"
)

const (
	// noise is by how much a broker's traffic may differ from one measurement to the next, as a share. With
	// TrafficAim it leaves brokers alone up to 1.1 times the mean.
	noise = 0.045
	// countDeviation is the desired deviation of the numbers of replicas and leaders, as a share of the mean. Up to
	// roughCounts times as much is no reason for a plan.
	countDeviation, roughCounts = 0.05, 3
	// A hundredth less traffic on the busiest broker, or a hundredth less deviation of the disks or of a count, is worth
	// copying so many hundredths of the cluster. These choose among plans that miss an aim.
	trafficWorth, diskWorth, countWorth = 2, 3, 0.5
)

// assessment is how far a placement is from the aims. Each figure is a multiple of its aim, and 1 where that is met.
type assessment struct {
	// traffic has a figure for each broker, in rising order.
	traffic                  [kinds][]float64
	disks, replicas, leaders float64
	// lopsided reports that a broker has very few or very many replicas.
	lopsided bool
	// shortfall is what it would be worth to meet all aims, and fees what has been paid, as shares of the cluster.
	shortfall, fees float64
}

func (s *search) assess() assessment {
	a := assessment{disks: 1, replicas: 1, leaders: s.unevenLeaders(), fees: s.fees()}
	if s.op.balances() {
		a.disks = max(1, s.unevenness())
		a.replicas = s.unevenReplicas()
		a.lopsided = !s.replicasAreEven()
	}
	if a.lopsided {
		a.replicas++
	}
	a.shortfall = diskWorth*s.desired*(a.disks-1) + countWorth*countDeviation*(a.replicas+a.leaders-2)
	for k := range a.traffic {
		a.traffic[k] = make([]float64, len(s.loads))
		for b := range s.loads {
			a.traffic[k][b] = max(1, s.loads[b].has[k]/s.loads[b].limit[k])
		}
		slices.Sort(a.traffic[k])
		// The busiest counts most, but all count: one that cannot be helped must not hide the others.
		for i, times := range a.traffic[k] {
			rank := float64(len(s.loads) - i)
			a.shortfall += trafficWorth * (times - 1) * (1/(rank*rank) + 1/float64(len(s.loads)))
		}
	}
	return a
}

func (s *search) fees() (sum float64) {
	for i := range s.parts {
		part := &s.parts[i]
		if part.now[0] != part.first {
			sum += s.perLeader
		}
		for j := 0; part.away && j < len(part.now); j++ {
			if !slices.Contains(part.home, part.now[j]) {
				sum += float64(part.bytes)/s.meanBytes + s.perCopy
			}
		}
	}
	return sum / float64(len(s.brokers))
}

func (s *search) unevenReplicas() float64 {
	return s.unevenCounts(s.meanReplicas, func(b *broker, _ *load) (float64, bool) {
		held := float64(b.replicas)
		return max(0, b.least*s.meanReplicas-held, held-b.most*s.meanReplicas), b.closed() == ""
	})
}

// unevenLeaders leaves out the brokers with a hot partition.
func (s *search) unevenLeaders() float64 {
	rest := float64(len(s.parts))
	others := float64(len(s.parts)) / s.meanLeaders
	for b := range s.loads {
		if s.loads[b].hot > 0 {
			rest = rest - float64(s.brokers[b].leaders)
			others = others - 1
		}
	}
	mean := rest / max(1, others)
	return s.unevenCounts(mean, func(b *broker, l *load) (float64, bool) {
		return float64(b.leaders) - min(mean, float64(b.replicas)), b.stays() && b.takesLeaders() && l.hot == 0
	})
}

// unevenCounts is the deviation of the brokers that count, as a multiple of the desired one. To be off by one is even.
func (s *search) unevenCounts(mean float64, offBy func(*broker, *load) (off float64, counts bool)) float64 {
	var n, squares float64
	for i := range s.brokers {
		if off, counts := offBy(&s.brokers[i], &s.loads[i]); counts {
			n = n + 1
			squares = squares + off*off
		}
	}
	return max(1, math.Sqrt(squares/max(1, n))/max(1, countDeviation*mean))
}

func (a *assessment) worst(kind int) float64 { return a.traffic[kind][len(a.traffic[kind])-1] }

func (a *assessment) busiest() float64 {
	return max(a.worst(received), a.worst(produced), a.worst(sent))
}

// met leaves out the deviation of the counts, which gives way to traffic and disks.
func (a *assessment) met() bool { return a.busiest() <= 1 && a.disks <= 1 && !a.lopsided }

// tolerable placements are left alone.
func (a *assessment) tolerable() bool {
	return a.busiest() <= 1+noise && a.disks <= 1 && !a.lopsided && a.leaders <= roughCounts
}

func (a *assessment) better(other *assessment) bool {
	if a.met() != other.met() {
		return a.met()
	}
	return a.shortfall+a.fees < other.shortfall+other.fees-tiny
}

// clearlyBetter reports whether the gain over a worse placement is more than other samples could bring about.
func (a *assessment) clearlyBetter(worse *assessment) bool {
	for k := range a.traffic {
		for i, times := range a.traffic[k] {
			if times*(1+noise) < worse.traffic[k][i] {
				return true
			}
		}
	}
	const disksGain = 1.25
	return a.met() && (worse.disks > 1 || worse.lopsided) || a.disks*disksGain < worse.disks ||
		a.replicas+roughCounts-1 < worse.replicas || a.leaders+roughCounts-1 < worse.leaders
}
