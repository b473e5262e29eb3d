package integration

import (
	"context"
	"encoding/base64"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/operator/options"
	"github.com/sluice-kafka/sluice/test/harness"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/policy"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestTopicControllerHandlesPermissionsLimitsAndExternalChanges covers everything but the normal lifecycle of topics. Its
// subtests run in order, and share one API server and one Kafka for each version.
func TestTopicControllerHandlesPermissionsLimitsAndExternalChanges(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Topics, suite.StartsFirst)
	t.Parallel()
	tests := []struct {
		name   string
		run    func(*topicEnv)
		labels map[string]string
	}{
		// This test restarts Kafka, which is quick while Kafka has no topics.
		{name: "undeletable", run: topicsThatKafkaKeeps},
		{name: "strangers", run: topicsThatStrangersTouch},
		{name: "states", run: topicsThatAreLeftAlone},
		{name: "policy", run: topicsUnderAPolicy},
		{name: "quota", run: topicsUnderAQuota},
		{name: "haste", run: topicsInHaste},
		{name: "restart", run: topicsThroughARestart},
		{name: "thousands", run: thousandsOfTopics},
		// Changes are made while no operator runs that could judge them.
		{name: "options", run: topicsWithManyOptions, labels: map[string]string{apiv1.LabelAdmission: apiv1.AdmissionDisabled}},
		// This test installs the chart again, with its own table of clusters.
		{name: "permissions", run: topicsWithoutARight},
		// This test leaves many partitions in the broker.
		{name: "partitions", run: topicsWithManyPartitions, labels: map[string]string{apiv1.LabelAdmission: apiv1.AdmissionDisabled}},
	}
	var namespaces []any
	for _, test := range tests {
		namespaces = append(namespaces, test.name)
	}
	for _, version := range testkafka.SelectedVersions() {
		t.Run(version, func(t *testing.T) {
			kafka := testkafka.Options{
				// The partitions of these tests fill a heap of 512m, and the broker then does little but collect garbage.
				Version: version, Heap: "1g", Authorize: true,
				Listeners: []testkafka.Listener{{Name: loginListener, Mechanisms: []string{"PLAIN"}}},
				Users:     map[string]string{topicUser: topicPassword},
			}
			if policy.Available() == nil {
				classes := t.TempDir()
				if err := policy.Compile(t.Context(), version, classes); err != nil {
					t.Fatal(err)
				}
				kafka.ClassPath = []string{classes}
				kafka.Config = map[string]string{"create.topic.policy.class.name": policy.Class}
			}
			in, cluster := topicPartsOn(t, kafka, harness.ControlPlaneOptions{}, namespaces...)
			for _, test := range tests {
				t.Run(test.name, func(t *testing.T) { test.run(newTopicEnv(t, in, cluster, test.name, test.labels)) })
			}
		})
	}
}

// startWithBatchOf starts the operator with n changes that were made while no operator was running. They form its first batch,
// which closes as soon as it has all of them.
func (e *topicEnv) startWithBatchOf(n int, args ...string) {
	e.Helper()
	e.start(append([]string{fmt.Sprintf("--max-batch-size=%d", n), "--max-batch-linger=1m", "--resync-interval=1h"}, args...)...)
}

// table writes a table of clusters that has only this cluster, in the namespace of the test.
func (e *topicEnv) table(bootstrap ...string) string {
	e.Helper()
	raw, err := yaml.Marshal([]options.ExternalCluster{{Name: topicCluster, Namespaces: []string{e.namespace}, BootstrapServers: bootstrap}})
	if err != nil {
		e.Fatal(err)
	}
	return e.writeTable(raw)
}

func (e *topicEnv) writeTable(raw []byte) string {
	e.Helper()
	path := filepath.Join(e.TempDir(), "clusters.yaml")
	if err := os.WriteFile(path, raw, 0o600); err != nil {
		e.Fatal(err)
	}
	return "--external-clusters=" + path
}

// until waits until a check passes, and fails the test with the last error.
func (e *topicEnv) until(check func(context.Context) error) {
	e.Helper()
	var last error
	err := wait.PollUntilContextTimeout(e.Context(), 200*time.Millisecond, patience, true, func(ctx context.Context) (bool, error) {
		last = check(ctx)
		return last == nil, nil
	})
	if err != nil {
		e.Fatalf("not reached: %v (%v)", last, err)
	}
}

// create applies the i-th resource.
func (e *topicEnv) create(i int, spec apiv1.KafkaTopicSpec) {
	e.Helper()
	if err := e.kube.Create(e.Context(), e.topic(i, spec)); err != nil {
		e.Fatal(err)
	}
}

// change patches the i-th resource.
func (e *topicEnv) change(i int, patch string) {
	e.Helper()
	if err := e.patch(e.Context(), i, patch); err != nil {
		e.Fatal(err)
	}
}

func (e *topicEnv) annotate(i int, annotation, value string) {
	e.Helper()
	e.change(i, fmt.Sprintf(`{"metadata":{"annotations":{%q:%s}}}`, annotation, value))
}

