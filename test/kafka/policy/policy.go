// Package policy has policies for the creation of topics (KIP-108) and for changes of their configs (KIP-133), as an
// administrator of Kafka would write them.
package policy

import (
	"context"
	"embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/sluice-kafka/sluice/test/kafka"
)

// Class is the value for the broker config create.topic.policy.class.name. It refuses topics whose names end with "forbidden".
const Class = "dev.sluice.test.RefuseForbidden"

// Reason is what the policy says.
const Reason = "names must not end with forbidden"

// AlterClass is the value for the broker config alter.config.policy.class.name. It refuses to remove FixedOption, or to give it
// another value than FixedValue. Kafka also applies this policy to the configs of a new topic.
const AlterClass = "dev.sluice.test.FixedMessageSize"

// The topic config and value that AlterClass protects.
const (
	FixedOption = "max.message.bytes"
	FixedValue  = "2000000"
)

//go:embed *.java
var sources embed.FS

// Available returns the reason why the policy cannot be compiled here, or nil.
func Available() error {
	if _, err := exec.LookPath("javac"); err != nil {
		return fmt.Errorf("a policy of the test's own needs a Java compiler: %w", err)
	}
	return nil
}

// Compile compiles the policies for a version of Kafka into a folder, which is for the
// brokers' class path.
func Compile(ctx context.Context, version, dir string) error {
	libs, err := kafka.Fetch(ctx, version, os.Stderr)
	if err != nil {
		return err
	}
	if err := os.CopyFS(dir, sources); err != nil {
		return fmt.Errorf("writing the sources of the policies: %w", err)
	}
	cmd := exec.CommandContext(ctx, "javac", "-cp", filepath.Join(libs, "*"), "-d", dir,
		filepath.Join(dir, "RefuseForbidden.java"), filepath.Join(dir, "FixedMessageSize.java"))
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("compiling the policies: %w\n%s", err, output)
	}
	return nil
}
