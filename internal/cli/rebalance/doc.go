// Package rebalance implements `sluice rebalance`: it shows a plan, asks for confirmation, moves replicas and shows
// the progress. The state that has to outlast the process is in the plan's file.
package rebalance
