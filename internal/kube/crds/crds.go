// Package crds holds the CRDs of Sluice's kinds and installs those that are missing.
//
// The kinds are Strimzi's, and so are the CRDs in most clusters. Sluice creates missing CRDs, replaces
// only those that it created itself, and never deletes one: every Kafka and every topic would be deleted
// with it.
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
	if err := each(func(manifest []byte) error {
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
	err := each(func(manifest []byte) error {
		crd := &apiextensionsv1.CustomResourceDefinition{}
		all = append(all, crd)
		return yaml.UnmarshalStrict(manifest, crd)
	})
	return all, err
}

func each(do func(manifest []byte) error) error {
	files, err := manifests.ReadDir(".")
	if err != nil {
		return err
	}
	for _, f := range files {
		manifest, err := manifests.ReadFile(f.Name())
		if err != nil {
			return err
		}
		if err := do(manifest); err != nil {
			return fmt.Errorf("%s: %w", f.Name(), err)
		}
	}
	return nil
}
