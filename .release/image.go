package main

import (
	"bytes"
	"encoding/pem"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// writeImage replaces dir with an OCI layout that has one image for all architectures, and
// prints its digest.
func (r release) writeImage(dir string) error {
	index := mutate.Annotations(empty.Index, r.labels()).(v1.ImageIndex)
	for arch := range strings.FieldsSeq(r.archs) {
		image, err := r.image(arch)
		if err != nil {
			return fmt.Errorf("building the image for %s: %w", arch, err)
		}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{
			Add: image, Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: "linux", Architecture: arch}},
		})
	}
	digest, err := index.Digest()
	if err != nil {
		return err
	}
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	tagged := mutate.AppendManifests(empty.Index, mutate.IndexAddendum{
		Add: index, Descriptor: v1.Descriptor{Annotations: map[string]string{"org.opencontainers.image.ref.name": r.version}},
	})
	if _, err := layout.Write(dir, tagged); err != nil {
		return fmt.Errorf("writing the image to %s: %w", dir, err)
	}
	fmt.Printf("%s:%s@%s\n", dir, r.version, digest)
	return nil
}

func (r release) image(arch string) (v1.Image, error) {
	layer, err := r.layer(arch)
	if err != nil {
		return nil, err
	}
	created := v1.Time{Time: r.created}
	image := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	image, err = mutate.ConfigFile(image, &v1.ConfigFile{
		OS: "linux", Architecture: arch, Created: created, RootFS: v1.RootFS{Type: "layers"},
		// The kubelet can verify runAsNonRoot only if the user is a number.
		Config: v1.Config{Entrypoint: []string{"/sluice"}, User: "65532:65532", WorkingDir: "/", Labels: r.labels()},
	})
	if err != nil {
		return nil, err
	}
	return mutate.Append(image, mutate.Addendum{Layer: layer, History: v1.History{Created: created, CreatedBy: "make image"}})
}

func (r release) layer(arch string) (v1.Layer, error) {
	exporter, err := r.exporter()
	if err != nil {
		return nil, err
	}
	b, err := r.build("linux", arch)
	if err != nil {
		return nil, err
	}
	if b.sbom, err = withExporter(b.sbom); err != nil {
		return nil, fmt.Errorf("adding the exporter to the SBOM: %w", err)
	}
	packed, err := r.pack([]file{
		{name: "LICENSES.txt", mode: 0o644, data: append(b.licenses, exporterNotice...)},
		{name: "etc/", mode: 0o755},
		{name: "etc/ssl/", mode: 0o755},
		{name: "etc/ssl/certs/", mode: 0o755},
		{name: "etc/ssl/certs/ca-certificates.crt", mode: 0o644, data: publicCAs()},
		{name: exporterName + ".jar", mode: 0o644, data: exporter},
		{name: "sbom.cdx.json", mode: 0o644, data: b.sbom},
		{name: "sluice", mode: 0o755, data: b.executable},
	})
	if err != nil {
		return nil, err
	}
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(packed)), nil }
	return tarball.LayerFromOpener(open, tarball.WithMediaType(types.OCILayer))
}

// publicCAs returns Mozilla's root certificates. It leaves out those that Mozilla no longer
// trusts for new certificates, because a PEM file cannot express this limit.
func publicCAs() []byte {
	var out []byte
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			out = append(out, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate})...)
		}
	}
	return out
}

func (r release) labels() map[string]string {
	return map[string]string{
		"org.opencontainers.image.title":       "Sluice",
		"org.opencontainers.image.description": "Keeps Apache Kafka on Kubernetes safe to change",
		"org.opencontainers.image.source":      "https://github.com/sluice-kafka/sluice",
		"org.opencontainers.image.licenses":    "Apache-2.0",
		"org.opencontainers.image.version":     r.version,
		"org.opencontainers.image.revision":    r.revision,
		"org.opencontainers.image.created":     r.created.Format(time.RFC3339),
	}
}
