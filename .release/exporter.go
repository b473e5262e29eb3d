package main

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	cyclonedx "github.com/CycloneDX/cyclonedx-go"
)

// The image has Prometheus's JMX exporter, which the pods of Kafka copy from it.
const (
	exporterGroup   = "io.prometheus.jmx"
	exporterName    = "jmx_prometheus_javaagent"
	exporterVersion = "1.0.1"
	exporterSHA256  = "7d61f737fd661610ccc14aea79764faa1ea94a340cbc8f0029b3d2edea3d80c1"
	exporterNotice  = "=== " + exporterName + ".jar\n\nThe Prometheus JMX exporter " + exporterVersion + ", unmodified (https://github.com/prometheus/jmx_exporter).\n" +
		"It and the libraries in it, the Prometheus Java client and SnakeYAML, are under the Apache License 2.0.\n" +
		"It also contains Protocol Buffers by Google, under the 3-clause BSD license. Both licenses are printed above.\n"
)

// exporter returns the jar. Maven fetches it, so that the user's mirrors apply.
func (r release) exporter() ([]byte, error) {
	path, err := filepath.Abs(filepath.Join(r.out, exporterName+"-"+exporterVersion+".jar"))
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(path); err != nil {
		const artifact = exporterGroup + ":" + exporterName + ":" + exporterVersion
		out, err := exec.Command("mvn", "--batch-mode", "--quiet", "dependency:copy", "-Dartifact="+artifact, "-DoutputDirectory="+filepath.Dir(path)).CombinedOutput()
		if err != nil {
			return nil, fmt.Errorf("fetching %s: %w: install Maven, or download the jar from Maven Central to %s\n%s", artifact, err, path, out)
		}
	}
	jar, err := os.ReadFile(path)
	if err == nil && fmt.Sprintf("%x", sha256.Sum256(jar)) != exporterSHA256 {
		return nil, fmt.Errorf("%s does not have the SHA-256 checksum %s: delete it, and build again", path, exporterSHA256)
	}
	return jar, err
}

// withExporter adds the exporter to the SBOM of the executable.
func withExporter(sbom []byte) ([]byte, error) {
	var bom cyclonedx.BOM
	if err := cyclonedx.NewBOMDecoder(bytes.NewReader(sbom), cyclonedx.BOMFileFormatJSON).Decode(&bom); err != nil {
		return nil, err
	}
	const url = "pkg:maven/" + exporterGroup + "/" + exporterName + "@" + exporterVersion
	*bom.Components = append(*bom.Components, cyclonedx.Component{
		BOMRef: url, PackageURL: url, Type: cyclonedx.ComponentTypeLibrary, Group: exporterGroup, Name: exporterName, Version: exporterVersion,
		Hashes: &[]cyclonedx.Hash{{Algorithm: cyclonedx.HashAlgoSHA256, Value: exporterSHA256}},
	})
	var out bytes.Buffer
	err := cyclonedx.NewBOMEncoder(&out, cyclonedx.BOMFileFormatJSON).SetPretty(true).Encode(&bom)
	return out.Bytes(), err
}
