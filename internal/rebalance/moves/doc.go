// Package moves has the rules for everything that reassigns partitions of a cluster: rebalances, scalings, changes of
// replication factors and changes of leaders.
//
//   - Policy says who may move replicas now, with which engine, and which brokers are closed or demoted.
//   - The table in priorities.go says who waits for whom and who interrupts whom. Locks enforces it.
//   - Run takes one request from planning to its verified end.
//
// The reconcilers and the sluice CLI are the drivers of a Run. They say what they want, store the plan, and translate
// each Result into their own states and messages.
package moves
