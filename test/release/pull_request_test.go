package release

import (
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/sluice-kafka/sluice/test/suite"
)

// hostile creates the file "injected" if a shell evaluates it, with or without quotes.
const hostile = "$(touch injected) `touch injected`'; touch injected; '\"; touch injected; \" *"

type inputs = map[string]string

func topic(partitions int) string {
	return fmt.Sprintf(`apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata: {name: orders, namespace: default, labels: {strimzi.io/cluster: my-cluster}}
spec:
  partitions: %d
`, partitions)
}

func TestGitHubActionInstallsSluiceAndValidatesManifests(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Release)
	checksums := read(t, out, "release/checksums.txt")
	pin := fmt.Sprintf("%x", sha256.Sum256([]byte(checksums)))
	forged := forgedArchive(t)
	forgedRelease := map[string]http.Handler{
		archive:         content(forged),
		"checksums.txt": content(fmt.Sprintf("%x  %s\n", sha256.Sum256([]byte(forged)), archive)),
	}
	plain := httptest.NewServer(content(checksums))
	defer plain.Close()
	quoted := "'" + strings.ReplaceAll(hostile, "'", `'\''`) + "'"
	tests := map[string]struct {
		with     inputs
		replaced map[string]http.Handler
		wantCode int
		want     string
	}{
		"a valid topic":      {want: "1 object checked"},
		"an invalid topic":   {with: inputs{"paths": "good\r\n\n bad\n"}, wantCode: 1, want: "::error file=bad/team/topic.yaml,line=5,"},
		"an old mistake":     {with: inputs{"paths": "bad", "old": "bad"}, want: " 0 errors"},
		"an excluded folder": {with: inputs{"paths": ".", "exclude": "bad/\n" + hostile}, want: " 0 errors"},
		"no paths":           {with: inputs{"paths": ""}, wantCode: 2, want: "nothing to check"},
		"pinned checksums":   {with: inputs{"checksums-sha256": pin}, want: "1 object checked"},
		"an unknown version": {with: inputs{"version": "0.0.0"}, wantCode: 2, want: "version 0.0.0 is released"},
		"the default version": {with: inputs{"version": ""}, wantCode: 2,
			want: "version " + strings.TrimSpace(run(t, "make", "-s", "--no-print-directory", "-C", repository, "version")) + " is released"},

		"a rendered topic":             {with: inputs{"paths": "./bad/\n", "rendered": "true"}, wantCode: 1, want: "::team/topic.yaml: KafkaTopic/orders: "},
		"several rendered folders":     {with: inputs{"paths": "good\nbad", "rendered": "true"}, wantCode: 1, want: "::bad/team/topic.yaml: KafkaTopic/orders: "},
		"a topic that is not rendered": {with: inputs{"paths": "bad", "rendered": "false"}, wantCode: 1, want: "::error file=bad/team/topic.yaml,line=5,"},
		"a missing old rendering":      {with: inputs{"old": "missing", "rendered": "true"}, wantCode: 2, want: "missing: no such file"},
		"an empty old checkout":        {with: inputs{"old": t.TempDir()}, wantCode: 2, want: "leave out --old"},
		"commands in rendered":         {with: inputs{"rendered": hostile}, wantCode: 2, want: "must be true or false"},

		"a wrong checksum":         {replaced: map[string]http.Handler{archive: content(forged)}, wantCode: 2, want: "does not match checksums.txt"},
		"no checksum":              {replaced: map[string]http.Handler{"checksums.txt": content("")}, wantCode: 2, want: "does not list"},
		"a forged, pinned release": {with: inputs{"checksums-sha256": pin}, replaced: forgedRelease, wantCode: 2, want: "not the pinned one"},
		"a URL without TLS":        {with: inputs{"releases-url": plain.URL}, wantCode: 2, want: "must begin with https://"},
		"a redirect without TLS": {replaced: map[string]http.Handler{"checksums.txt": http.RedirectHandler(plain.URL, http.StatusFound)},
			wantCode: 2, want: "cannot download checksums.txt"},

		"commands in paths":       {with: inputs{"paths": hostile, "old": hostile}, want: "1 object checked"},
		"a flag as a path":        {with: inputs{"paths": "--help"}, wantCode: 2, want: "--help: no such file"},
		"commands in arguments":   {with: inputs{"args": "--strict-config\n--kafka-version=" + hostile}, wantCode: 2, want: "--kafka-version=" + quoted},
		"commands in the version": {with: inputs{"version": version + "\n" + hostile}, wantCode: 2, want: "is not a version"},
		"a path in the version":   {with: inputs{"version": version + "/../v" + version}, wantCode: 2, want: "is not a version"},
		"commands in the URL":     {with: inputs{"releases-url": "https://127.0.0.1:0/" + hostile}, wantCode: 2, want: "cannot download"},
		"commands in the pin":     {with: inputs{"checksums-sha256": hostile}, wantCode: 2, want: "not the pinned one"},
		"a pattern as the pin":    {with: inputs{"checksums-sha256": "*"}, wantCode: 2, want: "not the pinned one"},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			with := inputs{"paths": "good", "version": "v" + version, "releases-url": serveRelease(t, tc.replaced).URL}
			maps.Copy(with, tc.with)
			t.Setenv("RUNNER_TEMP", t.TempDir())
			// The second run finds what the first one left in the cache.
			for range 2 {
				checkInProject(t, actionStep(t, with), tc.wantCode, tc.want)
			}
		})
	}
}

