package programs

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// shelf is a source that delivers all of its programs at once, as a download does.
type shelf struct {
	dir      string
	programs []string
	fails    error
	fetched  int
}

func (s *shelf) offers(name string) bool { return slices.Contains(s.programs, name) }

func (s *shelf) path(_ context.Context, name string) (string, error) {
	return filepath.Join(s.dir, name), nil
}

func (s *shelf) fetch(context.Context, io.Writer, string) error {
	s.fetched++
	if s.fails != nil {
		return s.fails
	}
	var err error
	for _, name := range s.programs {
		err = errors.Join(err, os.WriteFile(filepath.Join(s.dir, name), nil, 0o755))
	}
	return err
}

func obtained(t *testing.T, from []source, names ...string) map[string]string {
	t.Helper()
	paths := map[string]string{}
	if err := obtain(t.Context(), io.Discard, from, names, paths); err != nil {
		t.Fatal(err)
	}
	return paths
}

func TestControlPlaneBinaryIsCompiledOnlyIfItCannotBeDownloaded(t *testing.T) {
	prebuilt := &shelf{dir: t.TempDir(), programs: []string{Etcd, KubeAPIServer}}
	compiled := &shelf{dir: t.TempDir(), programs: []string{Etcd, KubeAPIServer, KubeControllerManager}}
	paths := obtained(t, []source{prebuilt, compiled}, Etcd, KubeAPIServer, KubeControllerManager)
	for name, want := range map[string]*shelf{Etcd: prebuilt, KubeAPIServer: prebuilt, KubeControllerManager: compiled} {
		if filepath.Dir(paths[name]) != want.dir {
			t.Errorf("%s is %s, want one in %s", name, paths[name], want.dir)
		}
	}
}

func TestEtcdIsCompiledOnceAndReusedWhenItsDownloadIsUnavailable(t *testing.T) {
	offline := &shelf{dir: t.TempDir(), programs: []string{Etcd}, fails: unavailableError("no network")}
	compiled := &shelf{dir: t.TempDir(), programs: []string{Etcd}}
	for range 2 {
		if path := obtained(t, []source{offline, compiled}, Etcd)[Etcd]; filepath.Dir(path) != compiled.dir {
			t.Errorf("etcd is %s", path)
		}
	}
	if offline.fetched != 1 || compiled.fetched != 1 {
		t.Errorf("%d downloads and %d builds, want one each", offline.fetched, compiled.fetched)
	}
}

func TestAPIServerAndControllerManagerComeFromTheSameRelease(t *testing.T) {
	whole := &shelf{dir: t.TempDir(), programs: []string{KubeAPIServer, KubeControllerManager}}
	earlier := &shelf{dir: t.TempDir(), programs: []string{KubeAPIServer}}
	obtained(t, []source{earlier}, KubeAPIServer)
	paths := obtained(t, []source{whole, earlier}, KubeAPIServer, KubeControllerManager)
	if filepath.Dir(paths[KubeAPIServer]) != filepath.Dir(paths[KubeControllerManager]) {
		t.Errorf("two releases: %v", paths)
	}
}

func TestErrorNamesTheUnavailableProgramAndTheReason(t *testing.T) {
	broken := &shelf{dir: t.TempDir(), programs: []string{Etcd}, fails: errors.New("the disk is full")}
	for name, want := range map[string]string{Etcd: "getting etcd: the disk is full", "etdc": "getting etdc: it is not among"} {
		err := obtain(t.Context(), io.Discard, []source{broken}, []string{name}, map[string]string{})
		if err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestDownloadedAPIServerIsIgnoredWhenPrebuiltBinariesAreDisabled(t *testing.T) {
	t.Setenv("SLUICE_CACHE", t.TempDir())
	path, err := condaKubernetes.path(t.Context(), KubeAPIServer)
	if err = errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, nil, 0o755)); err != nil {
		t.Fatal(err)
	}
	for value, want := range map[string]string{"": path, "false": ""} {
		t.Setenv(EnvPrebuilt, value)
		if got, err := cached(t.Context(), sources(), KubeAPIServer); got != want || err != nil {
			t.Errorf("%s=%s: got %q, %v, want %q", EnvPrebuilt, value, got, err, want)
		}
	}
}
