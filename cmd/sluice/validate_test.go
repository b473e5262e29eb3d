package main

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/sluice-kafka/sluice/test/cases"
)

// run executes the command line, and returns the output and the exit code.
func run(t *testing.T, stdin string, args ...string) (out, errOut string, code int) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	code = execute(t.Context(), args, strings.NewReader(stdin), &stdout, &stderr)
	return stdout.String(), stderr.String(), code
}

func write(t testing.TB, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// TestValidateReachesTheSameVerdictsAsTheWebhooks runs every case through the whole command.
func TestValidateReachesTheSameVerdictsAsTheWebhooks(t *testing.T) {
	t.Parallel()
	all, err := cases.Admission()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range all {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			if c.Name == "topic-config-null" {
				c.Expect = cases.Warn // only in files: kubectl apply drops the key before the webhook gets it
			}
			if c.Name == "rebalance-settings-ok" { // only in files: an approval does not belong in Git
				c.Expect, c.Path = cases.Warn, "metadata.annotations[strimzi.io/rebalance]"
			}
			dir := t.TempDir()
			judged := write(t, dir, "new/case.yaml", string(c.Object))
			args := []string{"validate", "-o", "json", "-f", judged}
			if len(c.Existing) > 0 {
				existing := bytes.Join(c.Existing, []byte("\n---\n"))
				args = append(args, "-f", write(t, dir, "new/existing.yaml", string(existing)))
			}
			if c.Before != nil {
				args = append(args, "--old", write(t, dir, "old/case.yaml", string(c.Before)))
			}
			out, errOut, code := run(t, "", args...)
			refusals, warnings := reportedFindings(t, judged, out)
			if fault := c.Verdict(refusals, warnings); fault != "" {
				t.Errorf("%s\n%s", fault, errOut)
			}
			if want := map[bool]int{true: 1, false: 0}[len(refusals) > 0]; code != want && len(c.Existing) == 0 {
				t.Errorf("exit code %d, want %d", code, want)
			}
		})
	}
}

// reportedFindings returns the refusals and the warnings in a JSON report.
func reportedFindings(t *testing.T, file, report string) (refusals, warnings []cases.Said) {
	t.Helper()
	var r struct {
		Objects  int
		Messages []struct {
			File, Severity, Path, Message string
			Line                          int
		}
	}
	if err := json.Unmarshal([]byte(report), &r); err != nil || r.Objects == 0 {
		t.Fatalf("the report has no objects: %q, %v", report, err)
	}
	for _, m := range r.Messages {
		text := cases.Said{Path: m.Path, Text: m.Path + ": " + m.Message}
		switch {
		case m.File != file:
		case m.Line < 1:
			t.Errorf("no line for %q", text)
		case m.Severity == "error":
			refusals = append(refusals, text)
		case m.Severity == "warning":
			warnings = append(warnings, text)
		}
	}
	return refusals, warnings
}

const (
	goodTopic = `apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: good
  labels: {strimzi.io/cluster: my-cluster}
spec:
  partitions: 3
`
	badTopic = `apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: bad
  labels: {strimzi.io/cluster: my-cluster}
spec:
  partitions: 0
`
	strictTopic = `apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: strict
  labels: {strimzi.io/cluster: my-cluster}
spec:
  replicas: 1
  config: {min.insync.replicas: 2}
`
)

func TestValidateChecksTheOtherFilesIfOneIsUnreadable(t *testing.T) {
	t.Parallel()
	var out, errOut bytes.Buffer
	args := []string{"validate", "-f", "-", "-f", write(t, t.TempDir(), "b.yaml", badTopic)}
	code := execute(t.Context(), args, iotest.ErrReader(os.ErrPermission), &out, &errOut)
	if code != 2 || !strings.Contains(out.String(), "b.yaml:7: error") || !strings.Contains(errOut.String(), "reading -: permission denied") {
		t.Errorf("exit code %d:\n%s%s", code, &out, &errOut)
	}
}

