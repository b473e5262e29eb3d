package e2e

import (
	"fmt"
	"path"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/cases"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestGitOpsWithArgoCDDeletesExactlyWhatTheValidateTestCasesExpect syncs the commits on which `sluice validate --old` is
// tested, all at once and without Sluice. Each commit has a folder and a namespace of its own.
func TestGitOpsWithArgoCDDeletesExactlyWhatTheValidateTestCasesExpect(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.GitOps)
	commits, err := cases.Repositories()
	if err != nil {
		t.Fatal(err)
	}
	commits = slices.DeleteFunc(commits, func(r cases.Repository) bool { return r.Tool == cases.Helm })
	plane := startPlane(t, harness.ControlPlaneOptions{})
	if err := plane.InstallCRDs(t.Context()); err != nil {
		t.Fatal(err)
	}
	c := &cluster{t: t, plane: plane, client: plane.Client}
	c.startArgoCD()

	place := func(commit int) string { return fmt.Sprintf("case-%d", commit) }
	app := func(commit, source int) string { return fmt.Sprintf("%s-%d", place(commit), source) }
	oldFiles, newFiles, sources := map[string][]byte{}, map[string][]byte{}, 0
	for i, commit := range commits {
		for file, text := range commit.Old {
			oldFiles[path.Join(place(i), file)] = []byte(text)
		}
		for file, text := range commit.New {
			newFiles[path.Join(place(i), file)] = []byte(text)
		}
		sources = max(sources, len(commit.Sources))
	}
	repository := serveGit(t)
	oldRevision, newRevision := repository.commit(t, oldFiles), repository.commit(t, newFiles)

	// syncAll syncs the sources of each commit in their order. An Application stays OutOfSync if it may not prune a resource.
	syncAll := func(revision string, start func(commit, source int)) {
		for source := range sources {
			var apps []string
			for i, commit := range commits {
				if source < len(commit.Sources) {
					start(i, source)
					apps = append(apps, app(i, source))
				}
			}
			for _, started := range apps {
				c.awaitApplication(started, "synced", func(a application) bool {
					return a.hasSynced(revision) || a.isIdleAt(revision) && a.Status.Sync.Status == "Synced"
				})
			}
		}
	}
	syncAll(oldRevision, func(commit, source int) {
		manifest := guideApplication(t, repository, app(commit, source), path.Join(place(commit), commits[commit].Sources[source]), place(commit))
		create(t, c.client, edit(manifest, fmt.Sprintf("spec: {source: {targetRevision: %q}}", oldRevision)))
	})
	var before []map[string]types.UID
	for i := range commits {
		before = append(before, c.resourcesIn(place(i)))
	}
	syncAll(newRevision, func(commit, source int) {
		c.merge(applicationNamed(app(commit, source)), map[string]any{"spec": map[string]any{"source": map[string]any{"targetRevision": newRevision}}})
	})

	for i, commit := range commits {
		after := c.resourcesIn(place(i))
		t.Run(commit.Name, func(t *testing.T) {
			if len(before[i]) == 0 {
				t.Fatal("Argo CD has created nothing from the old files")
			}
			var deleted []string
			for resource, uid := range before[i] {
				if after[resource] != uid {
					deleted = append(deleted, resource)
				}
			}
			if diff := cmp.Diff(commit.Deleted, deleted, cmpopts.SortSlices(func(a, b string) bool { return a < b })); diff != "" {
				t.Errorf("deleted resources (-listed +by Argo CD):\n%s", diff)
			}
		})
	}
}

// resourcesIn returns the clusters, pools and topics that are not being deleted, by Kind/name.
func (c *cluster) resourcesIn(namespace string) map[string]types.UID {
	c.t.Helper()
	all := map[string]types.UID{}
	for _, kind := range []string{apiv1.KindKafka, apiv1.KindKafkaNodePool, apiv1.KindKafkaTopic} {
		list := &metav1.PartialObjectMetadataList{}
		list.SetGroupVersionKind(apiv1.GroupVersion.WithKind(kind))
		if err := c.client.List(c.t.Context(), list, client.InNamespace(namespace)); err != nil {
			c.t.Fatal(err)
		}
		for _, o := range list.Items {
			if o.DeletionTimestamp == nil {
				all[kind+"/"+o.Name] = o.UID
			}
		}
	}
	return all
}
