package moves

// Mover is a kind of operation that reassigns partitions.
type Mover int

// Values of Mover.
const (
	// KafkaRebalance is the resource of that name in a cluster that Sluice runs, also one that a scaling has created.
	KafkaRebalance Mover = iota
	// Scaling empties or fills the brokers of a cluster that Strimzi runs.
	Scaling
	// Request is a rebalance that an annotation requests for a cluster that Strimzi runs.
	Request
	// ReplicationFactor adds or removes the replicas of KafkaTopics whose spec.replicas has changed.
	ReplicationFactor
	// LeaderRebalance is a KafkaRebalance or a Request that only changes leaders.
	LeaderRebalance
	// KeepBalanced changes leaders for the annotation sluice.dev/keep-balanced.
	KeepBalanced
	// Demotion demotes and promotes brokers for the annotation sluice.dev/demote.
	Demotion
	// Command is `sluice rebalance`. It is another process, so it has no priority: it recognizes other movers by their
	// reassignments in Kafka.
	Command
)

// OnlyChangesLeaders reports whether a mover never copies or deletes a replica.
func (m Mover) OnlyChangesLeaders() bool {
	return m == LeaderRebalance || m == KeepBalanced || m == Demotion
}

// Priority is what a mover does when it finds another one at work in its cluster.
type Priority int

// Values of Priority.
const (
	// Waits until the other mover has ended.
	Waits Priority = iota
	// Interrupts the other mover, which stops cleanly and starts again afterwards.
	Interrupts
	// RunsBeside the other mover.
	RunsBeside
)

// priorities has a row for each mover that wants to start, and in it an entry for each mover that may be at work. It
// waits for those without an entry. The reasons are:
//
//   - Only one mover copies at a time, because a broker has one replication throttle rate, whoever has set it.
//   - Rebalances interrupt a change of replication factors, or one large topic could delay the removal of a broker for hours.
//   - A scaling interrupts a request, also one for leaders: Strimzi is waiting, and the request was planned for other brokers.
//   - A change of leaders needs no throttle and skips the partitions in flight, so it neither waits for a copy nor cancels one.
//     A rebalance that comes later waits for a LeaderRebalance, which is short: both choose leaders, so each would spoil the
//     result of the other.
//   - KeepBalanced is the exception, and gives way to all: nobody is waiting for it, and other moves invalidate the traffic
//     that it has measured.
var priorities = map[Mover]map[Mover]Priority{
	KafkaRebalance:    {ReplicationFactor: Interrupts, KeepBalanced: Interrupts, Demotion: RunsBeside},
	Scaling:           {Request: Interrupts, ReplicationFactor: Interrupts, LeaderRebalance: Interrupts, KeepBalanced: Interrupts, Demotion: RunsBeside},
	Request:           {ReplicationFactor: Interrupts, KeepBalanced: Interrupts, Demotion: RunsBeside},
	ReplicationFactor: {KeepBalanced: Interrupts, LeaderRebalance: RunsBeside, Demotion: RunsBeside},
	LeaderRebalance:   {KeepBalanced: Interrupts, KafkaRebalance: RunsBeside, ReplicationFactor: RunsBeside, Demotion: RunsBeside},
	KeepBalanced:      {},
	Demotion: {
		KeepBalanced: Interrupts, KafkaRebalance: RunsBeside, Scaling: RunsBeside, Request: RunsBeside, ReplicationFactor: RunsBeside, LeaderRebalance: RunsBeside,
	},
}

// PriorityOver returns what a mover that wants to start does about one that is at work.
func (m Mover) PriorityOver(running Mover) Priority { return priorities[m][running] }
