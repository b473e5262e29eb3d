package integration

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/kafka/traffic"
)

// commandDrains drains a broker of a plain Kafka as a user does, without
// Kubernetes: it previews the plan, starts it, presses Ctrl-C and continues later.
func (r *moved) commandDrains(t *testing.T) {
	c := r.commandLine(t)
	c.topic(t, "orders", []int32{0, 1}, []int32{1, 2}, []int32{2, 0}, []int32{0, 2})
	c.fill(t, "orders", 4, 8<<20)
	load, err := traffic.Start(c.cluster.Bootstrap(), "orders")
	if err != nil {
		t.Fatal(err)
	}

	out, code := c.run(t, nil, "--remove-brokers", "2", "--dry-run")
	if code != 0 || !strings.Contains(out, "move all replicas off broker 2") || c.inFlight(t) > 0 || c.on(t, 2) != 3 {
		t.Fatalf("dry run: exit code %d\n%s", code, out)
	}
	for line := range strings.Lines(out) {
		if len([]rune(line)) > 81 {
			t.Errorf("more than 80 columns: %s", line)
		}
	}
	out, code = c.run(t, func(p *os.Process) error {
		c.waitForCopies(t)
		return p.Signal(syscall.SIGINT)
	}, "--remove-brokers", "2", "--throttle", "1MB", "--yes")
	if code != 1 || !strings.Contains(out, "Stopped: ") {
		t.Fatalf("interrupted: exit code %d\n%s", code, out)
	}
	c.atRest(t, "orders")
	if c.on(t, 2) == 0 {
		t.Errorf("it was not stopped in the middle:\n%s", out)
	}
	out, code = c.run(t, nil, "--remove-brokers", "2", "--yes")
	if code != 0 || !strings.Contains(out, "Continuing the rebalance") || !strings.Contains(out, "No replica is left") {
		t.Errorf("resumed: exit code %d\n%s", code, out)
	}
	c.atRest(t, "orders")
	if n := c.on(t, 2); n > 0 {
		t.Errorf("%d replicas are left on broker 2", n)
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if report, err := load.Stop(ctx); err != nil || report.Lost > 0 {
		t.Errorf("%+v, %v", report, err)
	}
}

// commandLine is a user's shell, in a folder of its own.
type commandLine struct {
	*moved
	binary, dir string
	// connection has the flags that say where Kafka is, and who the user is.
	connection []string
	// limits allow for the disk of this machine, which may be rather full.
	limits []string
}

func (r *moved) commandLine(t *testing.T) *commandLine {
	t.Helper()
	binary, err := harness.Binary(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return &commandLine{moved: r, binary: binary, dir: t.TempDir(), limits: []string{"--disk-limit", "99%"}, connection: []string{"--bootstrap-server", strings.Join(r.cluster.Bootstrap(), ",")}}
}

func (c *commandLine) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, c.binary, slices.Concat([]string{"rebalance"}, c.limits, c.connection, args)...)
	cmd.Dir = c.dir
	return cmd
}

// run returns what the command wrote, and its exit code. While it runs, meanwhile is
// called.
func (c *commandLine) run(t *testing.T, meanwhile func(*os.Process) error, args ...string) (string, int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	cmd := c.command(ctx, args...)
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if meanwhile != nil {
		if err := meanwhile(cmd.Process); err != nil {
			t.Error(err)
		}
	}
	_ = cmd.Wait() // the exit code says it
	t.Logf("sluice %s: %s\n%s", strings.Join(cmd.Args[1:], " "), cmd.ProcessState, &out)
	return out.String(), cmd.ProcessState.ExitCode()
}

// fill writes the given number of bytes to each partition.
func (c *commandLine) fill(t *testing.T, topic string, partitions int32, size int) {
	t.Helper()
	producer, err := kgo.NewClient(kgo.SeedBrokers(c.cluster.Bootstrap()...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	var records []*kgo.Record
	const each = 512 << 10
	for id := range partitions {
		for range size / each {
			records = append(records, &kgo.Record{Topic: topic, Partition: id, Key: []byte("filler"), Value: make([]byte, each)})
		}
	}
	if err := producer.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

func (c *commandLine) partitions(t *testing.T) []observed.Partition {
	t.Helper()
	partitions, err := c.Partitions(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return partitions
}

func (c *commandLine) inFlight(t *testing.T) int {
	t.Helper()
	n := 0
	for _, p := range c.partitions(t) {
		if len(p.Adding)+len(p.Removing) > 0 {
			n++
		}
	}
	return n
}

func (c *commandLine) on(t *testing.T, broker int32) int {
	t.Helper()
	n := 0
	for _, p := range c.partitions(t) {
		if slices.Contains(p.Replicas, broker) {
			n++
		}
	}
	return n
}

func (c *commandLine) waitForCopies(t *testing.T) {
	t.Helper()
	kafkatest.Eventually(t, func(context.Context) error {
		if c.inFlight(t) == 0 {
			return errors.New("nothing is in flight")
		}
		return nil
	})
}

// atRest fails unless no reassignment is in flight and no throttle is set, once all brokers have caught up.
func (c *commandLine) atRest(t *testing.T, topics ...string) {
	t.Helper()
	kafkatest.Eventually(t, func(context.Context) error {
		if n := c.inFlight(t); n > 0 {
			return fmt.Errorf("%d reassignments are in flight", n)
		}
		return nil
	})
	c.notThrottled(t, topics...)
}
