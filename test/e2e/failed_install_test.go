package e2e

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestInstallationSucceedsAfterAWrongOperatorImageTagIsCorrected runs the Job that checks the image, first with an image that no
// node has.
func TestInstallationSucceedsAfterAWrongOperatorImageTagIsCorrected(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Install)
	c := startKubernetes(t, harness.ControlPlaneOptions{}, nil)
	get := func(args ...string) string {
		t.Helper()
		out, err := kubectl(t, c.plane, append([]string{"get", "-n", harness.Namespace, "-o", "name"}, args...)...).Output()
		if err != nil {
			t.Fatalf("kubectl get %v: %v", args, err)
		}
		return string(out)
	}
	install := []string{"upgrade", "--install", "sluice", "charts/sluice", "--create-namespace", "--wait", "--reset-values"}

	out, err := c.tryHelm(append(install, "--set=image.tag=missing", "--timeout=10s")...)
	if err == nil || !strings.Contains(out, "pre-install") {
		t.Fatalf("Helm did not fail in its hook (%v):\n%s", err, out)
	}
	if left := get("validatingwebhookconfigurations,mutatingwebhookconfigurations"); left != "" {
		t.Errorf("the failed installation left webhooks:\n%s", left)
	}

	c.helm(install...)
	c.awaitAdmission()
	c.await(slow, func(context.Context) error {
		if get("events", "--field-selector=involvedObject.name=sluice-image,reason=Completed") == "" {
			return errors.New("no Event says that the Job has completed")
		}
		return nil
	})
	if left := get("job,serviceaccount", "sluice-image", "--ignore-not-found"); left != "" {
		t.Errorf("objects of the hook are left:\n%s", left)
	}
}
