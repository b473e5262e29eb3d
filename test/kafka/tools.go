package kafka

import (
	"fmt"
	"os"
	"path/filepath"
)

// tools are scripts in bin of Kafka's releases and the classes that they run.
var tools = map[string]string{
	"kafka-acls.sh":                "org.apache.kafka.tools.AclCommand",
	"kafka-configs.sh":             "kafka.admin.ConfigCommand",
	"kafka-console-consumer.sh":    "org.apache.kafka.tools.consumer.ConsoleConsumer",
	"kafka-console-producer.sh":    "org.apache.kafka.tools.ConsoleProducer",
	"kafka-consumer-groups.sh":     "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
	"kafka-consumer-perf-test.sh":  "org.apache.kafka.tools.ConsumerPerformance",
	"kafka-leader-election.sh":     "org.apache.kafka.tools.LeaderElectionCommand",
	"kafka-metadata-quorum.sh":     "org.apache.kafka.tools.MetadataQuorumCommand",
	"kafka-producer-perf-test.sh":  "org.apache.kafka.tools.ProducerPerformance",
	"kafka-reassign-partitions.sh": "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
	"kafka-topics.sh":              "org.apache.kafka.tools.TopicCommand",
	"kafka-transactions.sh":        "org.apache.kafka.tools.TransactionsCommand",
}

// toolScript reads KAFKA_OPTS as the script in Kafka's releases does. The tools are short-lived, and several of them run beside
// the nodes of a test.
const toolScript = `#!/bin/sh
exec java -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 $KAFKA_OPTS -cp "${CLASSPATH:+$CLASSPATH:}%s/*" %s "$@"
`

// WriteTools writes Kafka's command line tools into a folder. They run the classes in libs, because
// Kafka's scripts are not among the jars.
func WriteTools(dir, libs string) error {
	for name, class := range tools {
		path, script := filepath.Join(dir, name), fmt.Sprintf(toolScript, libs, class)
		if old, err := os.ReadFile(path); err == nil && string(old) == script {
			continue
		}
		// Pods of other tests may be reading the folder.
		part := fmt.Sprintf("%s.part-%d", path, os.Getpid())
		if err := os.WriteFile(part, []byte(script), 0o755); err != nil {
			return fmt.Errorf("writing the tools of kafka: %w", err)
		}
		if err := os.Rename(part, path); err != nil {
			return fmt.Errorf("writing the tools of kafka: %w", err)
		}
	}
	return nil
}
