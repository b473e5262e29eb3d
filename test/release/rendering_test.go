package release

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/suite"
)

// files are contents by path. In a change, an empty content removes the file or folder.
type files = map[string]string

func namedTopic(name string) string {
	return strings.Replace(topic(3), "name: orders, namespace: default", "name: "+name, 1) + "  config: {retention.ms: 604800000}\n"
}

func overlay(patches ...string) string {
	return "namespace: kafka\nresources: [../../base]\npatches: [" + strings.Join(patches, ", ") + "]\n"
}

func patch(name, operation string) string {
	return fmt.Sprintf("{target: {name: %s}, patch: '- %s'}", name, operation)
}

// The names of the environments do not reveal that they are environments.
var sources = files{
	"base/kustomization.yaml":          "resources: [orders.yaml, ledger.yaml]\n",
	"base/orders.yaml":                 namedTopic("orders"),
	"base/ledger.yaml":                 namedTopic("ledger"),
	"overlays/prod/kustomization.yaml": overlay(),
	"overlays/east/kustomization.yaml": overlay(),
	"chart/Chart.yaml":                 "{apiVersion: v2, name: topics, version: 1.0.0}\n",
	"chart/templates/topics.yaml":      "{{ range .Values.topics }}\n---\n" + namedTopic("{{ . }}") + "{{ end }}\n",
	"chart/values-prod.yaml":           "topics: [clicks, views]\n",
	"chart/values-east.yaml":           "topics: [clicks, views]\n",
}

func TestDocumentedGitHubWorkflowReportsRiskyTopicChangesInRenderedHelmAndKustomizeOutput(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Release)
	useRenderers(t)
	const shorter = "{op: replace, path: /spec/config/retention.ms, value: 7000}"
	noSources := files{"overlays": "", "chart": ""}
	protected := strings.Replace(namedTopic("orders"), "labels:", "annotations: {sluice.dev/deletion-policy: protect}, labels:", 1)
	tests := map[string]struct {
		// before changes the sources before the branch is created, and meanwhile changes the target branch afterward.
		before, change, meanwhile files
		wantCode                  int
		want                      []string
		wantInLog                 string
	}{
		"a harmless change": {change: files{"chart/values-prod.yaml": "topics: [clicks, views, carts]"}, wantInLog: "9 objects checked"},
		"a patch shortens the retention": {
			change:    files{"overlays/prod/kustomization.yaml": overlay(patch("orders", shorter))},
			want:      []string{"warning topic-retention-shorter prod/overlay orders"},
			wantInLog: strings.Join(strings.Fields(guideBlock(t, "Reading the findings", "text")), " "),
		},
		"a patch shortens the retention of a protected topic": {
			before:   files{"base/orders.yaml": protected},
			change:   files{"overlays/prod/kustomization.yaml": overlay(patch("orders", shorter))},
			wantCode: 1, want: []string{"error topic-protected-change prod/overlay orders"},
		},
		"the base drops a file": {
			change: files{"base/kustomization.yaml": "resources: [orders.yaml]"},
			want:   []string{"warning topic-removed east/overlay ledger", "warning topic-removed prod/overlay ledger"},
		},
		"the values of one environment drop a topic": {
			change: files{"chart/values-east.yaml": "topics: [clicks]"},
			want:   []string{"warning topic-removed east/chart views"},
		},
		"the values drop all topics": {
			change: files{"chart/values-east.yaml": "topics: []"},
			want:   []string{"warning topic-removed east/chart clicks", "warning topic-removed east/chart views"},
		},
		"a removed overlay": {
			change: files{"overlays/east": ""},
			want:   []string{"warning topic-removed east/overlay ledger", "warning topic-removed east/overlay orders"},
		},
		"a topic moves from the chart to the overlay": {
			change: files{
				"chart/values-prod.yaml":           "topics: [clicks]",
				"overlays/prod/views.yaml":         namedTopic("views"),
				"overlays/prod/kustomization.yaml": "namespace: kafka\nresources: [../../base, views.yaml]",
			},
			want: []string{"warning manifest-moved prod/chart views"},
		},
		"a topic moves to another environment": {
			before: files{"chart/values-prod.yaml": "topics: [clicks, carts]"},
			change: files{"chart/values-prod.yaml": "topics: [clicks]", "chart/values-east.yaml": "topics: [clicks, views, carts]"},
			want:   []string{"warning manifest-moved prod/chart carts"},
		},
		"a new overlay with a mistake": {
			change:   files{"overlays/west/kustomization.yaml": overlay(patch("orders", "{op: replace, path: /spec/partitions, value: 0}"))},
			wantCode: 1, want: []string{"error topic-partitions-range west/overlay orders"},
		},
		"the first sources": {before: noSources, change: sources, wantInLog: "8 objects checked"},
		"the last source is removed": {
			before: files{"overlays": "", "chart/values-east.yaml": ""}, change: noSources,
			want: []string{"warning topic-removed prod/chart clicks", "warning topic-removed prod/chart views"},
		},
		"the target branch has gained a topic": {meanwhile: files{"chart/values-prod.yaml": "topics: [clicks, views, carts]"}, wantInLog: "9 objects checked"},
		"no sources":                           {before: noSources, wantCode: 2, wantInLog: "no file ends with"},
		"an overlay that cannot be rendered":   {change: files{"base/ledger.yaml": ""}, wantCode: 1, wantInLog: "ledger.yaml"},
		"values that cannot be rendered":       {change: files{"chart/values-east.yaml": "topics: ["}, wantCode: 1, wantInLog: "values-east.yaml"},
	}
	annotation := regexp.MustCompile(`(?m)^::(\w+) title=sluice%3A ([\w-]+)::(environments/(\w+/\w+)/all.yaml: KafkaTopic/(\w+): )`)
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			job := runWorkflow(t, "Rendering both revisions", pullRequest(t, tc.before, tc.change, tc.meanwhile))
			var got []string
			for _, m := range annotation.FindAllStringSubmatch(job.log, -1) {
				got = append(got, strings.Join([]string{m[1], m[2], m[4], m[5]}, " "))
				wantContains(t, job.summary, "<li><code>"+m[3])
			}
			slices.Sort(got)
			if diff := cmp.Diff(tc.want, got); diff != "" || job.code != tc.wantCode || strings.Count("\n"+job.log, "\n::") != len(got) {
				t.Errorf("exit code %d, want %d; findings (-want +got):\n%s\n%s", job.code, tc.wantCode, diff, job.log)
			}
			wantContains(t, job.log, tc.wantInLog)
			if incomplete := strings.Contains(job.summary, "could not complete"); incomplete != (tc.wantCode == 2) {
				t.Errorf("the summary after exit code %d:\n%s", job.code, job.summary)
			}
		})
	}
}

