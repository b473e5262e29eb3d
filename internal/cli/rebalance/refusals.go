package rebalance

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// checkBrokers refuses an operation that names a broker that does not exist. Otherwise, removing a mistyped broker ID would seem
// to succeed, because that broker has no replicas. It then also checks the selected topics and brokers, and a demotion.
func checkBrokers(s *proposal.Snapshot, op placement.Operation) error {
	var known []int32
	for i := range s.Brokers {
		known = append(known, s.Brokers[i].ID)
	}
	for _, id := range brokerids.Union(op.Brokers, slices.Collect(maps.Keys(op.Disks)), op.Scope.Brokers, op.Scope.ExcludedBrokers) {
		// A broker that is not registered still counts as existing if a partition lists it as a replica.
		holds := func(p proposal.PartitionSnapshot) bool { return slices.Contains(p.Replicas, id) }
		if !slices.Contains(known, id) && !slices.ContainsFunc(s.Partitions, holds) {
			if s.OnlyRunning {
				return fmt.Errorf("broker %d does not run, and no partition that this user may describe names it: check the ID, or start the broker; "+
					"before 4.0, Kafka does not list stopped brokers, and the others are %s", id, words.Join(known, " "))
			}
			return fmt.Errorf("there is no broker %d: the cluster has %s", id, words.Join(known, " "))
		}
	}
	return cmp.Or(checkScope(s, op), checkDemotion(s, op))
}
