package placement

import (
	"cmp"
	"slices"
)

// This file defines the planner's state. The package comment explains the algorithm. These terms are used here:
//
//   - The cost is a number that measures imbalance. The planner moves replicas to lower it.
//   - A sweep is one pass over all replicas that may move.
//   - A round is one pass through all phases of planning. Rounds repeat until nothing changes.
//   - A broker's share is what the broker would hold in a perfectly balanced cluster.
//   - Crowding is the part of the cost that penalizes spreading a topic's replicas unevenly (crowding.go).
//   - The scope is Operation.Scope, the topics and brokers that the user lets the plan use.

// planner holds the state of the cluster as planned so far. It refers to brokers, racks and topics by their index
// in its slices, not by ID or name.
type planner struct {
	op      Operation
	brokers []broker
	// brokerCosts holds the cost of adding a replica to each broker, in the order of brokers, and a copy of each broker's
	// rack and leaving fields. It is a separate, compact slice for speed, because sweeps read little else.
	brokerCosts []brokerCost
	racks       []rack
	topics      []topic
	// partitions is sorted by descending size. movablePartitions holds the partitions whose replicas may move to other
	// brokers.
	partitions        []partition
	movablePartitions []*partition
	// assignmentBuffer is the array that backs the target and baseline assignments of all partitions.
	assignmentBuffer []int32
	// hasTraffic reports that some partition has traffic, and hasDemoted that some broker is demoted.
	hasTraffic, hasDemoted bool
	// replicas and bytes are the totals of all partitions.
	replicas int
	bytes    float64
	// meanBytes, meanReplicas and meanLeaders are the means over the brokers that remain in the cluster. In a nearly empty
	// cluster, meanBytes is raised to a minimum, so that a few kilobytes do not look like a large imbalance.
	meanBytes, meanReplicas, meanLeaders float64
	// meanUsage is the mean disk usage, measured in units of meanBytes. It is normally 1. It is below 1 if meanBytes was
	// raised to its minimum: with 6 MB per broker and a minimum of 24 MB, it is 0.25.
	meanUsage float64
	// desiredDeviation is the standard deviation of disk usage that counts as balanced.
	desiredDeviation float64
	// noRackIndex is the index of the entry in racks that groups the brokers without a rack. It is -1 if all brokers have a
	// rack, or if no broker has one. racksAfterOperation counts the other racks that still have a broker after the operation.
	noRackIndex         int32
	racksAfterOperation int
	// moves and leaderChanges count all changes so far, including those that were undone.
	moves, leaderChanges int
	// diskWeight and replicaWeight are the weights of uneven disk usage and of uneven replica counts in the cost.
	diskWeight, replicaWeight float64
	// crowdingCost is the cost of each replica that a broker holds beyond its limit for the replica's topic. baseCostStep is
	// how much each replica on a broker raises costCurve.base, the part of the next replica's cost that does not depend on
	// its size.
	crowdingCost, baseCostStep float64
	// candidatesEvaluated counts the replicas and brokers that were considered. Only unit tests read it, to check how the
	// planning effort grows.
	candidatesEvaluated int
	// hasJBOD reports that some broker has several log directories.
	hasJBOD bool
	// replicationFactorProblems holds, for each affected partition, the reason why it cannot get the desired replication
	// factor.
	replicationFactorProblems map[*partition]string
	// topicInScope reports whether a topic is in scope.
	topicInScope func(topic string) bool
}

