package e2e

import (
	"os"
	"os/exec"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
)

// startKubernetes starts a control plane and nodes that have the images of Sluice and of Kafka, and
// these others. Nothing is installed: `helm install` runs the operator in pods, behind its Service.
func startKubernetes(t *testing.T, opts harness.ControlPlaneOptions, others map[string]harness.Image) *cluster {
	t.Helper()
	images := kafkaImages(t, kafka.DefaultVersion)
	reference, image, err := harness.OperatorImage(t.Context(), os.Stderr)
	if err != nil {
		t.Fatal(err)
	}
	images[reference] = image
	for reference, image := range others {
		images[reference] = image
	}
	opts.InCluster = true
	plane, nodes := startNodesOn(t, opts, harness.NodesOptions{
		Nodes:  map[string]map[string]string{"node-a": {corev1.LabelTopologyZone: "a"}, "node-b": {corev1.LabelTopologyZone: "b"}},
		Images: images,
		// The examples have no JVM options for small machines, on which the optimizing compiler takes most of the time.
		Env: map[string]string{"JAVA_TOOL_OPTIONS": harness.JVM()["JAVA_TOOL_OPTIONS"] + " -XX:TieredStopAtLevel=1"},
	})
	return &cluster{t: t, plane: plane, nodes: nodes, client: plane.Client, version: kafka.DefaultVersion}
}

// helm runs in the root of the repository, with the namespace of the operator, and returns the output.
func (c *cluster) helm(args ...string) string {
	c.t.Helper()
	out, err := c.tryHelm(args...)
	if err != nil {
		c.t.Fatalf("helm %v: %v\n%s", args, err, out)
	}
	return out
}

func (c *cluster) tryHelm(args ...string) (string, error) {
	c.t.Helper()
	path, _, err := harness.Helm(c.t.Context(), os.Stderr)
	if err != nil {
		c.t.Fatal(err)
	}
	cmd := exec.CommandContext(c.t.Context(), path, append(args, "--namespace", harness.Namespace, "--kubeconfig", c.plane.Kubeconfig)...)
	if cmd.Dir, err = harness.Root(); err != nil {
		c.t.Fatal(err)
	}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// install returns when all replicas of the operator are ready.
func (c *cluster) install() {
	c.t.Helper()
	c.helm("install", "sluice", "charts/sluice", "--create-namespace", "--wait")
}
