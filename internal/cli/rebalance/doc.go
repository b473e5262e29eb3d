// Package rebalance implements `sluice rebalance`: it shows a plan, asks for confirmation, moves replicas and shows the progress.
// While it runs, it keeps the plan in a local file, from which an interrupted rebalance can be continued.
package rebalance
