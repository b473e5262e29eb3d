// Package volumerestarts decides which pods that Strimzi created must be restarted to get
// their templated volumes, and which of them can be restarted now. It is pure: it knows the
// observed state of one cluster, and uses no client.
package volumerestarts
