package goal

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// checkTopicsMoved finds the partitions of chosen topics that have a replica on another broker than the chosen ones.
func (c *cluster) checkTopicsMoved(f *findings, scope placement.Scope) {
	var outside tally
	for i := range c.partitions {
		if p := &c.partitions[i]; c.includes(p.Topic) && slices.ContainsFunc(p.Replicas, scope.ExcludesBroker) {
			outside.add(p.Topic, p.ID)
		}
	}
	if outside.count > 0 {
		f.notMet(transient, "other brokers than the chosen ones still hold replicas of %s", outside.describe("partition"))
	}
	if i := slices.IndexFunc(c.unlisted, func(topic string) bool { return c.includes(topic) && c.mayBeHidden(topic) }); i >= 0 {
		f.unknown(mayNeedUser, "topic %s is among the chosen ones, and Kafka does not show it; %s", c.unlisted[i], grantDescribe)
	}
}

// reportExcluded reports the replicas that the scope keeps on a broker or in a log directory that has to be empty.
func reportExcluded(f *findings, location string, excluded tally) {
	if excluded.count > 0 {
		f.notMet(needsUser, "%s keeps %s of topics that are excluded from this rebalance; to empty it, include them", location, excluded.describe("replica"))
	}
}

// excludedOn counts the partitions outside the scope that have a replica on a broker.
func (c *cluster) excludedOn(id int32) (excluded tally) {
	for i := range c.partitions {
		if p := &c.partitions[i]; !c.includes(p.Topic) && slices.Contains(p.Replicas, id) {
			excluded.add(p.Topic, p.ID)
		}
	}
	return excluded
}
