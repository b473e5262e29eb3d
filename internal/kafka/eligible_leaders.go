package kafka

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// maxPages limits EligibleLeaders to 100,000 partitions, at Kafka's default of 2,000 in an answer.
const maxPages = 50

// EligibleLeaders returns, for the partitions of some topics that have no leader, the replicas that Kafka would elect
// without an unclean election (PartitionChangeBuilder.electAnyLeader). With eligible leader replicas (KIP-966) the ISR of
// such a partition is empty, so a Metadata answer does not show them. It needs Kafka 3.8 with KRaft, or newer.
func (c *Client) EligibleLeaders(ctx context.Context, topics []string) (map[observed.TopicPartition][]int32, error) {
	ctx, cancel := c.bound(ctx)
	defer cancel()
	out := map[observed.TopicPartition][]int32{}
	req := kmsg.NewPtrDescribeTopicPartitionsRequest()
	for _, name := range topics {
		req.Topics = append(req.Topics, kmsg.DescribeTopicPartitionsRequestTopic{Topic: name})
	}
	for page := 0; page < maxPages && len(req.Topics) > 0; page++ {
		resp, err := req.RequestWith(ctx, c.toAny())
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

func addEligibleLeaders(to map[observed.TopicPartition][]int32, t *kmsg.DescribeTopicPartitionsResponseTopic) {
	for i := range t.Partitions {
		p := &t.Partitions[i]
		// Kafka keeps only the last leader in LastKnownELR, and falls back to that leader if no replica is eligible.
		for _, replicas := range [][]int32{p.ISR, p.EligibleLeaderReplicas, p.LastKnownELR} {
			if t.Topic != nil && p.LeaderID < 0 && len(replicas) > 0 {
				to[observed.TopicPartition{Topic: *t.Topic, Partition: p.Partition}] = replicas
				break
			}
		}
	}
}