func (e *topicEnv) delete(is ...int) {
	e.Helper()
	for _, i := range is {
		if err := e.kube.Delete(e.Context(), e.topic(i, apiv1.KafkaTopicSpec{})); err != nil {
			e.Fatal(err)
		}
	}
}

// get returns the i-th resource, or nil if it does not exist.
func (e *topicEnv) get(i int) *apiv1.KafkaTopic {
	e.Helper()
	name := e.topic(i, apiv1.KafkaTopicSpec{}).Name
	list := e.list()
	at := slices.IndexFunc(list, func(kt apiv1.KafkaTopic) bool { return kt.Name == name })
	if at < 0 {
		return nil
	}
	return &list[at]
}

// ready fails unless the i-th resource is ready, and refers to the topic that Kafka has.
func (e *topicEnv) ready(i int) error {
	e.Helper()
	kt := e.get(i)
	if kt == nil || !isReady(kt) {
		return fmt.Errorf("topic %d is not ready: %+v", i, kt)
	}
	if id := e.id(i); id == "" || kt.Status.TopicID != id {
		return fmt.Errorf("topic %d has the ID %q in its status and %q in Kafka", i, kt.Status.TopicID, id)
	}
	return nil
}

// says fails unless the main condition of the i-th resource has this type, or has the
// status False for this reason.
func (e *topicEnv) says(i int, typeOrReason string) error {
	e.Helper()
	kt := e.get(i)
	if kt == nil || kt.Status.ObservedGeneration != kt.Generation || len(kt.Status.Conditions) == 0 {
		return fmt.Errorf("topic %d says nothing yet: %+v", i, kt)
	}
	c := kt.Status.Conditions[0]
	if c.Type != typeOrReason && (c.Status != "False" || c.Reason != typeOrReason) {
		return fmt.Errorf("topic %d says %+v, want %s", i, c, typeOrReason)
	}
	return nil
}

// id returns the ID of the i-th topic in Kafka, formatted as in a status. It is empty if the topic does not exist.
func (e *topicEnv) id(i int) string {
	e.Helper()
	detail, ok := e.details()[e.inKafka(i)]
	if !ok {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(detail.ID[:])
}

// partitions fails unless the i-th topic has the given number of partitions in Kafka.
func (e *topicEnv) partitions(i, want int) error {
	e.Helper()
	if got := len(e.details()[e.inKafka(i)].Partitions); got != want {
		return fmt.Errorf("topic %d has %d partitions, want %d", i, got, want)
	}
	return nil
}

// set fails unless exactly these configs are set on the i-th topic in Kafka.
func (e *topicEnv) set(ctx context.Context, i int, want map[string]string) error {
	configs, err := e.admin.DescribeTopicConfigs(ctx, e.inKafka(i))
	if err != nil {
		return err
	}
	config, err := configs.On(e.inKafka(i), nil)
	if err != nil {
		return err
	}
	got := map[string]string{}
	for _, c := range config.Configs {
		if c.Source.String() == "DYNAMIC_TOPIC_CONFIG" {
			got[c.Key] = c.MaybeValue()
		}
	}
	if !maps.Equal(want, got) {
		return fmt.Errorf("topic %d: options (-want +got):\n%s", i, cmp.Diff(want, got))
	}
	return nil
}

// alter sets configs of the i-th topic behind the operator's back.
func (e *topicEnv) alter(i int, options map[string]string) {
	e.Helper()
	var alterations []kadm.AlterConfig
	for name, value := range options {
		alterations = append(alterations, kadm.AlterConfig{Name: name, Value: &value})
	}
	got, err := e.admin.AlterTopicConfigs(e.Context(), alterations, e.inKafka(i))
	if err != nil {
		e.Fatal(err)
	}
	for _, r := range got {
		if r.Err != nil {
			e.Fatal(r.Err)
		}
	}
}

// batches waits until the given number of additional batches were processed.
func (e *topicEnv) batches(n float64) {
	e.Helper()
	e.waitMetric(metricBatches, e.metrics().sum(metricBatches)+n)
}

// callsOf counts the Admin calls of an API since an earlier reading.
func (r reading) callsOf(api string, before reading) float64 {
	return r.sum(metricAdminCalls, "api="+api) - before.sum(metricAdminCalls, "api="+api)
}

// hasEvent waits until an Event on the cluster, in the namespace of the test, has this
// reason and a note with this part.
func (e *topicEnv) hasEvent(reason, part string) {
	e.Helper()
	e.until(func(ctx context.Context) error {
		var events eventsv1.EventList
		if err := e.kube.List(ctx, &events, client.InNamespace(e.namespace)); err != nil {
			return err
		}
		for _, event := range events.Items {
			if event.Reason == reason && event.Regarding.Name == topicCluster && strings.Contains(event.Note, part) {
				return nil
			}
		}
		return fmt.Errorf("no Event with the reason %s says %q: %+v", reason, part, events.Items)
	})
}
