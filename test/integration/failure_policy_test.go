package integration

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	autoscalingv1 "k8s.io/api/autoscaling/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

const ignoreFailures = "webhook: {failurePolicy: Ignore}"

// failurePolicies returns the failure policy of every webhook, by its name.
func failurePolicies(t *testing.T, values string) map[string]admissionv1.FailurePolicyType {
	t.Helper()
	objects := render(t, inlineValues(values))
	policies := map[string]admissionv1.FailurePolicyType{}
	for _, w := range decode[admissionv1.ValidatingWebhookConfiguration](t, objects, "ValidatingWebhookConfiguration", "sluice").Webhooks {
		policies[w.Name] = *w.FailurePolicy
	}
	for _, w := range decode[admissionv1.MutatingWebhookConfiguration](t, objects, "MutatingWebhookConfiguration", "sluice").Webhooks {
		policies[w.Name] = *w.FailurePolicy
	}
	return policies
}

func TestWebhookFailurePolicyValueDoesNotAffectTheDeletionAndPodWebhooks(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Admission)
	t.Parallel()
	defaults := failurePolicies(t, "")
	for _, name := range []string{"kafkas", "kafkanodepools", "scale.kafkanodepools", "kafkatopics", "kafkarebalances", "kafkaconnects", "kafkamirrormaker2s"} {
		if got := defaults[name+".sluice.dev"]; got != admissionv1.Fail {
			t.Errorf("by default, %s has the policy %q, want Fail", name, got)
		}
	}
	// The value is missing after --reuse-values from an older chart.
	for _, values := range []string{"webhook: {failurePolicy: Fail}", "webhook: {failurePolicy: null}"} {
		if diff := cmp.Diff(defaults, failurePolicies(t, values)); diff != "" {
			t.Errorf("with {%s}, -default +got:\n%s", values, diff)
		}
	}

	want := map[string]admissionv1.FailurePolicyType{}
	for name, policy := range defaults {
		want[name] = admissionv1.Ignore
		if strings.HasPrefix(name, "deletions.") || name == "pods.sluice.dev" {
			want[name] = policy
		}
	}
	if diff := cmp.Diff(want, failurePolicies(t, ignoreFailures)); diff != "" {
		t.Errorf("with Ignore, -want +got:\n%s", diff)
	}
}

func TestChartNotesSayWhatHappensWhileSluiceIsDown(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Admission)
	t.Parallel()
	h := newHelmUser(t)
	const refused, accepted = "cannot be applied while Sluice is down", "created and updated without any check"
	for policy, want := range map[string]string{"Fail": refused, "null": refused, "Ignore": accepted} {
		notes := h.run("install", "sluice", h.chart, "--dry-run=client", "--set=webhook.failurePolicy="+policy)
		got := slices.DeleteFunc([]string{refused, accepted}, func(text string) bool { return !strings.Contains(notes, text) })
		if !slices.Equal(got, []string{want}) {
			t.Errorf("with %s, the notes say %q, want %q", policy, got, want)
		}
	}
}

func TestFailurePolicyIgnoreAcceptsChangesWhileNoOperatorRuns(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Admission)
	t.Parallel()
	in := installation(t, harness.ControlPlaneOptions{}, inlineValues(ignoreFailures))
	installCRDs(t, in.ControlPlane)
	t.Run("pods that lack a volume still wait", func(t *testing.T) { onlyPodsThatLackAVolumeWait(t, in) })

	ctx, c := t.Context(), in.Client
	namespace(t, c, "trial", nil)
	topic, pool := faultyTopic("trial", "protected"), nodePool("trial", "brokers", 3, apiv1.RoleBroker)
	topic.Annotations = map[string]string{apiv1.AnnotationDeletionPolicy: apiv1.DeletionPolicyProtect}
	createAll(t, in, topic, pool)
	// These refusals also show that the API server has loaded the webhooks before the changes below.
	for _, o := range []client.Object{topic, pool} {
		eventually(t, func() error {
			if err := c.Delete(ctx, o, client.DryRunAll); !strings.Contains(fmt.Sprint(err), "failed calling webhook") {
				return errors.Join(fmt.Errorf("deleting %s does not wait for Sluice", o.GetName()), err)
			}
			return nil
		})
	}

	createAll(t, in, faultyTopic("trial", "invalid"), kafkaOf("trial", nil))
	scale := &autoscalingv1.Scale{Spec: autoscalingv1.ScaleSpec{Replicas: 1}}
	if err := c.SubResource("scale").Update(ctx, pool, client.WithSubResourceBody(scale)); err != nil {
		t.Errorf("scaling a pool: %v", err)
	}
	// The guide to warn-only mode warns about this.
	if err := harness.Edit(ctx, c, topic, func() { topic.Annotations = nil }); err != nil {
		t.Fatalf("removing the protection of a topic: %v", err)
	}
	if err := c.Delete(ctx, topic); err != nil {
		t.Errorf("deleting the topic that is no longer protected: %v", err)
	}
}
