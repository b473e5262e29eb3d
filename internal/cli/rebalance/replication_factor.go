package rebalance

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// planReplicationFactorChange makes a plan that changes the replication factor of the topics that op selects.
func planReplicationFactorChange(s *proposal.Snapshot, op placement.Operation, factor int16) (*proposal.Proposal, error) {
	isSelected, err := op.Scope.TopicFilter()
	if err != nil {
		return nil, err
	}
	op.Factors = map[string]int16{}
	anyFactorChanges := false
	for i := range s.Partitions {
		if p := &s.Partitions[i]; isSelected(p.Topic) {
			op.Factors[p.Topic] = factor
			anyFactorChanges = anyFactorChanges || len(p.Replicas)-len(p.Removing) != int(factor)
		}
	}
	// The number of brokers matters only if some partition's replication factor has to change.
	if err := checkEnoughBrokers(s, op.Scope, factor); anyFactorChanges && err != nil {
		return nil, err
	}
	return proposal.Make(s, op)
}

func checkEnoughBrokers(s *proposal.Snapshot, scope placement.Scope, factor int16) error {
	var unusable []int32
	for i := range s.Brokers {
		if b := &s.Brokers[i]; b.Fenced || b.Cordoned || b.Excluded || scope.ExcludesBroker(b.ID) {
			unusable = append(unusable, b.ID)
		}
	}
	switch usable := len(s.Brokers) - len(unusable); {
	case int(factor) <= usable:
		return nil
	case len(unusable) > 0:
		return fmt.Errorf("--replication-factor=%d needs as many brokers, and only %d of %d can take replicas (down, cordoned or excluded: %s): choose a lower factor, or make more brokers available",
			factor, usable, len(s.Brokers), words.Brokers(unusable, words.DefaultListLimit))
	default:
		return fmt.Errorf("--replication-factor=%d needs as many brokers, and the cluster has %d: choose a lower factor, or add brokers", factor, usable)
	}
}

// checkMinInSync returns an error if one of the new replication factors, which are keyed by topic, is below the topic's
// min.insync.replicas.
func (c *Command) checkMinInSync(ctx context.Context, factors map[string]int16) error {
	topics := slices.Sorted(maps.Keys(factors))
	minInSync, err := c.Kafka.MinInSyncReplicas(ctx, topics)
	for _, topic := range topics {
		if int(factors[topic]) < minInSync[topic] {
			return fmt.Errorf("a replication factor of %d is below min.insync.replicas of topic %s, which is %d: choose a higher factor, or lower that topic config first",
				factors[topic], words.Quote(topic), minInSync[topic])
		}
	}
	return err
}

// factorsBelowMinISR returns the replication factors from before plan p, by topic, that p raises and that are below the topic's
// min.insync.replicas.
func (c *Command) factorsBelowMinISR(ctx context.Context, p *proposal.Proposal) (map[string]int, error) {
	factors := map[string]int{}
	for i := range p.Steps {
		if s := &p.Steps[i]; len(s.From) < len(s.To) && (factors[s.Topic] == 0 || len(s.From) < factors[s.Topic]) {
			factors[s.Topic] = len(s.From)
		}
	}
	minInSync, err := c.Kafka.MinInSyncReplicas(ctx, slices.Sorted(maps.Keys(factors)))
	maps.DeleteFunc(factors, func(topic string, factor int) bool { return factor >= minInSync[topic] })
	return factors, err
}

// checkReplicationFactors refuses a change of replication factors that would endanger a partition:
//
//   - The new factor is below min.insync.replicas.
//   - A partition would lose replicas, but keep a replica that is not in the ISR. The partition could be left with too few
//     in-sync replicas, and Kafka would not complete the reassignment.
//
// The ISR is checked again while the plan runs, just before a replica is removed.
func (c *Command) checkReplicationFactors(ctx context.Context, s *proposal.Snapshot, p *proposal.Proposal) error {
	if err := c.checkMinInSync(ctx, p.Operation.Factors); err != nil {
		return err
	}
	for i := range p.Steps {
		step := &p.Steps[i]
		lagging := brokerids.Intersection(step.To, s.Partition(step.Topic, step.Partition).OutOfSync)
		if len(step.To) < len(step.From) && len(lagging) > 0 {
			return fmt.Errorf("%s-%d would lose replicas and keep the replica on broker %d, which is not in sync: start that broker if it is down, and wait until it has caught up",
				words.Printable(step.Topic), step.Partition, lagging[0])
		}
	}
	factors, err := c.factorsBelowMinISR(ctx, p)
	if len(factors) > 0 {
		// Kafka caps min.insync.replicas at the number of replicas (Partition.effectiveMinIsr), and counts replicas that are
		// still being added. For example, a partition with one replica and min.insync.replicas=2 accepts writes with acks=all. As
		// soon as a second replica is added, the minimum becomes 2, and those writes fail until the new replica is in sync.
		// Sluice would also refuse the rollback file, because it lowers the replication factor below min.insync.replicas again.
		c.warn([]string{fmt.Sprintf("min.insync.replicas is above the current replication factor of %s, so writes with acks=all fail on each partition until its new replicas are in sync, "+
			"and a rollback is refused. To avoid both, lower that topic config first",
			words.NounWithNames("topic", slices.Sorted(maps.Keys(factors)), words.DefaultListLimit))})
	}
	return err
}

// matchesOperation reports whether the options request the same operation as op, which comes from the saved plan of an
// interrupted rebalance.
func (o *Options) matchesOperation(op placement.Operation) bool {
	for _, factor := range op.Factors {
		if factor != o.ReplicationFactor {
			return false
		}
	}
	op.Factors = nil // o.Operation has no Factors, because planReplicationFactorChange fills them in
	return reflect.DeepEqual(op, o.Operation)
}
