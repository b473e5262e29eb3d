package integration

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	validatecli "github.com/sluice-kafka/sluice/internal/cli/validate"
	"github.com/sluice-kafka/sluice/test/cases"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestValidateNeverReportsADestructiveCommitAsSafe validates the source files of each commit, and what the real kustomize and
// Helm render from them. An end-to-end test checks the lists of deleted resources against Argo CD.
func TestValidateNeverReportsADestructiveCommitAsSafe(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Admission)
	t.Parallel()
	all, err := cases.Repositories()
	sluice, errSluice := harness.Binary(t.Context())
	kubectl, errKubectl := harness.Program(t.Context(), os.Stderr, harness.Kubectl)
	helm, _, errHelm := harness.Helm(t.Context(), os.Stderr)
	if err := errors.Join(err, errSluice, errKubectl, errHelm); err != nil {
		t.Fatal(err)
	}
	renderers := map[string][]string{cases.Kustomize: {kubectl, "kustomize"}, cases.Helm: {helm, "template", "shop"}}
	for _, r := range all {
		t.Run(r.Name, func(t *testing.T) {
			dir := t.TempDir()
			writeFiles(t, filepath.Join(dir, "old"), r.Old)
			writeFiles(t, filepath.Join(dir, "new"), r.New)
			said := compareIn(t, dir, sluice, "-R", "-f", "new", "--old", "old")
			if r.Destructive && len(said.warnings) == 0 && !said.notCompared {
				t.Error("the source files get an all-clear")
			}
			if unchanged := compareIn(t, dir, sluice, "-R", "-f", "old", "--old", "old"); unchanged.notCompared || r.Tool == cases.Plain && said.notCompared {
				t.Error("an unchanged or plain repository is named as not compared")
			}
			if !said.notCompared || !r.NeedsRendering {
				said.wantVerdictOf(t, r)
			}
			if renderer := renderers[r.Tool]; renderer != nil {
				for _, revision := range []string{"old", "new"} {
					rendered, err := exec.CommandContext(t.Context(), renderer[0], append(slices.Clone(renderer[1:]), filepath.Join(dir, revision, r.Sources[0]))...).Output()
					if err != nil {
						t.Fatal(err)
					}
					writeFiles(t, dir, map[string]string{revision + ".yaml": string(rendered)})
				}
				rendered := compareIn(t, dir, sluice, "-f", "new.yaml", "--old", "old.yaml")
				if rendered.wantVerdictOf(t, r); rendered.notCompared != r.ChangesOtherKinds {
					t.Errorf("the rendered manifests are named as not compared: %v, want %v", rendered.notCompared, r.ChangesOtherKinds)
				}
			}
		})
	}
}

func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		name = filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

// comparison is what `sluice validate --old` has said.
type comparison struct {
	warnings, deleted []string
	notCompared       bool
}

var namedResource = regexp.MustCompile(`Kafka\w*/[a-z-]+`)

func compareIn(t *testing.T, dir, sluice string, args ...string) (c comparison) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), sluice, append([]string{"validate", "-o", "json"}, args...)...)
	cmd.Dir = dir
	out, err := cmd.Output()
	var report struct{ Messages []validatecli.Message }
	if err := errors.Join(err, json.Unmarshal(out, &report)); err != nil { // warnings never change the exit code
		t.Fatalf("%v\n%s", err, out)
	}
	for _, m := range report.Messages {
		t.Log(m)
		if m.Severity == validatecli.Warning {
			c.warnings = append(c.warnings, m.Rule)
		}
		switch m.Rule {
		case "change-not-compared":
			c.notCompared = true
		case "topic-removed", "kafka-removed", "pool-removed", "manifest-recreated":
			c.deleted = append(c.deleted, m.Kind+"/"+m.Name)
		case "manifest-moved":
			c.deleted = append(c.deleted, namedResource.FindAllString(m.Text, -1)...)
		}
	}
	slices.Sort(c.deleted)
	return c
}

// wantVerdictOf accepts silence about a deletion only if it is harmless, as that of an empty pool is.
func (c comparison) wantVerdictOf(t *testing.T, r cases.Repository) {
	t.Helper()
	if r.Destructive != (len(c.warnings) > 0) || r.Destructive && !slices.Equal(c.deleted, r.Deleted) {
		t.Errorf("got the warnings %v about the deletion of %v; destructive: %v, deleted: %v", c.warnings, c.deleted, r.Destructive, r.Deleted)
	}
}
