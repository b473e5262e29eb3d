package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// writeArchive writes the archive and the SBOM for a platform. run-released.sh relies on the
// name of the archive.
func (r release) writeArchive(dir, platform string) error {
	goos, goarch, ok := strings.Cut(platform, "/")
	if !ok {
		return errors.New("the architecture is missing: write platforms as linux/amd64")
	}
	b, err := r.build(goos, goarch)
	if err != nil {
		return err
	}
	archive, err := r.pack([]file{
		{name: "sluice", mode: 0o755, data: b.executable},
		{name: "kubectl-sluice", mode: 0o777, link: "sluice"},
		{name: "kubectl_complete-sluice", mode: 0o777, link: "sluice"},
		{name: "LICENSES.txt", mode: 0o644, data: b.licenses},
	})
	if err != nil {
		return err
	}
	base := filepath.Join(dir, fmt.Sprintf("sluice_%s_%s_%s", r.version, goos, goarch))
	return errors.Join(os.WriteFile(base+".tar.gz", archive, 0o644), os.WriteFile(base+".cdx.json", b.sbom, 0o644))
}

// file is an entry of an archive. The name of a folder ends with a slash.
type file struct {
	name, link string
	mode       int64
	data       []byte
}

// pack returns a compressed tar archive of files that root owns.
func (r release) pack(files []file) ([]byte, error) {
	var out bytes.Buffer
	compressed := gzip.NewWriter(&out)
	archive := tar.NewWriter(compressed)
	for _, f := range files {
		header := &tar.Header{Name: f.name, Mode: f.mode, Size: int64(len(f.data)), ModTime: r.created}
		if f.link != "" {
			header.Typeflag, header.Linkname = tar.TypeSymlink, f.link
		}
		if err := archive.WriteHeader(header); err != nil {
			return nil, err
		}
		if _, err := archive.Write(f.data); err != nil {
			return nil, err
		}
	}
	err := errors.Join(archive.Close(), compressed.Close())
	return out.Bytes(), err
}
