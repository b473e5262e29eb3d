package goal

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// checkTopicsMoved checks a rebalance that moves chosen topics to chosen brokers. scope selects both. It reports in f if one
// of these topics still has a replica on another broker, or may be hidden from Sluice's Kafka user.
func (c *cluster) checkTopicsMoved(f *findings, scope placement.Scope) {
	var onOtherBrokers countWithExample
	for i := range c.partitions {
		if p := &c.partitions[i]; c.isInScope(p.Topic) && slices.ContainsFunc(p.Replicas, scope.ExcludesBroker) {
			onOtherBrokers.add(p.Topic, p.ID)
		}
	}
	if onOtherBrokers.count > 0 {
		f.notMet(mayResolveSoon, "brokers that are not destinations of this rebalance still hold replicas of %s", onOtherBrokers.describe("partition"))
	}
	if i := slices.IndexFunc(c.topicsMissingFromMetadata, func(topic string) bool { return c.isInScope(topic) && c.mayBeHidden(topic) }); i >= 0 {
		f.unknown(mayNeedManualFix, "topic %s is selected for this rebalance, but Kafka does not show it; %s", c.topicsMissingFromMetadata[i], grantDescribeAdvice)
	}
}

// reportExcluded reports in f that a broker or a log directory cannot become empty, because it has replicas of topics that
// are excluded from the rebalance. location names the broker or the directory.
func reportExcluded(f *findings, location string, excluded countWithExample) {
	if excluded.count > 0 {
		f.notMet(needsManualFix, "%s keeps %s of topics that are excluded from this rebalance; to empty it, include them", location, excluded.describe("replica"))
	}
}

// countExcludedReplicas counts the partitions of excluded topics that have a replica on a broker.
func (c *cluster) countExcludedReplicas(id int32) (excluded countWithExample) {
	for i := range c.partitions {
		if p := &c.partitions[i]; !c.isInScope(p.Topic) && slices.Contains(p.Replicas, id) {
			excluded.add(p.Topic, p.ID)
		}
	}
	return excluded
}
