package kafka

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"
)

//go:embed Counters.java
var countersSource []byte

const countersClass = "dev.sluice.test.Counters"

// Counters are a broker's own counters since its start, as its MBeans show them.
type Counters struct {
	At time.Time
	// BytesIn and BytesOut are the counts of BytesInPerSec and BytesOutPerSec: from producers, and to consumers.
	BytesIn, BytesOut int64
	// ReplicationIn and ReplicationOut are the bytes from leaders, and to followers.
	ReplicationIn, ReplicationOut int64
	// Processor is the CPU time of the broker's process.
	Processor time.Duration
}

// Counters reads the counters of all running brokers, which takes only milliseconds. It needs Options.Counters.
func (c *Cluster) Counters(ctx context.Context) (map[int32]Counters, error) {
	if !c.options.Counters {
		return nil, errors.New("reading the counters of kafka: start it with Options.Counters")
	}
	all := map[int32]Counters{}
	for _, n := range c.nodes {
		if !n.isBroker() || n.process.ended() {
			continue
		}
		var err error
		if all[n.id], err = n.readCounters(ctx); err != nil {
			return nil, fmt.Errorf("reading the counters of broker %d (its log is %s): %w", n.id, n.logPath(), err)
		}
	}
	return all, nil
}

func (n *node) readCounters(ctx context.Context) (out Counters, _ error) {
	ctx, cancel := context.WithTimeout(ctx, grace)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", n.counters.Address())
	if err != nil {
		return out, err
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	_, err = fmt.Fscanln(conn, &out.BytesIn, &out.BytesOut, &out.ReplicationIn, &out.ReplicationOut, &out.Processor)
	out.At = time.Now()
	return out, err
}

// compileCounters puts the class on the class path of the nodes.
func (c *Cluster) compileCounters(ctx context.Context) error {
	dir := filepath.Join(c.dir, "counters")
	source := filepath.Join(dir, "Counters.java")
	if err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(source, countersSource, 0o644)); err != nil {
		return fmt.Errorf("writing the reader of kafka's counters: %w", err)
	}
	// Many Java runtimes lack the javac program, but still have the compiler module.
	cmd := exec.CommandContext(ctx, c.java, "-XX:TieredStopAtLevel=1", "-m", "jdk.compiler/com.sun.tools.javac.Main", "-d", dir, source)
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("compiling the reader of kafka's counters, which needs a JDK: %w\n%s", err, output)
	}
	c.options.ClassPath = append(slices.Clip(c.options.ClassPath), dir)
	return nil
}