func TestValidateExitCodeDistinguishesValidRefusedAndFailedRuns(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write(t, dir, "good/good.yaml", goodTopic)
	write(t, dir, "good/sub/bad.yml", badTopic)
	write(t, dir, "good/sub/notes.txt", "no manifest")
	write(t, dir, "strict/strict.yaml", strictTopic)
	write(t, dir, "broken/a.yaml", "apiVersion: kafka.strimzi.io/v1: c\n")
	write(t, dir, "broken/b.yaml", badTopic)
	write(t, dir, "deep/er/good.yaml", goodTopic)
	// This topic config was added in Kafka 4.2.
	write(t, dir, "new/new.yaml", strings.Replace(goodTopic, "partitions: 3", "config: {remote.copy.lag.ms: 1000}", 1))
	write(t, dir, "service/topic.yaml", strings.Replace(goodTopic, "partitions: 3", "config: {segment.ms: -1}", 1))
	if err := os.MkdirAll(filepath.Join(dir, "empty"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(filepath.Join(dir, "nowhere"), filepath.Join(dir, "broken", "c.yaml")); err != nil {
		t.Fatal(err)
	}
	tests := map[string]struct {
		args  []string
		stdin string
		code  int
		want  []string // expected in stdout or stderr
	}{
		"nothing is refused":                    {args: []string{"-f", "good"}, code: 0, want: []string{"1 object checked in 1 file: 0 errors, 0 warnings"}},
		"an error in a subfolder":               {args: []string{"-R", "-f", "good"}, code: 1, want: []string{"bad.yml:7: error: KafkaTopic/bad: spec.partitions: ", "2 objects checked"}},
		"the standard input":                    {args: []string{"-f", "-"}, stdin: badTopic, code: 1, want: []string{"-:7: error: KafkaTopic/bad: spec.partitions: "}},
		"only a warning":                        {args: []string{"-f", "strict"}, code: 0, want: []string{"strict.yaml:8: warning: KafkaTopic/strict: "}},
		"a warning with --strict-config":        {args: []string{"-f", "strict", "--strict-config"}, code: 1, want: []string{"strict.yaml:8: error: KafkaTopic/strict: "}},
		"an error that existed before":          {args: []string{"-f", "good/sub", "--old", "good/sub"}, code: 0, want: []string{"0 errors"}},
		"the same file twice":                   {args: []string{"-f", "strict", "-f", "strict/strict.yaml"}, code: 0, want: []string{"1 object checked in 1 file"}},
		"a missing file":                        {args: []string{"-f", "nothing.yaml"}, code: 2, want: []string{"nothing.yaml: no such file"}},
		"a folder without manifests":            {args: []string{"-f", "empty"}, code: 2, want: []string{"empty: no file ends with .yaml"}},
		"a folder with only subfolders":         {args: []string{"-f", "deep"}, code: 2, want: []string{"-R also reads subfolders"}},
		"all namespaces without a context":      {args: []string{"-A"}, code: 2, want: []string{"--kube-context is missing"}},
		"all namespaces and files":              {args: []string{"-A", "-f", "good"}, code: 2, want: []string{"--all-namespaces"}},
		"all namespaces and one":                {args: []string{"-A", "-n", "shop"}, code: 2, want: []string{"--all-namespaces"}},
		"a refusal with --warn-only":            {args: []string{"-f", "strict", "--strict-config", "--warn-only"}, want: []string{"strict.yaml:8: warning: ", "would be refused: "}},
		"no files":                              {code: 2, want: []string{"nothing to check"}},
		"an unknown format":                     {args: []string{"-f", "good", "-o", "xml"}, code: 2, want: []string{"--output=xml", "junit"}},
		"an unknown version":                    {args: []string{"-f", "good", "--kafka-version", "2.8.0"}, code: 2, want: []string{"--kafka-version=2.8.0", "4.3"}},
		"an option of a newer version":          {args: []string{"-f", "new", "--kafka-version", "4.0.0"}, code: 1, want: []string{"new.yaml:7: error: KafkaTopic/good: spec.config[remote.copy.lag.ms]"}},
		"an option of any version":              {args: []string{"-f", "new"}, code: 0, want: []string{"0 warnings"}},
		"a value of a service":                  {args: []string{"-f", "service", "--external-cluster", "my-cluster"}, want: []string{"0 errors, 1 warning"}},
		"the same in another cluster":           {args: []string{"-f", "service", "--external-cluster", "other"}, code: 1, want: []string{"[topic-option-value]"}},
		"an unknown flag":                       {args: []string{"--strickt"}, code: 2, want: []string{"--strickt"}},
		"an unexpected argument":                {args: []string{"good"}, code: 2, want: []string{"good"}},
		"a kubeconfig without a context":        {args: []string{"-f", "good", "--kubeconfig", "x"}, code: 2, want: []string{"--kube-context"}},
		"a missing kubeconfig":                  {args: []string{"-f", "good", "--kubeconfig", "nowhere", "--kube-context", "prod"}, code: 2, want: []string{"nowhere"}},
		"invalid YAML and a link to nothing":    {args: []string{"-f", "broken"}, code: 1, want: []string{"a.yaml:1: error: not valid YAML", "b.yaml:7: error", "c.yaml: note", "in 2 files"}},
		"the old objects on the standard input": {args: []string{"-f", "good", "--old", "-"}, code: 2, want: []string{"--old=-"}},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			args := []string{"validate"}
			for i, a := range tc.args {
				if i > 0 && (tc.args[i-1] == "-f" || tc.args[i-1] == "--old" || tc.args[i-1] == "--kubeconfig") && a != "-" {
					a = filepath.Join(dir, a)
				}
				args = append(args, a)
			}
			out, errOut, code := run(t, tc.stdin, args...)
			if code != tc.code {
				t.Errorf("exit code %d, want %d", code, tc.code)
			}
			for _, want := range tc.want {
				if !strings.Contains(out+errOut, want) {
					t.Errorf("missing %q in\n%s%s", want, out, errOut)
				}
			}
		})
	}
}
