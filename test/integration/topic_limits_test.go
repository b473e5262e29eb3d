package integration

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/wait"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/kafka/policy"
	"github.com/sluice-kafka/sluice/test/suite"
)

// requirePolicy ends a test where the brokers have no policy, as kafkatest.Require does.
func (e *topicEnv) requirePolicy() {
	e.Helper()
	if err := policy.Available(); err != nil {
		if os.Getenv("CI") == "true" {
			e.Fatalf("CI must try a policy of the brokers: %v", err)
		}
		_, _ = fmt.Fprintf(os.Stderr, "SKIPPED %s: %v\n", e.Name(), err)
		e.Skip(err)
	}
}

// topicsUnderAPolicy has the brokers' own policy refuse one topic of a batch: only that
// one fails, and it is not tried again.
func topicsUnderAPolicy(e *topicEnv) {
	e.requirePolicy()
	const n, refused = 20, 7
	e.start("--max-batch-linger=10s", "--resync-interval=5s", "--max-batch-size=20")
	before := e.settled()
	e.each(n, func(ctx context.Context, i int) error {
		spec := apiv1.KafkaTopicSpec{}
		if i == refused {
			name := e.inKafka(i) + "-forbidden"
			spec.TopicName = &name
		}
		return e.kube.Create(ctx, e.topic(i, spec))
	})
	e.waitTopics(n, func(kt *apiv1.KafkaTopic) bool {
		if !strings.HasSuffix(*kt.Spec.TopicName, "-forbidden") {
			return isReady(kt)
		}
		if len(kt.Status.Conditions) == 0 {
			return false
		}
		c := kt.Status.Conditions[0]
		return c.Status == "False" && c.Reason == apiv1.ReasonKafkaError &&
			strings.Contains(c.Message, "POLICY_VIOLATION (44)") && strings.Contains(c.Message, policy.Reason)
	})
	after := e.settled()
	if calls, batches := after.callsOf("CreateTopics", before), after.sum(metricBatches)-before.sum(metricBatches); calls > batches {
		e.Errorf("%v calls of CreateTopics in %v batches: what a policy says of one topic was asked again", calls, batches)
	}
	e.waitInKafka(n - 1)
	// A resource without a topic is deleted immediately.
	e.delete(refused)
	e.waitTopics(n-1, isReady)
}

// topicsUnderAQuota has the controller accept a few changes a second (KIP-599): all changes are eventually made, and no topic
// reports an error because of the quota.
func topicsUnderAQuota(e *topicEnv) {
	const n, rate = 120, 5
	entity := kadm.ClientQuotaEntity{{Type: "user", Name: nil}}
	quota := func(remove bool) {
		entry := kadm.AlterClientQuotaEntry{Entity: entity, Ops: []kadm.AlterClientQuotaOp{{Key: "controller_mutation_rate", Value: rate, Remove: remove}}}
		altered, err := e.admin.AlterClientQuotas(context.WithoutCancel(e.Context()), []kadm.AlterClientQuotaEntry{entry})
		if err != nil || altered[0].Err != nil {
			e.Fatal(err, altered)
		}
	}
	quota(false)
	e.Cleanup(func() { quota(true) })
	e.start()
	wrong := e.watchWrong()
	before, began := e.settled(), time.Now()
	e.createTopics(n)
	e.waitTopics(n, isReady)
	e.waitInKafka(n)
	wrong()
	if calls := e.settled().callsOf("CreateTopics", before); calls < 3 {
		e.Errorf("%v calls of CreateTopics: the quota stopped nothing, and the test tries nothing", calls)
	}
	e.Logf("%d topics at %d a second took %s: %s", n, rate, time.Since(began).Round(100*time.Millisecond), e.settled().calls(before))
}

// topicsInHaste changes resources as soon as they are ready, and deletes them and creates them again, while the broker's metadata
// lags behind: the operator must not report its own changes as errors.
func topicsInHaste(e *topicEnv) {
	const n, rounds = 50, 3
	e.start("--topic-workers=4", "--max-batch-size=10")
	wrong := e.watchWrong()
	e.createTopics(n)
	for round := range rounds {
		e.waitTopics(n, isReady)
		before := e.details()
		e.each(n, func(ctx context.Context, i int) error {
			return e.patch(ctx, i, fmt.Sprintf(`{"spec":{"partitions":%d,"config":{"retention.ms":%d}}}`, round+2, 3600000+round))
		})
		if round < rounds-1 {
			e.each(n, func(ctx context.Context, i int) error {
				return e.patch(ctx, i, fmt.Sprintf(`{"spec":{"partitions":%d,"config":null}}`, round+3))
			})
			e.waitTopics(n, isReady)
			e.renewed(n, before)
		}
	}
	e.waitTopics(n, isReady)
	e.until(func(ctx context.Context) error {
		for i := range n {
			if err := errors.Join(e.partitions(i, rounds+1), e.set(ctx, i, map[string]string{"retention.ms": fmt.Sprint(3600000 + rounds - 1)})); err != nil {
				return err
			}
		}
		return nil
	})
	wrong()
}

