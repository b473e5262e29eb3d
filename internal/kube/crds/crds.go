// Package crds holds the CRDs of Sluice's kinds and installs those that are missing.
//
// Sluice uses the same kinds as Strimzi, so in most clusters Strimzi has already installed the CRDs. Sluice replaces only the
// CRDs that it created itself. It never deletes a CRD, because that would delete every Kafka and every topic.
package crds

import (
	"bytes"
	"embed"
	"fmt"
	"io"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"sigs.k8s.io/yaml"
)

//go:embed *.yaml
var manifests embed.FS

// Print writes the manifests of all CRDs, sorted by name.
func Print(w io.Writer) error {
	var all bytes.Buffer
	if err := forEachManifest(func(manifest []byte) error {
		all.WriteString("---\n")
		all.Write(manifest)
		return nil
	}); err != nil {
		return err
	}
	_, err := w.Write(all.Bytes())
	return err
}

// All returns the CRDs, sorted by name.
func All() ([]*apiextensionsv1.CustomResourceDefinition, error) {
	var all []*apiextensionsv1.CustomResourceDefinition
	err := forEachManifest(func(manifest []byte) error {
		crd := &apiextensionsv1.CustomResourceDefinition{}
		all = append(all, crd)
		return yaml.UnmarshalStrict(manifest, crd)
	})
	return all, err
}

func forEachManifest(visit func(manifest []byte) error) error {
	files, err := manifests.ReadDir(".")
	if err != nil {
		return err
	}
	for _, f := range files {
		manifest, err := manifests.ReadFile(f.Name())
		if err != nil {
			return err
		}
		if err := visit(manifest); err != nil {
			return fmt.Errorf("%s: %w", f.Name(), err)
		}
	}
	return nil
}
