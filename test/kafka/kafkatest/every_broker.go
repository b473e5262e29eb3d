package kafkatest

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// EveryBrokerShows returns an error unless all partitions meet a condition in the metadata of each running broker. After a
// test has asked only one broker, its next request may reach another that is still behind.
func EveryBrokerShows(ctx context.Context, client *kgo.Client, wanted func(observed.Partition) bool) error {
	listed, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, client)
	if err != nil {
		return err
	}
	for _, b := range listed.Brokers {
		shown, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, client.Broker(int(b.NodeID)))
		if err != nil {
			return err
		}
		for _, topic := range shown.Topics {
			for _, p := range topic.Partitions {
				partition := observed.Partition{Topic: *topic.Topic, ID: p.Partition, Leader: p.Leader, Replicas: p.Replicas, InSync: p.ISR}
				if !wanted(partition) {
					return fmt.Errorf("broker %d shows %+v", b.NodeID, partition)
				}
			}
		}
	}
	return nil
}