// renewed deletes n resources and applies them again as soon as they are gone, so they must get new topics.
func (e *topicEnv) renewed(n int, before kadm.TopicDetails) {
	e.Helper()
	e.each(n, func(ctx context.Context, i int) error { return e.kube.Delete(ctx, e.topic(i, apiv1.KafkaTopicSpec{})) })
	e.each(n, func(ctx context.Context, i int) error {
		return wait.PollUntilContextTimeout(ctx, 100*time.Millisecond, patience, true, func(ctx context.Context) (bool, error) {
			err := e.kube.Create(ctx, e.topic(i, apiv1.KafkaTopicSpec{}))
			if apierrors.IsAlreadyExists(err) {
				return false, nil
			}
			return true, err
		})
	})
	e.waitTopics(n, isReady)
	e.until(func(context.Context) error {
		now := e.details()
		for i := range n {
			name := e.inKafka(i)
			if now[name].ID == before[name].ID || len(now[name].Partitions) != 1 {
				return fmt.Errorf("topic %s is still the one from before: %+v", name, now[name])
			}
		}
		return nil
	})
}

// thousandsOfTopics are reconciled in slices, with two calls each and no write, by an
// operator that made them and by one that knows nothing of them.
func thousandsOfTopics(e *topicEnv) {
	suite.Scene(e.T, suite.Nightly)
	const n, batches = 2100, 3
	e.start("--resync-interval=6s")
	began := time.Now()
	e.createTopics(n)
	e.waitTopics(n, isReady)
	e.waitInKafka(n)
	e.Logf("%d topics ready after %s", n, time.Since(began).Round(100*time.Millisecond))
	e.idleResyncs(2 * batches)
	e.stop()
	e.start("--resync-interval=1h")
	e.waitMetric(metricBatches, batches)
	first := e.settled()
	e.Logf("after a new start: %s", first.calls(reading{}))
	// The call that reads the cluster's ID after connecting is not counted.
	for api, want := range map[string]float64{"Metadata": batches, "DescribeConfigs": batches, "CreateTopics": 0, "IncrementalAlterConfigs": 0} {
		if got := first.sum(metricAdminCalls, "api="+api); got != want {
			e.Errorf("%v calls of %s in the first resync of a new operator, want %v", got, api, want)
		}
	}
	if got := first.sum(metricWrites); got != 0 {
		e.Errorf("%v writes to Kubernetes in the first resync of a new operator", got)
	}
}

// topicsWithManyOptions changes configs of a thousand topics in one batch, once with as many changes as fit into one request, and
// once with more.
func topicsWithManyOptions(e *topicEnv) {
	const n = 1000
	e.start()
	e.createTopics(n)
	e.waitTopics(n, isReady)
	e.stop()
	for _, test := range []struct {
		options, calls int
		value          string
	}{{5, 1, "3000000"}, {12, 2, "4000000"}} {
		want, values := map[string]string{}, kafkatest.TwelveOptions(test.value)
		for _, name := range slices.Sorted(maps.Keys(values))[:test.options] {
			want[name] = test.value
		}
		patch, err := json.Marshal(map[string]any{"spec": map[string]any{"config": want}})
		if err != nil {
			e.Fatal(err)
		}
		e.each(n, func(ctx context.Context, i int) error { return e.patch(ctx, i, string(patch)) })
		e.startWithBatchOf(n)
		e.waitTopics(n, isReady)
		e.made(test.calls, "IncrementalAlterConfigs")
		for _, i := range []int{0, n / 2, n - 1} {
			e.until(func(ctx context.Context) error { return e.set(ctx, i, want) })
		}
		e.stop()
	}
}

// made fails the test unless the operator has made the given number of calls of an API since it was started.
func (e *topicEnv) made(want int, api string) {
	e.Helper()
	got := e.settled()
	e.Logf("since the start: %s", got.calls(reading{}))
	if calls := got.callsOf(api, reading{}); calls != float64(want) {
		e.Errorf("%v calls of %s, want %d", calls, api, want)
	}
}

// topicsWithManyPartitions creates, in one batch, topics with more partitions than
// Kafka takes in one request.
func topicsWithManyPartitions(e *topicEnv) {
	const n, partitions = 210, 50
	e.each(n, func(ctx context.Context, i int) error {
		return e.kube.Create(ctx, e.topic(i, apiv1.KafkaTopicSpec{Partitions: number(int64(partitions))}))
	})
	e.startWithBatchOf(n, e.table(e.kafka.Bootstrap()...))
	e.waitTopics(n, isReady)
	e.made(2, "CreateTopics")
	total := 0
	e.until(func(context.Context) error {
		total = 0
		for _, detail := range e.details() {
			total += len(detail.Partitions)
		}
		if total != n*partitions {
			return fmt.Errorf("%d partitions in Kafka, want %d", total, n*partitions)
		}
		return nil
	})
}
