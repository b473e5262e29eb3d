package programs

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"golang.org/x/mod/modfile"
	"golang.org/x/sys/unix"

	"github.com/sluice-kafka/sluice/internal/words"
)

// module is a Go module of this repository whose commands are built once into the cache, because their dependencies are slow to
// compile.
type module struct {
	// folder from the root of the repository; a command NAME is in cmd/NAME, unless it is in upstream.
	folder string
	// upstream has the main packages of the commands that come from a dependency.
	upstream map[string]string
	// cache is the folder in the cache.
	cache string
	// main is the required module that gives the commands their version.
	main string
	// key are the files whose content decides whether a built command is current.
	key []string
	// sources reports whether all of the module's Go files, and what pins its
	// dependencies, decide that instead.
	sources bool
	// stamp is the variable that the version is linked into. If it is empty, no version is linked.
	stamp string
	// buildTime is how long a cold build of each command takes on two cores, for
	// the message that a user sees while waiting.
	buildTime map[string]string
}

// controlPlane is the module of Kubernetes and etcd. It has no code of its own, so the cache key has only the versions.
var controlPlane = module{
	folder: "test/controlplane",
	cache:  "controlplane",
	main:   "k8s.io/kubernetes",
	key:    []string{"go.mod", "go.sum"},
	upstream: map[string]string{
		Etcd:                  "go.etcd.io/etcd/server/v3",
		KubeAPIServer:         "k8s.io/kubernetes/cmd/kube-apiserver",
		KubeControllerManager: "k8s.io/kubernetes/cmd/kube-controller-manager",
		Kubectl:               "k8s.io/kubernetes/cmd/kubectl",
	},
	// Without the stamp the programs report a version that kubectl and Helm cannot parse.
	stamp: "k8s.io/component-base/version.gitVersion",
	buildTime: map[string]string{
		KubeAPIServer:         "6 to 10 minutes",
		Etcd:                  "half a minute",
		KubeControllerManager: "2 minutes if the API server was compiled, and otherwise 6 to 10 minutes",
		Kubectl:               "2 minutes",
	},
}

func (m module) offers(name string) bool { return m.buildTime[name] != "" }

// path is keyed by the content of the module, so that a new version never meets an old binary.
func (m module) path(_ context.Context, name string) (string, error) {
	cache, err := CacheDir()
	if err != nil {
		return "", err
	}
	version, err := m.version()
	if err != nil {
		return "", err
	}
	top, err := m.top()
	if err != nil {
		return "", err
	}
	files, err := m.keyFiles(top)
	if err != nil {
		return "", err
	}
	sum := sha256.New()
	for _, f := range files {
		raw, err := os.ReadFile(filepath.Join(top, f))
		if err != nil {
			return "", err
		}
		sum.Write(raw)
	}
	key := fmt.Sprintf("%s-%s-%s-%s", version, runtime.GOOS, runtime.GOARCH, hex.EncodeToString(sum.Sum(nil))[:12])
	return filepath.Join(cache, m.cache, key, name), nil
}

func (m module) top() (string, error) {
	root, err := Root()
	return filepath.Join(root, m.folder), err
}

func (m module) keyFiles(top string) ([]string, error) {
	files := m.key
	if !m.sources {
		return files, nil
	}
	err := filepath.WalkDir(top, func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		name, err := filepath.Rel(top, path)
		if strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go") || name == "go.mod" || name == "go.sum" {
			files = append(files, name)
		}
		return err
	})
	return files, err
}

// version returns the version of the programs that the module builds. It reads go.mod, which needs no download.
func (m module) version() (string, error) {
	top, err := m.top()
	if err != nil {
		return "", err
	}
	name := filepath.Join(top, "go.mod")
	raw, err := os.ReadFile(name)
	if err != nil {
		return "", err
	}
	file, err := modfile.ParseLax(name, raw, nil)
	if err != nil {
		return "", err
	}
	for _, r := range file.Require {
		if r.Mod.Path == m.main {
			return r.Mod.Version, nil
		}
	}
	return "", fmt.Errorf("%s does not require %s", name, m.main)
}

func (m module) fetch(ctx context.Context, out io.Writer, name string) error {
	target, err := m.path(ctx, name)
	if err != nil {
		return err
	}
	unlock, err := lock(target + ".lock")
	if err != nil {
		return err
	}
	defer unlock()
	if isProgram(target) {
		return nil
	}
	version, err := m.version()
	if err != nil {
		return err
	}
	flags := "-s -w"
	if m.stamp != "" {
		flags += " -X " + m.stamp + "=" + version
	}
	cmd := exec.CommandContext(ctx, "go", "build", "-ldflags", flags, "-o", target+".tmp", cmp.Or(m.upstream[name], "./cmd/"+name))
	if cmd.Dir, err = m.top(); err != nil {
		return err
	}
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	what := fmt.Sprintf("Compiling %s once, which takes about %s on two cores", name, m.buildTime[name])
	if err := Step(out, what, cmd.Run); err != nil {
		return fmt.Errorf("go build in %s (%w): %s\n%s", m.folder, err, lastLine(stderr.Bytes()), &stderr)
	}
	return os.Rename(target+".tmp", target)
}

// pinnedHelm is the Helm that also packages releases. The Makefile builds it.
type pinnedHelm struct{}

func (pinnedHelm) offers(name string) bool { return name == HelmCommand }

func (pinnedHelm) path(ctx context.Context, _ string) (string, error) {
	return MakePath(ctx, "helm-location", io.Discard)
}

func (pinnedHelm) fetch(ctx context.Context, out io.Writer, _ string) error {
	_, err := MakePath(ctx, "helm-path", out)
	return err
}

// Root is the folder of the repository, found upwards from the working
// directory.
func Root() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for {
		raw, err := os.ReadFile(filepath.Join(dir, "go.mod"))
		if err == nil && bytes.HasPrefix(raw, []byte("module github.com/sluice-kafka/sluice\n")) {
			return dir, nil
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			return "", errors.New("not inside the Sluice repository: no go.mod of it found upwards")
		}
		dir = parent
	}
}

// CacheDir returns the folder for everything that is slow to build or download: $SLUICE_CACHE, or else sluice in the user's cache
// folder.
func CacheDir() (string, error) {
	if dir := os.Getenv("SLUICE_CACHE"); dir != "" {
		return dir, nil
	}
	base, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	return filepath.Join(base, "sluice"), nil
}

// Step runs f and reports its progress to out: a line at the start, a line every half minute, and the duration at the end.
func Step(out io.Writer, what string, f func() error) error {
	start := time.Now()
	fmt.Fprint(out, words.Wrap("", "  ", what+" ...", words.PageWidth))
	done := make(chan struct{})
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		t := time.NewTicker(30 * time.Second)
		defer t.Stop()
		for {
			select {
			case <-done:
				return
			case <-t.C:
				fmt.Fprintf(out, "  still running after %s\n", time.Since(start).Round(time.Second))
			}
		}
	}()
	err := f()
	close(done)
	<-stopped
	if err == nil {
		fmt.Fprintf(out, "  done in %s\n", time.Since(start).Round(100*time.Millisecond))
	}
	return err
}

// lock holds an advisory lock on a file, so that two processes never build the
// same thing at once.
func lock(path string) (unlock func(), err error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return func() { _ = f.Close() }, nil
}
