package placement

import (
	"math"
	"slices"
)

// This file balances disk usage and replica counts. Three terms describe how:
//
//   - The cost measures how unbalanced the cluster is. The planner tries to lower it.
//   - The price is what copying one byte is charged.
//   - The fee of a move is the price times the replica's size, plus a small fixed amount.
//
// A sweep visits all replicas, and moves each one whose move lowers the cost by more than its fee. A high price therefore
// allows only the moves that gain most per byte.
//
// A broker's share is what the broker would hold in a perfectly balanced cluster. The desired deviation is the standard
// deviation of disk usage that counts as balanced. An added broker is a broker that the operation asks to fill. A broker's
// share of the replicas is a range, from minShareToMeanRatio to maxShareToMeanRatio times the mean per broker. Both ratios
// are 1, unless the broker's disk size or rack calls for fewer or more replicas.

// DefaultDeviation is the default of Operation.TargetDiskDeviation.
const DefaultDeviation = 0.042

const (
	infinite = math.MaxFloat64
	// priceDecay is the factor by which the price of copying falls after each sweep.
	priceDecay = 0.75
	// usualPrice and lowestPrice are prices of copying, as multiples of the desired deviation. Below the usual price, much
	// data moves for a small gain. A plan at such a low price is therefore kept only if it reaches the desired balance, which
	// rack awareness can prevent.
	usualPrice, lowestPrice = 2, 0.5
	// maxPriceCorrections limits the sweeps in which minimizeCopiedBytes searches for a plan that copies less and is still
	// balanced.
	maxPriceCorrections = 8
	// minimizeCopiedBytes aims at 98.5% of the desired deviation, and stops as soon as the deviation is between 97% and 100%
	// of it.
	targetDeviationRatio, minDeviationRatio = 0.985, 0.97
	// A broker should hold between minReplicaRatio and maxReplicaRatio times its share of the replicas.
	minReplicaRatio, maxReplicaRatio = 2.0 / 3, 4.0 / 3
	// minAddedRatio is the fraction of its share of replicas and bytes that an added broker should reach. The standard
	// deviation does not ensure that, because one empty broker among hundreds hardly changes it.
	minAddedRatio = 0.875
	// maxSweeps and maxRounds are safety limits. Each iteration lowers the cost, so the loops end much earlier.
	maxSweeps = 100
	maxRounds = 100
)

// balance restores rack awareness and balances the brokers. It repeats its steps in rounds until a round changes nothing,
// so that planning again on the result yields an empty plan.
func (p *planner) balance() {
	for range maxRounds {
		p.markBrokersToFill()
		if p.op.Mode == MoveTopics {
			p.moveOffLeavingBrokersOnce()
		}
		p.fixRacks()
		if !p.isBalanced() {
			p.balanceReplicas()
		}
		p.relieveFullDisks()
		reordered, _ := p.chooseLeaders()
		p.rechooseLogDirs()
		moved := p.commitRound()
		if !moved && !reordered {
			return
		}
		// Operation.Scope can forbid a broker to receive replicas. Once such an out-of-scope broker is empty, it stops
		// counting in the means per broker, so the other brokers' shares grow.
		if p.omitEmptyOutOfScopeBrokersFromMeans() {
			p.computeBrokerShares()
			p.recountTotals()
		}
	}
}

// commitRound ends a round of planning. The target assignments become the baseline, which is the state against which the
// next round counts moves and charges fees. It reports whether any replica moved in the round.
func (p *planner) commitRound() bool {
	changed := false
	for i := range p.partitions {
		part := &p.partitions[i]
		part.baselineLeader = part.target[0]
		part.leaderDemoted = false
		if !slices.Equal(part.target, part.baseline) || !slices.Equal(part.targetDirs(), part.baselineDirs()) {
			copy(part.baseline, part.target)
			copy(part.baselineDirs(), part.targetDirs())
			part.movedInRound = false
			changed = true
		}
	}
	return changed
}