// broker is the planner's state of one broker.
type broker struct {
	// Broker is the caller's input. Its field Reassigned is the bytes of the replicas whose partitions are already being
	// reassigned, and Other is the bytes of data other than replicas. Why is the text that explains a cordon or exclusion.
	Broker
	rack int32
	// leaving reports that the operation moves all replicas off the broker.
	leaving bool
	// unregistered reports that the broker appears only in assignments.
	unregistered bool
	// outOfScope reports that the scope keeps the broker from getting replicas and leadership.
	outOfScope bool
	// ignoredInMeans reports that the broker is out of scope and empty, so it does not count for the means.
	ignoredInMeans bool
	// mayReceiveReplicas reports that the broker can get replicas in this operation.
	mayReceiveReplicas bool
	// added reports that the operation asks for replicas to be moved to the broker, as AddBrokers does.
	added bool
	// needsFilling reports that the broker is added or nearly empty, and should get its share of each topic.
	needsFilling bool
	// inOperation reports that the broker is in Operation.Brokers.
	inOperation bool
	// noNewLeaders reports that the broker must not become the preferred leader of more partitions.
	noNewLeaders bool
	// bytes is the size of the broker's replicas, and byteLimit is the size that they may reach. byteLimit normally equals
	// hardByteLimit, but a broker removal first tries a lower value.
	bytes     int64
	byteLimit int64
	// hardByteLimit is the size of replicas that the disk limit allows.
	hardByteLimit int64
	replicas      int
	leaders       int
	// usagePerByte converts bytes to disk usage relative to the mean. It is 1 divided by the broker's share of bytes.
	usagePerByte float64
	// minShareToMeanRatio and maxShareToMeanRatio are the fewest and the most replicas that the broker should hold, as
	// multiples of the mean. Both are 1, unless the broker's disk size or rack calls for fewer or more replicas.
	minShareToMeanRatio, maxShareToMeanRatio float64
	// dirs are its log directories if it has several.
	dirs []logDir
}

// staysInCluster reports whether the broker is part of the cluster after the operation, and so counts for the means.
func (b *broker) staysInCluster() bool { return !b.leaving && !b.unregistered && !b.ignoredInMeans }

// diskUsage returns the fraction of the disks that is used, including b.Other, the bytes of data other than replicas.
func (b *broker) diskUsage() float64 { return float64(b.bytes+b.Other) / float64(b.Capacity) }

// unavailableReason explains why a broker cannot get replicas. It returns "" if the broker can get them.
func (b *broker) unavailableReason() string {
	switch {
	case b.unregistered:
		return "not registered"
	case b.leaving:
		return "being removed"
	case b.Cordoned:
		return cmp.Or(b.Why, "cordoned")
	case b.Excluded:
		return cmp.Or(b.Why, "excluded")
	case b.Fenced:
		return "fenced"
	case b.Capacity <= 0:
		return cmp.Or(b.Why, "of unknown disk size")
	}
	return ""
}

// blocksReassignments reports whether Kafka refuses assignments that include the broker, so that its partitions
// cannot change.
func (b *broker) blocksReassignments() bool { return !b.leaving && (b.Cordoned || b.unregistered) }

// rack groups the brokers with the same broker.rack. Those that can get replicas are planner.brokers[first:end].
type rack struct {
	first, end int32
	// brokersAfterOperation counts the rack's brokers that stay in the cluster. outOfScopeBrokers counts how many of these
	// brokers the scope excludes.
	brokersAfterOperation, outOfScopeBrokers int
}

// partition is the planner's state of one partition.
type partition struct {
	// current is the partition as Kafka shows it, with broker IDs. It never changes.
	current *Partition
	topic   int32
	// excludedFromBalancing reports that only replicas on leaving brokers may move.
	excludedFromBalancing bool
	// pinned reports that the assignment cannot change: the topic is out of scope, or a broker blocks reassignments.
	pinned bool
	// everModifiedByPlanner reports that the planner has modified target at some point, so target may differ from the
	// assignment in Kafka. It stays set if the modification is undone.
	everModifiedByPlanner bool
	// movedInRound reports that target differs from baseline.
	movedInRound bool
	// needsNewLeader reports that the preferred leader was moved or demoted, so replaceLeaders has to choose one.
	needsNewLeader bool
	// leaderUncounted reports that the partition is left out of the brokers' leader counts for the moment, because
	// replaceLeaders is choosing its leader.
	leaderUncounted bool
	// leaderDemoted reports that the leadership is being taken from a demoted broker.
	leaderDemoted bool
	// underReplicated reports that a replica is missing from the ISR.
	underReplicated bool
	// baselineLeader is the preferred leader at the start of the round.
	baselineLeader int32
	bytes          int64
	// target is the target assignment as planned so far, as indexes of brokers. The slice's spare capacity stores the
	// replicas' log directories: with three replicas, the brokers are target[0:3] and the directories target[3:6].
	target []int32
	// baseline is the assignment at the start of the round, which in the first round is the current assignment. It is
	// reordered together with target, so baseline[i] is the broker that target[i] replaces.
	baseline []int32
}