func TestDocumentedGitHubWorkflowForPlainManifestsReportsOnlyTheChangesOfThePullRequest(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Release)
	origin := pullRequest(t, files{"topics/orders.yaml": namedTopic("orders"), "topics/ledger.yaml": namedTopic("ledger")},
		files{"topics/ledger.yaml": "", "topics/deploy.sh": "true"}, files{"topics/carts.yaml": namedTopic("carts")})
	// The job runs again after the target branch has gained another topic.
	shell(t, origin, "git switch -q -c merge && git branch -q -f main HEAD^1 && git switch -q main")
	write(t, origin, files{"topics/views.yaml": namedTopic("views")})
	shell(t, origin, "git add -A && git commit -q -m later && git switch -q merge")

	job := runWorkflow(t, "Plain manifests", origin)
	wantContains(t, job.log, "::warning file=topics/ledger.yaml,", "1 file were not compared, or only in part (topics/deploy.sh)")
	if job.code != 0 || strings.Count("\n"+job.log, "\n::") != 2 {
		t.Errorf("want one warning, one note and exit code 0, got %d:\n%s", job.code, job.log)
	}
}

func TestGitHubJobSummaryListsMoreThanTenFindingsAndStaysUnderOneMiB(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Release)
	for _, topics := range []int{11, 8000} {
		var manifests strings.Builder
		for i := range topics {
			fmt.Fprintf(&manifests, "---\n%s", namedTopic(fmt.Sprint("topic-", i)))
		}
		job := job{dir: t.TempDir()}
		write(t, job.dir, files{"old/all.yaml": manifests.String(), "new/all.yaml": "# nothing"})
		job.runAction(t, inputs{"paths": "new", "old": "old", "rendered": "true"})

		if first, _, _ := strings.Cut(job.log, "\n"); !strings.HasSuffix(first, "read the job summary") || strings.Count(job.log, "\n::warning ") != topics {
			t.Errorf("the log for %d topics:\n%.3000s", topics, job.log)
		}
		listed := strings.Count(job.summary, "<li>")
		switch {
		case len(job.summary) > 1<<20:
			t.Errorf("GitHub drops a summary of %d bytes", len(job.summary))
		case topics == 11 && listed != topics:
			t.Errorf("the summary lists %d of %d findings", listed, topics)
		case topics > 11:
			wantContains(t, job.summary, fmt.Sprintf("The log has %d more.", topics-listed))
		}
	}
}

