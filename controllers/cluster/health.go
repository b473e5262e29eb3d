package cluster

import (
	"context"
	"slices"

	"github.com/sluice-kafka/sluice/controllers/cluster/plan"
)

// warnOfHealth makes no call to Kafka while all replicas are in sync.
func (r *reconciliation) warnOfHealth(ctx context.Context) {
	var minISR map[string]int
	if topics := plan.TopicsLackingReplicas(r.observed); len(topics) > 0 {
		// After an error some topics are missing. The ConfigMap with the health reports them as unknown.
		minISR, _ = r.admin.MinInSyncReplicas(ctx, topics)
	}
	r.warnings = append(r.warnings, r.plan.HealthWarnings(r.state, r.observed, minISR)...)
}

// reportEmptyDisks records an Event if the changes that were made have given a broker an empty disk in place of its old one.
func (r *reconciliation) reportEmptyDisks(m *plan.Node, changes []plan.Change) {
	created := slices.DeleteFunc(slices.Clone(changes), func(c plan.Change) bool { return !r.objects.HasCreated(c.Object) })
	if message := m.DescribeEmptyDisks(r.state, r.observed, created); message != "" {
		r.event(r.podOrReference(m.Pod), reasonBrokerDiskEmpty, "%s", message)
	}
}
