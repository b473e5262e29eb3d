package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/sluice-kafka/sluice/test/kafka"
)

// consolePause is how long Java may rest between two runs of a tool.
const consolePause = 5 * time.Second

// console writes lines to a topic, with a new process of Kafka's console producer for each.
type console struct {
	*cluster
	dir   string
	lines int
}

// startConsole writes until the connections are stopped, whose failures include those of the tool.
func (c *cluster) startConsole(all *connections) *console {
	c.t.Helper()
	libs, err := kafka.Fetch(c.t.Context(), c.version, os.Stderr)
	if err != nil {
		c.t.Fatal(err)
	}
	written := &console{cluster: c, dir: c.t.TempDir()}
	if err := kafka.WriteTools(written.dir, libs); err != nil {
		c.t.Fatal(err)
	}
	all.done.Go(func() {
		for all.ctx.Err() == nil {
			if err := written.write(all.ctx); err != nil && all.ctx.Err() == nil {
				all.refused(err)
			}
			select {
			case <-all.ctx.Done():
			case <-time.After(consolePause):
			}
		}
	})
	return written
}

// write writes one line. A tool that cannot connect only complains, and tries again.
func (c *console) write(ctx context.Context) error {
	out, err := c.run(ctx, fmt.Sprintf("line %d\n", c.lines), "kafka-console-producer.sh", "--topic", "console")
	if err != nil || strings.Contains(out, "ERROR") || strings.Contains(out, "WARN") {
		return fmt.Errorf("kafka-console-producer.sh: %w\n%s", err, out)
	}
	c.lines++
	return nil
}

func (c *console) run(ctx context.Context, input, tool string, args ...string) (string, error) {
	properties := filepath.Join(c.dir, "client.properties")
	trust := filepath.Join(c.dir, "ca.p12")
	for path, text := range map[string]string{
		trust:      c.secretData(name+"-cluster-ca-cert", "ca.p12"),
		properties: "security.protocol=SSL\nssl.truststore.type=PKCS12\nssl.truststore.location=" + trust + "\nssl.truststore.password=" + c.secretData(name+"-cluster-ca-cert", "ca.password") + "\n",
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			return "", err
		}
	}
	cmd := exec.CommandContext(ctx, filepath.Join(c.dir, tool), append([]string{"--bootstrap-server", bootstrap(9093), "--command-config", properties}, args...)...)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// stopAndVerify reads all lines with the console consumer.
func (c *console) stopAndVerify() {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), 2*time.Minute)
	defer cancel()
	lines := c.lines
	out, err := c.run(ctx, "", "kafka-console-consumer.sh", "--topic", "console", "--from-beginning", "--max-messages", fmt.Sprint(lines), "--timeout-ms", "60000")
	if lines == 0 || err != nil || strings.Count(out, "line ") != lines {
		c.t.Errorf("kafka-console-consumer.sh read %d of %d lines: %v\n%s", strings.Count(out, "line "), lines, err, out)
	}
	c.t.Logf("%d processes of Kafka's console producer", lines)
}
