package goal

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// This file checks that Kafka has carried out the steps of a plan. A step is the planned change of one partition, from the
// assignment From to the assignment To. Each deviation is recorded as a finding. The first argument of addNotMet and
// addUnknown says whether the finding may go away by itself within seconds, so that the check is worth repeating, and whether
// a person has to fix its cause. A topic is hidden if Sluice's Kafka user may not describe it.

// isReassignedByOthers reports whether somebody else is moving a partition, or has moved it to other brokers. It can tell
// that only for a step that just reorders replicas, and is false for all other steps.
func isReassignedByOthers(s *proposal.Step, p *observed.Partition) bool {
	return brokerids.Same(s.From, s.To) && (p.Reassigning() || !brokerids.Same(p.Replicas, s.To))
}

// checkSteps records findings for the approved steps that Kafka has not carried out. It ignores the steps of topics that were
// deleted or recreated.
func (c *cluster) checkSteps(f *findings, g Goal) {
	var hidden, reassigning, notAsPlanned, unknownLogDirs, notElected, reassignedByOthers, reordered countWithExample
	for i := range g.Steps {
		s := &g.Steps[i]
		p := observed.FindPartition(c.partitions, observed.TopicPartition{Topic: s.Topic, Partition: s.Partition})
		switch {
		case p != nil && g.Operation.Mode.OnlyReorders() && isReassignedByOthers(s, p):
			reassignedByOthers.add(s.Topic, s.Partition)
		case p != nil && p.Reassigning():
			reassigning.add(s.Topic, s.Partition)
		case p == nil && c.mayBeHidden(s.Topic):
			hidden.add(s.Topic, s.Partition)
		case p == nil || s.TopicID != "" && p.TopicID != s.TopicID:
		case !c.logDirsAreKnown(s):
			unknownLogDirs.add(s.Topic, s.Partition)
		case c.wasReordered(s, p, g) && c.isInPlannedDirs(s):
			reordered.add(s.Topic, s.Partition)
		case !c.matchesStep(s, p):
			notAsPlanned.add(s.Topic, s.Partition)
		case p.Leader != s.To[0]:
			notElected.add(s.Topic, s.Partition)
		}
	}
	reportUnfinishedSteps(f, hidden, reassigning, notAsPlanned, unknownLogDirs)
	reportNotElected(f, notElected, g)
	if reassignedByOthers.count > 0 {
		f.warn("the plan no longer applies to %s that somebody else has reassigned meanwhile", reassignedByOthers.describe("partition"))
	}
	if reordered.count > 0 {
		f.warn("a later change of leaders has replaced the planned order of the replicas of %s", reordered.describe("partition"))
	}
}

// wasReordered reports whether a partition is on its planned brokers, but in another order than planned because its leader
// was changed after the plan was made. The executor keeps such an order, so the step counts as done. The cases are:
//
//   - An order that is neither the planned nor the original one is accepted, because somebody must have chosen it.
//   - The original order may just mean that the step was never executed. It is accepted only if one of the planned brokers
//     was demoted after the plan was made, and the first planned broker that is not demoted is now the preferred leader.
//   - In the mode UserAssignment the user has specified the order, so any other order needs such a demotion, too.
func (c *cluster) wasReordered(s *proposal.Step, p *observed.Partition, g Goal) bool {
	if !brokerids.Same(p.Replicas, s.To) || slices.Equal(p.Replicas, s.To) {
		return false
	}
	op := g.Operation
	if op.Mode != placement.UserAssignment && !slices.Equal(p.Replicas, s.From) {
		return true
	}
	isDemoted := func(id int32) bool {
		isPromoted := op.Mode == placement.PromoteBrokers && slices.Contains(op.Brokers, id)
		return (c.defaultBrokerConfig.Demotes(id) || g.DemotedNow[id]) && !isPromoted
	}
	eligible := slices.DeleteFunc(slices.Clone(s.To), isDemoted)
	return slices.ContainsFunc(brokerids.Without(s.To, g.DemotedAtPlanning), isDemoted) && len(eligible) > 0 && p.Replicas[0] == eligible[0]
}

// reportUnfinishedSteps records one finding for each group of steps that are not known to be done. hidden counts the steps of
// topics that Sluice's Kafka user may not be allowed to describe.
func reportUnfinishedSteps(f *findings, hidden, reassigning, notAsPlanned, unknownLogDirs countWithExample) {
	// A reassignment in flight can copy data for hours. In contrast, a step that is not as planned may be done already, and
	// only be missing from the metadata of a broker that is a few seconds behind.
	if reassigning.count > 0 {
		f.addNotMet(willNotResolveSoon, "a reassignment is still in flight for %s", reassigning.describe("partition"))
	}
	if notAsPlanned.count > 0 {
		f.addNotMet(mayResolveSoon, "the plan does not show for %s", notAsPlanned.describe("partition"))
	}
	if hidden.count > 0 {
		f.addUnknown(mayNeedManualFix, "Kafka does not show %s of the plan; %s", hidden.describe("partition"), grantDescribeAdvice)
	}
	if unknownLogDirs.count > 0 {
		f.addUnknown(mayResolveSoon, "the log directories of %s are not known, because a broker does not answer", unknownLogDirs.describe("partition"))
	}
}

func reportNotElected(f *findings, notElected countWithExample, g Goal) {
	switch {
	case notElected.count == 0:
	case g.Operation.Mode.OnlyReorders():
		f.addNotMet(mayResolveSoon, "the planned leader does not lead %s; it has to run and be in sync", notElected.describe("partition"))
	default:
		f.warn("the preferred leader does not lead %s yet; Kafka elects it once it is in sync, if auto.leader.rebalance.enable is on", notElected.describe("partition"))
	}
}

// changesLogDir reports whether a step moves the replica of a broker to another of its log directories.
func changesLogDir(s *proposal.Step, broker int32) bool {
	return s.LogDirs[broker] != "" && slices.Contains(s.From, broker) && slices.Contains(s.To, broker)
}

func (c *cluster) logDirsAreKnown(s *proposal.Step) bool {
	return !slices.ContainsFunc(s.To, func(id int32) bool { return changesLogDir(s, id) && !c.dirs[id].Known() })
}

// matchesStep reports whether a partition has the replicas, the order and the log directories that its step plans. A step
// that changes none of these is a leader election, and matches only if the preferred leader leads.
func (c *cluster) matchesStep(s *proposal.Step, p *observed.Partition) bool {
	if len(s.To) == 0 || !slices.Equal(p.Replicas, s.To) {
		return false
	}
	if slices.Equal(s.From, s.To) && len(s.LogDirs) == 0 {
		return p.Leader == s.To[0]
	}
	return c.isInPlannedDirs(s)
}

// isInPlannedDirs reports whether each replica that a step moves within its broker is in its planned log directory.
func (c *cluster) isInPlannedDirs(s *proposal.Step) bool {
	return !slices.ContainsFunc(s.To, func(id int32) bool {
		dirs, _ := c.dirs[id].Get()
		const future = false // the current log, not the unfinished copy of a move
		_, dirIndex := observed.FindReplica(dirs, observed.TopicPartition{Topic: s.Topic, Partition: s.Partition}, future)
		return changesLogDir(s, id) && (dirIndex < 0 || dirs[dirIndex].Path != s.LogDirs[id])
	})
}
