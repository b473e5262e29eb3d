package e2e

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/gitops"
)

func syncOptions(options string) string {
	return annotations("argocd.argoproj.io/sync-options: " + options)
}

func (g *gitOps) refusedChangeDeletesNothing() {
	before := g.identities()
	for _, mistake := range []struct{ file, patch, options, rule string }{
		{"kafka/orders", "spec: {config: {retention.ms: 7d}}", "null", "topic-option-value"},
		{"kafka/orders", "spec: {config: {retention.ms: 7d}}", "Force=true", "topic-option-value"},
		{"kafka/cluster", "spec: {kafka: {config: {log.retention.hours: 7d}}}", "Force=true", "kafka-option-value"},
	} {
		correct := g.files[mistake.file]
		g.files[mistake.file] = edit(edit(correct.DeepCopy(), mistake.patch), syncOptions(mistake.options))
		g.push("kafka")
		g.awaitRefusal("kafka", mistake.rule)
		g.files[mistake.file] = correct
		revision := g.push("kafka")
		// Only a retry with the new commit can succeed.
		g.awaitApplication("kafka", "synced with the correction", func(a application) bool { return a.hasSynced(revision) })
		g.stillHas(before)
	}
}

func (g *gitOps) replaces() {
	scratch := g.addTopic("kafka/scratch")
	g.sync("kafka")
	g.produce("scratch")

	g.succeeds(g.kubectlWith(nil, "annotate", "kafkatopic", "scratch", "sluice.dev/deletion-policy=protect"))
	edit(scratch, syncOptions("Replace=true"))
	g.sync("kafka")
	if policy := g.stored(scratch).GetAnnotations()["sluice.dev/deletion-policy"]; policy != "" {
		g.t.Errorf("the replaced topic still has the deletion policy %q", policy)
	}
	g.await(slow, g.topicsAreManaged)
	g.hasRecords()

	edit(scratch, syncOptions(`"Force=true,Replace=true"`))
	g.sync("kafka")
	g.records["scratch"] = 0
	g.hasRecords()

	delete(g.files, "kafka/scratch")
	delete(g.records, "scratch")
	edit(g.files["kafka/invoices"], syncOptions(`"Force=true,Replace=true"`))
	g.push("kafka")
	g.awaitRefusal("kafka", "topic-protected-deletion")
	edit(g.files["kafka/invoices"], syncOptions("null"))
	g.sync("kafka")
}

// kafkaHas checks that the unit tests' model of both tools agrees with what the scene has seen in Argo CD.
func (g *gitOps) kafkaHas(state string, want gitops.Health) {
	g.t.Helper()
	k, err := g.get(g.t.Context())
	if err != nil {
		g.t.Fatal(err)
	}
	gitops.Want(g.t, state, k, want)
}

func (g *gitOps) pausesAndResumes() {
	for _, left := range []struct{ file, set, unset string }{
		{"kafka/cluster", `strimzi.io/pause-reconciliation: "true"`, "strimzi.io/pause-reconciliation: null"},
		{"kafka/orders", `strimzi.io/managed: "false"`, "strimzi.io/managed: null"},
	} {
		edit(g.files[left.file], annotations(left.set))
		g.awaitSynced("kafka", g.push("kafka"), "Progressing")
		if left.file == "kafka/cluster" {
			g.kafkaHas("paused", gitops.LeftAlone)
		}
		edit(g.files[left.file], annotations(left.unset))
		g.sync("kafka")
	}
}

// showsFaults has a resource ask for fewer partitions than its topic has, which admission cannot know.
func (g *gitOps) showsFaults() {
	g.createTopic("existing", 6, 3)
	topic := edit(g.addTopic("kafka/existing"), "metadata: {labels: {strimzi.io/cluster: my-clutser}}")
	g.awaitSynced("kafka", g.push("kafka"), "Progressing")
	g.succeeds(g.kubectlWith(nil, "wait", "kafkatopic/existing", "--for=jsonpath={.status.conditions[0].reason}="+apiv1.ReasonKafkaNotFound, "--timeout=5m"))
	g.awaitSynced("kafka", g.push("kafka"), "Progressing")

	edit(topic, "metadata: {labels: {strimzi.io/cluster: my-cluster}}")
	g.awaitSynced("kafka", g.push("kafka"), "Degraded")
	edit(topic, "spec: {partitions: 6}")
	g.sync("kafka")
	delete(g.files, "kafka/existing")
	g.sync("kafka")
}

