package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestHelmUninstallRemovesFinalizersAndLeavesKafkaRunning uninstalls beside a running cluster with 1,000 topics, installs again,
// uninstalls again, and deletes the namespaces.
func TestHelmUninstallRemovesFinalizersAndLeavesKafkaRunning(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Install)
	const topics = 1000
	c := startKubernetes(t, harness.ControlPlaneOptions{}, nil)
	c.install()
	c.runSingleNode()
	for i := range topics {
		create(t, c.client, smallTopic(fmt.Sprintf("topic-%d", i)))
	}
	c.await(5*time.Minute, c.topicsAreManaged)
	// Create the object as a scale-down would.
	kafka, err := c.get(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	create(t, c.client, &apiv1.KafkaRebalance{ObjectMeta: metav1.ObjectMeta{
		Namespace: namespace, Name: "unfinished", Labels: map[string]string{apiv1.LabelCluster: name}, Finalizers: []string{apiv1.FinalizerAutoRebalance},
		OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(kafka, apiv1.GroupVersion.WithKind(apiv1.KindKafka))},
	}})
	records, brokers, before := c.startLoad("topic-0"), c.running(), c.topicsAndDisks()
	if len(before) <= topics {
		t.Fatalf("there are only %d topics and disks", len(before))
	}
	uninstall := func() {
		start := time.Now()
		out := c.helm("uninstall", "sluice")
		t.Logf("helm uninstall took %s:\n%s", time.Since(start).Round(time.Second), out)
		if !strings.Contains(out, fmt.Sprintf("KafkaTopics released: %d", topics)) {
			t.Error("Helm does not show what the hook did")
		}
	}
	uninstall()
	c.install()
	c.await(5*time.Minute, c.topicsAreManaged)
	uninstall()

	c.deleteAndWait(smallTopic("topic-1"))
	if diff := cmp.Diff(before, c.topicsAndDisks()); diff != "" {
		t.Errorf("topics and disks, -before +after:\n%s", diff)
	}
	c.notRestarted(brokers)
	records.stopAndVerify()
	left, err := kubectl(t, c.plane, "get", "-A", "-o", "name", "-l", "app.kubernetes.io/instance=sluice",
		"clusterroles,clusterrolebindings,roles,rolebindings,serviceaccounts,jobs,validatingwebhookconfigurations,mutatingwebhookconfigurations").Output()
	if err != nil || len(left) > 0 {
		t.Errorf("objects of the chart are left (%v):\n%s", err, left)
	}
	for _, name := range []string{namespace, harness.Namespace} {
		c.deleteAndWait(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}})
		t.Logf("namespace %s is deleted", name)
	}
}

// TestNamespacedUninstallRemovesFinalizersOnlyInWatchedNamespaces has the hook work with Roles alone, while Kafka is unreachable
// and a deleted topic waits for it.
func TestNamespacedUninstallRemovesFinalizersOnlyInWatchedNamespaces(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Install)
	c := startKubernetes(t, harness.ControlPlaneOptions{}, nil)
	if err := c.plane.InstallCRDs(t.Context()); err != nil {
		t.Fatal(err)
	}
	watched := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}}
	create(t, c.client, watched)
	c.helm("install", "sluice", "charts/sluice", "--create-namespace", "--wait",
		"--set", "watchNamespaces={"+namespace+"},webhook.enabled=false,crds.install=false,metrics.secure=false",
		"--set-json", fmt.Sprintf(`externalClusters=[{"name":%q,"namespaces":[%q],"bootstrapServers":["127.0.0.1:1"]}]`, name, namespace))
	deleted, unwatched := smallTopic("deleted"), smallTopic("unwatched")
	unwatched.Namespace = corev1.NamespaceDefault
	for _, topic := range []*apiv1.KafkaTopic{smallTopic("kept"), deleted, unwatched} {
		topic.Finalizers = []string{apiv1.FinalizerTopic}
		create(t, client.WithFieldOwner(c.client, apiv1.FieldManager), topic)
	}
	if err := c.client.Delete(t.Context(), deleted); err != nil {
		t.Fatal(err)
	}

	if out := c.helm("uninstall", "sluice"); !strings.Contains(out, "KafkaTopic kafka/deleted was being deleted") {
		t.Errorf("no warning about the topic that stays in Kafka:\n%s", out)
	}
	c.deleteAndWait(watched)
	if err := c.client.Get(t.Context(), client.ObjectKeyFromObject(unwatched), unwatched); err != nil || len(unwatched.Finalizers) == 0 {
		t.Errorf("a topic in another namespace lost its finalizer (%v)", err)
	}
}

// runSingleNode has an installed operator run the smallest cluster.
func (c *cluster) runSingleNode() {
	c.t.Helper()
	c.awaitAdmission()
	create(c.t, c.client, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}})
	c.create(clusterOptions{
		version: c.version, kafka: func(k *apiv1.Kafka) { k.Spec.Kafka.Config = nil },
		pools: []client.Object{newPool("nodes", 1, apiv1.RoleController, apiv1.RoleBroker)},
	})
	c.await(slow, c.isReady)
	c.connect()
}

func smallTopic(topic string) *apiv1.KafkaTopic {
	return &apiv1.KafkaTopic{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: topic, Labels: map[string]string{apiv1.LabelCluster: name}},
		Spec:       apiv1.KafkaTopicSpec{Partitions: ptr.To[int64](1), Replicas: ptr.To[int64](1)},
	}
}

func (c *cluster) topicsAreManaged(ctx context.Context) error {
	list := &apiv1.KafkaTopicList{}
	err := c.client.List(ctx, list, client.InNamespace(namespace))
	for _, topic := range list.Items {
		if topic.Status.TopicID == "" || len(topic.Finalizers) == 0 {
			return fmt.Errorf("topic %s has the finalizers %v and the status %+v", topic.Name, topic.Finalizers, topic.Status)
		}
	}
	return err
}

// topicsAndDisks returns the IDs of the topics and the disks.
func (c *cluster) topicsAndDisks() map[string]string {
	c.t.Helper()
	topics, err := c.kadm.ListTopics(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	claims := &corev1.PersistentVolumeClaimList{}
	if err := c.client.List(c.t.Context(), claims, client.InNamespace(namespace)); err != nil {
		c.t.Fatal(err)
	}
	ids := map[string]string{}
	for name, topic := range topics {
		ids["topic "+name] = topic.ID.String()
	}
	for _, claim := range claims.Items {
		if claim.DeletionTimestamp == nil {
			ids["disk "+claim.Name] = string(claim.UID)
		}
	}
	return ids
}

func (c *cluster) deleteAndWait(o client.Object) {
	c.t.Helper()
	if err := c.client.Delete(c.t.Context(), o); err != nil {
		c.t.Fatal(err)
	}
	c.await(slow, func(ctx context.Context) error {
		err := c.client.Get(ctx, client.ObjectKeyFromObject(o), o)
		if err == nil {
			return fmt.Errorf("it still exists: %+v", o)
		}
		return client.IgnoreNotFound(err)
	})
}
