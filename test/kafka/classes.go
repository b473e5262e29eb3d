package kafka

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// dumpBound is how long Java may take to write the class archive on a busy machine.
const dumpBound = 5 * time.Minute

// classArchive returns the path of the class data sharing archive (JEP 350) for a Kafka version. A node that maps the archive
// starts with two thirds of the CPU time.
func classArchive(libs string) string { return filepath.Join(filepath.Dir(libs), "classes.jsa") }

// ArchiveClasses runs a node of a version of Kafka once, and keeps the classes that it
// loaded in the cache, for all nodes that start later.
func ArchiveClasses(ctx context.Context, version string, out io.Writer) error {
	libs, err := Fetch(ctx, version, out)
	if err != nil {
		return err
	}
	archive := classArchive(libs)
	if _, err := os.Stat(archive); err == nil {
		return nil
	}
	_, _ = fmt.Fprintf(out, "kafka: archiving the classes of Kafka %s (once, about 15 s) ...\n", version)
	// Java overwrites an existing file, and a node must not read a partly written archive.
	part := fmt.Sprintf("%s.part-%d", archive, os.Getpid())
	defer func() { _ = os.Remove(part) }()
	cluster, err := Start(ctx, Options{Version: version, Out: out, archiveTo: part})
	if err != nil {
		return fmt.Errorf("archiving the classes of kafka %s: %w", version, err)
	}
	defer cluster.Kill()
	ctx, cancel := context.WithTimeout(ctx, dumpBound)
	defer cancel()
	node := cluster.nodes[0].process
	if err := node.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		return fmt.Errorf("stopping the node whose classes are archived: %w", err)
	}
	select {
	case <-node.done:
	case <-ctx.Done():
		return fmt.Errorf("archiving the classes of kafka %s: %w", version, ctx.Err())
	}
	if err := os.Rename(part, archive); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("putting the classes of kafka %s into the cache: %w", version, err)
	}
	return nil
}

// classOption returns the JVM flag that reads or writes the class archive.
func (c *Cluster) classOption() string {
	if c.options.archiveTo != "" {
		return "-XX:ArchiveClassesAtExit=" + c.options.archiveTo
	}
	// Java ignores an archive that is missing or was written by another Java version.
	return "-XX:SharedArchiveFile=" + classArchive(c.libs)
}
