package simulated

import (
	"cmp"
	"context"
	"fmt"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// TopicConfig has the configs of a topic, and the size of its records.
type TopicConfig struct {
	// MinInSync is min.insync.replicas; 1 if zero.
	MinInSync int
	// RetentionBytes is retention.bytes. If it is zero, logs only grow.
	RetentionBytes int64
	// RecordBytes is the size of each record; 1 if zero. It also applies to records that were written earlier, so set it before
	// offsets are read.
	RecordBytes int64
	// UncleanElection is unclean.leader.election.enable.
	UncleanElection bool
	// Storage is only reported: no log is compacted or compressed.
	Storage observed.CompactionAndCompression
}

// Configure replaces all configs of a topic. A new topic starts with Options.Topics.
func (c *Cluster) Configure(name string, config TopicConfig) {
	c.lock()
	defer c.mu.Unlock()
	t := c.topics[name]
	t.config = config
	for _, p := range t.partitions {
		c.activate(p)
	}
}

// minInSync is never more than the number of replicas, with those that are being added
// (Partition.effectiveMinIsr).
func (t *topic) minInSync(replicas []int32) int {
	return min(max(1, t.config.MinInSync), len(replicas))
}

// MinInSyncReplicas reads min.insync.replicas of topics that exist. If some topics are hidden, it returns the other topics, and
// the error for the first hidden topic.
func (c *Cluster) MinInSyncReplicas(ctx context.Context, topics []string) (map[string]int, error) {
	if len(topics) == 0 {
		return map[string]int{}, nil
	}
	return answer(ctx, c, "MinInSyncReplicas", func() (map[string]int, error) {
		out := make(map[string]int, len(topics))
		var first error
		for _, name := range topics {
			if err := c.authorize(name, "DESCRIBE_CONFIGS"); err != nil {
				first = cmp.Or(first, fmt.Errorf("read min.insync.replicas: %w", err))
			} else if t := c.topics[name]; t != nil {
				out[name] = max(1, t.config.MinInSync)
			}
		}
		return out, first
	})
}

// Storage reads how topics are stored, if they exist and are not hidden.
func (c *Cluster) Storage(ctx context.Context, topics []string) (map[string]observed.CompactionAndCompression, error) {
	return answer(ctx, c, "Storage", func() (map[string]observed.CompactionAndCompression, error) {
		out := make(map[string]observed.CompactionAndCompression, len(topics))
		for _, name := range topics {
			if t := c.topics[name]; t != nil && !c.hidden[name] {
				out[name] = t.config.Storage
			}
		}
		return out, nil
	})
}
