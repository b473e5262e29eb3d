package integration

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sync/errgroup"
	policyv1 "k8s.io/api/policy/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/strimzi"
	"github.com/sluice-kafka/sluice/test/suite"
)

const ourCRDs = 6

// crdsByName are the CRDs of Strimzi's group.
func crdsByName(t *testing.T, cp *harness.ControlPlane) map[string]*apiextensionsv1.CustomResourceDefinition {
	t.Helper()
	list := &apiextensionsv1.CustomResourceDefinitionList{}
	if err := cp.Client.List(t.Context(), list); err != nil {
		t.Fatal(err)
	}
	byName := map[string]*apiextensionsv1.CustomResourceDefinition{}
	for i := range list.Items {
		if crd := &list.Items[i]; crd.Spec.Group == apiv1.GroupVersion.Group {
			byName[crd.Name] = crd
		}
	}
	if len(byName) != ourCRDs {
		t.Fatalf("there are %d CRDs, want %d", len(byName), ourCRDs)
	}
	return byName
}

// specs are the generations of the CRDs, which rise with every change of a spec, and
// their annotations.
func specs(crds map[string]*apiextensionsv1.CustomResourceDefinition) map[string]string {
	out := map[string]string{}
	for name, crd := range crds {
		out[name] = fmt.Sprintf("%s %d %v", crd.UID, crd.Generation, crd.Annotations)
	}
	return out
}

func withHelm(t *testing.T, cp *harness.ControlPlane, folder string, values map[string]any) *harness.Installation {
	t.Helper()
	in, err := cp.PrepareChart(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := in.HelmUpgrade(t.Context(), os.Stderr, folder, values); err != nil {
		t.Fatal(err)
	}
	return in
}

// twoReplicas start at the same moment. The first serves the webhooks that are called.
func twoReplicas(t *testing.T, in *harness.Installation) []*harness.Operator {
	t.Helper()
	other, err := harness.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	operators := make([]*harness.Operator, 2)
	var starting errgroup.Group
	for i, port := range []int{in.WebhookPort, other} {
		starting.Go(func() (err error) {
			operators[i], err = in.StartOperator(t.Context(), fmt.Sprintf("--webhook-port=%d", port))
			return err
		})
	}
	err = starting.Wait()
	for _, op := range operators {
		if op != nil {
			t.Cleanup(op.Kill)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return operators
}

func stopAll(t *testing.T, operators ...*harness.Operator) {
	t.Helper()
	for _, op := range operators {
		if err := op.Stop(); err != nil {
			t.Error(err)
		}
		log, err := os.ReadFile(op.Log)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(log), "forbidden") {
			t.Errorf("a right is missing:\n%s", log)
		}
	}
}

func wantAdmission(t *testing.T, in *harness.Installation) {
	t.Helper()
	bad := &apiv1.KafkaTopic{}
	bad.Namespace, bad.Name, bad.Spec.TopicName = "default", "blanks", new(string)
	*bad.Spec.TopicName = "no blanks"
	if err := in.Client.Create(t.Context(), bad); err == nil || !strings.Contains(err.Error(), "spec.topicName") {
		t.Errorf("a bad topic was not refused for its name: %v", err)
	}
}

func TestHelmInstallsBesideStrimzisCRDs(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Operator)
	t.Parallel()
	cp := controlPlane(t, harness.ControlPlaneOptions{})
	var in *harness.Installation
	for _, version := range []string{strimzi11, strimzi12} {
		if err := cp.Install(t.Context(), strimziCRDs(t, version)); err != nil {
			t.Fatal(err)
		}
		before := specs(crdsByName(t, cp))
		if in == nil {
			in = withHelm(t, cp, "", nil)
		}
		operators := twoReplicas(t, in)
		wantAdmission(t, in)
		stopAll(t, operators...)
		if diff := cmp.Diff(before, specs(crdsByName(t, cp))); diff != "" {
			t.Errorf("Strimzi %s: the CRDs were changed, -before +after:\n%s", version, diff)
		}
	}
	t.Run("the CRDs of a newer Strimzi decide", func(t *testing.T) { newerCRDsDecide(t, in) })
}

// The cluster's objects stay in place while Sluice is uninstalled, and the new installation finds them again.
func TestKafkaClusterSurvivesUninstallingAndReinstallingSluice(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Operator)
	t.Parallel()
	cp := controlPlane(t, harness.ControlPlaneOptions{})
	values := map[string]any{"externalClusters": []any{map[string]any{
		"name": "external", "namespaces": []any{"default"}, "bootstrapServers": kafkatest.StartEmbedded(t, 1).Bootstrap(),
	}}}
	in := withHelm(t, cp, "", values)
	operators := twoReplicas(t, in)
	wantAdmission(t, in)
	stopAll(t, operators[1])
	crds := specs(crdsByName(t, cp))

	kafka := kafkaOf("default", map[string]string{apiv1.AnnotationSluiceManaged: "true"})
	kafka.Spec.Kafka.Version = "4.3.2"
	stays, goes := externalTopic("stays"), externalTopic("goes")
	createAll(t, in, kafka, clusterPool("default", "brokers", 2, apiv1.RoleBroker), clusterPool("default", "controllers", 1, apiv1.RoleController), stays, goes)
	eventually(t, func() error { return errors.Join(topicReady(t, in, stays), topicReady(t, in, goes)) })
	eventually(t, func() error {
		if err := in.Client.Get(t.Context(), client.ObjectKeyFromObject(kafka), kafka); err != nil || kafka.Status.ClusterID == "" {
			return fmt.Errorf("the Kafka has no cluster ID yet: %w", err)
		}
		// This is the last of the cluster's objects to be created.
		return in.Client.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "c-kafka"}, &policyv1.PodDisruptionBudget{})
	})
	before, id := afterReconciliation(t, in, operators[0], kafka, "1"), stays.Status.TopicID
	stopAll(t, operators[0])

	if err := in.HelmUninstall(t.Context(), os.Stderr); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(crds, specs(crdsByName(t, cp))); diff != "" {
		t.Errorf("the uninstall changed CRDs, -before +after:\n%s", diff)
	}
	// The KafkaTopic keeps its finalizer until an operator deletes the topic in Kafka.
	if err := in.Client.Delete(t.Context(), goes); err != nil {
		t.Fatal(err)
	}
	if err := in.HelmUpgrade(t.Context(), os.Stderr, "", values); err != nil {
		t.Fatal(err)
	}
	again := twoReplicas(t, in)
	stopAll(t, again[1])
	eventually(t, func() error {
		if err := in.Client.Get(t.Context(), client.ObjectKeyFromObject(goes), goes); !apierrors.IsNotFound(err) {
			return fmt.Errorf("the topic deleted meanwhile is still there: %w", err)
		}
		return topicReady(t, in, stays)
	})
	if stays.Status.TopicID != id {
		t.Errorf("the topic is %s now, and was %s", stays.Status.TopicID, id)
	}
	if diff := cmp.Diff(before, afterReconciliation(t, in, again[0], kafka, "2")); diff != "" {
		t.Errorf("the cluster was changed, -before +after:\n%s", diff)
	}
	stopAll(t, again[0])
	if diff := cmp.Diff(crds, specs(crdsByName(t, cp))); diff != "" {
		t.Errorf("the second installation changed CRDs, -before +after:\n%s", diff)
	}
	// The new operator recognizes the CRDs as its own and as up to date.
	if log, err := os.ReadFile(again[0].Log); err != nil || strings.Contains(string(log), "a CRD") {
		t.Errorf("the second installation said something of CRDs (%v):\n%s", err, log)
	}
}