// balanceReplicas balances disk usage and replica counts. If it cannot achieve both, it tries to balance disk usage alone.
func (p *planner) balanceReplicas() {
	before := p.saveTargets()
	disksWereBalanced := p.disksAreBalanced()
	if p.sweepAtFallingPrices(p.isBalanced) {
		return
	}
	if p.disksAreBalanced() || !disksWereBalanced && p.replicasAreBalanced() {
		return
	}
	compromise := p.saveTargets()
	p.restoreTargets(before)
	if !p.disksAreBalanced() && !p.sweepAtFallingPrices(p.disksAreBalanced) {
		p.restoreTargets(compromise)
	}
}

// sweepAtFallingPrices sweeps with a falling price until isBalanced returns true, and reports whether that happened.
// Otherwise it keeps only the moves that are worthwhile at usualPrice.
func (p *planner) sweepAtFallingPrices(isBalanced func() bool) (reached bool) {
	usualCopyPrice := usualPrice * p.desiredDeviation
	lowestCopyPrice := lowestPrice * p.desiredDeviation
	_, smallest, largest := p.diskDeviation()
	for price := 1.5 * (largest - smallest); price > usualCopyPrice; price *= priceDecay {
		p.sweep(price)
		if isBalanced() {
			p.minimizeCopiedBytes(price, isBalanced)
			return true
		}
	}
	for range maxSweeps {
		moved := p.sweep(usualCopyPrice)
		if isBalanced() {
			p.minimizeCopiedBytes(usualCopyPrice, isBalanced)
			return true
		}
		if moved == 0 {
			break
		}
	}
	targetsAtUsualPrice := p.saveTargets()
	for price := usualCopyPrice * priceDecay; price >= lowestCopyPrice; price *= priceDecay {
		p.sweep(price)
		if isBalanced() {
			p.minimizeCopiedBytes(price, isBalanced)
			return true
		}
	}
	p.restoreTargets(targetsAtUsualPrice)
	return false
}

// minimizeCopiedBytes searches for the highest price at which the brokers are still balanced, because that moves the fewest
// bytes.
func (p *planner) minimizeCopiedBytes(price float64, isBalanced func() bool) {
	bestTargets := p.saveTargets()
	fewestBytes := p.movedBytes()
	for i := 0; i < maxPriceCorrections; i++ {
		ratio := p.diskImbalance()
		if ratio <= 1 && ratio > minDeviationRatio {
			break
		}
		priceFactor := targetDeviationRatio / max(ratio, 0.25)
		// If the disks are out of balance again, the price was raised too far and has to fall. A small price cut restores
		// little balance, so make the cut larger.
		if priceFactor < targetDeviationRatio {
			priceFactor *= math.Sqrt(priceFactor)
		}
		price *= priceFactor
		if p.sweep(price) == 0 {
			// The next correction would be the same and would probably move nothing either, so apply both at once.
			price *= priceFactor
			i++
			continue
		}
		// If two plans move the same bytes, the later plan spreads empty topics better.
		if moved := p.movedBytes(); moved <= fewestBytes && isBalanced() {
			bestTargets = p.saveTargets()
			fewestBytes = moved
		}
	}
	p.restoreTargets(bestTargets)
}

func (p *planner) isBalanced() bool { return p.replicasAreBalanced() && p.disksAreBalanced() }

// replicasAreBalanced reports whether no broker has far too few or too many replicas. This needs its own check, because the
// replicas of empty topics do not show in disk usage.
func (p *planner) replicasAreBalanced() bool {
	for i := range p.brokers {
		b := &p.brokers[i]
		replicas := float64(b.replicas)
		maxShare := b.maxShareToMeanRatio * p.meanReplicas
		if b.mayReceiveReplicas && (p.replicaDeficit(b) > 0 || replicas > max(maxReplicaRatio*maxShare, maxShare+2)) {
			return false
		}
	}
	return true
}

