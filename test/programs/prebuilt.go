package programs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/semver"
)

// downloadTimeout bounds a download of about 200 MB, after which the program is compiled.
const downloadTimeout = 5 * time.Minute

// condaRelease is a version of programs from conda-forge.
type condaRelease struct {
	of, version        string
	packages, programs []string
}

var (
	condaKubernetes = condaRelease{
		of: "Kubernetes", version: "1.34.3",
		packages: []string{"kubernetes-server", "kubernetes-client"},
		programs: []string{KubeAPIServer, KubeControllerManager, Kubectl},
	}
	condaEtcd = condaRelease{of: "etcd", version: "3.4.16", packages: []string{"etcd"}, programs: []string{Etcd}}
	condaHelm = condaRelease{of: "Helm", version: "4.2.0", packages: []string{"kubernetes-helm"}, programs: []string{HelmCommand}}
)

// oldEtcd is set by AllowOldEtcd.
var oldEtcd bool

// AllowOldEtcd lets etcd come from conda-forge, which saves the demo from compiling it. Tests must not call it: with that
// version, the API server turns off streamed lists and consistent reads from its cache, which need 3.4.31
// (k8s.io/apiserver/pkg/storage/feature).
func AllowOldEtcd() { oldEtcd = true }

func (c condaRelease) offers(name string) bool { return slices.Contains(c.programs, name) }

// dir is a link to the environment's programs, which is made when the environment is whole.
func (c condaRelease) dir() (string, error) {
	cache, err := CacheDir()
	return filepath.Join(cache, "conda", strings.ToLower(c.of)+"-"+c.version), err
}

func (c condaRelease) path(_ context.Context, name string) (string, error) {
	dir, err := c.dir()
	return filepath.Join(dir, name), err
}

func (c condaRelease) fetch(ctx context.Context, out io.Writer, name string) error {
	micromamba, err := exec.LookPath("micromamba")
	if err != nil {
		return unavailableError(fmt.Sprintf("With micromamba on the PATH, %s would come prebuilt from conda-forge.", name))
	}
	dir, err := c.dir()
	if err != nil {
		return err
	}
	return linkOnce(dir, func() (string, error) {
		ctx, cancel := context.WithTimeout(ctx, downloadTimeout)
		defer cancel()
		prefix := dir + ".env"
		// An interrupted download may have left partial files.
		if err := os.RemoveAll(prefix); err != nil {
			return "", err
		}
		args := []string{"create", "--quiet", "--yes", "--prefix", prefix, "--override-channels", "--channel", "conda-forge"}
		for _, p := range c.packages {
			args = append(args, p+"=="+c.version)
		}
		err := Step(out, fmt.Sprintf("Downloading %s %s from conda-forge, once into the cache", c.of, c.version), func() error {
			raw, err := exec.CommandContext(ctx, micromamba, args...).CombinedOutput()
			if err != nil {
				return unavailableError(fmt.Sprintf("conda-forge does not have it for this machine, so another source is used. micromamba said: %s", lastLine(raw)))
			}
			return nil
		})
		return filepath.Join(prefix, "bin"), err
	})
}

// envtestRelease is what controller-runtime publishes for the minor version of Kubernetes that
// the module of the control plane pins. So a controller manager that is compiled fits it.
type envtestRelease struct{}

func (envtestRelease) offers(name string) bool {
	return name == Etcd || name == KubeAPIServer || name == Kubectl
}

func (envtestRelease) dir() (dir, minor string, err error) {
	cache, err := CacheDir()
	if err != nil {
		return "", "", err
	}
	version, err := controlPlane.version()
	minor = strings.TrimPrefix(semver.MajorMinor(version), "v")
	return filepath.Join(cache, "envtest", minor), minor, err
}

func (e envtestRelease) path(_ context.Context, name string) (string, error) {
	dir, _, err := e.dir()
	return filepath.Join(dir, name), err
}

func (e envtestRelease) fetch(ctx context.Context, out io.Writer, _ string) error {
	dir, minor, err := e.dir()
	if err != nil {
		return err
	}
	tool, err := MakePath(ctx, "setup-envtest-path", out)
	if err != nil {
		return err
	}
	return linkOnce(dir, func() (folder string, err error) {
		ctx, cancel := context.WithTimeout(ctx, downloadTimeout)
		defer cancel()
		err = Step(out, fmt.Sprintf("Downloading envtest's etcd and Kubernetes %s, once into the cache", minor), func() error {
			raw, err := exec.CommandContext(ctx, tool, "use", minor+".x", "--bin-dir", dir+".store", "--print", "path").Output()
			if err != nil {
				return unavailableError("That download is not available on this machine, so another source is used.")
			}
			folder = strings.TrimSpace(string(raw))
			return nil
		})
		return folder, err
	})
}

// linkOnce makes link lead to the folder that download returns, unless another process was first.
func linkOnce(link string, download func() (string, error)) error {
	unlock, err := lock(link + ".lock")
	if err != nil {
		return err
	}
	defer unlock()
	if _, err := os.Stat(link); err == nil {
		return nil
	}
	// The link still exists if only the folder was deleted.
	if err := os.Remove(link); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	folder, err := download()
	if err != nil {
		return err
	}
	return os.Symlink(folder, link)
}

func lastLine(raw []byte) string {
	text := strings.TrimSpace(string(raw))
	return text[strings.LastIndexByte(text, '\n')+1:]
}
