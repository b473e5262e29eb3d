package e2e

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestCancelingAScaleDownStopsTheDrainAndUncordonsTheBrokers cancels a scale-down while replicas are moving.
func TestCancelingAScaleDownStopsTheDrainAndUncordonsTheBrokers(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Scaling)
	c := startCluster(t, clusterOptions{brokers: 5})
	c.createTopic("orders", 10, 3)
	c.createTopic("bulk", 2, 2)
	c.putOn("bulk", []int32{3, 4}, []int32{4, 3})
	c.fill("bulk", 2, 24<<20)
	c.slowly()
	load := c.startLoad("orders")
	before, since, factors := c.running(), c.ledger(), c.factors()

	c.scale("brokers", 3)
	c.isCordoned(3, 4)
	c.await(time.Minute, c.warns("ScaleDownPreventionCheck"))
	c.await(time.Minute, c.gauge("sluice_cluster_draining_brokers", 2))
	c.await(time.Minute, c.booked(since, entries{set: 2}))
	c.await(time.Minute, c.isMoving(c.rebalanceOf(apiv1.ModeRemoveBrokers)))
	// Kafka is moving the replicas, so the operator makes no further call.
	c.nothingMore(since, entries{set: 2})

	c.scale("brokers", 5)
	c.await(time.Minute, c.gauge("sluice_cluster_draining_brokers", 0))
	c.isCordoned()
	for _, broker := range []int32{3, 4} {
		c.await(time.Minute, c.cordonSetTo(broker, nil))
	}
	c.await(time.Minute, c.doesNotWarn("ScaleDownPreventionCheck"))
	c.isSettled(factors)
	c.holdsSomeOf("bulk", 3, 4)
	c.createTopic("afterwards", 10, 3)
	c.holdsSomeOf("afterwards", 3, 4)

	c.nothingMore(since, entries{set: 2, lifted: 2})
	for _, broker := range []string{"Broker 3", "Broker 4"} {
		c.await(time.Minute, c.hasEvents(since, "Cordoned: "+broker, "Rebalancing", "Uncordoned: "+broker))
		// If Kafka answers the cordon slowly, the scale-down is held before the cordon is reported.
		c.await(time.Minute, c.hasEvents(since, "ScaleDownHeld", "Uncordoned: "+broker))
	}
	c.await(time.Minute, c.hasEvents(since, "Rebalancing", "RebalanceStopped"))
	c.hasNodeIDs("brokers", 0, 1, 2, 3, 4)
	c.notRestarted(before)
	load.stopAndVerify()
}

// fill writes that many bytes to each partition of a topic.
func (c *cluster) fill(topic string, partitions int32, bytes int) {
	c.t.Helper()
	client, err := kgo.NewClient(c.options(kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.UnknownTopicRetries(-1))...)
	if err != nil {
		c.t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(c.t.Context(), 2*time.Minute)
	defer cancel()
	const size = 100_000
	var records []*kgo.Record
	for p := range partitions {
		for range bytes/size + 1 {
			records = append(records, &kgo.Record{Topic: topic, Partition: p, Value: make([]byte, size)})
		}
	}
	if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		c.t.Fatal(err)
	}
}
