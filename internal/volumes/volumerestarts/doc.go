// Package volumerestarts decides which of Strimzi's pods must be restarted to get their templated volumes (volumes with
// per-node placeholders such as {nodeId}), and which pod can be restarted next. It has no side effects: its input is the
// observed state of one cluster, and it uses no client.
package volumerestarts
