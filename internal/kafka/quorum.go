package kafka

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/kafka/transport"
)

// Quorum reads the state of the metadata quorum from the active controller, with one DescribeQuorum request, which any broker
// forwards. If that broker has lost its connection to the controllers, other brokers are asked. If Kafka refuses the request
// permanently, the error is observed.ErrQuorumHidden.
func (c *Client) Quorum(ctx context.Context) (observed.Quorum, error) {
	// Brokers hold the request while no controller is active, and an election takes some seconds.
	ctx, cancel := context.WithTimeoutCause(ctx, c.timeout/3, expired{is: ErrTimeout, after: c.timeout / 3})
	defer cancel()
	// Learn the addresses of the other brokers first, because the only bootstrap server may be the very broker that is cut
	// off from the controllers.
	if len(c.kgo.DiscoveredBrokers()) == 0 {
		_ = c.listBrokers(ctx) // if this fails, the bootstrap servers can still be asked
	}
	q, err := fromAny(ctx, c, describeQuorum)
	if err != nil && isPermanent(err) && !IsRetriable(err) {
		return q, fmt.Errorf("%w: %w", observed.ErrQuorumHidden, err)
	}
	return q, err
}

// forwarded wraps a request that a broker forwards to the controller. It makes the request a kmsg.TimeoutRequest, which
// franz-go sends on a separate connection. Otherwise the request could block other reads: while a broker waits for the
// controller, it answers nothing else on the same connection, even after the caller has given up.
type forwarded struct{ kmsg.Request }

// Timeout implements kmsg.TimeoutRequest.
func (forwarded) Timeout() int32 { return 0 }

func describeQuorum(ctx context.Context, to sender) (observed.Quorum, error) {
	op := operation{verb: "describe", needs: "DESCRIBE on the cluster"}
	const subject = "the metadata quorum"
	topic := kmsg.NewDescribeQuorumRequestTopic()
	// The metadata log is partition 0 of this topic (KIP-595).
	topic.Topic = "__cluster_metadata"
	topic.Partitions = append(topic.Partitions, kmsg.NewDescribeQuorumRequestTopicPartition())
	req := kmsg.NewPtrDescribeQuorumRequest()
	req.Topics = append(req.Topics, topic)
	answered, err := to.Request(ctx, forwarded{req})
	if err != nil {
		return observed.Quorum{}, fmt.Errorf("describe %s: %w", subject, err)
	}
	resp := answered.(*kmsg.DescribeQuorumResponse)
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
	if most := max(len(p.CurrentVoters), len(p.Observers)); most > transport.MaxBrokers {
		return observed.Quorum{}, fmt.Errorf("describe %s: %w: it has more than %d nodes", subject, ErrNotAnswered, transport.MaxBrokers)
	}
	return observed.Quorum{Leader: p.LeaderID, Voters: replicaStates(p.CurrentVoters), Observers: replicaStates(p.Observers)}, nil
}

func replicaStates(in []kmsg.DescribeQuorumResponseTopicPartitionReplicaState) []observed.Voter {
	out := make([]observed.Voter, len(in))
	for i := range in {
		v := &in[i]
		out[i] = observed.Voter{ID: v.ReplicaID, LogEndOffset: v.LogEndOffset, LastCaughtUp: at(v.LastCaughtUpTimestamp), LastFetch: at(v.LastFetchTimestamp)}
	}
	slices.SortFunc(out, func(a, b observed.Voter) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

// at converts a timestamp; -1, which means unknown, becomes zero.
func at(millis int64) time.Time {
	if millis < 0 {
		return time.Time{}
	}
	return time.UnixMilli(millis)
}
