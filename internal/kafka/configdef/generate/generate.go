// Package generate reads the broker and topic configs from Kafka's own classes, and makes the table of package configdef from
// them. It needs Java 17 or newer and Maven; `make generate-options` runs it.
package generate

import (
	"bytes"
	"context"
	"embed"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
)

// Versions are the Kafka versions that the table covers: for each minor version, the newest patch release that Maven Central
// had when the list was last updated. They are in ascending order.
var Versions = []string{"4.0.2", "4.1.2", "4.2.2", "4.3.2", "4.4.0"}

// javaProject holds the Maven project and the Java program that read Kafka's config definitions.
//
//go:embed pom.xml Options.java
var javaProject embed.FS

// Options are the config definitions of one Kafka version.
type Options struct {
	// MetadataVersions are the metadata versions that this Kafka version supports, in ascending order.
	MetadataVersions []string `json:"metadataVersions"`
	// OldestLevel is the feature level of the first entry of MetadataVersions.
	OldestLevel int16              `json:"oldestLevel"`
	Topic       []configdef.Option `json:"topic"`
	Broker      []configdef.Option `json:"broker"`
}

// Read extracts the config definitions from the classes of one Kafka version. Maven downloads the jars that are missing from
// its local repository (about 100 MB).
func Read(ctx context.Context, version string) (Options, error) {
	var options Options
	data, err := runJavaProgram(ctx, version, "options", nil)
	if err != nil {
		return Options{}, err
	}
	if err := json.Unmarshal(data, &options); err != nil {
		return Options{}, fmt.Errorf("decoding the config definitions of kafka %s: %w", version, err)
	}
	return options, nil
}

// ValidationResult is the result of Kafka's parsing and validation of one config value.
type ValidationResult struct {
	Scope  string `json:"scope"` // topic or broker
	Option string `json:"option"`
	Value  string `json:"value"`
	// Parsed reports whether the value has the config's type, and Accepted whether it also passes the config's validator.
	Parsed   bool `json:"parsed"`
	Accepted bool `json:"accepted"`
	// Formatted is the parsed value, converted back to a string by Kafka.
	Formatted string `json:"shown"`
}

// ValidateValues passes each of the values to the parser and validator of every config in a Kafka version, and returns the results.
func ValidateValues(ctx context.Context, version string, values []string) ([]ValidationResult, error) {
	input, err := json.Marshal(values)
	if err != nil {
		return nil, fmt.Errorf("encoding the values to try: %w", err)
	}
	data, err := runJavaProgram(ctx, version, "try", input)
	if err != nil {
		return nil, err
	}
	var readings []ValidationResult
	if err := json.Unmarshal(data, &readings); err != nil {
		return nil, fmt.Errorf("decoding the validation results of kafka %s: %w", version, err)
	}
	return readings, nil
}

// runJavaProgram runs Options.java with the jars of a Kafka version, and returns the program's JSON output. mode is "options"
// to list the config definitions, or "try" to validate the values in input.
func runJavaProgram(ctx context.Context, version, mode string, input []byte) ([]byte, error) {
	dir, err := os.MkdirTemp("", "sluice-options-")
	if err != nil {
		return nil, fmt.Errorf("making a folder for the options of kafka %s: %w", version, err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if err := os.CopyFS(dir, javaProject); err != nil {
		return nil, fmt.Errorf("writing the program that reads kafka's options: %w", err)
	}
	classpath, in, out := filepath.Join(dir, "classpath"), filepath.Join(dir, "in.json"), filepath.Join(dir, "out.json")
	if err := os.WriteFile(in, input, 0o600); err != nil {
		return nil, fmt.Errorf("writing the values to try: %w", err)
	}
	if err := runCommand(ctx, "mvn", "-q", "-B", "-f", filepath.Join(dir, "pom.xml"), "-Dkafka.version="+version,
		"dependency:build-classpath", "-Dmdep.outputFile="+classpath); err != nil {
		return nil, fmt.Errorf("fetching kafka %s with maven (is Maven Central reachable?): %w", version, err)
	}
	jars, err := os.ReadFile(classpath)
	if err != nil {
		return nil, fmt.Errorf("reading the class path of kafka %s: %w", version, err)
	}
	if err := runCommand(ctx, javaExecutable(), "-cp", strings.TrimSpace(string(jars)),
		filepath.Join(dir, "Options.java"), mode, in, out); err != nil {
		return nil, fmt.Errorf("running Options.java with the jars of kafka %s: %w", version, err)
	}
	data, err := os.ReadFile(out)
	if err != nil {
		return nil, fmt.Errorf("reading the output of Options.java for kafka %s: %w", version, err)
	}
	return data, nil
}

func javaExecutable() string {
	if home := os.Getenv("JAVA_HOME"); home != "" {
		return filepath.Join(home, "bin", "java")
	}
	return "java"
}

func runCommand(ctx context.Context, name string, args ...string) error {
	var output bytes.Buffer
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("running %s: %w\n%s", filepath.Base(name), err, output.String())
	}
	return nil
}

// Table reads the configs of all Versions and merges identical definitions. It writes its progress to out.
func Table(ctx context.Context, out io.Writer) (configdef.Table, error) {
	var t configdef.Table
	for _, version := range Versions {
		_, _ = fmt.Fprintf(out, "extracting the config definitions of Kafka %s (a few seconds; about 100 MB are fetched the first time) ...\n", version)
		options, err := Read(ctx, version)
		if err != nil {
			return configdef.Table{}, err
		}
		t.Releases = append(t.Releases, configdef.Release{Kafka: version, OldestLevel: options.OldestLevel, MetadataVersions: options.MetadataVersions})
		t.Topic = mergeDefinitions(t.Topic, version, options.Topic)
		t.Broker = mergeDefinitions(t.Broker, version, options.Broker)
	}
	return t, nil
}
