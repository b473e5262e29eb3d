package kafka

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// TieredStorage returns what Options.Config needs for tiered storage in a folder that all brokers
// share. It follows the quick start of Kafka's documentation: LocalTieredStorage from Kafka's own
// tests, and the default manager of metadata, which keeps them in __remote_log_metadata.
func TieredStorage(ctx context.Context, version, dir string, out io.Writer) (map[string]string, error) {
	jar, err := fetchTieredStorage(ctx, version, out)
	if err != nil {
		return nil, err
	}
	return map[string]string{
		"remote.log.storage.system.enable":          "true",
		"remote.log.storage.manager.class.name":     "org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
		"remote.log.storage.manager.class.path":     jar,
		"remote.log.metadata.manager.listener.name": "PLAINTEXT",
		"remote.log.manager.task.interval.ms":       "500",
		"rsm.config.dir":                            dir,

		"rlmm.config.remote.log.metadata.topic.replication.factor": "1",
		"rlmm.config.remote.log.metadata.topic.min.isr":            "1",
		"rlmm.config.remote.log.metadata.topic.num.partitions":     "3",
	}, nil
}

// fetchTieredStorage returns the jar with LocalTieredStorage, which Maven fetches unless it is in
// the cache. It is kept apart from the jars that every broker loads.
func fetchTieredStorage(ctx context.Context, version string, out io.Writer) (string, error) {
	libs, err := Fetch(ctx, version, out)
	if err != nil {
		return "", err
	}
	name := fmt.Sprintf("kafka-storage-%s-test.jar", version)
	jar := filepath.Join(filepath.Dir(libs), name)
	if _, err := os.Stat(jar); err == nil {
		return jar, nil
	}
	tmp, err := os.MkdirTemp(filepath.Dir(libs), "part-")
	if err != nil {
		return "", fmt.Errorf("making a folder for %s: %w", name, err)
	}
	defer func() { _ = os.RemoveAll(tmp) }()
	_, _ = fmt.Fprintf(out, "kafka: fetching %s from Maven Central (1 MB, once) ...\n", name)
	err = maven(ctx, name, "dependency:copy", "-Dartifact=org.apache.kafka:kafka-storage:"+version+":jar:test", "-DoutputDirectory="+tmp)
	if err != nil {
		return "", err
	}
	if err := os.Rename(filepath.Join(tmp, name), jar); err != nil {
		return "", fmt.Errorf("putting %s into the cache: %w", name, err)
	}
	return jar, nil
}
