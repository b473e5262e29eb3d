package e2e

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestKafkaRecordsSurviveDestructiveSpecChangesWhileAdmissionWebhooksAreOff makes changes that could destroy a cluster under load,
// and then counts its records.
func TestKafkaRecordsSurviveDestructiveSpecChangesWhileAdmissionWebhooksAreOff(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Protection)
	c := startCluster(t, clusterOptions{pools: []client.Object{
		withVolumes(newPool("controllers", 3, apiv1.RoleController), 1), withVolumes(newPool("brokers", 3, apiv1.RoleBroker), 1, 2),
	}})
	c.merge(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}}, map[string]any{
		"metadata": map[string]any{"labels": map[string]any{apiv1.LabelAdmission: apiv1.AdmissionDisabled}},
	})
	c.createTopic("orders", 12, 3)
	load := c.startLoad("orders")
	c.scene("its controllers stay", (*cluster).controllersStay)
	c.scene("nodes get a volume with a lower ID, and first the one with a failed disk", (*cluster).failedDisk)
	c.scene("a refused option reaches no node", (*cluster).refusedOptionStaysOut)
	c.scene("a listener is renamed", (*cluster).renamedListener)
	c.scene("an image that cannot be pulled affects only one node", (*cluster).missingImage)
	load.stopAndVerify()
}

func withVolumes(pool *unstructured.Unstructured, ids ...int64) *unstructured.Unstructured {
	spec := pool.Object["spec"].(map[string]any)
	spec["storage"] = map[string]any{"type": "jbod", "volumes": volumesOf(ids...)}
	return pool
}

func volumesOf(ids ...int64) []any {
	var volumes []any
	for _, id := range ids {
		volumes = append(volumes, map[string]any{"id": id, "type": "persistent-claim", "size": "1Gi", "deleteClaim": true})
	}
	return volumes
}

// controllersStay removes the controllers in all ways, and adds more than there are.
func (c *cluster) controllersStay() {
	c.t.Helper()
	running := c.running()
	create(c.t, c.client, newPool("more", 5, apiv1.RoleController))
	c.scale("controllers", 1)
	c.await(time.Minute, c.warns("ControllersCannotChange"))
	pool := &apiv1.KafkaNodePool{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "controllers"}}
	if err := c.client.Delete(c.t.Context(), pool); err != nil {
		c.t.Fatal(err)
	}
	c.reconcile(3)
	c.notRestarted(running)
	if now := c.running(); len(now) != len(running) {
		c.t.Fatalf("the pods are %v, and were %v", now, running)
	}
	// Follow the advice in the condition.
	c.patchPool("controllers", map[string]any{"metadata": map[string]any{"finalizers": nil}})
	create(c.t, c.client, withVolumes(newPool("controllers", 3, apiv1.RoleController), 1))
	more := &apiv1.KafkaNodePool{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "more"}}
	if err := c.client.Delete(c.t.Context(), more); err != nil {
		c.t.Fatal(err)
	}
	c.await(time.Minute, c.doesNotWarn("ControllersCannotChange"))
	c.await(time.Minute, c.isReady)
	c.notRestarted(running)
}

// failedDisk adds a volume to all nodes, whose metadata logs have to stay where they are. One
// of the brokers has lost a log directory, and its replicas there are out of sync until it is
// restarted.
func (c *cluster) failedDisk() {
	c.t.Helper()
	dir := filepath.Join(c.diskOf("data-2-"+podOf("brokers", 1)), "kafka-log1")
	if err := os.Rename(dir, dir+".gone"); err != nil {
		c.t.Fatal(err)
	}
	c.await(time.Minute, func(ctx context.Context) error { // until Kafka notices
		partitions, err := c.admin.Partitions(ctx)
		for _, p := range partitions {
			if len(p.InSync) < len(p.Replicas) {
				return nil
			}
		}
		return errors.Join(err, errors.New("all replicas are in sync"))
	})
	if err := os.Rename(dir+".gone", dir); err != nil {
		c.t.Fatal(err)
	}
	restarts := c.watchRestarts()
	for pool, ids := range map[string][]int64{"controllers": {0, 1}, "brokers": {0, 1, 2}} {
		c.patchPool(pool, map[string]any{"spec": map[string]any{"storage": map[string]any{"volumes": volumesOf(ids...)}}})
	}
	order := c.oneByOne(restarts, 6, 4*time.Minute)
	if len(order) > 0 && order[0] != podOf("brokers", 1) {
		c.t.Errorf("restarted were %v", order)
	}
}

