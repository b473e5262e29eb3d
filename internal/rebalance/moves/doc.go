// Package moves has the rules for everything that reassigns partitions of a cluster: rebalances, the emptying and filling of
// brokers, changes of replication factors and changes of leaders.
//
//   - Policy says which of these operations may run now, whether Sluice or Cruise Control executes them, and which brokers
//     must get no new replicas or lead no partitions.
//   - The table in priorities.go says which operation waits for another, and which interrupts another. Locks enforces it.
//   - Run takes one request, such as "empty broker 3", from its first plan to the check that Kafka is in the requested
//     state.
//
// The reconcilers and the sluice CLI call the methods of a Run. These callers pass in the operation to plan, store the
// resulting plan, and translate each Result into their own states and messages.
package moves
