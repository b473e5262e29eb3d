package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http/cgi"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/test/harness"
)

func (c *cluster) startArgoCD() {
	c.t.Helper()
	argo, err := c.plane.StartArgoCD(c.t.Context(), os.Stderr)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(argo.Stop)
}

// gitRepository is a work tree whose branch main is served on loopback.
type gitRepository struct {
	dir, url string
}

func serveGit(t *testing.T) gitRepository {
	t.Helper()
	git, err := exec.LookPath("git")
	if err != nil {
		t.Fatal(err)
	}
	root := t.TempDir()
	server := httptest.NewServer(&cgi.Handler{Path: git, Args: []string{"http-backend"}, Env: []string{"GIT_PROJECT_ROOT=" + root, "GIT_HTTP_EXPORT_ALL=1"}})
	t.Cleanup(server.Close)
	r := gitRepository{dir: filepath.Join(root, "repository"), url: server.URL + "/repository"}
	if err := os.Mkdir(r.dir, 0o755); err != nil {
		t.Fatal(err)
	}
	r.git(t, "init", "--initial-branch=main")
	return r
}

func (r gitRepository) git(t *testing.T, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "git", append([]string{"-c", "user.name=Test", "-c", "user.email=test@example.com"}, args...)...)
	cmd.Dir, cmd.Env = r.dir, append(cmd.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("git %v: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// commit replaces all files, and returns the revision.
func (r gitRepository) commit(t *testing.T, files map[string][]byte) string {
	t.Helper()
	r.git(t, "rm", "-r", "--ignore-unmatch", ".")
	for path, content := range files {
		path = filepath.Join(r.dir, path)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, content, 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	r.git(t, "add", "--all")
	r.git(t, "commit", "--allow-empty", "--message", t.Name())
	return r.git(t, "rev-parse", "HEAD")
}

// application has the fields of Argo CD's Application that the tests read.
type application struct {
	Operation map[string]any
	Status    struct {
		Sync           struct{ Status, Revision string }
		Health         struct{ Status string }
		Conditions     []struct{ Type, Message string }
		OperationState struct {
			Phase, Message string
			SyncResult     struct{ Revision string }
		}
		Resources []struct {
			Kind, Namespace, Name, Status string
			Health                        struct{ Status, Message string }
		}
	}
}

func applicationNamed(app string) *unstructured.Unstructured {
	o := &unstructured.Unstructured{}
	o.SetAPIVersion("argoproj.io/v1alpha1")
	o.SetKind("Application")
	o.SetNamespace(harness.ArgoCDNamespace)
	o.SetName(app)
	return o
}

const annotationRefresh = "argocd.argoproj.io/refresh"

// refresh does what the webhook of a Git server does.
func (c *cluster) refresh(apps ...string) {
	c.t.Helper()
	for _, app := range apps {
		c.merge(applicationNamed(app), map[string]any{"metadata": map[string]any{"annotations": map[string]any{annotationRefresh: "normal"}}})
	}
}

// awaitApplication waits until Argo CD has handled the last refresh, and the Application is as described.
func (c *cluster) awaitApplication(app, description string, is func(application) bool) {
	c.t.Helper()
	c.await(slow, func(ctx context.Context) error {
		stored := applicationNamed(app)
		if err := c.client.Get(ctx, client.ObjectKeyFromObject(stored), stored); err != nil {
			return err
		}
		var a application
		text, err := stored.MarshalJSON()
		if err := errors.Join(err, json.Unmarshal(text, &a)); err != nil {
			return err
		}
		if stored.GetAnnotations()[annotationRefresh] != "" || !is(a) {
			return fmt.Errorf("the Application %s is not %s: %+v", app, description, a)
		}
		return nil
	})
}

// isIdleAt reports whether Argo CD has compared the revision, and no sync is running.
func (a application) isIdleAt(revision string) bool {
	return a.Status.Sync.Revision == revision && a.Operation == nil && a.Status.OperationState.Phase != "Running"
}

// hasSynced reports whether a sync of the revision has succeeded. Resources that were not pruned may be left.
func (a application) hasSynced(revision string) bool {
	return a.isIdleAt(revision) && a.Status.OperationState.Phase == "Succeeded" && a.Status.OperationState.SyncResult.Revision == revision
}

func (c *cluster) awaitSynced(app, revision, health string) {
	c.t.Helper()
	c.awaitApplication(app, "Synced and "+health+" at "+revision, func(a application) bool {
		return a.isIdleAt(revision) && a.Status.Sync.Status == "Synced" && a.Status.Health.Status == health
	})
}

// awaitRefusal waits until the Application shows that a rule has refused its sync.
func (c *cluster) awaitRefusal(app, rule string) {
	c.t.Helper()
	c.awaitApplication(app, "refused by "+rule, func(a application) bool {
		return strings.Contains(a.Status.OperationState.Message, "["+rule+"]")
	})
}
