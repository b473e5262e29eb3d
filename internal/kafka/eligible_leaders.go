package kafka

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// maxPages limits the responses that EligibleLeaders reads. At Kafka's default of 2,000 partitions per response, that is
// 100,000 partitions.
const maxPages = 50

// EligibleLeaders finds the leaderless partitions of the given topics. For each, it returns the replicas that Kafka would
// elect as leader without an unclean election (PartitionChangeBuilder.electAnyLeader).
//
// It uses DescribeTopicPartitions, which needs Kafka 3.8 with KRaft, or newer. A Metadata response is not enough: it has only
// the ISR, and with eligible leader replicas (ELR, KIP-966) the ISR of a leaderless partition is empty.
func (c *Client) EligibleLeaders(ctx context.Context, topics []string) (map[observed.TopicPartition][]int32, error) {
	ctx, cancel := c.withCallTimeout(ctx)
	defer cancel()
	out := map[observed.TopicPartition][]int32{}
	req := kmsg.NewPtrDescribeTopicPartitionsRequest()
	for _, name := range topics {
		req.Topics = append(req.Topics, kmsg.DescribeTopicPartitionsRequestTopic{Topic: name})
	}
	for page := 0; page < maxPages && len(req.Topics) > 0; page++ {
		resp, err := req.RequestWith(ctx, c.anyBrokerSender())
		if err != nil {
			return nil, fmt.Errorf("read the eligible leaders of %d topics: %w", len(topics), err)
		}
		for i := range resp.Topics {
			addEligibleLeaders(out, &resp.Topics[i])
		}
		next := resp.NextCursor
		if next == nil {
			break
		}
		req.Cursor = &kmsg.DescribeTopicPartitionsRequestCursor{Topic: next.Topic, Partition: next.Partition}
	}
	return out, nil
}

// addEligibleLeaders adds an entry to eligible for each leaderless partition of a topic. The entry is the first non-empty
// list among the ISR, the ELR and the last known ELR.
func addEligibleLeaders(eligible map[observed.TopicPartition][]int32, t *kmsg.DescribeTopicPartitionsResponseTopic) {
	for i := range t.Partitions {
		p := &t.Partitions[i]
		// Kafka keeps only the last leader in LastKnownELR, and falls back to that leader if no replica is eligible.
		for _, replicas := range [][]int32{p.ISR, p.EligibleLeaderReplicas, p.LastKnownELR} {
			if t.Topic != nil && p.LeaderID < 0 && len(replicas) > 0 {
				eligible[observed.TopicPartition{Topic: *t.Topic, Partition: p.Partition}] = replicas
				break
			}
		}
	}
}
