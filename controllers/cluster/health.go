package cluster

import (
	"context"
	"slices"

	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
)

// addHealthWarnings adds warnings about the cluster's health. It calls Kafka only if a partition is under-replicated.
func (r *reconciliation) addHealthWarnings(ctx context.Context) {
	var minISR map[string]int
	if topics := plan.TopicsLackingReplicas(r.observed); len(topics) > 0 {
		// The error is ignored: a topic whose min.insync.replicas could not be read is missing from minISR, and gets no warning
		// here. Users still learn of such a topic, because the rebalance controller's health ConfigMap lists it as unknown.
		minISR, _ = r.admin.MinInSyncReplicas(ctx, topics)
	}
	r.warnings = append(r.warnings, r.plan.HealthWarnings(r.state, r.observed, minISR)...)
}

// reportEmptyDisks records an Event if a broker has just lost the data on a disk, because one of its PVCs, or its pod with
// ephemeral storage, had to be created again.
func (r *reconciliation) reportEmptyDisks(node *plan.Node, changes []plan.Change) {
	created := slices.DeleteFunc(slices.Clone(changes), func(c plan.Change) bool { return !r.objects.HasCreated(c.Object) })
	if message := node.DescribeEmptyDisks(r.state, r.observed, created); message != "" {
		r.recordEvent(r.podOrReference(node.Pod), reasonBrokerDiskEmpty, "%s", message)
	}
}