// targetDirs returns the log directory of each target replica, as an index into its broker's dirs or noDir. It is
// empty if no broker has several log directories.
func (part *partition) targetDirs() []int32 { return part.target[len(part.target):cap(part.target)] }

// baselineDirs is like targetDirs for the baseline assignment.
func (part *partition) baselineDirs() []int32 {
	return part.baseline[len(part.baseline):cap(part.baseline)]
}

// recountTotals recomputes the totals of all brokers and topics from the target assignments.
func (p *planner) recountTotals() {
	for i := range p.brokers {
		b := &p.brokers[i]
		b.bytes = b.Reassigned // Start with the bytes of the partitions that are already being reassigned.
		b.replicas = 0
		b.leaders = 0
		for j := range b.dirs {
			b.dirs[j].bytes = b.dirs[j].Reassigned
			b.dirs[j].replicas = 0
		}
	}
	for i := range p.topics {
		clear(p.topics[i].replicasByBroker)
		clear(p.topics[i].leadersByBroker)
	}
	for i := range p.partitions {
		p.addToTotals(&p.partitions[i], 1)
	}
	for i := range p.brokers {
		p.updateCost(int32(i))
	}
	p.updateMinCrowdingCosts()
}

// addToTotals adds a partition to the totals of its brokers, or subtracts it if sign is -1. It does not update p.brokerCosts.
func (p *planner) addToTotals(part *partition, sign int) {
	if len(part.target) > 0 { // The target is briefly empty while all replicas are replaced.
		p.countLeader(part, sign)
	}
	t := &p.topics[part.topic]
	for _, b := range part.target {
		p.brokers[b].bytes += int64(sign) * part.bytes
		p.brokers[b].replicas += sign
		p.countTopicReplicas(t, b, int32(sign))
	}
	for j, d := range part.targetDirs() {
		if d != noDir {
			p.brokers[part.target[j]].dirs[d].add(int64(sign)*part.bytes, int64(sign))
		}
	}
}

// moveReplica puts a replica on another broker.
func (p *planner) moveReplica(part *partition, replica int, to int32) {
	if p.hasJBOD {
		p.moveToDirOnBroker(part, replica, to)
	}
	from := part.target[replica]
	p.countLeader(part, -1)
	part.target[replica] = to
	p.countLeader(part, 1)
	part.needsNewLeader = part.needsNewLeader || replica == 0
	p.moves++
	part.everModifiedByPlanner = true
	part.movedInRound = !slices.Equal(part.target, part.baseline)
	source := &p.brokers[from]
	destination := &p.brokers[to]
	source.bytes -= part.bytes
	destination.bytes += part.bytes
	source.replicas--
	destination.replicas++
	p.countTopicReplicas(&p.topics[part.topic], from, -1)
	p.countTopicReplicas(&p.topics[part.topic], to, 1)
	p.updateCost(from)
	p.updateCost(to)
}

// mayMove reports whether a replica may go to another broker.
func (p *planner) mayMove(part *partition, replica int) bool {
	if p.op.Mode == MoveTopics && p.hasLeavingReplica(part) {
		return false // Only evacuatePartition moves these replicas, because they must leave their brokers together.
	}
	if p.op.Mode == RemoveBrokers || part.excludedFromBalancing {
		return !part.pinned && p.brokers[part.baseline[replica]].leaving
	}
	return !part.pinned
}
