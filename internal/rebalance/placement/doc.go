// Package placement computes target assignments: which replicas move to which brokers and log directories, and which
// replica becomes the preferred leader. It is pure and deterministic, so the same input yields the same plan.
//
// # Constraints
//
// Some rules are never traded for balance. A replica moves only to a broker that runs, is not cordoned, is allowed by
// Operation.Scope, and stays below the disk limit. A move for balance never reduces rack awareness. A partition does not
// change if Kafka would refuse its target assignment. Plan.LeftOut and Plan.Unmet report what these rules prevent.
//
// # Cost model
//
// Within these rules, the planner lowers a cost that measures imbalance. The sums run over the brokers (cost.go):
//
//	  diskWeight    · Σ (disk usage / mean − 1)²
//	+ replicaWeight · Σ (replicas / mean − 1)²
//	+ crowding
//
// The squares make one large deviation cost more than several small ones. Crowding is the cost of spreading a topic unevenly:
// a broker holds too many replicas of the topic, or a new broker holds too few (crowding.go).
//
// Each move has a fee, which is the replica's size times a price per byte, plus a small fixed amount. A sweep is one pass
// over the replicas, from the largest to the smallest. It moves a replica to the broker where the replica costs least, if
// the cost falls by more than the fee (optimize.go). The price starts high and falls until the cluster is balanced, so the
// moves that gain most per byte come first. Then the price rises again, as long as the cluster stays balanced. A replica
// that returns to its original broker gets its fee back, so a higher price makes the least useful moves worth undoing
// (balance.go).
//
// # Phases
//
// The modes Full, AddBrokers and MoveTopics run these phases in order:
//
//  1. Move replicas off the brokers that must lose them, and restore rack awareness. These moves are needed at any
//     price, so they come first and the later phases build on them.
//  2. Balance disk usage and replica counts with sweeps.
//  3. Relieve the disks that still exceed the limit. Balancing usually has relieved most of them.
//  4. Choose preferred leaders, now that the replicas are known: replace leaders that moved or are demoted, remove
//     the leader skew of each topic, and then balance the leader counts without adding skew (leaders.go).
//  5. Revise the log directories of the new replicas, now that all of them are known (log_dirs.go).
//
// One pass through the phases is a round. The assignments after a round are the baseline of the next round, which charges
// fees only for moves away from that baseline. Rounds repeat until a round changes nothing, so planning again on the result
// yields an empty plan. Finally, in each partition that changes, the demoted brokers move to the end of the replica list,
// because they should lead no partitions.
//
// The other modes use parts of this sequence. RemoveBrokers and RelieveDisks move only the replicas that have to move, and
// then choose leaders. BalanceLeaders, DemoteBrokers and PromoteBrokers only choose leaders. RemoveDisks and ChangeReplicationFactor
// place one replica at a time, without sweeps.
//
// # Traffic
//
// If the partitions have measured traffic, the planner first makes the changes that the operation requires. A search then
// replaces phase 2 and the balancing in phase 4 (traffic_search.go). RelieveDisks, RemoveDisks and ChangeReplicationFactor
// ignore traffic. The search adds two terms to the cost. The second term is added once for each kind of traffic: all bytes
// in, bytes in from producers, and bytes out. Each broker has a traffic limit, normally TargetMaxTrafficRatio times the mean,
// and a traffic weight that grows while the broker exceeds that limit:
//
//	  leaderWeight · Σ (leaders / mean − 1)²
//	+ Σ traffic weight of the broker · (traffic above its limit / mean)²
//
// Without traffic, the planner allows more moves by lowering the price. This search keeps the price fixed, and allows more
// moves by raising the weights: diskWeight, replicaWeight, leaderWeight and the traffic weight of each broker. Each weight
// grows until the imbalance that it multiplies is small enough. A leader change has a lower fee than a copy, so the search
// changes leaders first, and then moves replicas that are small and busy.
package placement
