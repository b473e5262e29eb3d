package placement

import (
	"cmp"
	"slices"
)

// This file drives the search that plans with measured traffic. The search lowers a cost that has one weighted term for
// each aim: traffic within each broker's limit, and even disk usage, replica counts and leader counts. A sweep is one pass
// over the partitions. It makes each change that lowers the cost by more than a fee, which is charged for every copy and
// every leader change.
//
// After each sweep come exchanges: several changes that are tried together, and kept only if they lower the cost as a whole
// (traffic_exchange.go). A round consists of the changes that the operation requires, and one search with all its sweeps.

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

// next returns the weight for the next sweep. imbalance is the result of the last sweep as a multiple of what the aim allows,
// so at most 1 means that the aim is met. The weight grows slowly near the aim, so that the plan moves no more than
// necessary.
func (w weightSchedule) next(weight, imbalance float64) float64 {
	if imbalance <= 1 {
		return weight
	}
	return min(w.maximum, weight*min(w.growth, imbalance+0.03))
}

// maxSearchSweeps ends a search that cannot meet all its aims.
const maxSearchSweeps = 80

// trafficSearch balances traffic together with disk usage and the numbers of replicas and leaders.
type trafficSearch struct {
	*planner
	// partitionLoads holds the traffic of each partition, in the order of planner.partitions.
	partitionLoads []partitionLoad
	// brokerLoads holds the traffic of each broker, in the order of planner.brokers.
	brokerLoads []brokerLoad
	// busyPartitions holds the busy partitions that may change, the busiest first.
	busyPartitions []*partitionLoad
	// undo records tentative changes, so that they can be rolled back (traffic_exchange.go).
	undo undoLog
	// leaderWeight is the weight of uneven leader counts. Each leader on a broker makes the next one cost
	// leaderCostStep more.
	leaderWeight, leaderCostStep   float64
	feePerCopy, feePerLeaderChange float64
	// bounds holds lower bounds for the cost of a new replica in each rack. fewestLeaders is the lowest leader count of any
	// broker that can get replicas. Together they rule out most moves without checking each broker.
	bounds        costBounds
	fewestLeaders int
}

// balanceTraffic does what the operation requires and then evens out the brokers. It repeats both until nothing changes, so
// that planning again on the result yields an empty plan.
func (p *planner) balanceTraffic() {
	for range maxRounds {
		before := p.moves + p.leaderChanges
		p.makeRequiredChanges()
		alreadyChanged := p.moves+p.leaderChanges > before
		// These modes do not balance the cluster. They use traffic only to place their required changes.
		if !alreadyChanged && (p.op.Mode == RemoveBrokers || p.op.Mode == DemoteBrokers) {
			return
		}
		improved := p.newSearch().run(alreadyChanged || p.hasIdlePromotedBroker())
		p.rechooseLogDirs()
		p.orderFollowers()
		if p.op.Mode == RemoveBrokers {
			continue
		}
		// Make this round's result the starting point of the next round, so that its moves are not charged again.
		moved := p.commitRound()
		if !moved && !alreadyChanged && !improved {
			return
		}
		// Operation.Scope can forbid a broker to receive replicas. Once such an out-of-scope broker is empty, it stops
		// counting in the means per broker, so the other brokers are expected to hold more.
		if p.omitEmptyOutOfScopeBrokersFromMeans() {
			p.computeBrokerShares()
			p.recountTotals()
		}
	}
}

