package traffic

import (
	"context"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// StableOffsetReader reads the last stable offsets of the partitions that a broker leads.
type StableOffsetReader interface {
	StableOffsets(ctx context.Context, leader int32, partitions []observed.TopicPartition) (map[observed.TopicPartition]int64, error)
}

// FindOpenTransactions finds the consumers that are blocked by an open transaction, so that the next call of Activity can
// report that cause. A consumer with isolation.level=read_committed receives nothing from the last stable offset on.
//
// It asks for the last stable offset only of partitions whose consumers have stopped committing. If a leader does not
// answer, its consumers are reported as stalled without a cause.
func (s *Sampler) FindOpenTransactions(ctx context.Context, kafka StableOffsetReader) {
	waiting, byLeader := map[*consumption]observed.TopicPartition{}, map[int32][]observed.TopicPartition{}
	for _, g := range s.groups {
		for p, r := range g.partitions {
			r.atStableOffset = false
			_, running := s.byLeader[p.leader]
			if g.HasMembers && r.member != nil && r.readAt.since(r.waitingSince) > missedCommitAfter && running && s.logErrors[p.leader] == nil {
				waiting[r], byLeader[p.leader] = p.name, append(byLeader[p.leader], p.name)
			}
		}
	}
	stable := map[observed.TopicPartition]int64{}
	for _, answer := range observed.AskEach(slices.Collect(maps.Keys(byLeader)), func(leader int32) map[observed.TopicPartition]int64 {
		offsets, _ := kafka.StableOffsets(ctx, leader, byLeader[leader])
		return offsets
	}) {
		maps.Copy(stable, answer)
	}
	for r, name := range waiting {
		// A commit beyond the last stable offset comes from a consumer with isolation.level=read_uncommitted, which
		// transactions do not block.
		offset, answered := stable[name]
		r.atStableOffset = answered && offset < r.endOffset && offset >= r.committedOffset && offset-r.committedOffset <= maxTransactionMarkers
	}
}
