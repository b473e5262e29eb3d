package cluster

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
)

func TestMetricSeriesAreRemovedWhenAKafkaIsPausedOrDeleted(t *testing.T) {
	t.Parallel()
	e, reg := running(t, 3), prometheus.NewRegistry()
	e.opts.Metrics = metrics.NewCluster(reg)
	wantSeries := func(want int, names ...string) {
		t.Helper()
		if got, err := testutil.GatherAndCount(reg, names...); err != nil || got != want {
			t.Errorf("%d series of %v (%v), want %d", got, names, err, want)
		}
	}
	e.turns(1)
	wantSeries(len(e.kafkaResource().Status.Conditions), "sluice_cluster_condition")
	wantSeries(2, "sluice_cluster_reachable", "sluice_cluster_restarts_total")
	wantSeries(0, "sluice_cluster_certificate_expiration_timestamp_seconds")

	e.annotate("c", apiv1.AnnotationPauseReconciliation, "true")
	e.turns(1)
	wantSeries(1, "sluice_cluster_condition")
	wantSeries(0, "sluice_cluster_reachable", "sluice_cluster_nodes")

	e.must(e.store.Delete(e.byKubelet(), e.kafkaResource()))
	_, err := e.Reconcile(t.Context(), theKey)
	e.must(err)
	wantSeries(0)
}

// Existing alerts on NotReady then also cover a change that takes too long, and no alert mistakes progress for Ready.
func TestConditionMetricShowsNotReadyWhileAPodIsBeingRecreated(t *testing.T) {
	t.Parallel()
	e, reg := startedCluster(t, newKafka(), 1, 2), prometheus.NewRegistry()
	e.opts.Metrics = metrics.NewCluster(reg)
	e.lose("c-brokers-1")
	e.turns(1)
	families, err := reg.Gather()
	e.must(err)
	types := map[string]bool{}
	for _, family := range families {
		for _, m := range family.GetMetric() {
			for _, label := range m.GetLabel() {
				if family.GetName() == "sluice_cluster_condition" && label.GetName() == "type" {
					types[label.GetValue()] = true
				}
			}
		}
	}
	if !types[apiv1.ConditionNotReady] || types[apiv1.ConditionReady] || types[apiv1.ConditionStalled] {
		t.Errorf("series of the types %v", types)
	}
}
