// Package e2e tests Sluice with all of its surroundings real: the API server,
// the controller manager, nodes that run pods as processes, and Kafka.
package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/test/harness"
)

// olderVersion of Kafka is of the minor version before the default one's.
const olderVersion = "4.2.1"

// startNodes starts a control plane with nodes, which end with the test.
func startNodes(t *testing.T, opts harness.NodesOptions) (*harness.ControlPlane, *harness.Nodes) {
	t.Helper()
	return startNodesOn(t, harness.ControlPlaneOptions{}, opts)
}

// startPlane fails the test at its end if the roles of the chart did not allow a request.
func startPlane(t *testing.T, plane harness.ControlPlaneOptions) *harness.ControlPlane {
	t.Helper()
	plane.ControllerManager, plane.Audit, plane.Dir, plane.Out = true, true, t.ArtifactDir(), os.Stderr
	cp, err := harness.StartControlPlane(t.Context(), plane)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := cp.Stop(); err != nil {
			t.Error(err)
		}
		calls, err := cp.Calls()
		if err != nil {
			t.Error(err)
		}
		for _, call := range calls {
			if call.Forbidden {
				t.Errorf("the roles of the chart do not allow %+v", call)
			}
		}
	})
	return cp
}

func startNodesOn(t *testing.T, plane harness.ControlPlaneOptions, opts harness.NodesOptions) (*harness.ControlPlane, *harness.Nodes) {
	t.Helper()
	cp := startPlane(t, plane)
	opts.Out = os.Stderr
	nodes, err := cp.StartNodes(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	return cp, nodes
}

// kubectl returns a command of the real kubectl, which runs as an administrator.
func kubectl(t *testing.T, cp *harness.ControlPlane, args ...string) *exec.Cmd {
	t.Helper()
	path, err := harness.Program(t.Context(), os.Stderr, harness.Kubectl)
	if err != nil {
		t.Fatal(err)
	}
	return exec.CommandContext(t.Context(), path, append([]string{"--kubeconfig=" + cp.Kubeconfig}, args...)...)
}

// within is the timeout for steps that normally take a moment. A loaded two-core machine takes many times as long as an idle one.
const within = 6 * time.Minute

// eventually tries until there is no error.
func eventually(t *testing.T, try func() error) {
	t.Helper()
	ticker := time.NewTicker(100 * time.Millisecond)
	defer ticker.Stop()
	deadline := time.After(within)
	for {
		err := try()
		if err == nil {
			return
		}
		select {
		case <-ticker.C:
		case <-deadline:
			t.Fatalf("still after %s: %v", within, err)
		}
	}
}

func quantity(text string) resource.Quantity { return resource.MustParse(text) }

// getPod reads a pod.
func getPod(t *testing.T, c client.Client, key types.NamespacedName) (*corev1.Pod, error) {
	t.Helper()
	p := &corev1.Pod{}
	return p, c.Get(t.Context(), key, p)
}

func isReady(p *corev1.Pod) bool {
	for _, c := range p.Status.Conditions {
		if c.Type == corev1.PodReady {
			return c.Status == corev1.ConditionTrue
		}
	}
	return false
}

// awaitReady waits until the pod is ready.
func awaitReady(t *testing.T, c client.Client, key types.NamespacedName) *corev1.Pod {
	t.Helper()
	var pod *corev1.Pod
	eventually(t, func() error {
		var err error
		if pod, err = getPod(t, c, key); err != nil {
			return err
		}
		if !isReady(pod) {
			return fmt.Errorf("pod %s is not ready: %+v", key, pod.Status)
		}
		return nil
	})
	return pod
}
