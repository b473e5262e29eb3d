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

// checkOperation refuses an operation that does not fit the cluster in snapshot s. First, every broker that the operation names
// must exist. Otherwise, removing a mistyped broker ID would seem to succeed, because that broker has no replicas. Then
// checkScope validates the topic and broker filters, and checkDemotion makes sure that some broker may still lead partitions.
func checkOperation(s *proposal.Snapshot, op placement.Operation) error {
	var knownIDs []int32
	for i := range s.Brokers {
		knownIDs = append(knownIDs, s.Brokers[i].ID)
	}
	for _, id := range brokerids.Union(op.Brokers, slices.Collect(maps.Keys(op.Disks)), op.Scope.Brokers, op.Scope.ExcludedBrokers) {
		// A broker that is not registered still counts as existing if a partition lists it as a replica.
		hasReplicaOnBroker := func(p proposal.PartitionSnapshot) bool { return slices.Contains(p.Replicas, id) }
		if !slices.Contains(knownIDs, id) && !slices.ContainsFunc(s.Partitions, hasReplicaOnBroker) {
			if s.ListsOnlyRunningBrokers { // before 4.0, Kafka lists only the running brokers
				return fmt.Errorf("broker %d does not run, and has no replica in any topic that this user may describe: check the ID, or start the broker; "+
					"before 4.0, Kafka does not list stopped brokers, and the known brokers are %s", id, words.Join(knownIDs, " "))
			}
			return fmt.Errorf("there is no broker %d: the cluster has %s", id, words.Join(knownIDs, " "))
		}
	}
	return cmp.Or(checkScope(s, op), checkDemotion(s, op))
}

// refuseWithoutDisks refuses to plan if no broker has answered, because every partition would then seem to be empty.
func refuseWithoutDisks(s *proposal.Snapshot) error {
	unread := slices.IndexFunc(s.Brokers, func(b proposal.BrokerSnapshot) bool { return b.DiskReadError != "" })
	if unread < 0 || slices.ContainsFunc(s.Brokers, func(b proposal.BrokerSnapshot) bool { return len(b.LogDirs) > 0 }) {
		return nil
	}
	return fmt.Errorf("no plan can be made, because the disks of no broker could be read: %s", s.Brokers[unread].DiskReadError)
}
