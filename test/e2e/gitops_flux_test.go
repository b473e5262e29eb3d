package e2e

import (
	"os"
	"path/filepath"
	"regexp"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
)

// kustomization applies and prunes with Flux's library, as a Kustomization with force: true does.
type kustomization struct {
	*gitOps
	name string
	// inventory is a file with the manifests of the last successful reconciliation.
	inventory string
}

func (g *gitOps) kustomization(named string) kustomization {
	k := kustomization{g, named, filepath.Join(g.t.TempDir(), "inventory.yaml")}
	k.remember(nil)
	return k
}

func (k kustomization) remember(manifests []byte) {
	k.t.Helper()
	if err := os.WriteFile(k.inventory, manifests, 0o644); err != nil {
		k.t.Fatal(err)
	}
}

func (k kustomization) reconcile(manifests ...*unstructured.Unstructured) outcome {
	k.t.Helper()
	text := k.asYAML(manifests...)
	o := k.tool(harness.FluxApply, text, "-force", "-kustomization", k.name, "-inventory", k.inventory)
	if o.err == nil {
		k.remember(text)
	}
	return o
}

// createsTopics also writes records to the topics.
func (k kustomization) createsTopics(manifests ...*unstructured.Unstructured) {
	k.t.Helper()
	k.succeeds(k.reconcile(manifests...))
	k.await(slow, k.topicsAreManaged)
	for _, topic := range manifests {
		k.produce(topic.GetName())
	}
}

// prunesTopics removes all manifests, and waits until the named topics' resources are gone.
func (k kustomization) prunesTopics(topics ...string) {
	k.t.Helper()
	k.succeeds(k.reconcile())
	for _, topic := range topics {
		k.await(slow, k.isGone(&apiv1.KafkaTopic{}, topic))
		delete(k.records, topic)
	}
}

func (g *gitOps) fluxRemovesAnnotations() {
	emergency := regexp.MustCompile(`--field-manager=[\w-]+`).FindString(readPage(g.t, gitOpsGuide))
	flux, manifests := g.kustomization("annotated"), []*unstructured.Unstructured{topicManifest("by-kubectl"), topicManifest("in-emergency")}
	flux.createsTopics(manifests...)
	g.succeeds(g.kubectlWith(nil, "annotate", "kafkatopic", "by-kubectl", "sluice.dev/deletion-policy=protect"))
	g.succeeds(g.kubectlWith(nil, "annotate", "kafkatopic", "in-emergency", "sluice.dev/deletion-policy=protect", emergency))
	g.succeeds(flux.reconcile(manifests...))

	g.isRefusedBy(flux.reconcile(), "topic-protected-deletion")
	delete(g.records, "by-kubectl")
	g.hasRecords()
	g.succeeds(g.kubectlWith(nil, "annotate", "kafkatopic", "in-emergency", "sluice.dev/deletion-policy-"))
	flux.prunesTopics("by-kubectl", "in-emergency")
}

func (g *gitOps) fluxPrunes() {
	flux, topic := g.kustomization("pruned"), topicManifest("payments")
	flux.createsTopics(topic)
	before := g.identities()
	g.isRefusedBy(flux.reconcile(edit(topic.DeepCopy(), "spec: {config: {retention.ms: 7d}}")), "topic-option-value")
	g.succeeds(flux.reconcile(edit(topic.DeepCopy(), annotations("sluice.dev/deletion-policy: protect"))))
	g.isRefusedBy(flux.reconcile(), "topic-protected-deletion")
	g.stillHas(before)
	g.hasRecords()
	g.succeeds(flux.reconcile(topic))
	flux.prunesTopics("payments")
}

func (g *gitOps) fluxMovesTopics() {
	from, to := g.kustomization("from"), g.kustomization("to")
	exemption := fromGuide(g.t, exemptionInGuide)
	unsafe, safe := topicManifest("moved-unsafely"), edit(topicManifest("moved-safely"), exemption)
	from.createsTopics(unsafe, safe)

	from.prunesTopics("moved-unsafely")
	g.succeeds(to.reconcile(unsafe, safe))
	withoutAnnotationsOf(exemption, safe)
	g.succeeds(to.reconcile(unsafe, safe))
	g.await(slow, g.topicsAreManaged)
	g.records["moved-unsafely"] = 0
	g.hasRecords()
	to.prunesTopics("moved-unsafely", "moved-safely")
}

func (g *gitOps) fluxApproves() {
	flux := g.kustomization("rebalance")
	manifest, r := g.drainManifest(2)
	edit(manifest, annotations("strimzi.io/rebalance: approve"))
	g.succeeds(flux.reconcile(manifest))
	g.await(slow, g.rebalanceIs(r, apiv1.RebalanceProposalReady))
	g.succeeds(flux.reconcile(manifest))
	g.await(slow, g.rebalanceIs(r, apiv1.RebalanceReady))
	g.holdsNothingOf("", 2)
	g.succeeds(flux.reconcile())
}
