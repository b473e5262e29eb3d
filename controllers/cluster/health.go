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
		// After an error, some topics are missing from minISR. The health ConfigMap reports those topics as unknown.
		minISR, _ = r.admin.MinInSyncReplicas(ctx, topics)
	}
	r.warnings = append(r.warnings, r.plan.HealthWarnings(r.state, r.observed, minISR)...)
}

// reportEmptyDisks records an Event if the objects that were just created have replaced a broker's disk with an empty disk.
func (r *reconciliation) reportEmptyDisks(m *plan.Node, changes []plan.Change) {
	created := slices.DeleteFunc(slices.Clone(changes), func(c plan.Change) bool { return !r.objects.HasCreated(c.Object) })
	if message := m.DescribeEmptyDisks(r.state, r.observed, created); message != "" {
		r.event(r.podOrReference(m.Pod), reasonBrokerDiskEmpty, "%s", message)
	}
}