// makeRequiredChanges makes the changes that the operation needs regardless of traffic. The search may still
// choose other destinations for them.
func (p *planner) makeRequiredChanges() {
	switch {
	case p.op.Mode == RemoveBrokers:
		p.emptyLeavingBrokers()
	case p.op.balancesReplicas():
		p.markBrokersToFill()
		p.moveOffLeavingBrokersOnce()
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
		s.partitionLoads[i] = partitionLoad{partition: part,
			mayChange: p.mayReorder(part) && (p.op.Mode != DemoteBrokers || part.leaderDemoted)}
	}
	s.setTrafficLimits()
	s.recountTraffic()
	// Rates are multiples of the mean broker's traffic, and the mean broker leads meanLeaders partitions. The mean partition
	// therefore has 1/meanLeaders in and 1/meanLeaders out, so its leaderTraffic is 2/meanLeaders. A partition counts as busy
	// above an eighth of that, which is 0.25/meanLeaders.
	minBusyTraffic := 0.25 / p.meanLeaders
	for i := range s.partitionLoads {
		if part := &s.partitionLoads[i]; part.mayChange && part.leaderTraffic() > minBusyTraffic {
			s.busyPartitions = append(s.busyPartitions, part)
		}
	}
	slices.SortStableFunc(s.busyPartitions, func(a, b *partitionLoad) int { return cmp.Compare(b.leaderTraffic(), a.leaderTraffic()) })
	// Keep only the busiest partitions. Each broker picks up to exchangeCandidatesPerBroker partitions for its exchanges from
	// this list, which is limited to half that number per broker. A partition can be a candidate on every broker that holds a
	// replica of it.
	s.busyPartitions = s.busyPartitions[:min(len(s.busyPartitions), exchangeCandidatesPerBroker*len(s.brokerLoads)/2)]
	return s
}

func (part *partitionLoad) leaderTraffic() float64 {
	return part.rates[leaderBytesIn] + part.rates[bytesOut]
}

func (s *trafficSearch) recountTraffic() {
	for b := range s.brokerLoads {
		s.brokerLoads[b].traffic = s.brokerLoads[b].trafficOutsidePlan
		s.brokerLoads[b].hotLeaders = 0
	}
	for i := range s.partitionLoads {
		s.countTraffic(&s.partitionLoads[i], 1)
	}
}

// run searches for a better placement, and reports whether it changed anything. If the plan has no changes yet
// (alreadyChanged is false), run accepts only a clear gain. Traffic differs a little between any two measurements, and a
// balanced cluster must not get a new plan for that noise alone.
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

// smallCopyFraction is the fraction of the cluster's data that may be copied even for a gain within the measurement noise.
const smallCopyFraction = 0.02

// optimizeLeadersFirst searches with leader changes alone first, and copies replicas only if that is not enough. It allows
// copies from the start in two cases: a broker removal copies the same bytes anyway, and a broker whose replicas receive
// too much traffic is not helped by leader changes.
func (s *trafficSearch) optimizeLeadersFirst(start *checkpoint) *checkpoint {
	if s.op.Mode.OnlyReorders() {
		return s.optimize(start, false)
	}
	if s.op.Mode == RemoveBrokers || start.peakRatio(bytesIn) > 1+measurementNoise {
		return s.optimize(start, true)
	}
	leadersOnly := s.optimize(start, false)
	if leadersOnly.meetsAims() {
		return leadersOnly
	}
	s.restoreCheckpoint(start)
	if withCopies := s.optimize(leadersOnly, true); withCopies.isClearlyBetterThan(&leadersOnly.assessment) ||
		withCopies.fees-leadersOnly.fees < smallCopyFraction {
		return withCopies
	}
	return leadersOnly
}

// optimize sweeps with growing weights until all aims are met, and returns the best checkpoint so far.
func (s *trafficSearch) optimize(best *checkpoint, allowCopies bool) *checkpoint {
	s.setTrafficWeights(trafficWeightSchedule.initial, trafficLimitMargin)
	s.setWeights(diskWeightSchedule.initial, replicaWeightSchedule.initial, leaderWeightSchedule.initial)
	if s.op.Mode == RemoveBrokers {
		// In a removal, replica counts weigh as much as disk usage, as they do in a removal without measured traffic.
		s.setWeights(diskWeightSchedule.initial, diskWeightSchedule.initial, leaderWeightSchedule.initial)
	}
	for range maxSearchSweeps {
		s.sweep(allowCopies)
		s.tryExchanges(allowCopies)
		current := s.assess()
		if current.isBetterThan(&best.assessment) {
			best = s.saveCheckpoint(current)
		}
		if !s.raiseWeights(&current, allowCopies) {
			break
		}
	}
	return s.undoNeedlessChanges(best, allowCopies)
}

