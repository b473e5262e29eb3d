package integration

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/uninstall"
	"github.com/sluice-kafka/sluice/internal/operator/options"
	"github.com/sluice-kafka/sluice/test/harness"
)

// beforePatch calls a function before each patch, which can fail it.
type beforePatch struct {
	client.Client
	before func(client.Object) error
}

func (c beforePatch) Patch(ctx context.Context, o client.Object, p client.Patch, opts ...client.PatchOption) error {
	if err := c.before(o); err != nil {
		return err
	}
	return c.Client.Patch(ctx, o, p, opts...)
}

func createAs(t *testing.T, c client.Client, manager, ns, manifest string) *unstructured.Unstructured {
	t.Helper()
	objects, err := harness.DecodeYAML(strings.NewReader("---\n" + manifest))
	if err != nil {
		t.Fatal(err)
	}
	o := objects[0]
	o.SetNamespace(ns)
	if o.GetAPIVersion() == "" {
		o.SetAPIVersion(apiv1.GroupVersion.String())
	}
	if err := c.Create(t.Context(), o, client.FieldOwner(manager)); err != nil {
		t.Fatal(err)
	}
	return o
}

func uninstallOptions(ns string, out io.Writer) uninstall.Options {
	selector, _ := labels.Parse("team!=other")
	return uninstall.Options{
		Namespace: ns, WatchNamespaces: []string{ns}, Controllers: options.Default().Controllers, TopicSelector: selector,
		ExternalClusters: []types.NamespacedName{{Namespace: ns, Name: "external"}}, Clock: clock.RealClock{}, Out: out,
	}
}

func uninstallRemovesOnlyItsOwnFinalizers(t *testing.T, cp *harness.ControlPlane, ns string) {
	for _, kafka := range []string{
		`metadata: {name: ours, annotations: {sluice.dev/topics: "true"}}, spec: {kafka: {}}`,
		`metadata: {name: theirs, annotations: {sluice.dev/topics: "true"}}, spec: {kafka: {}, entityOperator: {topicOperator: {}}}`,
	} {
		createAs(t, cp.Client, "user", ns, "{kind: Kafka, "+kafka+"}")
	}
	topic := func(cluster string) string {
		return "finalizers: [strimzi.io/topic-operator], labels: {strimzi.io/cluster: " + cluster + "}"
	}
	const backup, owned = "example.com/backup", ", ownerReferences: [{apiVersion: kafka.strimzi.io/v1, kind: Kafka, name: ours, uid: a, controller: true}]"
	cases := map[string]struct{ kind, addedBy, metadata, want string }{
		"managed":            {"KafkaTopic", "sluice", topic("ours"), ""},
		"taken-from-strimzi": {"KafkaTopic", "strimzi", topic("ours"), ""},
		"external":           {"KafkaTopic", "strimzi", topic("external"), ""},
		"kafka-deleted":      {"KafkaTopic", "sluice", topic("gone"), ""},
		"back-with-strimzi":  {"KafkaTopic", "sluice", topic("theirs"), apiv1.FinalizerTopic},
		"standalone-strimzi": {"KafkaTopic", "strimzi", topic("gone"), apiv1.FinalizerTopic},
		"not-selected":       {"KafkaTopic", "sluice", topic("ours, team: other"), apiv1.FinalizerTopic},
		"changed-meanwhile":  {"KafkaTopic", "sluice", topic("ours"), backup},
		"a-refused-one":      {"KafkaTopic", "sluice", topic("ours"), apiv1.FinalizerTopic},
		"pool":               {"KafkaNodePool", "sluice", "finalizers: [sluice.dev/node-pool, " + backup + "]", backup},
		"scaling":            {"KafkaRebalance", "sluice", "finalizers: [sluice.dev/rebalance, strimzi.io/auto-rebalancing]" + owned, ""},
		"strimzi-scaling":    {"KafkaRebalance", "strimzi", "finalizers: [strimzi.io/auto-rebalancing]", apiv1.FinalizerAutoRebalance},
	}
	objects := map[string]*unstructured.Unstructured{}
	for name, c := range cases {
		objects[name] = createAs(t, cp.Client, c.addedBy, ns, fmt.Sprintf("{kind: %s, metadata: {name: %s, %s}, spec: {}}", c.kind, name, c.metadata))
	}
	var writes atomic.Int32
	errRefused := errors.New("refused by a policy")
	faulty := beforePatch{cp.Client, func(o client.Object) error {
		writes.Add(1)
		switch live := objects[o.GetName()]; {
		case o.GetName() == "a-refused-one":
			return errRefused
		case o.GetName() == "changed-meanwhile" && !slices.Contains(live.GetFinalizers(), backup):
			live.SetFinalizers(append(live.GetFinalizers(), backup))
			return cp.Client.Update(t.Context(), live)
		}
		return nil
	}}

	var out strings.Builder
	if err := uninstall.RemoveFinalizers(t.Context(), faulty, uninstallOptions(ns, &out)); !errors.Is(err, errRefused) || !strings.Contains(err.Error(), "a-refused-one") {
		t.Errorf("the error does not name the refused topic: %v", err)
	}
	for name, o := range objects {
		if err := cp.Client.Get(t.Context(), client.ObjectKeyFromObject(o), o); err != nil || strings.Join(o.GetFinalizers(), ",") != cases[name].want {
			t.Errorf("%s has the finalizers %v (%v), want %q", name, o.GetFinalizers(), err, cases[name].want)
		}
	}
	if !strings.Contains(out.String(), "Warning: KafkaRebalance "+ns+"/scaling was moving replicas") {
		t.Errorf("no warning about the running rebalance:\n%s", &out)
	}
	if !strings.Contains(out.String(), "which has to run to delete them: 3\n") {
		t.Errorf("the topics of others are not counted:\n%s", &out)
	}
	writes.Store(0)
	if err := uninstall.RemoveFinalizers(t.Context(), faulty, uninstallOptions(ns, &out)); !errors.Is(err, errRefused) || writes.Load() != 1 {
		t.Errorf("the second run tried %d writes (%v), want only the refused one", writes.Load(), err)
	}
}

