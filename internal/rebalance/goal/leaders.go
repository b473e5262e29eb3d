package goal

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/words"
)

// checkLeaders checks the goals of the modes that only change leaders.
func (c *cluster) checkLeaders(f *findings, g Goal) {
	brokers := brokerids.Union(g.Operation.Brokers)
	if g.Operation.Mode == placement.DemoteBrokers {
		for _, id := range brokers {
			c.checkDemoted(f, id, brokerids.Union(brokers, g.Demoted))
			c.checkNoHiddenLeaders(f, id)
		}
		return
	}
	c.checkSteps(f, g)
	if g.Operation.Mode == placement.PromoteBrokers {
		c.checkPromoted(f, g)
	}
	c.warnOfHidden(f)
}

// checkDemoted records a finding for the partitions of which a demoted broker is still the leader or the preferred leader,
// grouped by cause. Being the preferred leader counts because Kafka would elect the broker again. demoted lists all demoted
// brokers.
func (c *cluster) checkDemoted(f *findings, id int32, demoted []int32) {
	var ledInFlight, preferredInFlight, onlyDemoted, noneInISR, onCordoned, other tally
	cordoned := c.cordonedBrokers()
	for i := range c.partitions {
		switch p := &c.partitions[i]; {
		case !isLeaderOrPreferred(p, id):
		case p.Reassigning() && p.Leader == id:
			ledInFlight.add(p.Topic, p.ID)
		case p.Reassigning():
			preferredInFlight.add(p.Topic, p.ID)
		case len(brokerids.Without(p.Replicas, demoted)) == 0:
			onlyDemoted.add(p.Topic, p.ID)
		case len(brokerids.Without(p.InSync, demoted)) == 0:
			noneInISR.add(p.Topic, p.ID)
		case p.Replicas[0] == id && len(brokerids.Both(p.Replicas, cordoned)) > 0:
			onCordoned.add(p.Topic, p.ID)
		default:
			other.add(p.Topic, p.ID)
		}
	}
	if ledInFlight.count > 0 {
		f.notMet(needsMoves, "broker %d still leads %s with a reassignment in flight; demote it again when that is done", id, ledInFlight.describe("partition"))
	}
	if preferredInFlight.count > 0 {
		f.notMet(needsMoves, "broker %d is the preferred leader of %s with a reassignment in flight; demote it again when that is done", id, preferredInFlight.describe("partition"))
	}
	if onlyDemoted.count > 0 {
		f.notMet(needsUser, "broker %d keeps %s with replicas only on demoted brokers; add or move a replica", id, onlyDemoted.describe("partition"))
	}
	if noneInISR.count > 0 {
		f.notMet(needsUser, "broker %d keeps %s with no other replica in sync that may lead; wait until there is one", id, noneInISR.describe("partition"))
	}
	if onCordoned.count > 0 {
		f.notMet(needsUser, "broker %d keeps %s with a replica on a cordoned broker; uncordon %s, demote, then cordon again", id, onCordoned.describe("partition"), words.Brokers(cordoned, maxNamed))
	}
	if other.count > 0 {
		f.notMet(transient, "broker %d is still the leader or the preferred leader of %s", id, other.describe("partition"))
	}
}

func isLeaderOrPreferred(p *observed.Partition, id int32) bool {
	return p.Leader == id || slices.Index(p.Replicas, id) == 0
}

func (c *cluster) cordonedBrokers() (ids []int32) {
	for _, b := range c.registration.Brokers {
		if yes, _ := (observed.Cluster{LogDirs: c.dirs}).Cordoned(b.ID); yes {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

// checkNoHiddenLeaders makes the verdict Unknown if a broker may hold topics that the user may not describe. Such topics are
// missing from the metadata, so the broker might still lead their partitions.
func (c *cluster) checkNoHiddenLeaders(f *findings, id int32) {
	dirs, answered := c.dirs[id].Get()
	if pattern, known := c.hiddenPattern.Get(); !answered && (!known || pattern != "" || slices.ContainsFunc(c.unlisted, c.mayBeHidden)) {
		f.unknown(mayNeedUser, "broker %d does not answer, and may be the preferred leader of topics that are hidden from this user; %s, or start the broker", id, grantDescribe)
	}
	var hidden tally
	for i := range dirs {
		for _, log := range dirs[i].Held {
			if !c.isAssigned(log.TopicPartition, id) && c.mayBeHidden(log.Topic) {
				hidden.add(log.Topic, log.Partition)
			}
		}
	}
	if hidden.count > 0 {
		f.unknown(mayNeedUser, "broker %d may lead %s that Kafka does not show; %s", id, hidden.describe("partition"), grantDescribe)
	}
}
