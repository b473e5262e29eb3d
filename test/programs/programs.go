// Package programs downloads or compiles the programs that tests and the demo run beside Sluice, and keeps them in a cache.
package programs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/sluice-kafka/sluice/internal/words"
)

// Names of the programs that the tests run beside Sluice.
const (
	Etcd                  = "etcd"
	KubeAPIServer         = "kube-apiserver"
	KubeControllerManager = "kube-controller-manager"
	Kubectl               = "kubectl"
	HelmCommand           = "helm"
	// CertManager runs cert-manager's controllers.
	CertManager = "cert-manager"
	// NodeAgent runs pods as processes.
	NodeAgent = "node-agent"
	// FluxApply applies manifests with Flux's library.
	FluxApply = "flux-apply"
)

// EnvPrebuilt set to false has all programs compiled. Their modules pin the newest
// Kubernetes and Helm, while prebuilt ones can be some releases older.
const EnvPrebuilt = "SLUICE_PREBUILT"

// A source puts programs into the cache.
type source interface {
	// offers reports whether the source has the program at all.
	offers(name string) bool
	// path is where the program is once it has been fetched.
	path(ctx context.Context, name string) (string, error)
	// fetch downloads or builds the program, and says so on out.
	fetch(ctx context.Context, out io.Writer, name string) error
}

// sources in the order in which they are tried. conda-forge comes before envtest because it has
// the controller manager, too, which takes longest to compile and must match the API server.
func sources() []source {
	fromSource := []source{controlPlane, pinnedHelm{}, certManager, nodeAgent, fluxApply}
	if os.Getenv(EnvPrebuilt) == "false" {
		return fromSource
	}
	prebuilt := []source{condaKubernetes, condaHelm}
	if oldEtcd {
		prebuilt = append(prebuilt, condaEtcd)
	}
	return slices.Concat(prebuilt, []source{envtestRelease{}}, fromSource)
}

// Programs returns the paths of the named programs. Each is taken from the cache, else from
// the first source that delivers it. If the folder KUBEBUILDER_ASSETS has all of the named
// programs of the control plane, they are taken from there.
func Programs(ctx context.Context, out io.Writer, names ...string) (map[string]string, error) {
	paths := map[string]string{}
	plane := slices.DeleteFunc(slices.Clone(names), func(n string) bool { return !controlPlane.offers(n) })
	if dir := os.Getenv("KUBEBUILDER_ASSETS"); dir != "" && haveAll(dir, plane) {
		for _, name := range plane {
			paths[name] = filepath.Join(dir, name)
		}
	}
	missing := slices.DeleteFunc(slices.Clone(names), func(n string) bool { return paths[n] != "" })
	return paths, obtain(ctx, out, sources(), missing, paths)
}

// Program is Programs for one.
func Program(ctx context.Context, out io.Writer, name string) (string, error) {
	paths, err := Programs(ctx, out, name)
	return paths[name], err
}

// obtain adds the named programs to paths.
func obtain(ctx context.Context, out io.Writer, from []source, names []string, paths map[string]string) error {
	for _, name := range names {
		path, err := cached(ctx, from, name)
		if err == nil && path == "" {
			err = fetchFirst(ctx, out, from, name)
		}
		if err != nil {
			return err
		}
	}
	// Look the paths up only now, because a download brings a whole release, which replaces older programs in the cache.
	for _, name := range names {
		path, err := cached(ctx, from, name)
		if err != nil {
			return err
		}
		if path == "" {
			return fmt.Errorf("%s was fetched, but is not in the cache", name)
		}
		paths[name] = path
	}
	return nil
}

// cached returns the path of a program that needs no fetching, or an empty one.
func cached(ctx context.Context, from []source, name string) (string, error) {
	for _, s := range from {
		if !s.offers(name) {
			continue
		}
		path, err := s.path(ctx, name)
		if err != nil || isProgram(path) {
			return path, err
		}
	}
	return "", nil
}

func fetchFirst(ctx context.Context, out io.Writer, from []source, name string) error {
	err := errors.New("it is not among the programs that the tests know")
	for _, s := range from {
		if !s.offers(name) || ctx.Err() != nil {
			continue
		}
		path, _ := s.path(ctx, name) // fetch reports the error
		if reason, known := unavailableSources.Load(filepath.Dir(path)); known {
			err, _ = reason.(error)
			continue
		}
		if err = s.fetch(ctx, out, name); err == nil {
			return nil
		}
		var unavailable unavailableError
		if !errors.As(err, &unavailable) {
			break
		}
		unavailableSources.Store(filepath.Dir(path), unavailable)
		fmt.Fprint(out, words.Wrap("  ", "  ", unavailable.Error(), words.PageWidth))
	}
	return fmt.Errorf("getting %s: %w", name, errors.Join(err, ctx.Err()))
}

// unavailableSources has an unavailableError for each source that could not deliver, by its folder in the cache, so that a
// source is asked only once.
var unavailableSources sync.Map

// unavailableError says why a source cannot deliver on this machine. The next source is then tried.
type unavailableError string

func (e unavailableError) Error() string { return string(e) }

func isProgram(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0
}

func haveAll(dir string, names []string) bool {
	return !slices.ContainsFunc(names, func(n string) bool { return !isProgram(filepath.Join(dir, n)) })
}
