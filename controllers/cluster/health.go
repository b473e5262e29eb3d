package cluster

import (
	"context"
	"slices"

	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
)

// warnOfHealth adds warnings about the cluster's health. It calls Kafka only if a partition is under-replicated.
func (r *reconciliation) warnOfHealth(ctx context.Context) {
	var minISR map[string]int
	if topics := plan.TopicsLackingReplicas(r.observed); len(topics) > 0 {
		// The error is ignored. The topics that could not be read are missing from minISR, and get no warning here. The
		// ConfigMap in which the rebalance controller publishes the cluster's health lists them as unknown.
		minISR, _ = r.admin.MinInSyncReplicas(ctx, topics)
	}
	r.warnings = append(r.warnings, r.plan.HealthWarnings(r.state, r.observed, minISR)...)
}

// reportEmptyDisks records an Event if a broker has just lost the data on a disk, because one of its PVCs, or its pod with
// ephemeral storage, had to be created again.
func (r *reconciliation) reportEmptyDisks(m *plan.Node, changes []plan.Change) {
	created := slices.DeleteFunc(slices.Clone(changes), func(c plan.Change) bool { return !r.objects.HasCreated(c.Object) })
	if message := m.DescribeEmptyDisks(r.state, r.observed, created); message != "" {
		r.event(r.podOrReference(m.Pod), reasonBrokerDiskEmpty, "%s", message)
	}
}
