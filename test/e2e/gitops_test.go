package e2e

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

const gitOpsGuide = "docs/guides/gitops.md"

// TestGitOpsWithArgoCDAndFluxWorksAsDocumented follows the guide with the real Argo CD, and with Flux's library. Each scene
// continues where the previous one ended.
func TestGitOpsWithArgoCDAndFluxWorksAsDocumented(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.GitOps)
	previous := previousRelease(t)
	binary, err := harness.Binary(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	c := startKubernetes(t, harness.ControlPlaneOptions{}, map[string]harness.Image{
		guideImage(t, previous.chart):  {Folder: previous.binary, Path: "/sluice"},
		guideImage(t, currentChart(t)): {Folder: binary, Path: "/sluice"},
	})
	c.startArgoCD()
	g := &gitOps{
		cluster: c, charts: serveGit(t), resources: serveGit(t),
		files: map[string]*unstructured.Unstructured{}, records: map[string]int64{},
	}
	g.scene("a wrong image registers no webhooks, and the corrected one installs", func(g *gitOps) { g.installs(previous) })
	g.createsCluster()
	g.scene("an upgrade restarts no broker", (*gitOps).upgrades)
	g.scene("a refused change deletes nothing, with and without force", (*gitOps).refusedChangeDeletesNothing)
	g.scene("replacing drops annotations, and with force empties an unprotected topic", (*gitOps).replaces)
	g.scene("a pause and its end are synced", (*gitOps).pausesAndResumes)
	g.scene("a mistyped label is progress with a cause, and a fault is degraded", (*gitOps).showsFaults)
	g.scene("a protected topic is not pruned", (*gitOps).protectedTopicIsNotPruned)
	g.scene("a topic that moves in one commit is emptied", (*gitOps).movesTopicUnsafely)
	g.scene("a topic that moves as the guide says keeps its records", (*gitOps).movesTopicSafely)
	g.scene("an approval with kubectl causes no drift", (*gitOps).approvesWithKubectl)
	g.scene("an approval in Git starts a proposal that nobody has read", (*gitOps).approvesInGit)
	g.scene("Flux removes the annotations of kubectl", (*gitOps).fluxRemovesAnnotations)
	g.scene("Flux prunes no protected topic, and deletes nothing after a refusal", (*gitOps).fluxPrunes)
	g.scene("Flux empties a moved topic unless it is exempt from pruning", (*gitOps).fluxMovesTopics)
	g.scene("Flux repeats an approval in Git", (*gitOps).fluxApproves)
	g.scene("a scale-down is healthy before it ends", (*gitOps).scalesDown)
	g.scene("a lower replication factor and a scale-down in one commit", (*gitOps).lowersFactorAndScalesDown)
	g.scene("a cluster whose manifests are removed stays", (*gitOps).clusterIsNotPruned)
	g.scene("deleting the Application deletes topics only if it cascades", (*gitOps).deletesApplication)
	g.scene("uninstalling leaves no finalizers", (*gitOps).uninstalls)
	g.scene("the settings for Strimzi install", (*gitOps).installsBesideStrimzi)
}

// gitOps is a cluster whose operator and resources come from two Git repositories.
type gitOps struct {
	*cluster
	charts, resources gitRepository
	// files are the next commit to resources, by their path without an extension. Each folder has an Application of the same name.
	files map[string]*unstructured.Unstructured
	// records is how many records each topic must have. Kafka must have no other topic.
	records map[string]int64
}

// scene counts the records afterward, once there is a cluster.
func (g *gitOps) scene(narrative string, play func(*gitOps)) {
	g.t.Helper()
	g.cluster.scene(narrative, func(c *cluster) {
		in := *g
		in.cluster = c
		play(&in)
		if g.kadm != nil {
			in.hasRecords()
		}
	})
}

func (g *gitOps) hasRecords() {
	g.t.Helper()
	g.await(slow, func(ctx context.Context) error {
		starts, err := g.kadm.ListStartOffsets(ctx)
		if err != nil {
			return err
		}
		ends, err := g.kadm.ListEndOffsets(ctx)
		if err != nil {
			return err
		}
		if starts.Error() != nil || ends.Error() != nil {
			return fmt.Errorf("not all offsets are known: %v, %v", starts, ends)
		}
		counted := map[string]int64{}
		ends.Each(func(end kadm.ListedOffset) {
			start, _ := starts.Lookup(end.Topic, end.Partition)
			counted[end.Topic] += end.Offset - start.Offset
		})
		if diff := cmp.Diff(g.records, counted); diff != "" {
			return fmt.Errorf("records by topic (-want +got):\n%s", diff)
		}
		return nil
	})
	g.t.Logf("records: %v", g.records)
}

// produce uses a new client, because an old one refuses to write to a topic that was recreated.
func (g *gitOps) produce(topics ...string) {
	g.t.Helper()
	producer, err := kgo.NewClient(g.options(kgo.UnknownTopicRetries(-1), kgo.RecordPartitioner(kgo.RoundRobinPartitioner()))...)
	if err != nil {
		g.t.Fatal(err)
	}
	defer producer.Close()
	var records []*kgo.Record
	for _, topic := range topics {
		for range 1000 {
			records = append(records, &kgo.Record{Topic: topic, Value: []byte("record")})
			g.records[topic]++
		}
	}
	ctx, cancel := context.WithTimeout(g.t.Context(), within)
	defer cancel()
	if err := producer.ProduceSync(ctx, records...).FirstErr(); err != nil {
		g.t.Fatal(err)
	}
}

