package integration

import (
	"context"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// topicsUnderALesserSchema puts Strimzi's CRDs in place of ours while the operator runs: the fields that the API server prunes
// must not be rewritten at every reconciliation, either by this operator or by a later operator that leaves the CRDs unchanged.
func topicsUnderALesserSchema(e *topicEnv) {
	const n = 20
	e.start("--resync-interval=5s")
	e.createTopics(n)
	e.waitTopics(n, func(kt *apiv1.KafkaTopic) bool {
		return isReady(kt) && kt.Status.Partitions == 1 && kt.Status.Replicas == 1
	})
	e.idleResync()

	if err := e.installed.Install(e.Context(), strimziCRDs(e.T, strimzi12)); err != nil {
		e.Fatal(err)
	}
	bare := func(kt *apiv1.KafkaTopic) bool {
		return isReady(kt) && kt.Status.Partitions == 0 && kt.Status.Replicas == 0
	}
	e.waitTopics(n, bare)
	e.each(n, func(ctx context.Context, i int) error { return e.patch(ctx, i, `{"spec":{"partitions":3}}`) })
	e.waitTopics(n, bare)
	// The responses lacked the written fields, so the operator reads the schema again. The API server publishes the schema
	// shortly after the CRD has changed.
	e.eventually(func(context.Context) (bool, error) {
		before := e.settled()
		e.waitMetric(metricBatches, before.sum(metricBatches)+1)
		return e.settled().sum(metricWrites) == before.sum(metricWrites), nil
	})
	e.idleResync()
	e.stop()

	e.start("--resync-interval=5s")
	e.waitMetric(metricBatches, 2)
	if got := e.settled().sum(metricWrites); got != 0 {
		e.Errorf("%v writes to Kubernetes in the first resyncs of an operator that had nothing to do", got)
	}
	e.idleResync()
	if err := e.kube.Create(e.Context(), e.topic(n, apiv1.KafkaTopicSpec{})); err != nil {
		e.Fatal(err)
	}
	e.waitTopics(n+1, bare)
	if got := e.settled().sum(metricWrites); got != 2 {
		e.Errorf("%v writes to Kubernetes for a new topic, want the finalizer and the status", got)
	}
	e.waitInKafka(n + 1)
	e.idleResync()
}
