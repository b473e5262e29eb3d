// Package volumerestarts decides which pods that Strimzi created must be restarted to get their templated volumes, and which
// of them can be restarted now. It has no side effects: its input is the observed state of one cluster, and it uses no
// client.
package volumerestarts