func uninstallWaitsForTheOperator(t *testing.T, cp *harness.ControlPlane, ns string) {
	const pod = "metadata: {name: sluice, labels: {app.kubernetes.io/name: sluice}}, spec: {nodeName: unreachable, containers: [{name: c, image: i}]}"
	operator := []client.Object{
		createAs(t, cp.Client, "helm", ns, "{apiVersion: v1, kind: Pod, "+pod+"}"),
		createAs(t, cp.Client, "helm", ns, "{apiVersion: apps/v1, kind: Deployment, metadata: {name: sluice, labels: {app.kubernetes.io/name: sluice}}, "+
			"spec: {selector: {matchLabels: {app.kubernetes.io/name: sluice}}, template: {"+pod+"}}}"),
	}
	createAs(t, cp.Client, "sluice", ns, "{kind: KafkaNodePool, metadata: {name: pool, finalizers: [sluice.dev/node-pool]}, spec: {}}")
	var writes atomic.Int32
	counted := beforePatch{cp.Client, func(client.Object) error { writes.Add(1); return nil }}
	now, opts := clocktesting.NewFakeClock(time.Now()), uninstallOptions(ns, io.Discard)
	opts.Clock = now

	if err := uninstall.RemoveFinalizers(t.Context(), counted, opts); err == nil || !strings.Contains(err.Error(), "still installed") {
		t.Fatalf("beside the Deployment: %v", err)
	}
	for _, o := range operator {
		if err := cp.Client.Delete(t.Context(), o); err != nil {
			t.Fatal(err)
		}
	}
	done := make(chan error, 1)
	go func() { done <- uninstall.RemoveFinalizers(t.Context(), counted, opts) }()
	eventually(t, func() error {
		if !now.HasWaiters() {
			return errors.New("it does not wait for the pod")
		}
		return nil
	})
	if writes.Load() != 0 {
		t.Error("a finalizer was removed while the operator ran")
	}
	now.Step(time.Hour)
	if err := <-done; err != nil || writes.Load() != 1 {
		t.Errorf("after the grace period of the pod: %d writes, %v", writes.Load(), err)
	}
}
