package goal

import (
	"slices"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// checkTopicsMoved checks a rebalance that moves chosen topics to chosen brokers. scope selects the topics and the brokers.
// The goal is not met if a chosen topic still has a replica on another broker. The result is unknown if a chosen topic may be
// hidden from Sluice's Kafka user. Each such reason is added to f as a finding. The first argument of addNotMet and
// addUnknown says whether the finding may go away by itself within seconds, so that the check is worth repeating, and whether
// a person has to fix its cause.
func (c *cluster) checkTopicsMoved(f *findings, scope placement.Scope) {
	var onOtherBrokers countWithExample
	for i := range c.partitions {
		if p := &c.partitions[i]; c.isInScope(p.Topic) && slices.ContainsFunc(p.Replicas, scope.ExcludesBroker) {
			onOtherBrokers.add(p.Topic, p.ID)
		}
	}
	if onOtherBrokers.count > 0 {
		f.addNotMet(mayResolveSoon, "brokers that are not destinations of this rebalance still hold replicas of %s", onOtherBrokers.describe("partition"))
	}
	if i := slices.IndexFunc(c.topicsMissingFromMetadata, func(topic string) bool { return c.isInScope(topic) && c.mayBeHidden(topic) }); i >= 0 {
		f.addUnknown(mayNeedManualFix, "topic %s is selected for this rebalance, but Kafka does not show it; %s", c.topicsMissingFromMetadata[i], grantDescribeAdvice)
	}
}

// reportExcluded adds a finding for the replicas of topics that are excluded from the rebalance. These replicas keep a broker
// or a log directory from becoming empty. location names the broker or the directory.
func reportExcluded(f *findings, location string, excluded countWithExample) {
	if excluded.count > 0 {
		f.addNotMet(needsManualFix, "%s keeps %s of topics that are excluded from this rebalance; to empty it, include them", location, excluded.describe("replica"))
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
