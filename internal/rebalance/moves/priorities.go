package moves

// Mover is a kind of operation that reassigns partitions, such as a scale-down or a demotion. It says why partitions are
// reassigned, not which component does the work. This file defines what happens when two operations conflict in one cluster.
type Mover int

// Values of Mover.
const (
	// KafkaRebalance executes a KafkaRebalance resource in a cluster that Sluice runs. A user may have created the resource,
	// or Sluice may have, for a scale-up or scale-down.
	KafkaRebalance Mover = iota
	// Scaling empties or fills the brokers of a cluster that Strimzi runs.
	Scaling
	// RequestedRebalance is a rebalance that an annotation requests for a cluster that Strimzi runs.
	RequestedRebalance
	// ReplicationFactor adds or removes the replicas of KafkaTopics whose spec.replicas has changed.
	ReplicationFactor
	// RequestedLeaderRebalance is a KafkaRebalance or a RequestedRebalance that only changes leaders.
	RequestedLeaderRebalance
	// AutoLeaderBalancing changes leaders for the annotation sluice.dev/keep-balanced.
	AutoLeaderBalancing
	// Demotion demotes and promotes brokers for the annotation sluice.dev/demote.
	Demotion
	// CLIRebalance is `sluice rebalance`. It runs outside the operator's process, so the conflict rules in this file do not
	// apply to it. The CLI recognizes other operations by their reassignments in Kafka.
	CLIRebalance
)

// OnlyChangesLeaders reports whether an operation never copies or deletes a replica.
func (m Mover) OnlyChangesLeaders() bool {
	return m == RequestedLeaderRebalance || m == AutoLeaderBalancing || m == Demotion
}

// Priority is the reaction to a conflict, not a rank: what an operation does if it wants to start while another operation is
// running in its cluster.
type Priority int

// Values of Priority.
const (
	// Waits means that the starting operation waits until the other operation has ended.
	Waits Priority = iota
	// Interrupts means that the starting operation interrupts the other operation, which stops cleanly and starts again
	// afterwards.
	Interrupts
	// RunsBeside means that both operations run at the same time.
	RunsBeside
)

// priorities[starting][running] says what a starting operation does about a running operation. If there is no entry, the
// starting operation waits. The reasons are:
//
//   - Only one operation copies at a time, because a broker has one replication throttle rate, whoever has set it.
//   - Rebalances interrupt a change of replication factors. Otherwise one large topic could delay the removal of a broker
//     for hours.
//   - Scaling interrupts a rebalance that a user has requested, even if that rebalance only changes leaders. Strimzi is waiting
//     for the scaling, and the rebalance was planned for a different set of brokers.
//   - A change of leaders needs no throttle and skips the partitions in flight, so it neither waits for a copy nor cancels one.
//     A rebalance that comes later waits for a RequestedLeaderRebalance, which is short: both choose leaders, so each would spoil the
//     result of the other.
//   - AutoLeaderBalancing is the exception, and gives way to all: nobody is waiting for it, and other moves invalidate the traffic
//     that it has measured.
var priorities = map[Mover]map[Mover]Priority{
	KafkaRebalance: {ReplicationFactor: Interrupts, AutoLeaderBalancing: Interrupts, Demotion: RunsBeside},
	Scaling: {RequestedRebalance: Interrupts, ReplicationFactor: Interrupts, RequestedLeaderRebalance: Interrupts,
		AutoLeaderBalancing: Interrupts, Demotion: RunsBeside},
	RequestedRebalance:       {ReplicationFactor: Interrupts, AutoLeaderBalancing: Interrupts, Demotion: RunsBeside},
	ReplicationFactor:        {AutoLeaderBalancing: Interrupts, RequestedLeaderRebalance: RunsBeside, Demotion: RunsBeside},
	RequestedLeaderRebalance: {AutoLeaderBalancing: Interrupts, KafkaRebalance: RunsBeside, ReplicationFactor: RunsBeside, Demotion: RunsBeside},
	AutoLeaderBalancing:      {},
	Demotion: {
		AutoLeaderBalancing: Interrupts, KafkaRebalance: RunsBeside, Scaling: RunsBeside, RequestedRebalance: RunsBeside, ReplicationFactor: RunsBeside, RequestedLeaderRebalance: RunsBeside,
	},
}

// PriorityOver returns what an operation of kind m that wants to start does about a running operation.
func (m Mover) PriorityOver(running Mover) Priority { return priorities[m][running] }
