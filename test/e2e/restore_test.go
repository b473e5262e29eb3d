package e2e

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestClusterIsRestoredFromItsDisksWithoutLosingRecords first loses a pod while the operator refuses the Kafka's spec, and then
// loses the whole cluster except for its disks.
func TestClusterIsRestoredFromItsDisksWithoutLosingRecords(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Clusters)
	c := startCluster(t, clusterOptions{kafka: twoReplicas, pools: keptPools(t)})
	c.createTopic("orders", 6, 2)
	load := c.startLoad("orders")
	c.scene("a pod comes back although the Kafka is refused", (*cluster).podComesBack)
	c.scene("the manifests are deleted and applied again", func(c *cluster) { c.isAppliedAgain("") })
	c.scene("the same, but the controllers run before the brokers are applied", func(c *cluster) { c.isAppliedAgain("controllers") })
	c.isReplacedWhileOperatorIsStopped() // not a scene, because the new operator must outlive it
	load.stopAndVerify()
}

func keptPools(t *testing.T) []client.Object {
	t.Helper()
	pools := []client.Object{newPool("controllers", 1, apiv1.RoleController), newPool("brokers", 2, apiv1.RoleBroker)}
	for _, p := range pools {
		volumes := []any{map[string]any{"id": int64(0), "type": "persistent-claim", "size": "1Gi", "deleteClaim": false}}
		if err := unstructured.SetNestedSlice(p.(*unstructured.Unstructured).Object, volumes, "spec", "storage", "volumes"); err != nil {
			t.Fatal(err)
		}
	}
	return pools
}

func (c *cluster) podComesBack() {
	c.t.Helper()
	ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}}
	c.merge(ns, map[string]any{"metadata": map[string]any{"labels": map[string]any{apiv1.LabelAdmission: apiv1.AdmissionDisabled}}})
	plain := map[string]any{"name": "plain", "port": 9092, "type": "internal", "tls": false}
	listeners := func(l ...any) map[string]any {
		return map[string]any{"spec": map[string]any{"kafka": map[string]any{"listeners": l}}}
	}
	c.patch(listeners(plain, map[string]any{"name": "second", "port": 9092, "type": "internal"}))
	c.await(time.Minute, c.hasCondition(apiv1.ConditionNotReady, apiv1.ReasonInvalidResourceException))
	// The first pod comes back as it was created. Nothing is stored about the second pod, which comes back as it was running.
	for i, pod := range []string{podOf("brokers", 0), podOf("brokers", 1)} {
		if i == 1 {
			if err := c.client.DeleteAllOf(c.t.Context(), &appsv1.ControllerRevision{}, client.InNamespace(namespace)); err != nil {
				c.t.Fatal(err)
			}
			c.reconcile(1)
		}
		before := &corev1.Pod{}
		if err := c.client.Get(c.t.Context(), client.ObjectKey{Namespace: namespace, Name: pod}, before); err != nil {
			c.t.Fatal(err)
		}
		if err := c.client.Delete(c.t.Context(), before); err != nil {
			c.t.Fatal(err)
		}
		c.await(time.Minute, func(ctx context.Context) error {
			now := &corev1.Pod{}
			if err := c.client.Get(ctx, client.ObjectKeyFromObject(before), now); err != nil {
				return err
			}
			if now.UID == before.UID || now.Annotations[apiv1.AnnotationRevision] != before.Annotations[apiv1.AnnotationRevision] {
				return fmt.Errorf("pod %s has the UID %s and the annotations %v", pod, now.UID, now.Annotations)
			}
			return nil
		})
		c.await(time.Minute, c.registered(0, 1))
	}
	running := c.running()
	c.patch(listeners(plain))
	c.merge(ns, map[string]any{"metadata": map[string]any{"labels": map[string]any{apiv1.LabelAdmission: nil}}})
	c.await(time.Minute, c.isReady)
	c.notRestarted(running)
}

// isAppliedAgain deletes the cluster's manifests and applies them again, as applyAgain describes.
func (c *cluster) isAppliedAgain(first string) {
	c.t.Helper()
	was := c.deleteManifests()
	c.applyAgain(was, c.manifestsOf(was), first)
}

// isReplacedWhileOperatorIsStopped creates the new Kafka while the deleted pools still have their finalizers.
func (c *cluster) isReplacedWhileOperatorIsStopped() {
	c.t.Helper()
	c.admission(apiv1.AdmissionDisabled)
	if err := c.operator.Stop(); err != nil {
		c.t.Fatal(err)
	}
	was := c.deleteManifests()
	manifests := c.manifestsOf(was)
	create(c.t, c.client, manifests[0])
	c.startOperator()
	c.applyAgain(was, manifests[1:], "")
}

// manifestsOf returns the manifests of a cluster, starting with the Kafka.
func (c *cluster) manifestsOf(running *apiv1.Kafka) []client.Object {
	k := newKafka(clusterOptions{version: running.Spec.Kafka.Version})
	twoReplicas(k)
	return append([]client.Object{k}, keptPools(c.t)...)
}

// deleteManifests deletes the Kafka and its pools without waiting, and returns the Kafka as it was.
func (c *cluster) deleteManifests() *apiv1.Kafka {
	c.t.Helper()
	was, err := c.get(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	for _, o := range c.manifestsOf(was) {
		if err := c.client.Delete(c.t.Context(), o); err != nil {
			c.t.Fatal(err)
		}
	}
	return was
}

// applyAgain applies the manifests in order, and checks that they bring back the same cluster. After the pool with the name
// first, it waits until that pool's node runs.
func (c *cluster) applyAgain(was *apiv1.Kafka, manifests []client.Object, first string) {
	c.t.Helper()
	for _, o := range manifests {
		// Retry until the finalizers have been removed from the previous object.
		c.await(time.Minute, func(ctx context.Context) error { return c.client.Create(ctx, o) })
		if o.GetName() == first {
			c.await(time.Minute, func(ctx context.Context) error {
				pods, err := c.pods(ctx)
				if err == nil && (len(pods) != 1 || !isReady(slices.Collect(maps.Values(pods))[0])) {
					err = fmt.Errorf("the pods are %v", slices.Collect(maps.Keys(pods)))
				}
				return err
			})
		}
	}
	c.await(3*time.Minute, c.isReady)
	is, err := c.get(c.t.Context())
	if err == nil && (is.Status.ClusterID != was.Status.ClusterID || is.UID == was.UID) {
		err = errors.New("it is another cluster")
	}
	if err != nil {
		c.t.Errorf("cluster ID %s, before %s: %v", is.Status.ClusterID, was.Status.ClusterID, err)
	}
	c.hasNodeIDs("brokers", 0, 1)
}
