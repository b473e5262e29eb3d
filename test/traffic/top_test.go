package traffic_test

import (
	"bufio"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestTopCommandShowsTheTrafficOfRealBrokers runs the program that make has built.
func TestTopCommandShowsTheTrafficOfRealBrokers(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Traffic)
	cluster := kafkatest.Start(t, kafka.Options{
		Users: map[string]string{"sluice": "secret"}, Listeners: []kafka.Listener{{Name: "LOGIN", Mechanisms: []string{"PLAIN"}}},
	})
	kafkatest.PrepareTraffic(t, cluster.Bootstrap())
	properties := filepath.Join(t.TempDir(), "client.properties")
	if err := os.WriteFile(properties, []byte(`security.protocol=SASL_PLAINTEXT
sasl.mechanism=PLAIN
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="sluice" password="secret";
`), 0o600); err != nil {
		t.Fatal(err)
	}
	top := func(window string) *exec.Cmd {
		return exec.CommandContext(t.Context(), "../../bin/sluice", "top", "--bootstrap-server", cluster.At("LOGIN")[0], "--command-config", properties, "--window", window)
	}
	out, err := top("10s").CombinedOutput()
	t.Logf("%s", out)
	if err != nil || !regexp.MustCompile(`(?m)^busy-0 +0 +[\d.]+ kB/s +[\d.]+ kB/s +\d+  █+`).Match(out) {
		t.Errorf("the busy partition is not listed: %v", err)
	}

	cmd := top("10m")
	pipe, err := cmd.StderrPipe()
	if err := errors.Join(err, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	said := bufio.NewReader(pipe)
	_, err = said.ReadString('\n')
	if err := errors.Join(err, cmd.Process.Signal(os.Interrupt)); err != nil {
		t.Fatal(err)
	}
	out, _ = io.ReadAll(said)
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 1 || !strings.Contains(string(out), "stopped before the window was over") {
		t.Errorf("after Ctrl-C: %v: %s", err, out)
	}
}
