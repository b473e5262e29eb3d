package placement

import (
	"cmp"
	"slices"
)

// weightSchedule controls the weight of one term of the cost. The weight starts low, so that the changes that gain
// most for their fee come first. It grows after each sweep that misses the term's aim. Its maximum limits what is
// paid for a small gain.
type weightSchedule struct{ initial, growth, maximum float64 }

var (
	trafficWeightSchedule = weightSchedule{0.02, 1.6, 5000}
	diskWeightSchedule    = weightSchedule{0.5, 1.3, 50}
	replicaWeightSchedule = weightSchedule{0.05, 1.3, 5}
	leaderWeightSchedule  = weightSchedule{0.02, 1.3, 2}
)

// next returns the weight after a sweep that ended at the given multiple of the aim. The weight grows slowly near
// the aim, so that the plan moves no more than necessary.
func (w weightSchedule) next(now, times float64) float64 {
	if times <= 1 {
		return now
	}
	return min(w.maximum, now*min(w.growth, times+0.03))
}

// maxSearchSweeps ends a search that cannot meet all its aims.
const maxSearchSweeps = 80

// trafficSearch balances traffic together with disk usage and the numbers of replicas and leaders.
type trafficSearch struct {
	*planner
	// partitionLoads and loads are in the order of the partitions and the brokers.
	partitionLoads []partitionLoad
	// partitionLoads and brokerLoads are parallel to the planner's partitions and brokers.
	brokerLoads []brokerLoad
	// byTraffic holds the busy partitions that may change, the busiest first.
	byTraffic []*partitionLoad
	undo      undoLog
	// leaderWeight is the weight of uneven leader counts. Each leader on a broker makes the next one cost
	// leaderCostStep more.
	leaderWeight, leaderCostStep   float64
	feePerCopy, feePerLeaderChange float64
	// bounds and fewestLeaders, the lowest leader count of any destination, rule out most moves without checking each
	// broker.
	bounds        costBounds
	fewestLeaders int
}

// balanceTraffic does what the operation requires and then evens out the brokers, until a plan on the result would be
// empty.
func (p *planner) balanceTraffic() {
	for range maxRounds {
		before := p.moves + p.leaderChanges
		p.makeRequiredChanges()
		alreadyChanged := p.moves+p.leaderChanges > before
		// These modes do not balance the cluster. They use traffic only to place their required changes.
		if !alreadyChanged && (p.op.Mode == RemoveBrokers || p.op.Mode == DemoteBrokers) {
			return
		}
		improved := p.newSearch().run(alreadyChanged || p.promotedLeadsNothing())
		p.reviseLogDirs()
		p.orderFollowers()
		if p.op.Mode == RemoveBrokers {
			continue
		}
		moved := p.commitRound()
		if !moved && !alreadyChanged && !improved {
			return
		}
		if p.markIgnoredBrokers() {
			p.setShares()
			p.recount()
		}
	}
}

// makeRequiredChanges makes the changes that the operation needs regardless of traffic. The search may still
// choose other destinations for them.
func (p *planner) makeRequiredChanges() {
	switch {
	case p.op.Mode == RemoveBrokers:
		p.drain()
	case p.op.balancesReplicas():
		p.markBrokersToFill()
		p.evacuateAll()
		p.fixRacks()
		p.relieveFullDisks()
	}
	p.markDemotedLeaders()
	p.replaceLeaders()
}

func (p *planner) newSearch() *trafficSearch {
	s := &trafficSearch{
		planner: p, partitionLoads: make([]partitionLoad, len(p.partitions)), brokerLoads: make([]brokerLoad, len(p.brokers)),
		feePerCopy: copyFee / p.meanReplicas, feePerLeaderChange: leaderFee / p.meanLeaders, bounds: p.newBounds(),
	}
	for i := range p.partitions {
		part := &p.partitions[i]
		s.partitionLoads[i] = partitionLoad{partition: part, reorderable: p.mayReorder(part) && (p.op.Mode != DemoteBrokers || part.leaderDemoted)}
	}
	s.setTrafficLimits()
	s.recountTraffic()
	quiet := 0.25 / p.meanLeaders // This is an eighth of the mean partition's traffic.
	for i := range s.partitionLoads {
		if part := &s.partitionLoads[i]; part.reorderable && part.leaderTraffic() > quiet {
			s.byTraffic = append(s.byTraffic, part)
		}
	}
	slices.SortStableFunc(s.byTraffic, func(a, b *partitionLoad) int { return cmp.Compare(b.leaderTraffic(), a.leaderTraffic()) })
	s.byTraffic = s.byTraffic[:min(len(s.byTraffic), exchangePartitions*len(s.brokerLoads)/2)]
	return s
}

func (part *partitionLoad) leaderTraffic() float64 {
	return part.rates[leaderBytesIn] + part.rates[bytesOut]
}

func (s *trafficSearch) recountTraffic() {
	for b := range s.brokerLoads {
		s.brokerLoads[b].traffic = s.brokerLoads[b].unplanned
		s.brokerLoads[b].hotLeaders = 0
	}
	for i := range s.partitionLoads {
		s.countTraffic(&s.partitionLoads[i], 1)
	}
}

// run searches for a better placement, and reports whether it changed anything. Unless the plan already changes
// the cluster, it accepts only a clear gain: no two measurements are equal, and a second plan must not chase the
// difference.
func (s *trafficSearch) run(alreadyChanged bool) (changed bool) {
	start := s.saveCheckpoint(s.assess())
	if !alreadyChanged && start.isTolerable() {
		return false
	}
	defer s.setWeights(s.diskWeight, s.replicaWeight, 0)
	best := s.optimizeLeadersFirst(start)
	if !alreadyChanged && !best.isClearlyBetterThan(&start.assessment) {
		best = start
	}
	s.restoreCheckpoint(best)
	return best != start
}

