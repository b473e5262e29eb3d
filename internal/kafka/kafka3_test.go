package kafka_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	testkafka "github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

func kafka3Client(t *testing.T, embedded *testkafka.Embedded) *kafka.Client {
	t.Helper()
	c, err := kafka.New(kafka.Config{BootstrapServers: embedded.Bootstrap(), Timeout: patience, AllowKafka3: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// offering makes an embedded Kafka advertise the given requests up to the given versions, and no features.
func offering(embedded *testkafka.Embedded, newest map[kmsg.Key]int16) {
	newest[kmsg.Produce], newest[kmsg.ApiVersions], newest[kmsg.Metadata] = 8, 4, 12
	answered(embedded, func(_ *kmsg.ApiVersionsRequest, a *kmsg.ApiVersionsResponse) {
		for key, version := range newest {
			a.ApiKeys = append(a.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key.Int16(), MaxVersion: version})
		}
	})
}

func TestKafkaVersionsTooOldForSafeReplicaMovesAreRefused(t *testing.T) {
	for name, test := range map[string]struct {
		newest      map[kmsg.Key]int16
		refused     string
		onlyRunning bool
	}{
		"2.7":                {newest: map[kmsg.Key]int16{kmsg.DescribeLogDirs: 2, kmsg.UpdateMetadata: 6}, refused: "does not offer this request"},
		"3.2 with KRaft":     {newest: map[kmsg.Key]int16{kmsg.DescribeCluster: 0, kmsg.DescribeLogDirs: 3}, refused: "size of its disks"},
		"3.3 with KRaft":     {newest: map[kmsg.Key]int16{kmsg.DescribeCluster: 0, kmsg.DescribeLogDirs: 4}, onlyRunning: true},
		"3.3 with ZooKeeper": {newest: map[kmsg.Key]int16{kmsg.DescribeCluster: 0, kmsg.DescribeLogDirs: 4, kmsg.UpdateMetadata: 7}, refused: "may ignore throttles"},
		"3.4 with ZooKeeper": {newest: map[kmsg.Key]int16{kmsg.DescribeCluster: 0, kmsg.DescribeLogDirs: 4, kmsg.UpdateMetadata: 8}, onlyRunning: true},
		"3.9 with KRaft":     {newest: map[kmsg.Key]int16{kmsg.DescribeCluster: 1, kmsg.DescribeLogDirs: 4}, onlyRunning: true},
		"4.0":                {newest: map[kmsg.Key]int16{kmsg.DescribeCluster: 2, kmsg.DescribeLogDirs: 4}},
	} {
		t.Run(name, func(t *testing.T) {
			embedded := kafkatest.StartEmbedded(t, 1)
			offering(embedded, test.newest)
			c := kafka3Client(t, embedded)
			r, err := c.DescribeCluster(t.Context())
			if test.refused != "" {
				if text := fmt.Sprint(err); !errors.Is(err, kafka.ErrUnsupportedVersion) || !strings.Contains(text, test.refused) || !strings.Contains(text, "3.3 or newer, or 3.4 with ZooKeeper") {
					t.Errorf("got %v", err)
				}
				return
			}
			if err != nil || r.OnlyRunning != test.onlyRunning || len(r.Brokers) != 1 {
				t.Errorf("got %+v, %v", r, err)
			}
			// Only with ZooKeeper may the metadata version be missing.
			if _, err := c.Features(t.Context()); (err == nil) != (test.newest[kmsg.UpdateMetadata] > 0) {
				t.Errorf("the features: %v", err)
			}
		})
	}
}

func TestReadsFailWhenAKafka3BrokerReturnsEmptyMetadata(t *testing.T) {
	embedded := kafkatest.StartEmbedded(t, 1)
	offering(embedded, map[kmsg.Key]int16{kmsg.DescribeCluster: 0, kmsg.DescribeLogDirs: 4, kmsg.ListPartitionReassignments: 0})
	answered(embedded, func(*kmsg.DescribeClusterRequest, *kmsg.DescribeClusterResponse) {})
	answered(embedded, func(*kmsg.MetadataRequest, *kmsg.MetadataResponse) {})
	c := kafka3Client(t, embedded)
	_, brokers := c.DescribeCluster(t.Context())
	_, partitions := c.Partitions(t.Context())
	if !errors.Is(brokers, kafka.ErrUnusableResponse) || !errors.Is(partitions, kafka.ErrUnusableResponse) {
		t.Errorf("the brokers: %v; the partitions: %v", brokers, partitions)
	}
}

func TestReadingPartitionsFailsOnKafka3IfATopicHasNoID(t *testing.T) {
	embedded := kafkatest.StartEmbedded(t, 1)
	answered(embedded, func(_ *kmsg.MetadataRequest, a *kmsg.MetadataResponse) {
		a.Brokers, a.Topics = []kmsg.MetadataResponseBroker{{Host: "127.0.0.1"}}, []kmsg.MetadataResponseTopic{{Topic: new("orders")}}
	})
	_, err := kafka3Client(t, embedded).Partitions(t.Context())
	if !errors.Is(err, kafka.ErrUnsupportedVersion) || !strings.Contains(fmt.Sprint(err), "inter.broker.protocol.version") {
		t.Errorf("got %v", err)
	}
}

func TestReassignmentsGoToTheControllerWhenBrokersDoNotForwardThem(t *testing.T) {
	embedded := kafkatest.StartEmbedded(t, 3)
	c := kafka3Client(t, embedded)
	// kfake names its last broker as the controller.
	code := func() int16 {
		if embedded.Fake.CurrentNode() != 2 {
			return kerr.NotController.Code
		}
		return 0
	}
	answered(embedded, func(_ *kmsg.ListPartitionReassignmentsRequest, a *kmsg.ListPartitionReassignmentsResponse) {
		a.ErrorCode = code()
	})
	answered(embedded, func(_ *kmsg.AlterPartitionAssignmentsRequest, a *kmsg.AlterPartitionAssignmentsResponse) {
		a.ErrorCode = code()
		a.Topics = []kmsg.AlterPartitionAssignmentsResponseTopic{{Topic: "orders", Partitions: make([]kmsg.AlterPartitionAssignmentsResponseTopicPartition, 1)}}
	})
	answered(embedded, func(_ *kmsg.ElectLeadersRequest, a *kmsg.ElectLeadersResponse) {
		a.Topics = []kmsg.ElectLeadersResponseTopic{{Topic: "orders", Partitions: []kmsg.ElectLeadersResponseTopicPartition{{ErrorCode: code()}}}}
	})
	first := observed.TopicPartition{Topic: "orders"}
	for range 4 { // each begins at another broker
		_, listed := c.Reassignments(t.Context(), []string{"orders"})
		cancelled, err1 := c.CancelReassignments(t.Context(), []observed.TopicPartition{first})
		elected, err2 := c.ElectLeaders(t.Context(), []observed.TopicPartition{first})
		reassigned, err3 := c.Reassign(t.Context(), map[string]map[int32][]int32{"orders": {0: {1}}})
		_, err4 := c.ClusterID(t.Context()) // five calls are no multiple of the three brokers
		if err := errors.Join(listed, err1, cancelled[first], err2, elected[first], err3, reassigned["orders"][0], err4); err != nil {
			t.Fatal(err)
		}
	}
}
