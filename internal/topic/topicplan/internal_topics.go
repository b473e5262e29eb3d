package topicplan

import (
	"fmt"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
)

// internalTopics are those that Kafka creates and writes itself
// (INTERNAL_TOPICS in org.apache.kafka.common.internals.Topic), and those of tiered storage. Its
// controller lets anybody delete them, and with them the offsets of every consumer group, the
// state of every transaction, or the only record of where the remote segments are.
var internalTopics = map[string]bool{
	"__consumer_offsets":  true,
	"__transaction_state": true,
	"__share_group_state": true,
	// REMOTE_LOG_METADATA_TOPIC_NAME in TopicBasedRemoteLogMetadataManagerConfig, and what takes its
	// place in Confluent Platform.
	"__remote_log_metadata": true,
	"_confluent-tier-state": true,
}

// IsInternal reports whether a topic is internal to Kafka. Of such a topic only options
// that a resource names are changed. It is not deleted; not created, since Kafka
// gives it options, compaction above all, that it does not work without; and not
// grown, since a group or transaction finds its partition by the number of them
// (partitionFor in Kafka's GroupCoordinatorService and TransactionStateManager).
func IsInternal(name string) bool { return internalTopics[name] }

func internalAbsent() Problem {
	return Problem{apiv1.ReasonNotSupported,
		"this topic is internal to Kafka, which creates it on first use: " +
			"spec.config is applied after that. Delete this resource if it sets no options"}
}

func internalGrowth(have, want int32) Problem {
	return Problem{apiv1.ReasonNotSupported, fmt.Sprintf(
		"spec.partitions: an internal topic cannot be resized: with %d partitions instead of %d Kafka would not find its data. "+
			"Remove the field, or set it to %d", want, have, have)}
}
