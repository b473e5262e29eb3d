package replicationfactor

import (
	"fmt"
	"strings"

	"github.com/sluice-kafka/sluice/internal/words"
)

// outcome returns what ChangeReplicas reports for a topic that could be read. That is an error if partitions were left out
// and no partition is being changed. Otherwise it is the ID under which the caller can poll the change, with a message
// about any partitions that were left out.
func (c *change) outcome(name, engine string) Started {
	message := describeReasons(c.leftOut[name])
	if message == "" || c.inProgress[name] > 0 {
		return Started{Session: session{topicID: c.topics[name].ID, factor: c.factors[name]}.id(engine), Message: message}
	}
	c.fail(name, fmt.Errorf("%w: %s", ErrLeftOut, message))
	return c.started[name]
}

// fail records that a topic cannot be changed.
func (c *change) fail(topic string, err error) {
	c.started[topic] = Started{Err: fmt.Errorf("change the replication factor of topic %q to %d: %w", topic, c.factors[topic], err)}
}

// leaveOut records that a partition is not changed.
func (c *change) leaveOut(topic string, partition int32, why string) {
	if c.leftOut == nil {
		c.leftOut = map[string][]reason{}
	}
	c.leftOut[topic] = addReason(c.leftOut[topic], partition, why)
}

func retryMessage(err error) string {
	return "the last attempt failed and will be repeated: " + err.Error()
}

// reason says why some partitions are not changed.
type reason struct {
	partitions []int32
	why        string
}

func addReason(list []reason, partition int32, why string) []reason {
	for i := range list {
		if list[i].why == why {
			list[i].partitions = append(list[i].partitions, partition)
			return list
		}
	}
	return append(list, reason{partitions: []int32{partition}, why: why})
}

// maxReasons is how many reasons a message lists at most. maxListed is how many partitions or brokers it names for each.
const maxReasons, maxListed = 4, 10

func describeReasons(reasons []reason) string {
	var texts []string
	for i, r := range reasons {
		if i == maxReasons {
			texts = append(texts, fmt.Sprintf("%d more reasons", len(reasons)-i))
			break
		}
		texts = append(texts, words.Named("partition", r.partitions, maxListed)+": "+r.why)
	}
	return strings.Join(texts, "; ")
}
