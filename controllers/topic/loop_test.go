package topic

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/fake"
	"github.com/sluice-kafka/sluice/internal/operator/metrics"
)

// reconciliations are the counts of one cluster.
type reconciliations struct{ Successful, Failed, Retried, Locked float64 }

func wantReconciliations(t *testing.T, reg prometheus.Gatherer, cluster string, want reconciliations) {
	t.Helper()
	families, err := reg.Gather()
	if err != nil {
		t.Fatal(err)
	}
	values := map[string]float64{}
	for _, f := range families {
		for _, m := range f.GetMetric() {
			series := f.GetName()
			for _, label := range m.GetLabel() {
				series += " " + label.GetValue()
			}
			values[series] = m.GetCounter().GetValue()
		}
	}
	byResult := "sluice_topic_reconciliations_total " + cluster
	got := reconciliations{
		Successful: values[byResult+" successful"], Failed: values[byResult+" failed"], Retried: values[byResult+" retried"],
		Locked: values["sluice_topic_reconciliations_locked_total "+cluster],
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("reconciliations of %s (-want +got):\n%s", cluster, diff)
	}
}

func TestMetricsCountReconciliationsByResult(t *testing.T) {
	reg := prometheus.NewRegistry()
	e := newEnv(t, func(o *Options) { o.Metrics = metrics.NewTopic(reg) })
	e.kafka.TopicErrs[fake.CreateTopics+" refused"] = fake.ErrInvalidTopic
	e.kafka.TopicErrs[fake.CreateTopics+" slow"] = fake.ErrTimedOut
	e.Create(aTopic("a"), aTopic("b"), aTopic("c"), aTopic("refused"), aTopic("invalid", partitions(-5)), aTopic("slow"))
	e.turn()
	e.WantReady("a", "b", "c")
	e.WantReason("refused", apiv1.ReasonKafkaError)
	wantReconciliations(t, reg, "east", reconciliations{Successful: 3, Failed: 2, Retried: 1})
	wantReconciliations(t, reg, "west", reconciliations{})
}

func TestMetricsCountAChangeThatHadToWaitForARunningReconciliation(t *testing.T) {
	reg := prometheus.NewRegistry()
	e := newEnv(t, func(o *Options) { o.Metrics = metrics.NewTopic(reg) })
	e.Create(aTopic("orders"))
	inProgress, _ := e.next(e.loop.queue)
	e.Change("orders", partitions(3))
	if b, ready := e.next(e.loop.queue); ready {
		t.Fatalf("a second worker got %v", b.Keys)
	}
	e.loop.reconcileBatch(e.ctx, inProgress, e.loop.heartbeats[0])
	e.loop.queue.Done(inProgress)
	e.sync()
	e.turn()
	e.WantReady("orders")
	wantReconciliations(t, reg, "east", reconciliations{Successful: 2, Locked: 1})
}