// replicaDeficit returns how many replicas a broker lacks for its share. It returns 0 if the broker is close enough to its
// share: within one replica, or at minReplicaRatio of it (minAddedRatio for an added broker).
func (p *planner) replicaDeficit(b *broker) float64 {
	replicas := float64(b.replicas)
	minShare := b.minShareToMeanRatio * p.meanReplicas
	minRatio := minReplicaRatio
	if b.added {
		minRatio = minAddedRatio
	}
	if replicas >= minRatio*minShare || replicas > minShare-1 {
		return 0
	}
	return minShare - replicas
}

func (p *planner) disksAreBalanced() bool { return p.diskImbalance() <= 1 }

// diskImbalance returns how uneven disk usage is, as a multiple of what is tolerated. The result is at most 1 if disk usage
// is within the desired deviation and all added brokers hold nearly their share of bytes.
func (p *planner) diskImbalance() float64 {
	deviation, _, _ := p.diskDeviation()
	ratio := deviation / p.desiredDeviation
	for i := range p.brokers {
		if b := &p.brokers[i]; b.added && b.mayReceiveReplicas {
			ratio = max(ratio, p.usageDeficit(b)/p.toleratedDeficit())
		}
	}
	return ratio
}

// usageDeficit returns the fraction of its share of bytes that a broker lacks.
func (p *planner) usageDeficit(b *broker) float64 {
	return p.meanUsage - float64(b.bytes)*b.usagePerByte
}

// toleratedDeficit returns the usageDeficit up to which a broker counts as filled. It grows with the desired
// deviation.
func (p *planner) toleratedDeficit() float64 {
	return (1 - minAddedRatio) * max(1, p.desiredDeviation/DefaultDeviation)
}

// byteDeficit returns how many bytes a broker lacks for its share, or 0 if it counts as filled.
func (p *planner) byteDeficit(b *broker) float64 {
	if p.usageDeficit(b) <= p.toleratedDeficit() {
		return 0
	}
	return p.usageDeficit(b) / b.usagePerByte
}

// diskDeviation returns the standard deviation, the minimum and the maximum of disk usage, relative to the mean.
func (p *planner) diskDeviation() (standard, smallest, largest float64) {
	var n, sum, squares float64
	smallest = infinite
	for i := range p.brokers {
		if b := &p.brokers[i]; b.unavailableReason() == "" {
			usage := float64(b.bytes) * b.usagePerByte
			n++
			sum += usage
			squares += (usage - 1) * (usage - 1)
			smallest = min(smallest, usage)
			largest = max(largest, usage)
		}
	}
	if n == 0 {
		return 0, 0, 0
	}
	// squares sums the squared distances from 1. Subtracting meanOffset² gives the variance around the real mean.
	meanOffset := sum/n - 1
	return math.Sqrt(max(0, squares/n-meanOffset*meanOffset)), smallest, largest
}

// movedBytes returns the size of the replicas that this round moves to other brokers.
func (p *planner) movedBytes() int64 {
	var sum int64
	for i := range p.partitions {
		part := &p.partitions[i]
		for j, b := range part.target {
			if b != part.baseline[j] && !slices.Contains(part.baseline, b) {
				sum += part.bytes
			}
		}
	}
	return sum
}

// saveTargets returns a copy of all target assignments and their log directories, for restoreTargets.
func (p *planner) saveTargets() []int32 {
	all := make([]int32, 0, p.replicas)
	for i := range p.partitions {
		all = append(append(all, p.partitions[i].target...), p.partitions[i].targetDirs()...)
	}
	return all
}

func (p *planner) restoreTargets(assignments []int32) {
	for i := range p.partitions {
		part := &p.partitions[i]
		assignments = assignments[copy(part.target, assignments):]
		assignments = assignments[copy(part.targetDirs(), assignments):]
		// A target that the planner has never modified still equals its baseline, so the comparison is skipped for speed.
		part.movedInRound = part.everModifiedByPlanner && !slices.Equal(part.target, part.baseline)
	}
	p.recountTotals()
}
