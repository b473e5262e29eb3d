package integration

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/gate"
	"github.com/sluice-kafka/sluice/test/suite"
)

// passing has the operator treat any outage as a short one, however long a busy machine
// makes it.
const passing = "--unreachable-after=1h"

// topicsThroughAnOutage stops Kafka in the middle of a thousand topics.
func topicsThroughAnOutage(e *topicEnv) {
	suite.Scene(e.T, suite.Nightly)
	const n = 1000
	e.start(passing, "--max-batch-size=100")
	wrong := e.watchWrong()
	broker := e.kafka.Brokers()[0]
	e.createThrough(n, func() {
		if err := e.kafka.KillNode(broker); err != nil {
			e.Fatal(err)
		}
	})
	ready := e.count(isReady)
	e.waitUnreachable()
	if err := e.kafka.StartNode(e.Context(), broker); err != nil {
		e.Fatal(err)
	}
	back := time.Now()
	e.waitTopics(n, isReady)
	e.Logf("%d of %d topics were ready when Kafka went; all were %s after it came back", ready, n, time.Since(back).Round(100*time.Millisecond))
	e.waitInKafka(n)
	wrong()
}

// createThrough applies n resources, and stops Kafka while the operator works on the first half. The second half is applied
// afterward.
func (e *topicEnv) createThrough(n int, goes func()) {
	e.Helper()
	first := make(chan struct{})
	go func() {
		defer close(first)
		e.createTopics(n / 2)
	}()
	e.waitMetric(metricBatches, 3)
	goes()
	<-first
	e.each(n-n/2, func(ctx context.Context, i int) error {
		return e.kube.Create(ctx, e.topic(n/2+i, apiv1.KafkaTopicSpec{}))
	})
}

// topicsBeforeKafka starts the operator while Kafka is down: admission must not
// wait for it, since Kafka's own pods are admitted by the same process.
func topicsBeforeKafka(e *topicEnv) {
	const n = 20
	broker := e.kafka.Brokers()[0]
	if err := e.kafka.KillNode(broker); err != nil {
		e.Fatal(err)
	}
	wrong := e.watchWrong()
	e.start(passing) // returns when it is ready
	createCluster(e.T, e.installed, e.namespace, templatedSecret("creds", "creds-{nodeId}"))
	pod := brokerPod(e.namespace, "0", "creds")
	createAll(e.T, e.installed, pod)
	checkVolumes(e.T, pod, "creds=secret/creds-0")
	e.createTopics(n)
	none := int64(0)
	if err := e.kube.Create(e.Context(), e.topic(n, apiv1.KafkaTopicSpec{Partitions: &none})); !apierrors.IsForbidden(err) && !apierrors.IsInvalid(err) {
		e.Errorf("a topic without partitions got the answer %v, want a refusal", err)
	}
	e.waitUnreachable()
	if err := e.kafka.StartNode(e.Context(), broker); err != nil {
		e.Fatal(err)
	}
	e.waitTopics(n, isReady)
	e.waitInKafka(n)
	wrong()
}

// waitUnreachable waits until the operator has tried, and found that nobody answers.
func (e *topicEnv) waitUnreachable() {
	e.Helper()
	reported := false
	e.eventually(func(context.Context) (bool, error) {
		for _, s := range e.metrics().Metrics["sluice_topic_cluster_reachable"].GetMetric() {
			for _, l := range s.Label {
				reported = reported || l.GetValue() == topicCluster && s.GetGauge().GetValue() == 0
			}
		}
		return reported, nil
	})
	if !reported {
		e.Error("the metrics do not say that the cluster is unreachable")
	}
}

// topicsThroughCrashes kills the operator twice in the middle of a batch of a
// thousand: while finalizers are put on, and while statuses are written.
func topicsThroughCrashes(e *topicEnv) {
	suite.Scene(e.T, suite.Nightly)
	const n, marked, ready = 1000, 300, 400
	e.createTopics(n)
	wrong := e.watchWrong()

	e.crash(n, marked, "finalizer")
	if got := e.count(isMarked); got != marked || len(e.details()) > 0 {
		e.Fatalf("%d of %d resources have the finalizer, want %d, and %d topics exist", got, n, marked, len(e.details()))
	}

	second := e.crash(n, ready, "status")
	if got := second.sum(metricWrites, "kind=finalizer"); got != n-marked {
		e.Errorf("%v finalizers written after the first crash, want the %d that were missing", got, n-marked)
	}
	if got := e.count(isReady); got != ready {
		e.Fatalf("%d of %d topics are ready, want %d", got, n, ready)
	}
	e.waitInKafka(n)
	ids := e.details()

	e.start(passing)
	e.waitTopics(n, isReady)
	third := e.settled()
	e.Logf("after both crashes: %s", third.calls(reading{}))
	if got := third.sum(metricWrites, "kind=finalizer"); got != 0 {
		e.Errorf("%v finalizers written again", got)
	}
	if got := third.sum(metricWrites, "kind=status"); got != n-ready {
		e.Errorf("%v statuses written after the second crash, want the %d that were missing", got, n-ready)
	}
	if got := third.callsOf("CreateTopics", reading{}); got != 0 {
		e.Errorf("topics were created again, in %v calls", got)
	}
	for name, now := range e.details() {
		if ids[name].ID != now.ID {
			e.Errorf("topic %s was %s and is %s", name, ids[name].ID, now.ID)
		}
	}
	e.waitInKafka(n)
	wrong()
}

