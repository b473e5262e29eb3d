// Package release tests what `make release` builds.
package release

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/programs"
	"github.com/sluice-kafka/sluice/test/suite"
)

const (
	// The chart has another version, so this one appears only where it was stamped.
	version = "7.8.9-test.1"
	archive = "sluice_" + version + "_linux_" + runtime.GOARCH + ".tar.gz"
)

// The root of the repository, and the output folder of the release that all tests share.
var repository, out string

func TestMain(m *testing.M) {
	if err := buildRelease(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	m.Run()
}

func buildRelease() (err error) {
	if repository, err = harness.Root(); err != nil {
		return err
	}
	out = filepath.Join(repository, "out", "test-release")
	return suite.Prepare(func([]suite.Test) error {
		return programs.Make(context.Background(), os.Stderr, makeArgs(repository, "release", "crane-path")...)
	})
}

// makeArgs leaves out the archives that this machine cannot run.
func makeArgs(dir string, args ...string) []string {
	return append(args, "-C", dir, "OUT=out/test-release", "VERSION="+version, "PLATFORMS=linux/"+runtime.GOARCH)
}

// The builds share only Go's cache of compiled packages.
func TestTwoReleaseBuildsOfTheSameSourceAreIdentical(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Release)
	clone := t.TempDir()
	// Uncommitted changes are copied, too. All files get new times and modes.
	shell(t, repository, `umask 077 && git clone -q --no-checkout . "$1" && git -C "$1" reset -q &&
		git ls-files -z -c -o --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -xm --no-same-permissions -C "$1"`, clone)
	shell(t, clone, `umask 077 && TZ=Asia/Tokyo GOFLAGS=-tags=other make "$@"`, makeArgs(clone, "release")...)
	for _, name := range []string{"image/index.json", "release/checksums.txt"} {
		first := read(t, out, name)
		if diff := cmp.Diff(first, read(t, clone, "out/test-release", name)); diff != "" {
			t.Errorf("%s differs (-first +second):\n%s", name, diff)
		}
		t.Logf("%s:\n%s", name, first)
	}
}

func TestChecksumsMatchTheReleaseFiles(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Release)
	wantContains(t, shell(t, filepath.Join(out, "release"), "LC_ALL=C sha256sum --check --strict checksums.txt"),
		archive+": OK", strings.TrimSuffix(archive, ".tar.gz")+".cdx.json: OK", "sluice-"+version+".tgz: OK")
}

func TestChartUsesTheImageOfTheRelease(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Release)
	helm, err := harness.Program(t.Context(), os.Stderr, harness.HelmCommand)
	must(t, err)
	wantContains(t, run(t, helm, "template", "sluice", filepath.Join(out, "release", "sluice-"+version+".tgz")),
		"ghcr.io/sluice-kafka/sluice:"+version)
}

func TestReleaseArchiveWorksAsAKubectlPlugin(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Release)
	kubectl, err := harness.Program(t.Context(), os.Stderr, harness.Kubectl)
	must(t, err)
	dir := t.TempDir()
	run(t, "tar", "-xzf", filepath.Join(out, "release", archive), "-C", dir)
	t.Setenv("PATH", dir)
	wantContains(t, run(t, kubectl, "sluice", "version"), "sluice v"+version+" ")
	wantContains(t, run(t, kubectl, "__complete", "sluice", "top", "-o", ""), "table\njson\n")
	wantContains(t, run(t, kubectl, "sluice", "--help"), "Usage:\n  kubectl sluice [command]")
}

// run returns the standard output of a command that must succeed.
func run(t *testing.T, name string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	stdout, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", cmd, err, stdout, &stderr)
	}
	return string(stdout)
}

func shell(t *testing.T, dir, script string, args ...string) string {
	t.Helper()
	return run(t, "env", append([]string{"-C", dir, "bash", "-o", "pipefail", "-c", script, "bash"}, args...)...)
}

func read(t *testing.T, path ...string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	must(t, err)
	return string(data)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantContains(t *testing.T, got string, want ...string) {
	t.Helper()
	for _, w := range want {
		if !strings.Contains(got, w) {
			t.Errorf("%q is missing in:\n%.3000s", w, got)
		}
	}
}
