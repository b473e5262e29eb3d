package integration

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/sluice-kafka/sluice/internal/cluster/brokerconfig"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestIdleSSLEngineFactoryFallsBackToTheNodesLatestCertificates covers the clients of a node that rarely connect, such as the one
// that forwards requests to the controller. The certificates that such a client last used may be from before a CA was replaced.
func TestIdleSSLEngineFactoryFallsBackToTheNodesLatestCertificates(t *testing.T) {
	suite.Declare(t, suite.Long, suite.TLS)
	t.Parallel()
	requireJDK(t)
	old, next := authority(t, "old"), authority(t, "next")
	for name, spoil := range map[string]func(*testing.T, *mutualNodes){
		"files are empty": func(t *testing.T, n *mutualNodes) {
			n.write(t, map[string][]byte{brokerconfig.NodeCertificateFile: nil, brokerconfig.ClusterCAFile: nil})
		},
		"files are missing": func(t *testing.T, n *mutualNodes) { n.write(t, nil) },
		"files change while they are read": func(t *testing.T, n *mutualNodes) {
			const differsAtEachRead = "/proc/sys/kernel/random/uuid"
			file := filepath.Join(n.files, "..data", brokerconfig.ClusterCAFile)
			if err := errors.Join(os.Remove(file), os.Symlink(differsAtEachRead, file)); err != nil {
				t.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := &mutualNodes{files: t.TempDir()}
			n.replace(t, old, old)
			original := n.read(t)
			wantTrust := startFactories(t, n.files)
			wantTrust("listener", "CN=old")
			wantTrust("idle", "CN=old")
			wantTrust("idle throughout", "CN=old")

			n.replace(t, next, next)
			wantTrust("listener", "CN=next")
			spoil(t, n)
			for _, factory := range []string{"idle", "listener", "new", "idle"} {
				wantTrust(factory, "CN=next")
			}

			// The original files return. They are the latest again, even if only a factory that still has them has seen them.
			n.write(t, original)
			wantTrust("idle throughout", "CN=old")
			spoil(t, n)
			wantTrust("listener", "CN=old")
		})
	}
}

// read returns the current files, in the form that write takes.
func (n *mutualNodes) read(t *testing.T) map[string][]byte {
	t.Helper()
	certificate, certificateErr := os.ReadFile(filepath.Join(n.files, brokerconfig.NodeCertificateFile))
	cas, casErr := os.ReadFile(filepath.Join(n.files, brokerconfig.ClusterCAFile))
	if err := errors.Join(certificateErr, casErr); err != nil {
		t.Fatal(err)
	}
	return map[string][]byte{brokerconfig.NodeCertificateFile: certificate, brokerconfig.ClusterCAFile: cas}
}

// startFactories starts a JVM whose factories read the certificates in a folder. It returns a check of the CAs that a factory trusts.
func startFactories(t *testing.T, folder string) func(factory, want string) {
	t.Helper()
	libs, err := kafka.Fetch(t.Context(), kafka.DefaultVersion, os.Stderr)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	cmd := exec.CommandContext(ctx, "java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dlog4j2.level=OFF",
		"-cp", engineFactoryFolder(t)+":"+filepath.Join(libs, "*"), filepath.Join("testdata", "TrustedCAs.java"), brokerconfig.SSLEngineFactoryClassName,
		filepath.Join(folder, brokerconfig.NodeCertificateFile), filepath.Join(folder, brokerconfig.ClusterCAFile))
	cmd.Stderr = os.Stderr
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	t.Cleanup(func() { cancel(); _ = cmd.Wait() })
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	answers := bufio.NewScanner(out)
	return func(factory, want string) {
		t.Helper()
		if _, err := fmt.Fprintln(in, factory); err != nil || !answers.Scan() {
			t.Fatalf("Java ended before it answered for the factory %q: %v", factory, errors.Join(err, answers.Err(), ctx.Err()))
		}
		if got := answers.Text(); got != want {
			t.Errorf("the factory %q trusts %s, want %s", factory, got, want)
		}
	}
}
