package e2e

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestProtectedClusterRunBySluiceSurvivesDestructiveCommands tries to destroy a cluster that Sluice runs with ordinary tools,
// under load.
func TestProtectedClusterRunBySluiceSurvivesDestructiveCommands(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Protection)
	c := startCluster(t, clusterOptions{brokers: 3})
	topic := &apiv1.KafkaTopic{}
	fromYAML("{metadata: {name: orders, namespace: kafka, labels: {strimzi.io/cluster: my-cluster}}, spec: {partitions: 6, replicas: 3}}", topic)
	create(t, c.client, topic)
	c.succeeds(c.kubectlWith(nil, "wait", "--for=condition=Ready", "--timeout=10m", "kafkatopic/orders"))
	c.survivesOrdinaryTools(c.startLingeringLoad(time.Second, "orders"))
}

// TestProtectedClusterCannotBeDeletedWhenASimulatedStrimziRunsIt repeats
// TestProtectedClusterRunBySluiceSurvivesDestructiveCommands for a cluster that the simulated Strimzi runs.
func TestProtectedClusterCannotBeDeletedWhenASimulatedStrimziRunsIt(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Protection)
	c, s := startImitation(t)
	b := &beside{cluster: c, strimzi: s}
	b.createCluster()
	c.survivesOrdinaryTools(b.records)
}

// survivesOrdinaryTools needs three brokers with deleteClaim, and the KafkaTopic orders, to which the load writes.
func (c *cluster) survivesOrdinaryTools(records load) {
	c.adoptWithHelmAndProtect()
	c.scene("a scale-down deletes its PVC", func(c *cluster) { c.scaleDownDeletesItsPVC(0, 1, 2) })
	c.scene("a released PVC is replaced", (*cluster).releasedPVCIsReplaced)
	c.scene("nothing protected can be deleted", (*cluster).nothingProtectedIsDeleted)
	c.scene("rolling restart", func(c *cluster) { c.restartBrokers(0, 1, 2) })
	records.stopAndVerify()
	c.scene("a protected topic keeps the disks", func(c *cluster) { c.protectedTopicKeepsTheDisks(0, 1, 2) })
}

func (c *cluster) adoptWithHelmAndProtect() {
	c.succeeds(c.helmWith(c.asYAML(c.manifests()...), "install", "--take-ownership", "--server-side=false"))
	c.scene("forced updates that are refused delete nothing", (*cluster).refusedUpdatesDeleteNothing)
	c.succeeds(c.kubectlWith(nil, "annotate", "kafkatopic/orders", "kafka/"+name, "sluice.dev/deletion-policy=protect"))
}

func (c *cluster) manifests() []*unstructured.Unstructured {
	return []*unstructured.Unstructured{
		c.manifest(apiv1.KindKafka, name), c.manifest(apiv1.KindKafkaNodePool, "controllers"),
		c.manifest(apiv1.KindKafkaNodePool, "brokers"), c.manifest(apiv1.KindKafkaTopic, "orders"),
	}
}

// The positions in manifests.
const (
	manifestOfKafka   = 0
	manifestOfBrokers = 2
	manifestOfTopic   = 3
)

// edited returns the manifests with one field changed, and the changed manifest alone.
func (c *cluster) edited(position int, value any, path ...string) (all, one []byte) {
	c.t.Helper()
	manifests := c.manifests()
	if err := unstructured.SetNestedField(manifests[position].Object, value, path...); err != nil {
		c.t.Fatal(err)
	}
	return c.asYAML(manifests...), c.asYAML(manifests[position])
}

// identities has the UID of the namespace, the cluster's resources and its PVCs, and says which of them are being deleted.
func (c *cluster) identities() map[string]string {
	c.t.Helper()
	all := map[string]string{}
	for _, kind := range []schema.GroupVersionKind{
		apiv1.GroupVersion.WithKind(apiv1.KindKafka), apiv1.GroupVersion.WithKind(apiv1.KindKafkaNodePool), apiv1.GroupVersion.WithKind(apiv1.KindKafkaTopic),
		corev1.SchemeGroupVersion.WithKind("PersistentVolumeClaim"), corev1.SchemeGroupVersion.WithKind("Namespace"),
	} {
		list := &metav1.PartialObjectMetadataList{}
		list.SetGroupVersionKind(kind)
		if err := c.client.List(c.t.Context(), list); err != nil {
			c.t.Fatal(err)
		}
		for _, o := range list.Items {
			all[kind.Kind+" "+o.Name] = fmt.Sprintf("%s, deleted at %v", o.UID, o.DeletionTimestamp)
		}
	}
	return all
}

func (c *cluster) stillHas(before map[string]string) {
	c.t.Helper()
	if diff := cmp.Diff(before, c.identities()); diff != "" {
		c.t.Fatalf("objects were deleted (-before +now):\n%s", diff)
	}
}