func (g *gitOps) protectedTopicIsNotPruned() {
	ledger := edit(g.addTopic("kafka/ledger"), annotations("sluice.dev/deletion-policy: protect"))
	g.sync("kafka")
	g.produce("ledger")

	delete(g.files, "kafka/ledger")
	g.push("kafka")
	g.awaitRefusal("kafka", "topic-protected-deletion")
	g.files["kafka/ledger"] = ledger
	g.sync("kafka")
	g.hasRecords()

	edit(ledger, annotations("sluice.dev/deletion-policy: null"))
	g.sync("kafka")
	delete(g.files, "kafka/ledger")
	delete(g.records, "ledger")
	g.sync("kafka")
}

// move moves a manifest from the Application kafka to the Application team in one commit. The old owner syncs first, which is the dangerous order.
func (g *gitOps) move(topic string) {
	g.t.Helper()
	automated := func(enabled bool) {
		g.merge(applicationNamed("team"), map[string]any{"spec": map[string]any{"syncPolicy": map[string]any{"automated": map[string]any{"enabled": enabled}}}})
	}
	automated(false)
	g.files["team/"+topic] = g.files["kafka/"+topic]
	delete(g.files, "kafka/"+topic)
	revision := g.push("kafka")
	g.awaitApplication("kafka", "synced without the topic", func(a application) bool { return a.hasSynced(revision) })
	automated(true)
	g.refresh("team")
	g.awaitSynced("team", revision, "Healthy")
	g.refresh("kafka")
	g.awaitSynced("kafka", revision, "Healthy")
}

func (g *gitOps) movesTopicUnsafely() {
	g.addTopic("kafka/clicks")
	g.addTopic("team/audit")
	revision := g.push("kafka")
	g.createApplication("team")
	g.awaitSynced("kafka", revision, "Healthy")
	g.awaitSynced("team", revision, "Healthy")
	g.produce("clicks", "audit")

	g.move("clicks")
	g.records["clicks"] = 0
}

const exemptionInGuide = "sync-options: Prune=false\n"

func (g *gitOps) movesTopicSafely() {
	exemption := fromGuide(g.t, exemptionInGuide)
	views := g.addTopic("kafka/views")
	g.sync("kafka")
	g.produce("views")
	before := g.identities()

	edit(views, exemption)
	g.sync("kafka")
	g.move("views")
	withoutAnnotationsOf(exemption, views)
	g.sync("team", "kafka")
	g.stillHas(before)
}

// drainManifest is a rebalance that empties a broker. It also returns an object into which its state can be read.
func (g *gitOps) drainManifest(broker int32) (*unstructured.Unstructured, *apiv1.KafkaRebalance) {
	g.t.Helper()
	g.holdsSomeOf("", broker)
	named := fmt.Sprintf("drain-%d", broker)
	return resourceManifest(apiv1.KindKafkaRebalance, named, fmt.Sprintf("{mode: remove-brokers, brokers: [%d]}", broker)),
		&apiv1.KafkaRebalance{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: named}}
}

func (g *gitOps) approvesWithKubectl() {
	manifest, r := g.drainManifest(0)
	g.files["kafka/drain"] = manifest
	g.sync("kafka")
	g.await(slow, g.rebalanceIs(r, apiv1.RebalanceProposalReady))
	g.succeeds(g.kubectlWith(nil, "annotate", "kafkarebalance", r.Name, "strimzi.io/rebalance=approve"))
	g.await(slow, g.rebalanceIs(r, apiv1.RebalanceReady))
	g.holdsNothingOf("", 0)
	g.sync("kafka")
}

func (g *gitOps) approvesInGit() {
	manifest, r := g.drainManifest(1)
	g.files["kafka/drain"] = edit(manifest, annotations("strimzi.io/rebalance: approve"))
	revision := g.push("kafka")
	g.await(slow, g.rebalanceIs(r, apiv1.RebalanceReady))
	g.holdsNothingOf("", 1)
	g.awaitApplication("kafka", "OutOfSync", func(a application) bool { return a.hasSynced(revision) && a.Status.Sync.Status == "OutOfSync" })
	delete(g.files, "kafka/drain")
	g.sync("kafka")
}