// push commits the files, tells the Applications, and returns the revision.
func (g *gitOps) push(apps ...string) string {
	g.t.Helper()
	files := map[string][]byte{}
	for file, manifest := range g.files {
		files[file+".yaml"] = g.asYAML(manifest)
	}
	revision := g.resources.commit(g.t, files)
	g.refresh(apps...)
	return revision
}

// sync pushes, and waits until the Applications are synced and healthy.
func (g *gitOps) sync(apps ...string) {
	g.t.Helper()
	revision := g.push(apps...)
	for _, app := range apps {
		g.awaitSynced(app, revision, "Healthy")
	}
}

// createApplication creates the guide's Application for Kafka resources, for a folder.
func (g *gitOps) createApplication(folder string) {
	g.t.Helper()
	create(g.t, g.client, guideApplication(g.t, g.resources, folder, folder, namespace))
}

// addTopic adds a manifest to the next commit. The topic has the name of the file.
func (g *gitOps) addTopic(file string) *unstructured.Unstructured {
	g.files[file] = topicManifest(path.Base(file))
	return g.files[file]
}

// stored returns the resource of a manifest.
func (g *gitOps) stored(manifest *unstructured.Unstructured) *unstructured.Unstructured {
	g.t.Helper()
	o := manifest.DeepCopy()
	if err := g.client.Get(g.t.Context(), client.ObjectKeyFromObject(o), o); err != nil {
		g.t.Fatal(err)
	}
	return o
}

func topicManifest(topic string) *unstructured.Unstructured {
	return resourceManifest(apiv1.KindKafkaTopic, topic, "{partitions: 4, replicas: 3}")
}

func resourceManifest(kind, named, spec string) *unstructured.Unstructured {
	o := &unstructured.Unstructured{}
	fromYAML(fmt.Sprintf("{apiVersion: kafka.strimzi.io/v1, kind: %s, metadata: {name: %s, namespace: %s, labels: {strimzi.io/cluster: %s}}, spec: %s}",
		kind, named, namespace, name, spec), o)
	return o
}

func kafkaManifest(t *testing.T, k *apiv1.Kafka) *unstructured.Unstructured {
	t.Helper()
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(k)
	if err != nil {
		t.Fatal(err)
	}
	delete(fields, "status")
	o := &unstructured.Unstructured{Object: fields}
	o.SetGroupVersionKind(apiv1.GroupVersion.WithKind(apiv1.KindKafka))
	return o
}

// edit merges YAML into a manifest. A null removes a field.
func edit(manifest *unstructured.Unstructured, patch string) *unstructured.Unstructured {
	var fields map[string]any
	fromYAML(patch, &fields)
	mergeFields(manifest.Object, fields)
	return manifest
}

func mergeFields(into, patch map[string]any) {
	for key, value := range patch {
		switch value := value.(type) {
		case nil:
			delete(into, key)
		case map[string]any:
			if into[key] == nil {
				into[key] = map[string]any{}
			}
			mergeFields(into[key].(map[string]any), value)
		default:
			into[key] = value
		}
	}
}

// annotations is a patch for edit.
func annotations(entries string) string { return "metadata: {annotations: {" + entries + "}}" }

// fromGuide returns the YAML of the guide's only block with this text.
func fromGuide(t *testing.T, text string) string {
	t.Helper()
	var found []string
	for _, parts := range fencedBlock.FindAllStringSubmatch(readPage(t, gitOpsGuide), -1) {
		if strings.Contains(parts[4], text) {
			found = append(found, strings.TrimSuffix(strings.TrimPrefix(parts[4], "kubectl apply -f - <<'END'\n"), "END\n"))
		}
	}
	if len(found) != 1 {
		t.Fatalf("%s has %d blocks with %q, want one", gitOpsGuide, len(found), text)
	}
	return found[0]
}

func guideApplication(t *testing.T, r gitRepository, app, folder, destination string) *unstructured.Unstructured {
	t.Helper()
	o := &unstructured.Unstructured{}
	fromYAML(fromGuide(t, "path: kafka\n"), o)
	return edit(o, fmt.Sprintf("{metadata: {name: %q}, spec: {source: {repoURL: %q, path: %q}, destination: {namespace: %q}}}", app, r.url, folder, destination))
}

func currentChart(t *testing.T) string { return filepath.Join(repositoryRoot(t), "charts", "sluice") }

// guideImage is the image that a chart runs with the guide's values.
func guideImage(t *testing.T, chart string) string {
	t.Helper()
	version := regexp.MustCompile(`appVersion: "?([^"\n]+)`).FindSubmatch(chartFiles(t, chart)["charts/sluice/Chart.yaml"])
	return "registry.example.com/sluice:" + string(version[1])
}

func chartFiles(t *testing.T, chart string) map[string][]byte {
	t.Helper()
	files := map[string][]byte{}
	if err := fs.WalkDir(os.DirFS(chart), ".", func(file string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files["charts/sluice/"+file], err = os.ReadFile(filepath.Join(chart, file))
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return files
}

// withoutAnnotationsOf removes the annotations that a patch sets.
func withoutAnnotationsOf(patch string, manifest *unstructured.Unstructured) {
	removed := edit(&unstructured.Unstructured{Object: map[string]any{}}, patch).GetAnnotations()
	kept := manifest.GetAnnotations()
	maps.DeleteFunc(kept, func(key, _ string) bool { return removed[key] != "" })
	manifest.SetAnnotations(kept)
}
