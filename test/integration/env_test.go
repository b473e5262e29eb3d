// Package integration tests Sluice with a real API server and real brokers.
//
// Starting either takes seconds of CPU time. Tests that leave nothing cluster-wide behind are therefore subtests of one test that
// starts the servers, with a namespace or topics of their own.
package integration

import (
	"context"
	"os"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// patience is the timeout of every wait. It is generous because a loaded two-core machine is slow.
const patience = 6 * time.Minute

func eventually(t *testing.T, check func() error) {
	t.Helper()
	var last error
	err := wait.PollUntilContextTimeout(t.Context(), 20*time.Millisecond, patience, true, func(context.Context) (bool, error) {
		last = check()
		return last == nil, nil
	})
	if err != nil {
		t.Fatalf("%v: %v", err, last)
	}
}

// controlPlane starts an API server that ends with the test.
func controlPlane(t testing.TB, opts harness.ControlPlaneOptions) *harness.ControlPlane {
	t.Helper()
	opts.Out = os.Stderr
	opts.Dir = t.TempDir()
	opts.Audit = opts.Audit || os.Getenv(suite.EnvCalls) != ""
	cp, err := harness.StartControlPlane(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := cp.Stop(); err != nil {
			t.Error(err)
		}
	})
	return cp
}

func installCRDs(t *testing.T, cp *harness.ControlPlane) {
	t.Helper()
	if err := cp.InstallCRDs(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// installation is the chart in an API server that ends with the test.
func installation(t *testing.T, opts harness.ControlPlaneOptions, values map[string]any) *harness.Installation {
	t.Helper()
	in, err := controlPlane(t, opts).InstallChart(t.Context(), os.Stderr, values)
	if err != nil {
		t.Fatal(err)
	}
	return in
}

// install is installation with a running operator.
func install(t *testing.T, opts harness.ControlPlaneOptions, values map[string]any, args ...string) (*harness.Installation, *harness.Operator) {
	t.Helper()
	in := installation(t, opts, values)
	return in, startOperator(t, in, args...)
}

// startOperator starts an operator that is stopped when the test ends.
func startOperator(t *testing.T, in *harness.Installation, args ...string) *harness.Operator {
	t.Helper()
	op, err := in.StartOperator(t.Context(), args...)
	if err != nil {
		t.Fatal(err)
	}
	// This does nothing if the test has already stopped or killed the operator.
	t.Cleanup(op.Kill)
	return op
}

// namespace makes a namespace.
func namespace(t *testing.T, c client.Client, name string, labels map[string]string) {
	t.Helper()
	if err := c.Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: labels}}); err != nil {
		t.Fatal(err)
	}
}
