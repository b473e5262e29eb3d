package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestClusterIsRestoredFromOneDiskWhenTheOtherTwoAreLost empties the disks of two nodes of both roles while the third,
// which has the last copy, is down. Nothing is formatted; with that copy on their disks, as
// docs/guides/recovery.md says, the nodes bring every record back.
func TestClusterIsRestoredFromOneDiskWhenTheOtherTwoAreLost(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Clusters)
	c := startCluster(t, clusterOptions{pools: []client.Object{newPool("mixed", 3, apiv1.RoleController, apiv1.RoleBroker)}})
	c.createTopic("orders", 6, 3)
	c.produce("orders")
	last, lost := podOf("mixed", 0), []string{podOf("mixed", 1), podOf("mixed", 2)}
	if err := c.nodes.Hold(t.Context(), types.NamespacedName{Namespace: namespace, Name: last}); err != nil {
		t.Fatal(err)
	}
	c.loseDisks(lost...)
	c.waitForMetadata(lost...)
	if err := c.nodes.Release(t.Context(), types.NamespacedName{Namespace: namespace, Name: last}); err != nil {
		t.Fatal(err)
	}
	c.await(time.Minute, c.restarted(last, 0))
	c.waitForMetadata(lost...)

	// Without a quorum, Kafka would exit after a minute. The test kills it instead.
	c.annotateStart("false", last)
	if err := c.nodes.Kill(t.Context(), types.NamespacedName{Namespace: namespace, Name: last}); err != nil {
		t.Fatal(err)
	}
	c.await(time.Minute, c.restarted(last, 1))
	for _, pod := range lost {
		c.copyLogs(last, pod, ".")
	}
	c.annotateStart("true", append(lost, last)...)
	c.await(4*time.Minute, c.isReady)
	c.hasAll("orders")
}

// TestControllersRecoverAfterLosingTheirDisks empties the disks of one controller, which comes back by
// itself, then of all. Brokers have the metadata, too.
func TestControllersRecoverAfterLosingTheirDisks(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Clusters)
	c := startCluster(t, clusterOptions{kafka: twoReplicas, controllers: 3, brokers: 2})
	c.createTopic("orders", 6, 2)
	c.produce("orders")
	k, err := c.get(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var controllers []string
	pods, err := c.pods(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	broker := ""
	for name, pod := range pods {
		if pod.Labels[apiv1.LabelControllerRole] == "true" {
			controllers = append(controllers, name)
		} else {
			broker = name
		}
	}
	c.loseDisks(controllers[0])
	c.await(2*time.Minute, c.isReady)

	c.loseDisks(controllers...)
	c.waitForMetadata(controllers...)
	for _, pod := range controllers {
		c.copyLogs(broker, pod, "__cluster_metadata-0")
	}
	c.annotateStart("true", controllers...)
	c.await(4*time.Minute, c.isReady)
	c.hasAll("orders")
	if now, err := c.get(t.Context()); err != nil || now.Status.ClusterID != k.Status.ClusterID {
		t.Errorf("it is another cluster: %v", err)
	}
}

// produced is how many records produce writes.
const produced = 3000

func (c *cluster) produce(topic string) {
	c.t.Helper()
	records := make([]*kgo.Record, produced)
	for i := range records {
		records[i] = &kgo.Record{Topic: topic, Key: fmt.Append(nil, i), Value: fmt.Append(nil, i)}
	}
	if err := c.raw.ProduceSync(c.t.Context(), records...).FirstErr(); err != nil {
		c.t.Fatal(err)
	}
}

// hasAll fails if one of the produced records is missing.
func (c *cluster) hasAll(topic string) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), 2*time.Minute)
	defer cancel()
	reader, err := kgo.NewClient(c.options(kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))...)
	if err != nil {
		c.t.Fatal(err)
	}
	defer reader.Close()
	read := map[string]bool{}
	for len(read) < produced && ctx.Err() == nil {
		reader.PollFetches(ctx).EachRecord(func(r *kgo.Record) { read[string(r.Key)] = true })
	}
	if len(read) != produced {
		c.t.Errorf("%d of %d acknowledged records are left", len(read), produced)
	}
}