func TestTextFromAPullRequestIsEscapedInTheOutput(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Release)
	const name = "<b>&amp; @team [a](b) `c`,line=9 title=x::%0A%3A"
	const inHTML = "&lt;b&gt;&amp;amp; @team [a](b) `c`,line=9 title=x::%0A%3A"
	manifest := topic(3) + fmt.Sprintf("  config: {retention.ms: %q}\n", "</code>\n\n# heading\n::error::forged ##[error]")
	markup := regexp.MustCompile(`^(|### Sluice|#### \w+ \(\d+\)|</?ul>|<p><code>[^<>]*</code></p>|<li><code>[^<>]*</code></li>)$`)
	for rendered, wantPlace := range map[string]string{"true": inHTML + ".yaml: ", "false": "new/" + inHTML + ".yaml:6: "} {
		job := job{dir: t.TempDir()}
		write(t, job.dir, files{"new/" + name + ".yaml": manifest})
		job.runAction(t, inputs{"paths": "new", "rendered": rendered})

		wantContains(t, job.summary, "<li><code>"+wantPlace+"KafkaTopic/orders: ", "&lt;/code&gt;")
		for line := range strings.SplitSeq(job.summary, "\n") {
			if !markup.MatchString(line) {
				t.Errorf("the summary has the line %q", line)
			}
		}
		// The runner would turn %0A into a line break.
		if strings.Count("\n"+job.log, "\n::") != 1 || strings.Contains(job.log, "%0A") || strings.Contains(job.log, "##[") {
			t.Errorf("want one annotation on one line:\n%s", job.log)
		}
	}
}

func useRenderers(t *testing.T) {
	bin := t.TempDir()
	for _, name := range []string{harness.HelmCommand, harness.Kubectl} {
		path, err := harness.Program(t.Context(), os.Stderr, name)
		must(t, err)
		must(t, os.Symlink(path, filepath.Join(bin, name)))
	}
	t.Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))
}

// guideBlock returns the first block of code in a language below a heading of the guide.
func guideBlock(t *testing.T, heading, language string) string {
	_, section, _ := strings.Cut(read(t, repository, "docs/guides/pull-requests.md"), "# "+heading+"\n")
	_, rest, _ := strings.Cut(section, "```"+language+"\n")
	block, _, found := strings.Cut(rest, "```")
	if !found {
		t.Fatalf("the guide has no %s block below %q", language, heading)
	}
	return block
}

func write(t *testing.T, dir string, change files) {
	for name, text := range change {
		path := filepath.Join(dir, name)
		if text == "" {
			must(t, os.RemoveAll(path))
			continue
		}
		must(t, os.MkdirAll(filepath.Dir(path), 0o755))
		must(t, os.WriteFile(path, []byte(text), 0o644))
	}
}

// pullRequest returns a repository whose HEAD merges a change into the target branch, as GitHub prepares it for a workflow.
func pullRequest(t *testing.T, before, change, meanwhile files) string {
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	dir := t.TempDir()
	shell(t, dir, "git init -q -b main && git config user.name test && git config user.email test@example.com")
	commit := func(change files, then string) {
		write(t, dir, change)
		shell(t, dir, `git add -A && git commit -q --allow-empty -m "before $1" && `+then, then)
	}
	write(t, dir, sources)
	commit(before, "git switch -q -c change")
	commit(change, "git switch -q main")
	commit(meanwhile, "git merge -q --no-ff --no-edit change")
	return dir
}

// job is the workspace of a job, and what its steps have left.
type job struct {
	dir, log, summary string
	code              int
}

// runWorkflow runs the steps of the workflow below a heading of the guide, until one fails.
func runWorkflow(t *testing.T, heading, origin string) job {
	var workflow struct {
		Jobs map[string]struct {
			Steps []struct {
				Uses, Shell, Run string
				With             map[string]any
			}
		}
	}
	must(t, yaml.Unmarshal([]byte(guideBlock(t, heading, "yaml")), &workflow))
	j := job{dir: t.TempDir()}
	for _, step := range workflow.Jobs["validate"].Steps {
		with := inputs{}
		for name, value := range step.With {
			with[name] = fmt.Sprint(value)
		}
		switch {
		case j.code != 0:
		case strings.HasPrefix(step.Uses, "actions/checkout@"):
			run(t, "git", "clone", "-q", "--depth="+with["fetch-depth"], "file://"+origin, j.dir)
		case strings.Contains(step.Uses, actionDir+"@"):
			j.runAction(t, with)
		case step.Shell == "bash":
			j.run(t, exec.CommandContext(t.Context(), "bash", "--noprofile", "--norc", "-eo", "pipefail", "-c", step.Run))
		default:
			t.Fatalf("this test cannot run the step %+v", step)
		}
	}
	return j
}

func (j *job) runAction(t *testing.T, with inputs) {
	t.Setenv("RUNNER_TEMP", t.TempDir())
	all := inputs{"version": version, "releases-url": serveRelease(t, nil).URL}
	maps.Copy(all, with)
	j.run(t, actionStep(t, all))
}

func (j *job) run(t *testing.T, cmd *exec.Cmd) {
	temp := t.TempDir()
	must(t, os.WriteFile(filepath.Join(temp, "summary"), nil, 0o644))
	cmd.Dir = j.dir
	cmd.Env = append(cmd.Environ(), "GITHUB_WORKSPACE="+j.dir, "GITHUB_STEP_SUMMARY="+filepath.Join(temp, "summary"))
	output, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	j.code, j.log, j.summary = cmd.ProcessState.ExitCode(), j.log+string(output), j.summary+read(t, temp, "summary")
}