// refusedUpdatesDeleteNothing runs before anything is protected.
func (c *cluster) refusedUpdatesDeleteNothing() {
	before := c.identities()
	smallerDisk := []any{map[string]any{"id": int64(0), "type": "persistent-claim", "size": "512Mi", "deleteClaim": true}}
	for _, mistake := range []struct {
		position int
		path     []string
		value    any
		rule     string
	}{
		{manifestOfTopic, []string{"spec", "config", "retention.ms"}, "7d", "topic-option-value"},
		{manifestOfTopic, []string{"spec", "config", "cleanup.policy"}, "is immutable", "topic-option-value"},
		{manifestOfBrokers, []string{"spec", "storage", "volumes"}, smallerDisk, "pool-storage-shrinks"},
		{manifestOfKafka, []string{"spec", "kafka", "config", "log.retention.hours"}, "7d", "kafka-option-value"},
	} {
		all, one := c.edited(mistake.position, mistake.value, mistake.path...)
		for _, force := range []func() outcome{
			func() outcome { return c.kubectlWith(one, "apply", "--force", "--timeout=1m", "-f", "-") },
			func() outcome { return c.tool(harness.FluxApply, one, "-force") },
			func() outcome { return c.helmWith(all, "upgrade", "--force-replace", "--server-side=false") },
			func() outcome { return c.helmWith(all, "upgrade", "--force-conflicts", "--server-side=true") },
		} {
			c.isRefusedBy(force(), mistake.rule)
			c.stillHas(before)
		}
	}
}

// scaleDownDeletesItsPVC adds a broker to those that stay, and removes it again.
func (c *cluster) scaleDownDeletesItsPVC(staying ...int32) {
	c.scale("brokers", len(staying)+1)
	c.await(3*time.Minute, func(ctx context.Context) error {
		brokers, err := c.kadm.ListBrokers(ctx)
		if err == nil && len(brokers) != len(staying)+1 {
			err = fmt.Errorf("the brokers are %v", brokers.NodeIDs())
		}
		return err
	})
	pvcs := slices.DeleteFunc(slices.Sorted(maps.Keys(c.identities())), func(o string) bool { return !strings.Contains(o, "data-0-"+name+"-brokers-") })
	newest := strings.TrimPrefix(pvcs[len(staying)], "PersistentVolumeClaim ")
	c.isRefusedBy(c.kubectlWith(nil, "delete", "pvc", newest, "--wait=false"), "pvc-protected-deletion")
	c.scale("brokers", len(staying))
	c.await(5*time.Minute, c.isGone(&corev1.PersistentVolumeClaim{}, newest))
	c.await(time.Minute, c.registered(staying...))
}

// releasePVC runs the command that the refusal advises.
func (c *cluster) releasePVC(refusal outcome) {
	advice := regexp.MustCompile("`kubectl (.+)`").FindStringSubmatch(refusal.output)
	if advice == nil {
		c.t.Fatal("the refusal advises no command")
	}
	c.succeeds(c.tool(harness.Kubectl, nil, strings.Fields(advice[1])...))
}

func (c *cluster) releasedPVCIsReplaced() {
	pvc := "data-0-" + podOfBroker(1)
	c.releasePVC(c.kubectlWith(nil, "delete", "pvc", pvc, "--wait=false"))
	c.succeeds(c.kubectlWith(nil, "delete", "pvc", pvc, "--wait=false"))
	if k, err := c.get(c.t.Context()); err == nil && k.HandedOver() {
		// Sluice restarts no pod whose PVC is being deleted.
		c.restart(func() { c.succeeds(c.kubectlWith(nil, "delete", "pod", podOfBroker(1), "--wait=false")) }, 1)
	} else {
		c.restartBrokers(1)
	}
	c.isRefusedBy(c.kubectlWith(nil, "delete", "pvc", pvc, "--wait=false"), "pvc-protected-deletion")
}

func (c *cluster) restartBrokers(ids ...int32) {
	c.restart(func() {
		c.succeeds(c.kubectlWith(nil, slices.Concat([]string{"annotate", "pod"}, podsOfBrokers(ids...), []string{"strimzi.io/manual-rolling-update=true"})...))
	}, ids...)
}

