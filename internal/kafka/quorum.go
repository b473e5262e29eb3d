package kafka

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Quorum reads the state of the metadata quorum from the active controller, with one
// DescribeQuorum request, which any broker forwards.
func (c *Client) Quorum(ctx context.Context) (observed.Quorum, error) {
	op := operation{verb: "describe", needs: "DESCRIBE on the cluster"}
	const subject = "the metadata quorum"
	ctx, cancel := c.bound(ctx)
	defer cancel()
	topic := kmsg.NewDescribeQuorumRequestTopic()
	// The metadata log is partition 0 of this topic (KIP-595).
	topic.Topic = "__cluster_metadata"
	topic.Partitions = append(topic.Partitions, kmsg.NewDescribeQuorumRequestTopicPartition())
	req := kmsg.NewPtrDescribeQuorumRequest()
	req.Topics = append(req.Topics, topic)
	resp, err := req.RequestWith(ctx, c.toAny())
	if err != nil {
		return observed.Quorum{}, fmt.Errorf("describe %s: %w", subject, err)
	}
	if err := op.errorOf(subject, answer{code: resp.ErrorCode, message: resp.ErrorMessage}); err != nil {
		return observed.Quorum{}, err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return observed.Quorum{}, fmt.Errorf("describe %s: %w", subject, ErrNotAnswered)
	}
	p := &resp.Topics[0].Partitions[0]
	if err := op.errorOf(subject, answer{code: p.ErrorCode, message: p.ErrorMessage}); err != nil {
		return observed.Quorum{}, err
	}
	q := observed.Quorum{Leader: p.LeaderID, Voters: make([]observed.Voter, len(p.CurrentVoters))}
	for i := range p.CurrentVoters {
		v := &p.CurrentVoters[i]
		q.Voters[i] = observed.Voter{ID: v.ReplicaID, LogEndOffset: v.LogEndOffset, LastCaughtUp: at(v.LastCaughtUpTimestamp), LastFetch: at(v.LastFetchTimestamp)}
	}
	slices.SortFunc(q.Voters, func(a, b observed.Voter) int { return cmp.Compare(a.ID, b.ID) })
	return q, nil
}

// at converts a timestamp; -1, which means unknown, becomes zero.
func at(millis int64) time.Time {
	if millis < 0 {
		return time.Time{}
	}
	return time.UnixMilli(millis)
}
