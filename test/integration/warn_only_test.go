package integration

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

func TestWarnOnlyWebhookAdmitsInvalidSpecsButStillRefusesDangerousChanges(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Admission)
	t.Parallel()
	in, op := install(t, harness.ControlPlaneOptions{}, map[string]any{"controllers": []any{}, "webhook": map[string]any{"warnOnly": true}})
	a, ctx := newCluster(t, in, "live"), t.Context()
	a.publish(t, 3)
	owner := faultyTopic("live", "owner")
	owner.Spec = apiv1.KafkaTopicSpec{TopicName: new("orders")}
	owner.Annotations = map[string]string{apiv1.AnnotationDeletionPolicy: apiv1.DeletionPolicyProtect}
	if err := a.Create(ctx, owner); err != nil {
		t.Fatal(err)
	}
	patch := func(text string) func() error { return a.patch(t, a.brokers, text, client.DryRunAll) }
	for name, test := range map[string]struct {
		request func() error
		// refused and waived are names of rules.
		refused, waived string
	}{
		"a topic without partitions": {
			request: func() error { return a.Create(ctx, faultyTopic("live", "empty"), client.DryRunAll) },
			waived:  "topic-partitions-range",
		},
		"the same mistake, and the topic of somebody else": {
			request: func() error { return a.Create(ctx, faultyTopic("live", "orders"), client.DryRunAll) },
			refused: "topic-duplicate", waived: "topic-partitions-range",
		},
		"a scale-down that cannot finish": {
			request: a.scale(t, a.brokers, 2, client.DryRunAll),
			waived:  "pool-scale-down-never-ends",
		},
		"a privileged pod": {
			request: patch(`{"spec": {"template": {"kafkaContainer": {"securityContext": {"privileged": true}}}}}`), refused: "pool-pod-security",
		},
		"deleting a protected topic": {
			request: func() error { return a.Delete(ctx, owner, client.DryRunAll) }, refused: "topic-protected-deletion",
		},
		"other disks":          {request: patch(`{"spec": {"storage": {"type": "persistent-claim", "size": "1Gi"}}}`), refused: "pool-storage-type-changed"},
		"a misspelt field":     {request: patch(`{"spec": {"resource": {}}}`), refused: "field-unknown"},
		"deleting a full pool": {request: func() error { return a.Delete(ctx, a.brokers, client.DryRunAll) }, refused: "pool-deletion-replicas"},
	} {
		t.Run(name, func(t *testing.T) {
			eventually(t, func() error { // the operator's cache has the other objects a moment later
				refusals, warnings, err := a.ask(test.request)
				if (len(refusals) > 0) != (test.refused != "") || !strings.Contains(fmt.Sprint(refusals), test.refused) ||
					test.waived != "" && !strings.Contains(fmt.Sprint(warnings), ": would be refused: ") {
					return errors.Join(err, fmt.Errorf("refused with %q, warned with %q", refusals, warnings))
				}
				return err
			})
			m, err := op.Metrics(ctx)
			if err != nil {
				t.Fatal(err)
			}
			for _, name := range strings.Fields(test.refused + " " + test.waived) {
				refused, waived := m.Sum("sluice_admission_refusals_total", "rule="+name), m.Sum("sluice_admission_waived_refusals_total", "rule="+name)
				if (refused > 0) != (name == test.refused) || (waived > 0) != (name == test.waived) {
					t.Errorf("%s counts as refused %v times, and as waived %v times", name, refused, waived)
				}
			}
		})
	}

	if err := a.Create(ctx, faultyTopic("live", "empty")); err != nil {
		t.Fatal(err)
	}
	out, code := validate(t, "--kubeconfig", in.Kubeconfig, "--kube-context", "sluice", "-A")
	if code != 1 || !strings.Contains(out, "error: KafkaTopic live/empty: spec.partitions: ") {
		t.Errorf("the report lacks what was admitted, and exits with %d:\n%s", code, out)
	}
}
