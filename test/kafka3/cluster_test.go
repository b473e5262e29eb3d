// Package kafka3 tests on real brokers what Sluice does with Kafka 3.
package kafka3

import (
	"context"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

// cluster is a real Kafka 3 cluster with its clients.
type cluster struct {
	*kafkaclient.Client
	nodes *kafka.Cluster
	raw   *kgo.Client
}

// onBoth runs a test with KRaft, and then with ZooKeeper.
func onBoth(t *testing.T, options kafka.Options, test func(t *testing.T, c *cluster, zooKeeper bool)) {
	for _, options.Version = range []string{kafka.KRaft3, kafka.ZooKeeper3} {
		t.Run(options.Version, func(t *testing.T) {
			// Fail rather than skip, because these tests run only on explicit request.
			if err := kafka.Available(); err != nil {
				t.Fatal(err)
			}
			c := &cluster{nodes: kafkatest.Start(t, options)}
			var err error
			if c.Client, err = kafkaclient.New(kafkaclient.Config{BootstrapServers: c.nodes.Bootstrap(), AllowKafka3: true, Timeout: kafkatest.Timeout}); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(c.Close)
			if c.raw, err = kgo.NewClient(kgo.SeedBrokers(c.nodes.Bootstrap()...), kgo.RecordPartitioner(kgo.ManualPartitioner())); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(c.raw.Close)
			test(t, c, options.Version == kafka.ZooKeeper3)
		})
	}
}

func (c *cluster) create(ctx context.Context, name string, replicas ...[]int32) error {
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, -1, -1
	for id, list := range replicas {
		topic.ReplicaAssignment = append(topic.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(id), Replicas: list})
	}
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics = append(req.Topics, topic)
	resp, err := req.RequestWith(ctx, c.raw)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(resp.Topics[0].ErrorCode)
}

func (c *cluster) stop(t *testing.T, id int32) {
	t.Helper()
	if err := c.nodes.StopNode(t.Context(), id); err != nil {
		t.Fatal(err)
	}
	c.awaitListed(t, id, false)
}

func (c *cluster) start(t *testing.T, id int32) {
	t.Helper()
	if err := c.nodes.StartNode(t.Context(), id); err != nil {
		t.Fatal(err)
	}
	c.awaitListed(t, id, true)
}

// awaitListed asks often enough to reach each broker.
func (c *cluster) awaitListed(t *testing.T, id int32, want bool) {
	t.Helper()
	kafkatest.Eventually(t, func(ctx context.Context) error {
		for range c.nodes.Brokers() {
			r, err := c.DescribeCluster(ctx)
			if err != nil {
				return err
			}
			if _, listed := r.Broker(id); listed != want {
				return fmt.Errorf("the brokers are %+v", r.Brokers)
			}
		}
		_, err := c.Partitions(ctx) // with ZooKeeper it needs a controller
		return err
	})
}