// smallCopyFraction is the fraction of the cluster that may be copied even for a gain within the measurement
// noise.
const smallCopyFraction = 0.02

// optimizeLeadersFirst copies replicas only if leader changes are not enough. A removal copies the same bytes in
// any case.
func (s *trafficSearch) optimizeLeadersFirst(start *checkpoint) *checkpoint {
	if s.op.Mode.OnlyReorders() {
		return s.optimize(start, false)
	}
	if s.op.Mode == RemoveBrokers || start.worst(bytesIn) > 1+measurementNoise {
		return s.optimize(start, true)
	}
	led := s.optimize(start, false)
	if led.meetsAims() {
		return led
	}
	s.restoreCheckpoint(start)
	if copied := s.optimize(led, true); copied.isClearlyBetterThan(&led.assessment) || copied.fees-led.fees < smallCopyFraction {
		return copied
	}
	return led
}

// optimize sweeps with growing weights until all aims are met, and returns the best checkpoint so far.
func (s *trafficSearch) optimize(best *checkpoint, allowCopies bool) *checkpoint {
	s.setTrafficWeights(trafficWeightSchedule.initial, limitMargin)
	s.setWeights(diskWeightSchedule.initial, replicaWeightSchedule.initial, leaderWeightSchedule.initial)
	if s.op.Mode == RemoveBrokers {
		s.setWeights(diskWeightSchedule.initial, diskWeightSchedule.initial, leaderWeightSchedule.initial) // Replica counts weigh as much as disks, as they do without traffic.
	}
	for range maxSearchSweeps {
		s.sweep(allowCopies)
		s.tryExchanges(allowCopies)
		now := s.assess()
		if now.isBetterThan(&best.assessment) {
			best = s.saveCheckpoint(now)
		}
		if !s.raiseWeights(&now, allowCopies) {
			break
		}
	}
	return s.undoNeedlessChanges(best, allowCopies)
}

// undoNeedlessChanges reverts the changes that the limits do not require. They exist because limitMargin pushes
// brokers lower than necessary.
func (s *trafficSearch) undoNeedlessChanges(best *checkpoint, allowCopies bool) *checkpoint {
	if !best.meetsAims() {
		return best
	}
	const wall = 1e6
	s.restoreCheckpoint(best)
	s.setTrafficWeights(wall, limitMargin/20)
	for b := range s.brokerLoads {
		l := &s.brokerLoads[b]
		for k := range l.threshold {
			l.threshold[k] = max(l.threshold[k], l.traffic[k])
		}
	}
	s.sweep(allowCopies)
	if now := s.assess(); now.isBetterThan(&best.assessment) {
		return s.saveCheckpoint(now)
	}
	return best
}

// setTrafficWeights gives all brokers the same weight for the traffic above their limit minus a margin.
func (s *trafficSearch) setTrafficWeights(weight, margin float64) {
	for b := range s.brokerLoads {
		l := &s.brokerLoads[b]
		for k := range l.limit {
			l.weight[k] = weight
			l.threshold[k] = l.limit[k] - margin
		}
	}
}

// raiseWeights raises the weights of the aims that are missed, and reports whether any could still grow. Each
// broker has its own traffic weights, so a broker that stays above its limit eventually pushes a partition to
// another broker, which then gives up a quieter one.
func (s *trafficSearch) raiseWeights(now *assessment, allowCopies bool) (raised bool) {
	for b := range s.brokerLoads {
		l := &s.brokerLoads[b]
		for k := range l.traffic {
			if l.traffic[k] > l.limit[k] && l.weight[k] < trafficWeightSchedule.maximum {
				l.weight[k] *= trafficWeightSchedule.growth
				raised = true
			}
		}
	}
	fill := s.diskWeight
	replicas := s.replicaWeight
	leaders := leaderWeightSchedule.next(s.leaderWeight, now.leaders)
	if allowCopies {
		fill = diskWeightSchedule.next(fill, now.disks)
		replicas = replicaWeightSchedule.next(replicas, now.replicas)
	}
	raised = raised || fill > s.diskWeight || replicas > s.replicaWeight || leaders > s.leaderWeight
	s.setWeights(fill, replicas, leaders)
	return raised
}

func (s *trafficSearch) setWeights(fill, replicas, leaders float64) {
	s.diskWeight = fill
	s.replicaWeight = replicas
	s.leaderWeight = leaders
	s.replicaCostStep = 2 * replicas / (s.meanReplicas * s.meanReplicas)
	s.leaderCostStep = 2 * leaders / (s.meanLeaders * s.meanLeaders)
	for b := range s.brokers {
		s.updateCost(int32(b))
	}
}

// checkpoint is a placement that the search can return to.
type checkpoint struct {
	assessment
	assignments []int32
}

func (s *trafficSearch) saveCheckpoint(a assessment) *checkpoint {
	return &checkpoint{a, slices.Clone(s.assignmentBuffer)}
}

func (s *trafficSearch) restoreCheckpoint(kept *checkpoint) {
	copy(s.assignmentBuffer, kept.assignments)
	for i := range s.partitions {
		part := &s.partitions[i]
		part.moved = !slices.Equal(part.target, part.baseline)
		part.needsLeader = false
	}
	s.recount()
	s.recountTraffic()
}
