package integration

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/suite"
)

func TestApplyingExportedTopicsChangesNothingInKafkaAndPoliciesAreEnforced(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Topics)
	t.Parallel()
	runTopicTests(t, testkafka.Options{}, []topicTest{
		{name: "exported", run: exportedTopicsAreAppliedWithoutAWrite},
		{name: "protected", run: protectedTakeoverKeepsTheRetention},
		// This test installs the chart again, with policies.
		{name: "shop", run: topicsUnderOwnPolicies},
	})
}

func (e *topicEnv) createInKafka(name string, partitions int32, configs map[string]string) {
	e.Helper()
	values := map[string]*string{}
	for key, value := range configs {
		values[key] = &value
	}
	if _, err := e.admin.CreateTopic(e.Context(), partitions, 1, values, name); err != nil {
		e.Fatal(name, err)
	}
	e.until(func(ctx context.Context) error {
		described, err := e.admin.DescribeTopicConfigs(ctx, name)
		if err != nil {
			return err
		}
		return described[0].Err
	})
}

func (e *topicEnv) export(args ...string) []byte {
	e.Helper()
	cmd := exec.CommandContext(e.Context(), e.installed.Executable,
		append([]string{"export", "--bootstrap-server", e.kafka.Bootstrap()[0], "--cluster", topicCluster, "-n", e.namespace}, args...)...)
	cmd.Stderr = e.Output()
	out, err := cmd.Output()
	if err != nil {
		e.Fatal(err)
	}
	return out
}

func exportedTopicsAreAppliedWithoutAWrite(e *topicEnv) {
	names := []string{
		"orders", "Orders", "ORDERS", "_schemas", "a..b", "-", "...", "ends-", "123", "1e3", "0x1f", "007", "1_000", "on", "n", "null", "true", "2026-01-01", ".inf",
		strings.Repeat("x", 249), strings.Repeat("X", 249),
	}
	configs := []map[string]string{
		{},
		{"retention.ms": "9223372036854775807", "retention.bytes": "-1", "min.insync.replicas": "1"},
		{"cleanup.policy": "delete, compact", "min.cleanable.dirty.ratio": "0.00001", "preallocate": "FALSE"},
		{"cleanup.policy": "", "retention.ms": "604800000", "message.timestamp.type": "LogAppendTime"},
		{"leader.replication.throttled.replicas": "0:0", "follower.replication.throttled.replicas": "*", "segment.ms": " +0600000"},
	}
	for i, name := range append(names, "__internal") {
		e.createInKafka(name, int32(1+i%3), configs[i%len(configs)])
	}
	printed, folder := e.export(), filepath.Join(e.TempDir(), "topics")
	e.export("--output-dir", folder)
	if out, code := validate(e.T, folder, "--bootstrap-server", e.kafka.Bootstrap()[0]); code != 0 || !strings.Contains(out, "21 files: 0 errors, 0 warnings") {
		e.Errorf("validate exits with %d:\n%s", code, out)
	}
	objects, err := harness.DecodeYAML(bytes.NewReader(printed))
	if err != nil || bytes.Contains(printed, []byte("throttled")) {
		e.Fatalf("%v:\n%s", err, printed)
	}
	e.start()
	var exported []string
	for _, o := range objects {
		if err := e.kube.Create(e.Context(), o); err != nil {
			e.Fatal(err)
		}
		name, _, _ := unstructured.NestedString(o.Object, "spec", "topicName")
		exported = append(exported, cmp.Or(name, o.GetName()))
	}
	if !slices.Equal(exported, slices.Sorted(slices.Values(names))) {
		e.Errorf("exported %v", exported)
	}
	e.waitTopics(len(names), func(t *apiv1.KafkaTopic) bool { return isReady(t) && t.Protected() && len(t.Annotations) == 1 })
	for _, api := range []string{"CreateTopics", "CreatePartitions", "IncrementalAlterConfigs", "AlterPartitionReassignments", "DeleteTopics"} {
		e.made(0, api)
	}
	edited := filepath.Join(folder, "orders.yaml")
	err = os.WriteFile(edited, []byte("edited"), 0o600)
	e.export("--output-dir", folder)
	if text, _ := os.ReadFile(edited); err != nil || string(text) != "edited" {
		e.Errorf("an existing file was replaced: %v", err)
	}

	// Sluice keeps a protected topic whose resource is deleted past admission, as with its namespace.
	switchAdmission(e.T, newAsker(e.T, e.installed.Config), e.namespace, false)
	if err := e.kube.DeleteAllOf(e.Context(), &apiv1.KafkaTopic{}, client.InNamespace(e.namespace)); err != nil {
		e.Fatal(err)
	}
	e.until(func(context.Context) error {
		if left := e.list(); len(left) > 0 {
			return fmt.Errorf("%d resources are left", len(left))
		}
		return nil
	})
	e.made(0, "DeleteTopics")
	if again := e.export(); !bytes.Equal(again, printed) {
		e.Errorf("the topics have changed to\n%s", again)
	}
}

func protectedTakeoverKeepsTheRetention(e *topicEnv) {
	e.start()
	forever := map[string]string{"retention.ms": "-1"}
	for i := range 2 {
		e.createInKafka(e.inKafka(i), 1, forever)
		topic := e.topic(i, apiv1.KafkaTopicSpec{Config: apiv1.Config{"retention.ms": {Raw: []byte("86400000")}}})
		topic.Annotations = map[string]string{apiv1.AnnotationDeletionPolicy: apiv1.DeletionPolicyProtect}
		if err := e.kube.Create(e.Context(), topic); err != nil {
			e.Fatal(err)
		}
		e.until(func(ctx context.Context) error {
			return errors.Join(e.says(i, apiv1.ReasonInvalidConfig), e.set(ctx, i, forever))
		})
	}
	e.Log(e.get(0).Status)
	e.change(0, `{"spec": {"config": {"retention.ms": -1}}}`)
	e.change(1, `{"metadata": {"annotations": null}}`)
	e.until(func(ctx context.Context) error {
		return errors.Join(e.ready(0), e.set(ctx, 0, forever), e.ready(1), e.set(ctx, 1, map[string]string{"retention.ms": "86400000"}))
	})
	e.change(0, `{"metadata": {"annotations": null}}`) // so that it can be cleaned up
}

