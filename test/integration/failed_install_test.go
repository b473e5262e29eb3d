package integration

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

const somePolicies = `--set-json=policies=[{"name":"teams"}]`

// helmUser runs Helm on an API server without nodes. No pod starts there, as if no image could be pulled.
type helmUser struct {
	*testing.T
	cp             *harness.ControlPlane
	program, chart string
}

func newHelmUser(t *testing.T) helmUser {
	t.Helper()
	program, chart, err := harness.Helm(t.Context(), os.Stderr)
	if err != nil {
		t.Fatal(err)
	}
	return helmUser{T: t, cp: controlPlane(t, harness.ControlPlaneOptions{}), program: program, chart: chart}
}

func (h helmUser) try(args ...string) (string, error) {
	cmd := exec.CommandContext(h.Context(), h.program, append(args, "--namespace", harness.Namespace, "--kubeconfig", h.cp.Kubeconfig)...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("helm %v: %w\n%s", args, err, &stderr)
	}
	return string(out), nil
}

func (h helmUser) run(args ...string) string {
	h.Helper()
	out, err := h.try(args...)
	if err != nil {
		h.Fatal(err)
	}
	return out
}

// preflight returns the hooks in Helm's output that run before an installation or upgrade, and their kinds and names.
func (h helmUser) preflight(args ...string) (hooks []*unstructured.Unstructured, names string) {
	h.Helper()
	objects, err := harness.DecodeYAML(strings.NewReader(h.run(args...)))
	if err != nil {
		h.Fatal(err)
	}
	for _, o := range objects {
		if strings.Contains(o.GetAnnotations()["helm.sh/hook"], "pre-") {
			hooks = append(hooks, o)
			names += " " + o.GetKind() + "/" + o.GetName()
		}
	}
	return hooks, strings.TrimSpace(names)
}

func (h helmUser) wantPreflight(want string, args ...string) []*unstructured.Unstructured {
	h.Helper()
	hooks, got := h.preflight(args...)
	if got != want {
		h.Fatalf("helm %v has the hooks %q, want %q", args, got, want)
	}
	return hooks
}

func TestFailedInstallationLeavesNoWebhooks(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Operator)
	t.Parallel()
	h := newHelmUser(t)
	ctx, c := t.Context(), h.cp.Client
	installCRDs(t, h.cp)
	topic := externalTopic("orders")
	if err := c.Create(ctx, topic); err != nil {
		t.Fatal(err)
	}
	release := []string{"sluice", h.chart, "--create-namespace", "--values", filepath.Join(h.chart, "values-beside-strimzi.yaml"),
		"--set", "webhook.warnOnly=true,image.repository=registry.example.com/sluice"}
	fails := func(hook string, command ...string) {
		t.Helper()
		_, err := h.try(slices.Concat(command, release, []string{"--wait", "--timeout=3s"})...)
		if !strings.Contains(fmt.Sprint(err), hook) {
			t.Errorf("%v did not fail in its %s hook: %v", command, hook, err)
		}
		if err := harness.Edit(ctx, c, topic, func() { topic.Annotations = map[string]string{"failed": hook} }); err != nil {
			t.Errorf("after %v, a topic cannot be changed: %v", command, err)
		}
		// The API server calls a new webhook only after a moment, so the change alone proves too little.
		validating, mutating := &admissionv1.ValidatingWebhookConfigurationList{}, &admissionv1.MutatingWebhookConfigurationList{}
		if err := errors.Join(c.List(ctx, validating), c.List(ctx, mutating)); err != nil || len(validating.Items)+len(mutating.Items) > 0 {
			t.Errorf("%v left %d validating and %d mutating webhook configurations (%v)", command, len(validating.Items), len(mutating.Items), err)
		}
	}
	fails("pre-install", "install")
	fails("pre-upgrade", "upgrade", "--install")

	// The installation guide names this command for giving up. The name of the release is then free again.
	h.run("uninstall", "sluice", "--no-hooks")
	h.run(slices.Concat([]string{"install", "--no-hooks"}, release)...)
}

