package traffic

import (
	"context"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// LastStableOffsetReader reads the last stable offsets of the partitions that a broker leads.
type LastStableOffsetReader interface {
	StableOffsets(ctx context.Context, leader int32, partitions []observed.TopicPartition) (map[observed.TopicPartition]int64, error)
}

// FindOpenTransactions finds the consumers that are blocked by an open transaction, so that the next call of
// Sampler.Activity can report why they are stalled. A consumer with isolation.level=read_committed cannot read beyond the
// last stable offset, which is where the oldest open transaction begins.
//
// The last stable offset is requested only for partitions whose consumers have stopped committing. If a leader does not
// answer, its consumers are reported as stalled without a cause.
func (s *Sampler) FindOpenTransactions(ctx context.Context, kafka LastStableOffsetReader) {
	// A consumption is the state of one consumer group on one partition.
	stalledConsumers, byLeader := map[*consumption]observed.TopicPartition{}, map[int32][]observed.TopicPartition{}
	for _, g := range s.groups {
		for p, c := range g.partitions {
			c.atStableOffset = false
			_, running := s.partitionsByLeader[p.leader]
			// The consumer has lag, and has not committed for longer than the default auto.commit.interval.ms.
			commitIsOverdue := c.offsetsSeenAt.since(c.lastCommitOrNoLagAt) > missedCommitAfter
			if g.HasMembers && c.member != nil && commitIsOverdue && running && s.sampleErrByBroker[p.leader] == nil {
				stalledConsumers[c], byLeader[p.leader] = p.name, append(byLeader[p.leader], p.name)
			}
		}
	}
	stableOffsets := map[observed.TopicPartition]int64{}
	for _, answer := range observed.MapConcurrently(slices.Collect(maps.Keys(byLeader)), func(leader int32) map[observed.TopicPartition]int64 {
		offsets, _ := kafka.StableOffsets(ctx, leader, byLeader[leader])
		return offsets
	}) {
		maps.Copy(stableOffsets, answer)
	}
	for c, name := range stalledConsumers {
		// A consumer is blocked if a transaction is open, and the consumer has committed up to the last stable offset. The
		// commit may be a few offsets short, because transaction markers have offsets but are not delivered to consumers. A
		// commit beyond that offset comes from a consumer with isolation.level=read_uncommitted, which transactions do not
		// block.
		offset, answered := stableOffsets[name]
		c.atStableOffset = answered && offset < c.endOffset && offset >= c.committedOffset &&
			offset-c.committedOffset <= maxTransactionMarkers
	}
}