// restart waits until the brokers have new pods, and all replicas are in sync.
func (c *cluster) restart(request func(), ids ...int32) {
	c.t.Helper()
	before, err := c.pods(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	request()
	c.await(5*time.Minute, func(ctx context.Context) error {
		now, err := c.pods(ctx)
		if err != nil {
			return err
		}
		for _, pod := range podsOfBrokers(ids...) {
			if now[pod] == nil || now[pod].UID == before[pod].UID || now[pod].Status.Phase != corev1.PodRunning {
				return fmt.Errorf("pod %s has not been replaced", pod)
			}
		}
		topics, err := c.kadm.ListTopicsWithInternal(ctx)
		topics.EachPartition(func(p kadm.PartitionDetail) {
			if len(p.ISR) < len(p.Replicas) {
				err = fmt.Errorf("partition %s-%d has the ISR %v", p.Topic, p.Partition, p.ISR)
			}
		})
		return err
	})
}

func (c *cluster) nothingProtectedIsDeleted() {
	before, all := c.identities(), c.asYAML(c.manifests()...)
	resources := []string{"kafka-protected-deletion", "pool-deletion-controllers", "pool-protected-deletion", "topic-protected-deletion"}
	try := func(o outcome, rules ...string) {
		c.t.Helper()
		c.isRefusedBy(o, rules...)
		c.stillHas(before)
	}
	try(c.kubectlWith(all, "delete", "--wait=false", "-f", "-"), resources...)
	try(c.kubectlWith(all, "replace", "--force", "--timeout=1m", "-f", "-"), resources...)
	try(c.kubectlWith(nil, "delete", "pvc", "--all", "--wait=false"), "pvc-protected-deletion")
	try(c.kubectlWith(nil, "delete", "--raw", "/api/v1/namespaces/"+namespace+"/persistentvolumeclaims"), "pvc-protected-deletion")
	try(c.kubectlWith(nil, "delete", "namespace", namespace, "--wait=false"), "namespace-protected-deletion")

	// The API server refuses these updates itself, with the status Invalid.
	for position, field := range map[int][]string{manifestOfKafka: {"kafka", "listeners"}, manifestOfBrokers: {"replicas"}, manifestOfTopic: {"partitions"}} {
		_, wrongType := c.edited(position, "three", append([]string{"spec"}, field...)...)
		try(c.kubectlWith(wrongType, "apply", "--force", "--timeout=1m", "-f", "-"), resources[position])
		_, wrongLabel := c.edited(position, "not a label", "metadata", "labels", "owner")
		try(c.tool(harness.FluxApply, wrongLabel, "-force"), resources[position])
	}

	// Helm prints the refusals only with --debug, and leaves the release in a state that a rollback repairs.
	c.succeeds(c.helmWith(all, "upgrade", "--force-conflicts", "--server-side=true"))
	helm := func(args ...string) outcome {
		return c.tool(harness.HelmCommand, nil, append(args, "--namespace", namespace)...)
	}
	try(helm("uninstall", "cluster", "--debug"), resources...)
	c.succeeds(helm("rollback", "cluster", strings.Fields(strings.Split(helm("history", "cluster", "--max=1").output, "\n")[1])[0]))
	c.succeeds(c.helmWith(all, "upgrade"))

	k, err := c.get(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	for crd := range strings.FieldsSeq(c.kubectlWith(nil, "get", "crds", "-o", "jsonpath={.items[*].metadata.name}").output) {
		deletion := c.kubectlWith(nil, "delete", "crd", crd, "--wait=false")
		if k.HandedOver() && slices.Contains([]string{"kafkaconnects.kafka.strimzi.io", "kafkamirrormaker2s.kafka.strimzi.io"}, crd) {
			c.succeeds(deletion)
		} else {
			try(deletion, "crd-protected-deletion")
		}
	}
	c.stillHas(before)
}

// protectedTopicKeepsTheDisks follows the advice of the refusal, and tries again without waiting for the operator.
func (c *cluster) protectedTopicKeepsTheDisks(brokers ...int32) {
	c.succeeds(c.kubectlWith(nil, "annotate", "kafka", name, "sluice.dev/deletion-policy-"))
	c.isRefusedBy(c.kubectlWith(nil, "delete", "kafka", name, "--wait=false"), "kafka-deletion-protected-topics")
	before := c.identities()
	c.succeeds(c.kubectlWith(nil, "patch", "kafkanodepool", "brokers", "--type=json", "-p", `[{"op":"replace","path":"/spec/storage/volumes/0/deleteClaim","value":false}]`))
	c.await(2*time.Minute, func(ctx context.Context) error {
		return c.client.Delete(ctx, &apiv1.Kafka{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}})
	})
	c.succeeds(c.kubectlWith(nil, "delete", "kafkanodepools", "--all", "--timeout=10m"))

	// The controller's PVC shows that the garbage collector has done its work.
	var pvcs corev1.PersistentVolumeClaimList
	c.await(3*time.Minute, func(ctx context.Context) error {
		if err := c.client.List(ctx, &pvcs, client.InNamespace(namespace)); err != nil || len(pvcs.Items) <= len(brokers) {
			return err
		}
		return fmt.Errorf("%d PVCs are left", len(pvcs.Items))
	})
	now := c.identities()
	for _, pod := range podsOfBrokers(brokers...) {
		if pvc := "PersistentVolumeClaim data-0-" + pod; now[pvc] != before[pvc] {
			c.t.Errorf("%s was %q, and is %q", pvc, before[pvc], now[pvc])
		}
	}
}