func externalTopic(name string) *apiv1.KafkaTopic {
	topic := &apiv1.KafkaTopic{}
	topic.Namespace, topic.Name, topic.Labels = "default", name, map[string]string{apiv1.LabelCluster: "external"}
	return topic
}

func topicReady(t *testing.T, in *harness.Installation, topic *apiv1.KafkaTopic) error {
	t.Helper()
	if err := in.Client.Get(t.Context(), client.ObjectKeyFromObject(topic), topic); err != nil {
		return err
	}
	if !isReady(topic) {
		return fmt.Errorf("topic %s is not ready: %+v", topic.Name, topic.Status)
	}
	return nil
}

// earlierChart is the chart as it was when it had CRDs among its templates, in a folder.
func earlierChart(t *testing.T) string {
	t.Helper()
	_, chart, err := harness.Helm(t.Context(), os.Stderr)
	if err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	if err := os.CopyFS(folder, os.DirFS(chart)); err != nil {
		t.Fatal(err)
	}
	crds, err := harness.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	for _, crd := range crds {
		crd.SetAnnotations(map[string]string{"controller-gen.kubebuilder.io/version": "v0.23.0", "helm.sh/resource-policy": "keep"})
		strimzi.DropTemplatedVolumes(crd)
		manifest, err := yaml.Marshal(crd.Object)
		if err != nil {
			t.Fatal(err)
		}
		escaped := strings.NewReplacer("{{", `{{ "{{" }}`, "}}", `{{ "}}" }}`).Replace(string(manifest))
		if err := os.WriteFile(filepath.Join(folder, "templates", crd.GetName()+".yaml"), []byte(escaped), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return folder
}

// If the CRDs were deleted with the release's old templates, every Kafka and every topic would be deleted too.
func TestHelmUpgradeFromAChartThatContainedTheCRDsDoesNotDeleteThem(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Operator)
	t.Parallel()
	cp := controlPlane(t, harness.ControlPlaneOptions{})
	in := withHelm(t, cp, earlierChart(t), nil)
	before := crdsByName(t, cp)
	// No operator serves the webhooks yet.
	namespace(t, in.Client, "kafka", map[string]string{"sluice.dev/admission": "disabled"})
	kafka := kafkaOf("kafka", nil)
	createAll(t, in, kafka)

	if err := in.HelmUpgrade(t.Context(), os.Stderr, "", nil); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(specs(before), specs(crdsByName(t, cp))); diff != "" {
		t.Errorf("the upgrade changed CRDs, -before +after:\n%s", diff)
	}
	stopAll(t, twoReplicas(t, in)...)
	after := crdsByName(t, cp)
	for name, crd := range after {
		if crd.UID != before[name].UID || crd.Annotations["helm.sh/resource-policy"] != "keep" || crd.Annotations["sluice.dev/crd-revision"] == "" {
			t.Errorf("%s was not taken over: %+v", name, crd.ObjectMeta)
		}
	}
	if name := "kafkas.kafka.strimzi.io"; after[name].Generation == before[name].Generation {
		t.Errorf("%s still has its old schema", name)
	}
	uid := kafka.UID
	if err := in.Client.Get(t.Context(), client.ObjectKeyFromObject(kafka), kafka); err != nil || kafka.UID != uid {
		t.Errorf("the Kafka is gone: %v", err)
	}
	// Neither another upgrade nor the end of the release touches them.
	if err := errors.Join(in.HelmUpgrade(t.Context(), os.Stderr, "", nil), in.HelmUninstall(t.Context(), os.Stderr)); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(specs(after), specs(crdsByName(t, cp))); diff != "" {
		t.Errorf("Helm changed CRDs that the operator had taken over, -before +after:\n%s", diff)
	}
}
