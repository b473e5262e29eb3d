package replicationfactor

import (
	"fmt"
	"strings"

	"github.com/sluice-kafka/sluice/internal/words"
)

// topicResult returns what ChangeReplicas reports for a topic that could be read from Kafka. Normally that is the ID under
// which the caller can poll the change, with a message about any partitions that cannot be changed. It is an error instead if
// there are such partitions and no other partition is being changed. backend names who executes the change, the builtin engine
// or Cruise Control, and becomes part of the ID.
func (c *changeReplicasCall) topicResult(name, backend string) Started {
	message := describeReasons(c.leftOutReasons[name])
	if message == "" || c.changingPartitions[name] > 0 {
		return Started{Session: changeID{topicID: c.topics[name].ID, factor: c.factors[name]}.encode(backend), Message: message}
	}
	c.failTopic(name, fmt.Errorf("%w: %s", ErrCannotChangeNow, message))
	return c.results[name]
}

// failTopic records that a topic cannot be changed.
func (c *changeReplicasCall) failTopic(topic string, err error) {
	c.results[topic] = Started{Err: fmt.Errorf("change the replication factor of topic %q to %d: %w", topic, c.factors[topic], err)}
}

// leaveOutPartition records that a partition is not changed.
func (c *changeReplicasCall) leaveOutPartition(topic string, partition int32, why string) {
	if c.leftOutReasons == nil {
		c.leftOutReasons = map[string][]partitionsReason{}
	}
	c.leftOutReasons[topic] = addReason(c.leftOutReasons[topic], partition, why)
}

func describeRetry(err error) string {
	return "the last attempt failed and will be repeated: " + err.Error()
}

// partitionsReason says why some partitions are not changed.
type partitionsReason struct {
	partitions []int32
	why        string
}

func addReason(list []partitionsReason, partition int32, why string) []partitionsReason {
	for i := range list {
		if list[i].why == why {
			list[i].partitions = append(list[i].partitions, partition)
			return list
		}
	}
	return append(list, partitionsReason{partitions: []int32{partition}, why: why})
}

// maxListedReasons is how many reasons a message lists at most. maxListedIDs is how many partitions or brokers it names in one
// list.
const maxListedReasons, maxListedIDs = 4, 10

func describeReasons(reasons []partitionsReason) string {
	var texts []string
	for i, r := range reasons {
		if i == maxListedReasons {
			texts = append(texts, fmt.Sprintf("%d more reasons", len(reasons)-i))
			break
		}
		texts = append(texts, words.NounWithNames("partition", r.partitions, maxListedIDs)+": "+r.why)
	}
	return strings.Join(texts, "; ")
}