func TestHelmVerifiesThatTheImageCanBePulledBeforeFirstRegisteringWebhooks(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Operator)
	t.Parallel()
	h := newHelmUser(t)
	// Argo CD renders the chart without a connection. Helm and Flux have one.
	offline := []string{"template", "sluice", h.chart}
	connected := func(args ...string) []string { return slices.Concat(offline, []string{"--dry-run=server"}, args) }
	stored := []string{"get", "hooks", "sluice"}
	const imageHooks = "ServiceAccount/sluice-image Job/sluice-image"

	h.wantPreflight("", offline...)
	h.wantPreflight("Job/sluice-policies", append(offline, somePolicies)...)
	h.wantPreflight("", connected("--set=webhook.enabled=false")...)
	h.wantPreflight("", connected("--set=webhook.url.host=sluice.example.com")...)
	h.wantPreflight("ServiceAccount/sluice-policies Job/sluice-policies", connected(somePolicies)...)

	// The Job pulls the image as the operator would, and gets no sidecar.
	hooks := h.wantPreflight(imageHooks, connected("--set=imagePullSecrets[0].name=registry,serviceAccount.annotations.role=puller",
		"--set=uninstall.podLabels.team=a,uninstall.podAnnotations.mesh=none")...)
	pod := decode[batchv1.Job](t, hooks, "Job", "sluice-image").Spec.Template
	account := decode[corev1.ServiceAccount](t, hooks, "ServiceAccount", pod.Spec.ServiceAccountName)
	if account == nil || account.Annotations["role"] != "puller" || !slices.Equal(pod.Spec.ImagePullSecrets, []corev1.LocalObjectReference{{Name: "registry"}}) {
		t.Errorf("the Job has the pull Secrets %v and the ServiceAccount %v", pod.Spec.ImagePullSecrets, account)
	}
	if diff := cmp.Diff(metav1.ObjectMeta{
		Labels:      map[string]string{"app.kubernetes.io/name": "sluice-image", "app.kubernetes.io/instance": "sluice", "sidecar.istio.io/inject": "false", "team": "a"},
		Annotations: map[string]string{"linkerd.io/inject": "disabled", "mesh": "none"},
	}, pod.ObjectMeta); diff != "" {
		t.Errorf("the pod of the Job, -want +got:\n%s", diff)
	}

	// A parent chart may create the pull Secret itself.
	parent := t.TempDir()
	if err := errors.Join(os.CopyFS(filepath.Join(parent, "charts", "sluice"), os.DirFS(h.chart)),
		os.WriteFile(filepath.Join(parent, "Chart.yaml"), []byte("{apiVersion: v2, name: platform, version: 1.0.0}"), 0o600)); err != nil {
		t.Fatal(err)
	}
	asDependency := []string{"template", "sluice", parent, "--dry-run=server", "--set=sluice.imagePullSecrets[0].name=registry"}
	h.wantPreflight("", asDependency...)
	namespace(t, h.cp.Client, harness.Namespace, nil)
	if err := h.cp.Client.Create(t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: harness.Namespace, Name: "registry"}}); err != nil {
		t.Fatal(err)
	}
	h.wantPreflight(imageHooks, asDependency...)

	// An upgrade that enables the webhooks checks the image, with the operator's own ServiceAccount.
	h.run("install", "sluice", h.chart, "--set=webhook.enabled=false")
	h.run("upgrade", "sluice", h.chart, "--reset-values", "--no-hooks")
	hooks = h.wantPreflight("Job/sluice-image", stored...)
	if got := decode[batchv1.Job](t, hooks, "Job", "sluice-image").Spec.Template.Spec.ServiceAccountName; got != "sluice" {
		t.Errorf("the Job has the ServiceAccount %q, want the operator's", got)
	}

	// Later upgrades check only policies, even if the image changes.
	h.run("upgrade", "sluice", h.chart, "--set=image.tag=next")
	h.wantPreflight("", stored...)
	h.run("upgrade", "sluice", h.chart, somePolicies, "--no-hooks")
	h.wantPreflight("Job/sluice-policies", stored...)
}

// The guide to Argo CD puts the webhook configurations into a sync wave that waits for a ready operator.
func TestOperatorBecomesReadyBeforeItsWebhooksAreRegistered(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Operator)
	t.Parallel()
	in := installation(t, harness.ControlPlaneOptions{}, nil)
	for _, o := range []client.Object{&admissionv1.ValidatingWebhookConfiguration{}, &admissionv1.MutatingWebhookConfiguration{}} {
		o.SetName("sluice")
		if err := in.Client.Delete(t.Context(), o); err != nil {
			t.Fatal(err)
		}
	}
	startOperator(t, in)

	if err := in.Upgrade(t.Context(), os.Stderr, nil); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error {
		err := in.Client.Create(t.Context(), faultyTopic("default", "empty"), client.DryRunAll)
		if !strings.Contains(fmt.Sprint(err), "[topic-partitions-range]") {
			return errors.Join(errors.New("the rule did not refuse the topic"), err)
		}
		return nil
	})
}
