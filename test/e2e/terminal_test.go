package e2e

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
)

// terminal is the shell of an administrator who follows a page. Variables and files last from one
// script to the next. Its folder has copies of the chart and the examples, so that pages can write files.
type terminal struct {
	*cluster
	dir string
	env []string
	// network is nil unless the shell runs outside the network of the pods.
	network *harness.Network
}

// scriptTimeout is enough to restart all nodes of a cluster on a busy machine.
const scriptTimeout = 30 * time.Minute

func openTerminal(t *testing.T, c cluster) *terminal {
	t.Helper()
	c.t = t
	root, dir, bin := repositoryRoot(t), t.TempDir(), t.TempDir()
	helm, _, helmErr := harness.Helm(t.Context(), os.Stderr)
	image, sluice, imageErr := harness.OperatorImage(t.Context(), os.Stderr)
	libs, libsErr := kafka.Fetch(t.Context(), kafka.DefaultVersion, os.Stderr)
	if err := errors.Join(helmErr, imageErr, libsErr,
		os.Symlink(kubectl(t, c.plane).Path, filepath.Join(bin, "kubectl")),
		os.Symlink(helm, filepath.Join(bin, "helm")),
		os.Symlink(sluice.Folder, filepath.Join(bin, "sluice")),
		kafka.WriteTools(bin, libs),
		os.CopyFS(filepath.Join(dir, "charts"), os.DirFS(filepath.Join(root, "charts"))),
		os.CopyFS(filepath.Join(dir, "examples"), os.DirFS(filepath.Join(root, "examples"))),
	); err != nil {
		t.Fatal(err)
	}
	return &terminal{cluster: &c, dir: dir, env: append(os.Environ(),
		"PATH="+bin+":"+os.Getenv("PATH"),
		"KUBECONFIG="+c.plane.Kubeconfig,
		"REPOSITORY="+root,
		// Bash reads this file when it starts.
		"BASH_ENV="+filepath.Join(bin, "variables"),
		// The pages ask their readers to set these.
		"IMAGE="+image[:strings.LastIndex(image, ":")],
		"BOOTSTRAP="+bootstrap(9092),
	)}
}

// run stops at the first command that fails. It logs and returns the output.
func (term *terminal) run(script string) (string, error) {
	term.t.Helper()
	ctx, cancel := context.WithTimeout(term.t.Context(), scriptTimeout)
	defer cancel()
	// KUBECONFIG is not saved, because it depends on the network.
	cmd := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", `trap 'unset KUBECONFIG; export -p >"$BASH_ENV"' EXIT; set -a; `+script)
	cmd.Dir, cmd.Env = term.dir, term.env
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	var out []byte
	err := term.inNetwork(func() (err error) {
		out, err = cmd.CombinedOutput()
		return err
	})
	if cmd.Process != nil && syscall.Kill(-cmd.Process.Pid, 0) == nil {
		term.t.Cleanup(func() { _ = cmd.Cancel() }) // the script has left a command in the background
	}
	term.t.Logf("$ %s\n%s", strings.TrimSpace(script), out)
	return string(out), errors.Join(err, ctx.Err())
}

func (term *terminal) inNetwork(f func() error) error {
	if term.network == nil {
		return f()
	}
	return term.network.Do(f)
}

func (term *terminal) mustRun(script string) {
	term.t.Helper()
	if script == "" {
		return
	}
	if _, err := term.run(script); err != nil {
		term.t.Fatalf("a command of the test failed: %v", err)
	}
}
