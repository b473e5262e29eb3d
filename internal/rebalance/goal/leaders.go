package goal

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/words"
)

// checkLeaders checks the result of a rebalance that only changes leaders: one that demotes brokers, promotes brokers, or
// balances leaders. It adds a finding to f for each reason why the goal is not met, or why the result is unknown. The first
// argument of addNotMet and addUnknown says whether the finding may go away by itself within seconds, so that the check is
// worth repeating, and whether a person has to fix its cause.
func (c *cluster) checkLeaders(f *findings, g Goal) {
	brokers := brokerids.Union(g.Operation.Brokers) // sorted, without duplicates
	if g.Operation.Mode == placement.DemoteBrokers {
		for _, id := range brokers {
			c.checkDemoted(f, id, brokerids.Union(brokers, g.DemotedAtPlanning))
			c.checkNoHiddenLeaders(f, id)
		}
		return
	}
	c.checkSteps(f, g)
	if g.Operation.Mode == placement.PromoteBrokers {
		c.checkPromoted(f, g)
	}
	c.warnAboutHiddenTopics(f)
}

// checkDemoted reports the partitions that still have a demoted broker as their leader or preferred leader, grouped by
// cause. Being the preferred leader counts because Kafka would elect the broker again. demoted lists all demoted brokers.
func (c *cluster) checkDemoted(f *findings, id int32, demoted []int32) {
	var ledWhileReassigning, preferredWhileReassigning, onlyDemotedReplicas, onlyDemotedInISR,
		withCordonedReplica, withoutKnownCause countWithExample
	cordoned := c.cordonedBrokers()
	for i := range c.partitions {
		switch p := &c.partitions[i]; {
		case !isLeaderOrPreferred(p, id):
		case p.Reassigning() && p.Leader == id:
			ledWhileReassigning.add(p.Topic, p.ID)
		case p.Reassigning():
			preferredWhileReassigning.add(p.Topic, p.ID)
		case len(brokerids.Without(p.Replicas, demoted)) == 0:
			onlyDemotedReplicas.add(p.Topic, p.ID)
		case len(brokerids.Without(p.InSync, demoted)) == 0:
			onlyDemotedInISR.add(p.Topic, p.ID)
		case p.Replicas[0] == id && len(brokerids.Intersection(p.Replicas, cordoned)) > 0:
			withCordonedReplica.add(p.Topic, p.ID)
		default:
			withoutKnownCause.add(p.Topic, p.ID)
		}
	}
	if ledWhileReassigning.count > 0 {
		f.addNotMet(willNotResolveSoon, "broker %d still leads %s with a reassignment in flight; demote it again when that is done", id, ledWhileReassigning.describe("partition"))
	}
	if preferredWhileReassigning.count > 0 {
		f.addNotMet(willNotResolveSoon, "broker %d is the preferred leader of %s with a reassignment in flight; demote it again when that is done", id, preferredWhileReassigning.describe("partition"))
	}
	// In the next three messages, "keeps" means that the broker stays the leader or the preferred leader.
	if onlyDemotedReplicas.count > 0 {
		f.addNotMet(needsManualFix, "broker %d keeps %s with replicas only on demoted brokers; add or move a replica", id, onlyDemotedReplicas.describe("partition"))
	}
	if onlyDemotedInISR.count > 0 {
		f.addNotMet(needsManualFix, "broker %d keeps %s with no other replica in sync that may lead; wait until there is one", id, onlyDemotedInISR.describe("partition"))
	}
	if withCordonedReplica.count > 0 {
		f.addNotMet(needsManualFix, "broker %d keeps %s with a replica on a cordoned broker; uncordon %s, demote, then cordon again", id, withCordonedReplica.describe("partition"), words.Brokers(cordoned, maxListedItems))
	}
	if withoutKnownCause.count > 0 {
		f.addNotMet(mayResolveSoon, "broker %d is still the leader or the preferred leader of %s", id, withoutKnownCause.describe("partition"))
	}
}

func isLeaderOrPreferred(p *observed.Partition, id int32) bool {
	return p.Leader == id || slices.Index(p.Replicas, id) == 0
}

func (c *cluster) cordonedBrokers() (ids []int32) {
	for _, b := range c.brokerList.Brokers {
		if isCordoned, _ := (observed.Cluster{LogDirs: c.dirs}).Cordoned(b.ID); isCordoned {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

// checkNoHiddenLeaders makes the verdict Unknown if a broker may hold topics that the user may not describe. Such topics are
// missing from the metadata, so the broker might still lead their partitions.
func (c *cluster) checkNoHiddenLeaders(f *findings, id int32) {
	dirs, answered := c.dirs[id].Get()
	// pattern is an ACL pattern of topics that the user may not describe, such as "pay*". It is empty if the user may
	// describe all topics. The logs of a broker that does not answer are unknown, so any sign of a hidden topic counts.
	if pattern, known := c.undescribableTopicPattern.Get(); !answered && (!known || pattern != "" || slices.ContainsFunc(c.topicsMissingFromMetadata, c.mayBeHidden)) {
		f.addUnknown(mayNeedManualFix, "broker %d does not answer, and may be the preferred leader of topics that are hidden from this user; %s, or start the broker", id, grantDescribeAdvice)
	}
	var hidden countWithExample
	for i := range dirs {
		for _, log := range dirs[i].Held { // the replicas in the directory
			if !c.isAssigned(log.TopicPartition, id) && c.mayBeHidden(log.Topic) {
				hidden.add(log.Topic, log.Partition)
			}
		}
	}
	if hidden.count > 0 {
		f.addUnknown(mayNeedManualFix, "broker %d may lead %s that Kafka does not show; %s", id, hidden.describe("partition"), grantDescribeAdvice)
	}
}