// refusedOptionStaysOut deletes a broker's pod while the Kafka has a config with which the broker could not start.
func (c *cluster) refusedOptionStaysOut() {
	c.t.Helper()
	c.configure(map[string]any{"metric.reporters": "org.example.NoSuchReporter"})
	c.await(time.Minute, c.warns("InvalidConfig"))
	pod := c.mustPods()[podOf("brokers", 2)]
	if err := c.client.Delete(c.t.Context(), pod); err != nil {
		c.t.Fatal(err)
	}
	c.await(2*time.Minute, func(ctx context.Context) error {
		now, err := c.pods(ctx)
		if err == nil && (now[pod.Name] == nil || now[pod.Name].UID == pod.UID || !isReady(now[pod.Name])) {
			err = fmt.Errorf("pod %s is not back", pod.Name)
		}
		return err
	})
	c.configure(map[string]any{"metric.reporters": nil})
	c.await(time.Minute, c.doesNotWarn("InvalidConfig"))
	c.await(time.Minute, c.isReady)
}

// renamedListener restarts the brokers one by one, and all have to find one another.
func (c *cluster) renamedListener() {
	c.t.Helper()
	restarts := c.watchRestarts()
	c.patch(map[string]any{"spec": map[string]any{"kafka": map[string]any{"listeners": []any{
		map[string]any{"name": "internal", "port": 9092, "type": "internal", "tls": false},
	}}}})
	c.oneByOne(restarts, 3, 3*time.Minute)
}

// missingImage has pods go missing while a rollout cannot go on.
func (c *cluster) missingImage() {
	c.t.Helper()
	image := func(name any) {
		c.patch(map[string]any{"spec": map[string]any{"kafka": map[string]any{"image": name}}})
	}
	// down are the pods that are not ready.
	down := func(ctx context.Context, want int) error {
		pods, err := c.pods(ctx)
		var names []string
		for _, name := range slices.Sorted(maps.Keys(pods)) {
			if !isReady(pods[name]) {
				names = append(names, name)
			}
		}
		if err == nil && (len(pods) != 6 || len(names) != want) {
			k, failed := c.get(ctx)
			err = errors.Join(failed, fmt.Errorf("of %d pods these are not ready: %v: %+v", len(pods), names, k.Status.Conditions))
		}
		return err
	}
	image("example.org/missing:1")
	c.await(time.Minute, func(ctx context.Context) error { return down(ctx, 1) })
	for name, pod := range c.mustPods() {
		if !isReady(pod) {
			continue
		}
		if err := c.client.Delete(c.t.Context(), pod); err != nil {
			c.t.Fatal(err)
		}
		c.await(time.Minute, func(ctx context.Context) error {
			now, err := c.pods(ctx)
			if err == nil && (now[name] == nil || now[name].UID == pod.UID) {
				err = fmt.Errorf("pod %s was not recreated", name)
			}
			return errors.Join(err, down(ctx, 1))
		})
	}
	image(nil)
	c.await(2*time.Minute, func(ctx context.Context) error { return down(ctx, 0) })
	c.await(time.Minute, c.isReady)
}

func (c *cluster) mustPods() map[string]*corev1.Pod {
	c.t.Helper()
	pods, err := c.pods(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	return pods
}

// diskOf is the folder of a PVC.
func (c *cluster) diskOf(claim string) string {
	c.t.Helper()
	pvc := &corev1.PersistentVolumeClaim{}
	if err := c.client.Get(c.t.Context(), client.ObjectKey{Namespace: namespace, Name: claim}, pvc); err != nil {
		c.t.Fatal(err)
	}
	return filepath.Join(c.plane.Dir, "nodes", "claims", pvc.Spec.VolumeName)
}