// loseDisks deletes the pods and the PVCs of nodes, and waits until new ones are there.
func (c *cluster) loseDisks(pods ...string) {
	c.t.Helper()
	was := map[string]types.UID{}
	for _, name := range pods {
		for _, o := range []client.Object{&corev1.PersistentVolumeClaim{}, &corev1.Pod{}} {
			o.SetNamespace(namespace)
			o.SetName(name)
			if _, ok := o.(*corev1.PersistentVolumeClaim); ok {
				o.SetName("data-0-" + name)
			}
			if err := c.client.Get(c.t.Context(), client.ObjectKeyFromObject(o), o); err != nil {
				c.t.Fatal(err)
			}
			was[o.GetName()] = o.GetUID()
			if err := c.client.Delete(c.t.Context(), o); err != nil {
				c.t.Fatal(err)
			}
		}
	}
	c.await(2*time.Minute, func(ctx context.Context) error {
		for _, name := range pods {
			claim, pod := &corev1.PersistentVolumeClaim{}, &corev1.Pod{}
			err := errors.Join(
				c.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: "data-0-" + name}, claim),
				c.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, pod))
			if err != nil {
				return err
			}
			if claim.UID == was[claim.Name] || pod.UID == was[name] || claim.Spec.VolumeName == "" || pod.Status.PodIP == "" {
				return fmt.Errorf("pod %s has no new disk yet", name)
			}
		}
		return nil
	})
}

// waitForMetadata waits until the condition names these pods, and fails if one of them has
// formatted its disk.
func (c *cluster) waitForMetadata(pods ...string) {
	c.t.Helper()
	c.await(time.Minute, func(ctx context.Context) error {
		k, err := c.get(ctx)
		if err != nil {
			return err
		}
		message := warning(k, "MetadataMissing")
		for _, pod := range pods {
			if !strings.Contains(message, pod) {
				return fmt.Errorf("the condition does not name %s: %q", pod, message)
			}
		}
		return nil
	})
	for range 3 {
		c.reconcileOnce()
	}
	for _, pod := range pods {
		if entries, err := os.ReadDir(c.logDir(pod)); err == nil {
			c.t.Errorf("the disk of %s was formatted: %v", pod, entries)
		}
	}
}

// restarted waits until a pod's container runs, after at least the given number of restarts.
func (c *cluster) restarted(name string, times int32) func(context.Context) error {
	return func(ctx context.Context) error {
		pod := &corev1.Pod{}
		if err := c.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, pod); err != nil {
			return err
		}
		if s := pod.Status.ContainerStatuses; len(s) == 0 || s[0].State.Running == nil || s[0].RestartCount < times {
			return fmt.Errorf("pod %s does not run: %+v", name, s)
		}
		return nil
	}
}

// logDir is the log directory of a node, on this machine.
func (c *cluster) logDir(pod string) string {
	c.t.Helper()
	claim := &corev1.PersistentVolumeClaim{}
	if err := c.client.Get(c.t.Context(), client.ObjectKey{Namespace: namespace, Name: "data-0-" + pod}, claim); err != nil {
		c.t.Fatal(err)
	}
	return filepath.Join(c.plane.Dir, "nodes", "claims", claim.Spec.VolumeName, "kafka-log"+pod[strings.LastIndex(pod, "-")+1:])
}

// copyLogs copies a part of a node's log directory to that of another, as docs/guides/recovery.md
// does with kubectl.
func (c *cluster) copyLogs(from, to, part string) {
	c.t.Helper()
	script := `mkdir -p "$2" && tar -C "$1" -cf - "$3" | tar -C "$2" -xf - && rm -f "$2/meta.properties"`
	if out, err := exec.CommandContext(c.t.Context(), "sh", "-c", script, "copy", c.logDir(from), c.logDir(to), part).CombinedOutput(); err != nil {
		c.t.Fatalf("copying the logs of %s to %s: %v, %s", from, to, err, out)
	}
}

func (c *cluster) annotateStart(value string, pods ...string) {
	c.t.Helper()
	for _, name := range pods {
		pod := &corev1.Pod{}
		pod.Namespace, pod.Name = namespace, name
		c.merge(pod, map[string]any{"metadata": map[string]any{"annotations": map[string]any{apiv1.AnnotationStart: value}}})
	}
}