func (g *gitOps) scalesDown() {
	edit(g.files["kafka/cluster"], annotations("sluice.dev/auto-rebalance: none"))
	g.sync("kafka")
	edit(g.files["kafka/brokers"], "spec: {replicas: 3}")
	g.push("kafka")
	g.await(slow, g.warns("ScaleDownPreventionCheck"))
	g.sync("kafka")
	g.kafkaHas("waiting for a scale-down", gitops.Healthy)
	g.holdsSomeOf("", 3)

	edit(g.files["kafka/cluster"], annotations("sluice.dev/auto-rebalance: null"))
	g.push("kafka")
	g.await(slow, g.registered(0, 1, 2))
	g.sync("kafka")
}

func (g *gitOps) lowersFactorAndScalesDown() {
	for file := range g.files {
		if strings.HasPrefix(file, "team/") {
			edit(g.files[file], "spec: {replicas: 2}")
		}
	}
	g.sync("team")
	// A topic stays ready while its replication factor changes.
	g.await(slow, func(ctx context.Context) error {
		topics, err := g.kadm.ListTopics(ctx)
		topics.EachPartition(func(p kadm.PartitionDetail) {
			if g.files["team/"+p.Topic] != nil && len(p.Replicas) != 2 {
				err = fmt.Errorf("partition %s-%d has the replicas %v", p.Topic, p.Partition, p.Replicas)
			}
		})
		return err
	})

	changed := []*unstructured.Unstructured{g.files["kafka/brokers"], g.files["kafka/orders"], g.files["kafka/invoices"]}
	for _, manifest := range changed {
		edit(manifest, "spec: {replicas: 2}")
	}
	generation := g.stored(g.files["kafka/orders"]).GetGeneration()
	g.isRefusedBy(g.kustomization("kafka").reconcile(changed...), "pool-scale-down-never-ends")
	if g.stored(g.files["kafka/orders"]).GetGeneration() != generation {
		g.t.Error("Flux applied the topic although the pool was refused")
	}

	g.push("kafka")
	g.await(slow, g.registered(0, 1))
	g.await(slow, g.podsAre(append(podsOfBrokers(0, 1), "my-cluster-controllers-4")...))
	g.await(slow, g.isGone(&corev1.PersistentVolumeClaim{}, "data-0-"+podOfBroker(2)))
	g.sync("kafka")
}

// clusterIsNotPruned then restores all manifests but that of an empty pool, which is deleted on purpose.
func (g *gitOps) clusterIsNotPruned() {
	all := maps.Clone(g.files)
	g.files["kafka/spare"] = edit(g.files["kafka/brokers"].DeepCopy(), "{metadata: {name: spare}, spec: {replicas: 0}}")
	g.sync("kafka")
	before := g.identities()
	maps.DeleteFunc(g.files, func(_ string, o *unstructured.Unstructured) bool { return o.GetKind() != apiv1.KindKafkaTopic })
	revision := g.push("kafka")
	g.awaitApplication("kafka", "OutOfSync after a sync", func(a application) bool { return a.hasSynced(revision) && a.Status.Sync.Status == "OutOfSync" })
	g.stillHas(before)
	maps.Copy(g.files, all)
	g.push("kafka")
	g.succeeds(g.kubectlWith(nil, "delete", "kafkanodepool", "spare", "--timeout=5m"))
	g.sync("kafka")
}

func (g *gitOps) deletesApplication() {
	before := g.identities()
	g.deleteApplication("kafka")
	g.stillHas(before)
	g.hasRecords()

	g.createApplication("kafka")
	g.sync("kafka")
	finalizers := func(names ...string) {
		g.merge(applicationNamed("kafka"), map[string]any{"metadata": map[string]any{"finalizers": names}})
	}
	finalizers("resources-finalizer.argocd.argoproj.io")
	if err := g.client.Delete(g.t.Context(), applicationNamed("kafka")); err != nil {
		g.t.Fatal(err)
	}
	g.awaitApplication("kafka", "held up by the protected topic", func(a application) bool {
		return slices.ContainsFunc(a.Status.Conditions, func(c struct{ Type, Message string }) bool {
			return c.Type == "DeletionError" && strings.Contains(c.Message, "[topic-protected-deletion]")
		})
	})
	g.await(slow, g.isGone(&apiv1.KafkaTopic{}, "orders"))
	finalizers()
	g.await(slow, func(ctx context.Context) error {
		app := applicationNamed("kafka")
		if err := g.client.Get(ctx, client.ObjectKeyFromObject(app), app); err != nil {
			return client.IgnoreNotFound(err)
		}
		return fmt.Errorf("the Application is left, with the finalizers %v", app.GetFinalizers())
	})
	delete(before, "KafkaTopic orders")
	delete(g.records, "orders")
	g.stillHas(before)
}