const teamPolicies = `
policies:
  - name: teams
    topicName: '{namespace}-.+'
    budget: {partitions: 10}
  - name: no-tiering
    config: {remote.log.delete.on.disable: false, retention.ms: {max: 2592000000}}
`

func topicsUnderOwnPolicies(e *topicEnv) {
	spec := func(partitions int64) apiv1.KafkaTopicSpec {
		return apiv1.KafkaTopicSpec{Partitions: &partitions, Config: apiv1.Config{"retention.ms": {Raw: []byte("86400000")}}}
	}
	a := newAsker(e.T, e.installed.Config)
	refusedBy := func(topic *apiv1.KafkaTopic, want ...string) {
		e.Helper()
		e.until(func(ctx context.Context) error {
			refusals, _, err := a.ask(func() error { return a.Create(ctx, topic.DeepCopy(), client.DryRunAll) })
			if !slices.Equal(rulesOf(refusals), want) {
				return fmt.Errorf("refused with %q, want %v", refusals, want)
			}
			return err
		})
	}
	e.createInKafka("bank-ledger", 1, nil)
	theft := e.topic(9, spec(1))
	theft.Name, theft.Spec.TopicName = "shop-ledger", new("bank-ledger")
	e.start()
	refusedBy(theft)
	e.create(0, apiv1.KafkaTopicSpec{Partitions: new(int64(6))})
	e.waitTopics(1, isReady)
	e.stop()

	file := filepath.Join(e.TempDir(), "policies.yaml")
	var values map[string]any
	if err := errors.Join(os.WriteFile(file, []byte(teamPolicies), 0o600), yaml.Unmarshal([]byte(teamPolicies), &values)); err != nil {
		e.Fatal(err)
	}
	if out, code := validate(e.T, "--policies", file, "--kubeconfig", e.installed.Kubeconfig, "--kube-context", "sluice", "-A"); code != 1 || strings.Count(out, "[policy-") != 1 {
		e.Errorf("the stored topic without a retention is not listed:\n%s", out)
	}
	if err := e.installed.Upgrade(e.Context(), os.Stderr, values); err != nil {
		e.Fatal(err)
	}
	e.start(e.table(e.kafka.Bootstrap()...))
	if err := e.operator.Ready(e.Context(), "budgets"); err != nil {
		e.Errorf("readiness does not wait for the budgets: %v", err)
	}
	refusedBy(theft, "policy-topic-name")
	refusedBy(e.topic(1, spec(5)), "policy-budget")
	refusedBy(e.topic(1, spec(4)))
	e.change(0, `{"spec": {"partitions": 7}}`) // with its old violation
	refusedBy(e.topic(1, spec(4)), "policy-budget")
	successor := e.topic(1, spec(7))
	successor.Spec.TopicName = new(e.inKafka(0))
	e.change(0, `{"metadata": {"annotations": {"strimzi.io/managed": "false"}}}`)
	refusedBy(successor)
	refusedBy(e.topic(1, spec(4)), "policy-budget")
	e.delete(0)
	refusedBy(e.topic(1, spec(10)))
	if n := e.metrics().Sum("sluice_admission_policy_violations_total", "policy=teams", "verdict=refused"); n < 3 {
		e.Errorf("%v refusals are counted", n)
	}

	// A takeover does not get around a bound with a config that only Kafka has, and does not reset that config either.
	found := map[string]string{"remote.log.delete.on.disable": "true"}
	e.createInKafka(e.inKafka(2), 1, found)
	e.create(2, spec(1))
	e.until(func(ctx context.Context) error {
		return errors.Join(e.says(2, apiv1.ReasonInvalidConfig), e.set(ctx, 2, found))
	})
	e.Log(e.get(2).Status)
	e.change(2, `{"spec": {"config": {"remote.log.delete.on.disable": false}}}`)
	e.until(func(context.Context) error { return e.ready(2) })

	// An export passes the policies with the retention that the topic inherits.
	e.createInKafka(e.inKafka(3), 1, nil)
	for _, tc := range []struct {
		args    []string
		refusal []string
	}{{refusal: []string{"policy-config"}}, {args: []string{"--policies", file}}} {
		printed, topic := e.export(append(tc.args, "--topics", e.inKafka(3))...), &apiv1.KafkaTopic{}
		exported := filepath.Join(e.TempDir(), "topic.yaml")
		if err := errors.Join(yaml.Unmarshal(printed, topic), os.WriteFile(exported, printed, 0o600)); err != nil {
			e.Fatal(err)
		}
		refusedBy(topic, tc.refusal...)
		out, code := validate(e.T, exported, "--policies", file, "--bootstrap-server", e.kafka.Bootstrap()[0])
		if code != 0 || strings.Contains(out, "--external-cluster="+topicCluster) != (tc.refusal != nil) {
			e.Errorf("validate exits with %d:\n%s", code, out)
		}
		if tc.refusal == nil {
			topic.Annotations = nil // so that it can be cleaned up
			if err := e.kube.Create(e.Context(), topic); err != nil {
				e.Fatal(err)
			}
		}
	}
	e.until(func(ctx context.Context) error { return e.set(ctx, 3, map[string]string{"retention.ms": "604800000"}) })
}
