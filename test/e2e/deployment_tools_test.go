package e2e

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing/fstest"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
)

// manifest returns a stored resource as a user would keep it in Git.
func (c *cluster) manifest(kind, name string) *unstructured.Unstructured {
	c.t.Helper()
	stored := &unstructured.Unstructured{}
	stored.SetGroupVersionKind(apiv1.GroupVersion.WithKind(kind))
	if err := c.client.Get(c.t.Context(), client.ObjectKey{Namespace: namespace, Name: name}, stored); err != nil {
		c.t.Fatal(err)
	}
	written := &unstructured.Unstructured{Object: map[string]any{"apiVersion": stored.GetAPIVersion(), "kind": kind, "spec": stored.Object["spec"]}}
	written.SetNamespace(namespace)
	written.SetName(name)
	written.SetLabels(stored.GetLabels())
	annotations := stored.GetAnnotations()
	delete(annotations, "kubectl.kubernetes.io/last-applied-configuration")
	written.SetAnnotations(annotations)
	return written
}

func (c *cluster) asYAML(objects ...*unstructured.Unstructured) []byte {
	c.t.Helper()
	var documents [][]byte
	for _, o := range objects {
		text, err := yaml.Marshal(o.Object)
		if err != nil {
			c.t.Fatal(err)
		}
		documents = append(documents, text)
	}
	return bytes.Join(documents, []byte("---\n"))
}

// outcome is what a command printed, and whether it failed.
type outcome struct {
	output string
	err    error
}

// tool runs kubectl, Helm or Flux's library as an administrator, with manifests on the standard input.
func (c *cluster) tool(program string, manifests []byte, args ...string) outcome {
	c.t.Helper()
	path, err := harness.Program(c.t.Context(), os.Stderr, program)
	if err != nil {
		c.t.Fatal(err)
	}
	return c.toolAt(path, manifests, args...)
}

// toolAt is tool for the program at a path.
func (c *cluster) toolAt(path string, manifests []byte, args ...string) outcome {
	c.t.Helper()
	cmd := exec.CommandContext(c.t.Context(), path, args...)
	cmd.Env, cmd.Stdin = append(cmd.Environ(), "KUBECONFIG="+c.plane.Kubeconfig), bytes.NewReader(manifests)
	out, err := cmd.CombinedOutput()
	c.t.Logf("$ %s %s\n%s", filepath.Base(path), strings.Join(args, " "), out)
	return outcome{string(out), err}
}

func (c *cluster) kubectlWith(manifests []byte, args ...string) outcome {
	c.t.Helper()
	return c.tool(harness.Kubectl, manifests, append([]string{"--namespace", namespace}, args...)...)
}

// helmWith installs or upgrades the release of the cluster, whose chart consists of the manifests.
func (c *cluster) helmWith(manifests []byte, command string, args ...string) outcome {
	c.t.Helper()
	return c.tool(harness.HelmCommand, nil, slices.Concat([]string{command, "cluster", c.chartOf(manifests), "--namespace", namespace}, args)...)
}

// chartOf returns the folder of a new chart that consists of the manifests.
func (c *cluster) chartOf(manifests []byte) string {
	c.t.Helper()
	chart := filepath.Join(c.t.TempDir(), "chart")
	if err := os.CopyFS(chart, fstest.MapFS{
		"Chart.yaml":             {Data: []byte("{apiVersion: v2, name: cluster, version: 1.0.0}")},
		"templates/cluster.yaml": {Data: manifests},
	}); err != nil {
		c.t.Fatal(err)
	}
	return chart
}

func (c *cluster) succeeds(o outcome) {
	c.t.Helper()
	if o.err != nil {
		c.t.Fatalf("the command failed: %v", o.err)
	}
}

// isRefusedBy fails the test unless the command failed, and named each of the rules.
func (c *cluster) isRefusedBy(o outcome, rules ...string) {
	c.t.Helper()
	for _, rule := range rules {
		if o.err == nil || !strings.Contains(o.output, "["+rule+"]") {
			c.t.Errorf("the command was not refused by %s: %v", rule, o.err)
		}
	}
}
