package main

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/test/suite"
)

// verdict is the outcome of a test, in the words of go test.
type verdict string

const (
	passed  verdict = "PASS"
	failed  verdict = "FAIL"
	skipped verdict = "SKIP"
	notRun  verdict = "NOT RUN"
)

// results is a folder with a subfolder for each test, which has its verdict, its log and its artifacts.
type results struct{ dir string }

// settings are the environment variables that change what a test does.
var settings = []string{"SLUICE_KAFKA_VERSIONS", "SLUICE_PREBUILT", "KUBEBUILDER_ASSETS", "UPGRADE_FROM", "CONTEXT", suite.EnvRounds}

// openResults returns the folder that all shards of a commit share, if they have the same target and settings.
func openResults(ctx context.Context, o options) (results, error) {
	head, headErr := exec.CommandContext(ctx, "git", "rev-parse", "--short=12", "HEAD").Output()
	changes, changesErr := exec.CommandContext(ctx, "git", "status", "--porcelain").Output()
	commit := strings.TrimSpace(string(head))
	if headErr != nil || changesErr != nil || len(changes) > 0 {
		if o.resume {
			return results{}, errors.New("RESUME needs a Git checkout without changes, because results belong to a commit: commit the changes")
		}
		commit = "uncommitted"
	}
	key := fmt.Appendln(nil, o.pattern, o.race, o.fuzzTime)
	for _, name := range settings {
		key = fmt.Appendln(key, os.Getenv(name))
	}
	dir, err := filepath.Abs(filepath.Join("out", "tests", commit, fmt.Sprintf("%s-%.3x", o.target, sha256.Sum256(key))))
	if err != nil {
		return results{}, err
	}
	r := results{dir}
	return r, os.MkdirAll(r.callsDir(), 0o755)
}

// callsDir collects the API calls that test/permissions compares with the chart.
func (r results) callsDir() string { return filepath.Join(r.dir, "calls") }

func (r results) folderOf(t suite.Test) string {
	return filepath.Join(r.dir, t.Package, cmp.Or(t.Name, "unit-tests"))
}

// begin returns the tests to run, and empties their folders. Resuming keeps a failure, too, because no test is retried.
func (r results) begin(tests []suite.Test, resume bool) (pending []suite.Test, err error) {
	for _, t := range tests {
		if !resume || r.verdictOf(t) == notRun {
			pending = append(pending, t)
			err = errors.Join(err, os.RemoveAll(r.folderOf(t)), os.MkdirAll(r.folderOf(t), 0o755))
		}
	}
	return pending, err
}

func (r results) record(t suite.Test, v verdict) error {
	return os.WriteFile(filepath.Join(r.folderOf(t), "verdict"), []byte(v), 0o644)
}

func (r results) verdictOf(t suite.Test) verdict {
	text, _ := os.ReadFile(filepath.Join(r.folderOf(t), "verdict"))
	return cmp.Or(verdict(text), notRun)
}

// summarize names the tests that failed or were skipped, and returns an error if any test failed or did not run.
func (r results) summarize(out io.Writer, tests []suite.Test, took time.Duration) error {
	counts := map[verdict]int{}
	fmt.Fprintln(out)
	for _, t := range tests {
		v := r.verdictOf(t)
		if counts[v]++; v != passed && v != notRun {
			fmt.Fprintln(out, v, title(t))
		}
	}
	fmt.Fprintf(out, "%d passed, %d failed, %d skipped and %d not run in %s\n",
		counts[passed], counts[failed], counts[skipped], counts[notRun], took.Round(time.Second))
	if counts[passed]+counts[skipped] < len(tests) {
		return errors.New("not all tests passed")
	}
	return nil
}
