package main

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// release is a small product with one name of each kind. MODULE stands for the path of its module.
var release = map[string]string{
	"cmd/sluice/main.go": `package main
import ("github.com/spf13/cobra"; "MODULE/api")
func main() { api.Run() }
func newRoot() *cobra.Command {
	root, operator := &cobra.Command{Use: "sluice"}, &cobra.Command{Use: "operator"}
	operator.Flags().Int("workers", 4, "")
	operator.Flags().Bool("debug", false, "")
	root.AddCommand(operator)
	return root
}`,
	"charts/sluice/values.schema.json":    `{"properties": {"replicas": {}, "topics": {"properties": {"linger": {}}}}}`,
	"charts/sluice/values.yaml":           `{replicas: 2, topics: {linger: 1s}}`,
	"charts/sluice/templates/webhook.yml": "- key: sluice.dev/admission\n",
	"docs/monitoring.md":                  "\n## Metrics\n| `sluice_topics_total` | `cluster` |\n\n## Events\n| `Moved` | replicas |\n",
	"internal/kafka/kafka.go": `package kafka
type Topic struct { Name string; MinInSync int; hidden int }
func (Topic) IsInternal() bool { return false }
type Unreached struct { Field int }`,
	"api/api.go": `package api
import "MODULE/internal/kafka"
const annotation, reasonStalled = "sluice.dev/" + "managed", "Stalled"
type Rule struct{ Name string }
func Run() { _ = []any{annotation, reasonStalled, "Moved", "sluice_topics_total", "STRIMZI_NAMESPACE", Rule{Name: "topic-name"}} }
func Helper() {}
type Admin interface { Create() kafka.Topic }
type Clock interface { Now() int }
type Fake struct{ Base }
type Base struct{ Promoted int }
func (*Fake) Create() (t kafka.Topic) { return t }`,
}

// edit replaces text in all files and paths, and names the subjects of the breaks that this causes.
type edit struct {
	old, new string
	breaks   []string
}

func TestRemovedOrChangedFlagsHelmValuesMetricsAndGoAPIsAreReportedAsBreakingChanges(t *testing.T) {
	folder := t.TempDir()
	if err := record(write(t, nil), folder); err != nil {
		t.Fatal(err)
	}
	// Each case compiles the product, so it has many edits.
	tests := map[string][]edit{
		"what nobody outside can notice": {
			{old: "internal/kafka", new: "internal/moved/kafka"},
			{old: "Topic", new: "Renamed"},
			{old: "hidden int", new: "other string"},
			{old: "Field int", new: ""},
			{old: "Admin interface {", new: "Admin interface { Delete();"},
			{old: "func Helper() {}", new: "func Helper() {}; func (*Fake) Delete() {}"},
			{old: `Int("workers", 4, "")`, new: `Int("workers", 4, ""); _ = operator.Flags().MarkDeprecated("workers", "why")`},
		},
		"one name of each kind is gone": {
			{`operator.Flags().Bool("debug", false, "")`, "", []string{"flag sluice operator --debug"}},
			{`{"linger": {}}`, `{"wait": {}}`, []string{"value topics.linger"}},
			{"{annotation, ", "{", []string{"annotation sluice.dev/managed"}},
			{"key: sluice.dev/admission", "key: other", []string{"annotation sluice.dev/admission"}},
			{`"sluice_topics_total",`, "", []string{"metric sluice_topics_total", "metric sluice_topics_total{cluster}"}},
			{`"STRIMZI_NAMESPACE",`, "", []string{"variable STRIMZI_NAMESPACE"}},
			{`"Stalled"`, `"Stuck"`, []string{"reason Stalled"}},
			{`"Moved",`, "", []string{"reason Moved"}},
			{"topic-name", "topic-names", []string{"rule topic-name"}},
			{"func Helper() {}", "", []string{"Api_Helper"}},
			{"MinInSync int;", "", []string{"internal_kafka_Topic.MinInSync"}},
			{"IsInternal", "Internal", []string{"internal_kafka_Topic.IsInternal"}},
			{"struct{ Base }", "struct{ Base Base }", []string{"Api_Fake.Promoted"}},
		},
		"names stay, but change": {
			{`"workers", 4`, `"workers", 8`, []string{"default of flag sluice operator --workers"}},
			{"replicas: 2", "replicas: 1", []string{"default of value replicas"}},
			{"| `cluster` |", "| `kafka` |", []string{"metric sluice_topics_total{cluster}"}},
			{"Now() int", "Now() int; Sleep()", []string{"Api_Clock.Sleep"}},
			{"Admin interface {", "Admin interface { Delete();", []string{"*Api_Fake"}},
			{"hidden int", "hidden []int", []string{"internal_kafka_Topic"}},
		},
	}
	for name, edits := range tests {
		t.Run(name, func(t *testing.T) {
			source := write(t, edits)
			current, err := read(source)
			if err != nil {
				t.Fatal(err)
			}
			breaks, err := compare(source, folder, current)
			if err != nil {
				t.Fatal(err)
			}
			var want []string
			for _, e := range edits {
				want = append(want, e.breaks...)
			}
			got := each(slices.Values(breaks), subjectOf)
			if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
				t.Errorf("found:\n%s\nwant:\n%s", strings.Join(breaks, "\n"), strings.Join(want, "\n"))
			}
		})
	}
}

// write writes the edited release into a folder without git, with the dependencies of the real product.
func write(t *testing.T, edits []edit) string {
	t.Helper()
	files, dir := maps.Clone(release), t.TempDir()
	for _, e := range edits {
		edited := map[string]string{}
		for path, text := range files {
			edited[strings.ReplaceAll(path, e.old, e.new)] = strings.ReplaceAll(text, e.old, e.new)
		}
		if maps.Equal(edited, files) {
			t.Fatalf("no file has %q", e.old)
		}
		files = edited
	}
	for _, name := range []string{"go.mod", "go.sum"} {
		raw, err := os.ReadFile(filepath.Join("..", "..", name))
		if err != nil {
			t.Fatal(err)
		}
		files[name] = string(raw)
	}
	for path, text := range files {
		path, text = filepath.Join(dir, path), strings.ReplaceAll(text, "MODULE", "github.com/sluice-kafka/sluice")
		if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestExceptionIsRejectedWhenItHasNoReasonOrIsUnused(t *testing.T) {
	got := except([]string{"reason A: removed", "reason B: removed", "reason C: removed"}, "# Why.\nreason A\nreason D\n\nreason C\n")
	want := []string{"reason B: removed", "reason C: exceptions.txt gives no reason", "reason D: not broken, so remove it from exceptions.txt"}
	if !slices.Equal(got, want) {
		t.Errorf("found %q, want %q", got, want)
	}
}

func TestCompatibilityCheckFailsIfTheAPISnapshotOfAReleaseIsMissing(t *testing.T) {
	if _, err := compare(".", t.TempDir(), surface{}); err == nil {
		t.Error("an empty folder passes as a release")
	}
}