func TestPreCommitHookEnforcesAPinnedChecksumAndWorksOfflineOnceCached(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Release)
	var hooks []struct {
		Entry string
		Args  []string
	}
	must(t, yaml.Unmarshal([]byte(read(t, repository, ".pre-commit-hooks.yaml")), &hooks))
	hook := func(args ...string) *exec.Cmd {
		entry := strings.Fields(hooks[0].Entry)
		return exec.CommandContext(t.Context(), filepath.Join(repository, entry[0]), append(entry[1:], args...)...)
	}
	server := serveRelease(t, nil)
	t.Setenv("SLUICE_RELEASES_URL", server.URL)
	t.Setenv("SLUICE_VERSION", version)
	t.Setenv("SLUICE_CACHE", filepath.Join(t.TempDir(), hostile))
	checkInProject(t, hook(hooks[0].Args...), 1, "bad/team/topic.yaml:5: error")
	checkInProject(t, hook("--filename=.", "--exclude=bad/"), 0, " 0 errors")

	t.Run("the cache does not bypass a pin", func(t *testing.T) {
		t.Setenv("SLUICE_CHECKSUMS_SHA256", strings.Repeat("0", 64))
		checkInProject(t, hook("--filename=good"), 2, "not the pinned one")
	})
	t.Run("later runs need no network", func(t *testing.T) {
		server.Close()
		checkInProject(t, hook("--filename=good"), 0, "1 object checked")
	})
}

const actionDir = ".github/actions/validate"

// actionStep returns the step of action.yml. Like GitHub's runner, it replaces expressions
// with the inputs without any quoting.
func actionStep(t *testing.T, with inputs) *exec.Cmd {
	var action struct {
		Inputs map[string]any
		Runs   struct {
			Steps []struct {
				Shell, Run string
				Env        map[string]string
			}
		}
	}
	must(t, yaml.Unmarshal([]byte(read(t, repository, actionDir+"/action.yml")), &action))
	if n := len(action.Runs.Steps); n != 1 {
		t.Fatalf("action.yml has %d steps, and this test runs one", n)
	}
	var pairs []string
	for name := range action.Inputs {
		pairs = append(pairs, "${{ inputs."+name+" }}", with[name])
	}
	expand, step := strings.NewReplacer(pairs...).Replace, action.Runs.Steps[0]
	cmd := exec.CommandContext(t.Context(), step.Shell, "-c", expand(step.Run))
	// If the tests themselves run on GitHub, they must not write to its summary.
	cmd.Env = append(os.Environ(), "GITHUB_ACTION_PATH="+filepath.Join(repository, actionDir), "GITHUB_STEP_SUMMARY=")
	for name, value := range step.Env {
		cmd.Env = append(cmd.Env, name+"="+expand(value))
	}
	return cmd
}

// checkInProject runs a command in a user's folder of manifests.
func checkInProject(t *testing.T, cmd *exec.Cmd, wantCode int, want string) {
	t.Helper()
	cmd.Dir = t.TempDir()
	for name, manifest := range map[string]string{"good": topic(3), "bad": topic(0), hostile: topic(3)} {
		dir := filepath.Join(cmd.Dir, name, "team")
		must(t, os.MkdirAll(dir, 0o755))
		must(t, os.WriteFile(filepath.Join(dir, "topic.yaml"), []byte(manifest), 0o644))
	}
	output, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != wantCode {
		t.Errorf("error %v, want exit code %d:\n%s", err, wantCode, output)
	}
	wantContains(t, string(output), want)
	if _, err := os.Stat(filepath.Join(cmd.Dir, "injected")); err == nil {
		t.Error("the attacker's command ran")
	}
}

// serveRelease serves the release with some files replaced, and makes curl trust the server.
// Like GitHub, it redirects each download.
func serveRelease(t *testing.T, replaced map[string]http.Handler) *httptest.Server {
	mux := http.NewServeMux()
	mux.HandleFunc("/v"+version+"/{file}", func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, "/release/"+r.PathValue("file"), http.StatusFound)
	})
	mux.Handle("/release/", http.FileServer(http.Dir(out)))
	for name, handler := range replaced {
		mux.Handle("/release/"+name, handler)
	}
	server := httptest.NewTLSServer(mux)
	t.Cleanup(server.Close)
	ca := filepath.Join(t.TempDir(), "ca.crt")
	must(t, os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o644))
	t.Setenv("CURL_CA_BUNDLE", ca)
	t.Setenv("no_proxy", "127.0.0.1")
	return server
}

func content(body string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, body) })
}

// forgedArchive returns an archive whose sluice creates the file "injected".
func forgedArchive(t *testing.T) string {
	return shell(t, t.TempDir(), `printf '#!/bin/sh\ntouch injected\n' >sluice && chmod +x sluice && tar -cz sluice`)
}