// crash starts the operator with n changes, and kills it when it has made the given number of writes of a kind. Later writes are
// held back and then dropped. It returns what the operator had done.
func (e *topicEnv) crash(n, writes int, kind string) reading {
	e.Helper()
	killed := make(chan struct{})
	defer close(killed)
	var asked atomic.Int32
	e.intercept(e.namespace, func(w gate.Write) (gate.Fate, func()) {
		if strings.HasSuffix(w.What, "/status") != (kind == "status") || int(asked.Add(1)) <= writes {
			return gate.Pass, nil
		}
		<-killed
		return gate.Lose, nil
	}, func() { e.startWithBatchOf(n, passing) })
	e.waitMetric(metricWrites, float64(writes), "kind="+kind)
	done := e.metrics()
	e.kill()
	return done
}

// intercept starts an operator whose writes to a namespace go through a gate.
func (e *topicEnv) intercept(namespace string, judge gate.Judge, start func()) {
	e.Helper()
	g := &gate.Gate{}
	g.SetJudge(judge)
	api, err := gate.NewAPIServer(g, e.installed.Config, namespace)
	if err != nil {
		e.Fatal(err)
	}
	e.Cleanup(api.Close)
	e.installed.APIServer = api.Config
	defer func() { e.installed.APIServer = nil }()
	start()
}

// topicRenamedWhileCreated changes spec.topicName after the topic was created, and before the status
// says so. The resource must keep that topic, or nobody would manage it.
func topicRenamedWhileCreated(e *topicEnv) {
	rename := sync.OnceFunc(func() {
		if err := e.patch(e.Context(), 0, fmt.Sprintf(`{"spec":{"topicName":%q}}`, e.inKafka(1))); err != nil {
			e.Error(err)
		}
	})
	e.intercept(e.namespace, func(w gate.Write) (gate.Fate, func()) {
		if strings.HasSuffix(w.What, "/status") && strings.Contains(w.Body, e.inKafka(0)) {
			rename()
		}
		return gate.Pass, nil
	}, func() { e.start(passing) })
	e.create(0, apiv1.KafkaTopicSpec{})
	e.until(func(context.Context) error { return e.says(0, apiv1.ReasonNotSupported) })
	e.waitInKafka(1)
	if status := e.get(0).Status; status.TopicName != e.inKafka(0) || status.TopicID != e.id(0) {
		e.Errorf("the status is %+v, want the topic %s with the ID %q", status, e.inKafka(0), e.id(0))
	}
}

func isMarked(kt *apiv1.KafkaTopic) bool { return slices.Contains(kt.Finalizers, apiv1.FinalizerTopic) }

// watchWrong watches every status that is written, until the function that it returns
// is called, which fails the test if one reported a problem.
func (e *topicEnv) watchWrong() func() {
	e.Helper()
	watcher, err := e.kube.Watch(e.Context(), &apiv1.KafkaTopicList{}, client.InNamespace(e.namespace))
	if err != nil {
		e.Fatal(err)
	}
	e.Cleanup(watcher.Stop)
	var mu sync.Mutex
	var wrong []string
	seen := map[string]bool{}
	go func() {
		for event := range watcher.ResultChan() {
			mu.Lock()
			if event.Type == watch.Error {
				wrong = append(wrong, fmt.Sprintf("the watch broke: %v", event.Object))
			}
			if kt, ok := event.Object.(*apiv1.KafkaTopic); ok {
				seen[kt.Name] = true
				for _, c := range kt.Status.Conditions {
					if c.Type != apiv1.ConditionReady || c.Status != "True" {
						wrong = append(wrong, fmt.Sprintf("%s: %+v", kt.Name, c))
					}
				}
			}
			mu.Unlock()
		}
	}()
	return func() {
		e.Helper()
		mu.Lock()
		defer mu.Unlock()
		if len(seen) == 0 {
			e.Error("the watch received nothing")
		}
		if len(wrong) > 0 {
			e.Errorf("%d times something was reported wrong for a fault that passed: %s", len(wrong), strings.Join(wrong[:min(3, len(wrong))], "; "))
		}
	}
}