// undoNeedlessChanges reverts the changes that the traffic limits do not require. Such changes exist because the search
// tries to bring each broker trafficLimitMargin below its limit, and so takes more traffic off the broker than necessary.
// One more sweep with a much smaller margin reverts them, because reverting a change refunds its fee.
func (s *trafficSearch) undoNeedlessChanges(best *checkpoint, allowCopies bool) *checkpoint {
	if !best.meetsAims() {
		return best
	}
	// This weight is so high that no refunded fee makes up for exceeding a limit.
	const prohibitiveWeight = 1e6
	s.restoreCheckpoint(best)
	s.setTrafficWeights(prohibitiveWeight, trafficLimitMargin/20)
	for b := range s.brokerLoads {
		l := &s.brokerLoads[b]
		for k := range l.threshold {
			l.threshold[k] = max(l.threshold[k], l.traffic[k])
		}
	}
	s.sweep(allowCopies)
	if current := s.assess(); current.isBetterThan(&best.assessment) {
		return s.saveCheckpoint(current)
	}
	return best
}

// setTrafficWeights gives the traffic of all brokers the same weight in the cost. A broker's traffic costs nothing up to its
// limit minus margin.
func (s *trafficSearch) setTrafficWeights(weight, margin float64) {
	for b := range s.brokerLoads {
		l := &s.brokerLoads[b]
		for k := range l.limit {
			l.weight[k] = weight
			l.threshold[k] = l.limit[k] - margin
		}
	}
}

// raiseWeights raises the weights of the aims that are missed, and reports whether any weight grew. Each broker has its own
// traffic weights. A broker that stays above its limit therefore ends up pushing a partition to another busy broker, which in
// turn gives up a partition with less traffic.
func (s *trafficSearch) raiseWeights(current *assessment, allowCopies bool) (raised bool) {
	for b := range s.brokerLoads {
		l := &s.brokerLoads[b]
		for k := range l.traffic {
			if l.traffic[k] > l.limit[k] && l.weight[k] < trafficWeightSchedule.maximum {
				l.weight[k] *= trafficWeightSchedule.growth
				raised = true
			}
		}
	}
	diskWeight := s.diskWeight
	replicaWeight := s.replicaWeight
	leaderWeight := leaderWeightSchedule.next(s.leaderWeight, current.leaderRatio)
	if allowCopies {
		diskWeight = diskWeightSchedule.next(diskWeight, current.diskRatio)
		replicaWeight = replicaWeightSchedule.next(replicaWeight, current.replicaRatio)
	}
	raised = raised || diskWeight > s.diskWeight || replicaWeight > s.replicaWeight || leaderWeight > s.leaderWeight
	s.setWeights(diskWeight, replicaWeight, leaderWeight)
	return raised
}

// setWeights sets the weights of uneven disk usage, replica counts and leader counts, and updates the costs that depend on
// them.
func (s *trafficSearch) setWeights(diskWeight, replicaWeight, leaderWeight float64) {
	s.diskWeight = diskWeight
	s.replicaWeight = replicaWeight
	s.leaderWeight = leaderWeight
	s.baseCostStep = 2 * replicaWeight / (s.meanReplicas * s.meanReplicas)
	s.leaderCostStep = 2 * leaderWeight / (s.meanLeaders * s.meanLeaders)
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

func (s *trafficSearch) restoreCheckpoint(saved *checkpoint) {
	copy(s.assignmentBuffer, saved.assignments)
	for i := range s.partitions {
		part := &s.partitions[i]
		part.movedInRound = !slices.Equal(part.target, part.baseline)
		part.needsNewLeader = false
	}
	s.recountTotals()
	s.recountTraffic()
}
