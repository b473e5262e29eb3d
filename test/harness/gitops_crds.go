package harness

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"

	"sigs.k8s.io/yaml"
)

// pinnedModule is a Go module that tests only read files from, so no go.mod lists it.
type pinnedModule struct {
	pathAtVersion string
	sum           string // as in a go.sum
}

var (
	argoCDModule = pinnedModule{
		pathAtVersion: "github.com/argoproj/argo-cd/v3@v3.4.19",
		sum:           "h1:33M4mX/7UhbirLFDsq9rOgbu/hP/IU1GD0keuVqvgmQ=",
	}
	// The Flux Operator ships the manifests of all controllers of each Flux release.
	fluxOperatorModule = pinnedModule{
		pathAtVersion: "github.com/controlplaneio-fluxcd/flux-operator@v0.59.0",
		sum:           "h1:jByuiWYtjSJxucGHuz68tV0DeVFz5CYrKQYfxAwE7lE=",
	}
)

const fluxManifests = "config/data/flux/v2.9.5/"

// GitOpsCRDs returns the paths of three YAML files in CacheDir, with one CRD each: Argo CD's
// Application, and Flux's GitRepository and HelmRelease.
func GitOpsCRDs(ctx context.Context) ([]string, error) {
	cache, err := CacheDir()
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(cache, "gitops-crds")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	var paths []string
	for _, crd := range []struct {
		module     pinnedModule
		file, name string
	}{
		{argoCDModule, "manifests/crds/application-crd.yaml", "applications.argoproj.io"},
		{fluxOperatorModule, fluxManifests + "source-controller.yaml", "gitrepositories.source.toolkit.fluxcd.io"},
		{fluxOperatorModule, fluxManifests + "helm-controller.yaml", "helmreleases.helm.toolkit.fluxcd.io"},
	} {
		manifests, err := crd.module.readFile(ctx, crd.file)
		if err != nil {
			return nil, fmt.Errorf("reading %s: %w", crd.module.pathAtVersion, err)
		}
		path := filepath.Join(dir, crd.name+".yaml")
		if err := extractCRD(manifests, crd.name, path); err != nil {
			return nil, fmt.Errorf("extracting %s from %s: %w", crd.name, crd.file, err)
		}
		paths = append(paths, path)
	}
	return paths, nil
}

// readFile downloads the module unless Go has cached it, and returns one of its files.
func (m pinnedModule) readFile(ctx context.Context, name string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, "go", "mod", "download", "-json", m.pathAtVersion)
	// Outside of the repository, the command cannot change go.sum.
	cmd.Dir = os.TempDir()
	cmd.Env = append(cmd.Environ(), "GOTOOLCHAIN=local")
	cmd.Stderr = os.Stderr
	// The command fails for a module that needs a newer Go, but still reports the archive and its
	// checksum. That is enough, because nothing is compiled.
	raw, runErr := cmd.Output()
	var downloaded struct{ Zip, Sum, Error string }
	if err := json.Unmarshal(raw, &downloaded); err != nil {
		return nil, errors.Join(runErr, err)
	}
	if downloaded.Zip == "" {
		return nil, fmt.Errorf("the download failed: %s", downloaded.Error)
	}
	if downloaded.Sum != m.sum {
		return nil, fmt.Errorf("the checksum is %q, want %q", downloaded.Sum, m.sum)
	}
	archive, err := zip.OpenReader(downloaded.Zip)
	if err != nil {
		return nil, err
	}
	content, err := fs.ReadFile(archive, m.pathAtVersion+"/"+name)
	return content, errors.Join(err, archive.Close())
}

// extractCRD replaces the file at path atomically, because concurrent test runs share the cache.
func extractCRD(manifests []byte, name, path string) error {
	objects, err := DecodeYAML(bytes.NewReader(manifests))
	if err != nil {
		return err
	}
	for _, object := range objects {
		if object.GetName() != name {
			continue
		}
		content, err := yaml.Marshal(object.Object)
		if err != nil {
			return err
		}
		temporary, err := os.CreateTemp(filepath.Dir(path), "partial-")
		if err != nil {
			return err
		}
		_, err = temporary.Write(content)
		if err := errors.Join(err, temporary.Close()); err != nil {
			return err
		}
		return os.Rename(temporary.Name(), path)
	}
	return errors.New("the file has no such CRD")
}
