package kafka

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"text/template"

	"golang.org/x/mod/semver"
)

// DefaultVersion is the Kafka that a test starts if it names none. The product's default is configdef.Latest.
const DefaultVersion = "4.3.2"

// NextVersion is the version to which docs/guides/upgrade-kafka.md upgrades from DefaultVersion.
const NextVersion = "4.4.0"

// release is what has to be known of a version of Kafka to run it.
type release struct {
	// metadata is the version's own metadata version: the one that a new
	// cluster is formatted with.
	metadata string
	// log4j is the version of Log4j that this Kafka is built with; its binding
	// to SLF4J is no dependency of Kafka's artifacts, and brokers without it
	// log nothing. It is empty for Kafka 3, which has Log4j 1.
	log4j string
	// zooKeeper has its brokers use ZooKeeper in place of KRaft.
	zooKeeper bool
}

var releases = map[string]release{
	"4.2.1": {metadata: "4.2-IV1", log4j: "2.25.4"},
	"4.3.2": {metadata: "4.3-IV0", log4j: "2.25.4"},
	"4.4.0": {metadata: "4.4-IV2", log4j: "2.25.4"},
}

// Versions of Kafka 3, in which Sluice only moves replicas and manages topics.
const (
	KRaft3     = "3.9.1"
	ZooKeeper3 = "3.6.2"
)

var kafka3 = map[string]release{KRaft3: {metadata: "3.9-IV0"}, ZooKeeper3: {zooKeeper: true}}

// Versions returns the Kafka versions that tests can start and that Sluice runs, in ascending order.
func Versions() []string { return slices.Sorted(maps.Keys(releases)) }

// EnvVersions selects the versions for the tests whose result depends on Kafka's version: all, or a comma-separated list.
const EnvVersions = "SLUICE_KAFKA_VERSIONS"

// SelectedVersions returns the versions that EnvVersions names, or else DefaultVersion.
func SelectedVersions() []string {
	list := cmp.Or(os.Getenv(EnvVersions), DefaultVersion)
	if list == "all" {
		return Versions()
	}
	return strings.Split(list, ",")
}

// MetadataVersion returns the metadata version of a new cluster, for one of Versions.
func MetadataVersion(version string) string { return releases[version].metadata }

// HasCordons reports whether a version has cordoned.log.dirs (KIP-1066).
func HasCordons(version string) bool { return semver.Compare("v"+version, "v4.3") >= 0 }

func releaseOf(version string) (release, error) {
	r, known := releases[version]
	if !known {
		r, known = kafka3[version]
	}
	if !known {
		return release{}, fmt.Errorf("kafka %s is not among the known versions (%s); add it to releases in test/kafka/version.go",
			version, strings.Join(Versions(), ", "))
	}
	return r, nil
}

// pom lists a broker and, from Kafka 4 on, the command-line tools.
var pom = template.Must(template.New("pom.xml").Parse(`<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>dev.sluice.test</groupId>
  <artifactId>kafka</artifactId>
  <version>{{.Kafka}}</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka_2.13</artifactId>
      <version>{{.Kafka}}</version>
    </dependency>
{{- if .Log4j}}
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-tools</artifactId>
      <version>{{.Kafka}}</version>
    </dependency>
    <dependency>
      <groupId>org.apache.logging.log4j</groupId>
      <artifactId>log4j-slf4j-impl</artifactId>
      <version>{{.Log4j}}</version>
    </dependency>
{{- else}}
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-reload4j</artifactId>
      <version>1.7.36</version>
    </dependency>
{{- end}}
  </dependencies>
</project>
`))
