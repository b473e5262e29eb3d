package e2e

import (
	"context"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
)

// sluiceApplication is the guide's Application of the operator.
func (g *gitOps) sluiceApplication() *unstructured.Unstructured {
	g.t.Helper()
	app := &unstructured.Unstructured{}
	fromYAML(fromGuide(g.t, "path: charts/sluice\n"), app)
	return edit(app, fmt.Sprintf("spec: {source: {repoURL: %q}}", g.charts.url))
}

func (g *gitOps) applyApplication(app *unstructured.Unstructured) {
	g.t.Helper()
	g.succeeds(g.tool(harness.Kubectl, g.asYAML(app), "apply", "-f", "-"))
}

func (g *gitOps) webhookConfigurations() string {
	g.t.Helper()
	o := g.kubectlWith(nil, "get", "validatingwebhookconfigurations,mutatingwebhookconfigurations", "-o", "name")
	g.succeeds(o)
	return o.output
}

func (g *gitOps) installs(previous release) {
	revision := g.charts.commit(g.t, chartFiles(g.t, previous.chart))
	g.charts.git(g.t, "tag", "previous")
	app := edit(g.sluiceApplication(), "spec: {source: {targetRevision: previous}}")

	g.applyApplication(edit(app.DeepCopy(), "spec: {source: {helm: {valuesObject: {image: {repository: registry.example.com/missing}}}}}"))
	g.awaitApplication("sluice", "waiting for the Deployment", func(a application) bool {
		return strings.Contains(a.Status.OperationState.Message, "waiting for healthy state of apps/Deployment/sluice")
	})
	if registered := g.webhookConfigurations(); registered != "" {
		g.t.Fatalf("webhooks were registered without an operator:\n%s", registered)
	}

	g.applyApplication(app)
	// Argo CD's API server terminates a sync in this way.
	g.merge(applicationNamed("sluice"), map[string]any{"status": map[string]any{"operationState": map[string]any{"phase": "Terminating"}}})
	g.awaitSynced("sluice", revision, "Healthy")
	g.awaitAdmission()
}

// createsCluster is not a scene, because the clients must outlive it.
func (g *gitOps) createsCluster() {
	protection := fromGuide(g.t, "Prune=false,Delete=false")
	k := newKafka(clusterOptions{version: g.version})
	k.Spec.Kafka.Config = nil
	g.files["kafka/cluster"] = edit(kafkaManifest(g.t, k), protection)
	g.files["kafka/brokers"] = edit(newPool("brokers", 4, apiv1.RoleBroker), protection)
	g.files["kafka/controllers"] = edit(newPool("controllers", 1, apiv1.RoleController), protection)
	// Pools do not take this annotation. The Kafka gets it after the upgrade, because UPGRADE_FROM may name a release before 0.4.0,
	// which cannot protect a cluster.
	for _, manifest := range g.files {
		edit(manifest, annotations("sluice.dev/deletion-policy: null"))
	}
	g.addTopic("kafka/orders")
	edit(g.addTopic("kafka/invoices"), annotations("sluice.dev/deletion-policy: protect"))
	revision := g.push()
	g.createApplication("kafka")
	g.await(3*slow, g.isReady)
	g.awaitSynced("kafka", revision, "Healthy")
	g.access = access{Reader: g.client, port: 9092}
	g.connect()
	g.produce("orders", "invoices")
	g.hasRecords()
}

// upgrades also removes the sync wave, as the guide advises.
func (g *gitOps) upgrades() {
	app := edit(g.sluiceApplication(), "spec: {source: {helm: {valuesObject: {webhook: null}}}}")
	tag, _, _ := unstructured.NestedString(app.Object, "spec", "source", "targetRevision")
	revision := g.charts.commit(g.t, chartFiles(g.t, currentChart(g.t)))
	g.charts.git(g.t, "tag", tag)
	brokers, operators := g.running(), g.replicas()

	g.applyApplication(app)
	g.refresh("sluice")
	g.awaitSynced("sluice", revision, "Healthy")
	for _, pod := range g.replicas(operators...) {
		if got, want := pod.Spec.Containers[0].Image, guideImage(g.t, currentChart(g.t)); got != want {
			g.t.Errorf("pod %s has the image %s, want %s", pod.Name, got, want)
		}
	}
	g.awaitAdmission()

	// A Kafka is only ready at a new generation if the new operator finds nothing to restart.
	edit(edit(g.files["kafka/cluster"], fromGuide(g.t, "Prune=false,Delete=false")), "spec: {kafka: {config: {log.retention.ms: 864000000}}}")
	g.sync("kafka")
	g.await(slow, g.isReady)
	g.notRestarted(brokers)
}

// deleteApplication returns when Argo CD has let the Application go.
func (g *gitOps) deleteApplication(app string) {
	g.t.Helper()
	g.deleteAndWait(applicationNamed(app))
}

func (g *gitOps) uninstalls() {
	before := g.identities()
	g.deleteApplication("sluice")
	g.await(slow, func(context.Context) error {
		if left := g.webhookConfigurations(); left != "" {
			return fmt.Errorf("webhooks are left:\n%s", left)
		}
		return nil
	})
	left := g.kubectlWith(nil, "get", "kafkas,kafkanodepools,kafkatopics,kafkarebalances", "-o", "jsonpath={.items[*].metadata.finalizers}")
	if left.err != nil || strings.TrimSpace(left.output) != "" {
		g.t.Errorf("finalizers are left (%v): %s", left.err, left.output)
	}
	g.stillHas(before)
}

// installsBesideStrimzi has the CRDs of the earlier installation in place of Strimzi's.
func (g *gitOps) installsBesideStrimzi() {
	g.applyApplication(edit(g.sluiceApplication(), fromGuide(g.t, "valueFiles:")))
	g.awaitSynced("sluice", g.charts.git(g.t, "rev-parse", "HEAD"), "Healthy")
	g.awaitAdmission()
	args := g.tool(harness.Kubectl, nil, "get", "deployment", "sluice", "--namespace", harness.Namespace, "-o", "jsonpath={..args}")
	if !strings.Contains(args.output, `"--controllers=topic,rebalance"`) {
		g.t.Errorf("the operator does not have the controllers of values-beside-strimzi.yaml: %s", args.output)
	}
}
