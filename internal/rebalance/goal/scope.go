package goal

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// checkTopicsMoved records a finding if a topic in the scope still has a replica on a broker outside the scope.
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

// reportExcluded records a finding if a broker or a log directory that has to be empty keeps replicas because their topics
// are excluded from the rebalance. location names the broker or the directory.
func reportExcluded(f *findings, location string, excluded tally) {
	if excluded.count > 0 {
		f.notMet(needsUser, "%s keeps %s of topics that are excluded from this rebalance; to empty it, include them", location, excluded.describe("replica"))
	}
}

// excludedOn counts the partitions of excluded topics that have a replica on a broker.
func (c *cluster) excludedOn(id int32) (excluded tally) {
	for i := range c.partitions {
		if p := &c.partitions[i]; !c.includes(p.Topic) && slices.Contains(p.Replicas, id) {
			excluded.add(p.Topic, p.ID)
		}
	}
	return excluded
}
