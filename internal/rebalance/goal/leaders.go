package goal

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/words"
)

// leadership judges the modes that only change leaders.
func (c *cluster) leadership(f *findings, g Goal) {
	brokers := brokerids.Union(g.Operation.Brokers)
	if g.Operation.Mode == placement.DemoteBrokers {
		for _, id := range brokers {
			c.leadsNothing(f, id, brokerids.Union(brokers, g.Demoted))
			c.hidesNothing(f, id)
		}
		return
	}
	c.stepsShow(f, g)
	if g.Operation.Mode == placement.PromoteBrokers {
		c.checkPromoted(f, g)
	}
	c.warnOfHidden(f)
}

// leadsNothing finds the partitions that a broker leads, or that Kafka would give back to it.
func (c *cluster) leadsNothing(f *findings, id int32, demoted []int32) {
	var ledInFlight, preferredInFlight, alone, behind, frozen, other some
	cordoned := c.cordoned()
	for i := range c.partitions {
		switch p := &c.partitions[i]; {
		case !leadsOrPreferred(p, id):
		case p.Reassigning() && p.Leader == id:
			ledInFlight.add(p.Topic, p.ID)
		case p.Reassigning():
			preferredInFlight.add(p.Topic, p.ID)
		case len(brokerids.Without(p.Replicas, demoted)) == 0:
			alone.add(p.Topic, p.ID)
		case len(brokerids.Without(p.InSync, demoted)) == 0:
			behind.add(p.Topic, p.ID)
		case p.Replicas[0] == id && len(brokerids.Both(p.Replicas, cordoned)) > 0:
			frozen.add(p.Topic, p.ID)
		default:
			other.add(p.Topic, p.ID)
		}
	}
	if ledInFlight.n > 0 {
		f.left(lasts, "broker %d still leads %s with a reassignment in flight; demote it again when that is done", id, ledInFlight.of("partition"))
	}
	if preferredInFlight.n > 0 {
		f.left(lasts, "broker %d is the preferred leader of %s with a reassignment in flight; demote it again when that is done", id, preferredInFlight.of("partition"))
	}
	if alone.n > 0 {
		f.left(blocks, "broker %d keeps %s with replicas only on demoted brokers; add or move a replica", id, alone.of("partition"))
	}
	if behind.n > 0 {
		f.left(blocks, "broker %d keeps %s with no other replica in sync that may lead; wait until there is one", id, behind.of("partition"))
	}
	if frozen.n > 0 {
		f.left(blocks, "broker %d keeps %s with a replica on a cordoned broker; uncordon %s, demote, then cordon again", id, frozen.of("partition"), words.Brokers(cordoned, maxNamed))
	}
	if other.n > 0 {
		f.left(settles, "broker %d is still the leader or the preferred leader of %s", id, other.of("partition"))
	}
}

func leadsOrPreferred(p *observed.Partition, id int32) bool {
	return p.Leader == id || slices.Index(p.Replicas, id) == 0
}

func (c *cluster) cordoned() (ids []int32) {
	for _, b := range c.registration.Brokers {
		if yes, _ := (observed.Cluster{LogDirs: c.dirs}).Cordoned(b.ID); yes {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

// hidesNothing finds topics that a broker may lead although Kafka does not show them.
func (c *cluster) hidesNothing(f *findings, id int32) {
	dirs, answered := c.dirs[id].Get()
	if pattern, known := c.hiddenPattern.Get(); !answered && (!known || pattern != "" || slices.ContainsFunc(c.unlisted, c.mayBeHidden)) {
		f.unknown(mayBlock, "broker %d does not answer, and may be the preferred leader of topics that are hidden from this user; %s, or start the broker", id, grantDescribe)
	}
	var hidden some
	for i := range dirs {
		for _, log := range dirs[i].Held {
			if !c.assigned(log.TopicPartition, id) && c.mayBeHidden(log.Topic) {
				hidden.add(log.Topic, log.Partition)
			}
		}
	}
	if hidden.n > 0 {
		f.unknown(mayBlock, "broker %d may lead %s that Kafka does not show; %s", id, hidden.of("partition"), grantDescribe)
	}
}
