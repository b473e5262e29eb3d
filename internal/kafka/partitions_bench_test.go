package kafka_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
)

// BenchmarkPartitions reads 71,600 partitions of 3 replicas in 7,160 topics, as the executor of a rebalance does every few
// seconds. The result includes the time that the embedded Kafka takes to encode them.
func BenchmarkPartitions(b *testing.B) {
	const topics, partitions = 7_160, 10
	embedded := kafkatest.StartEmbedded(b, 1)
	all := kmsg.NewPtrMetadataResponse()
	for i := range topics {
		topic := kmsg.NewMetadataResponseTopic()
		topic.Topic, topic.TopicID = kmsg.StringPtr(fmt.Sprintf("team-%d.orders-%d", i*7919%topics, i)), [16]byte{1, byte(i), byte(i >> 8)}
		for id := range int32(partitions) {
			p := kmsg.NewMetadataResponseTopicPartition()
			first := (int32(i) + id) % 150
			p.Partition, p.Leader, p.Replicas = id, first, []int32{first, first + 1, first + 2}
			p.ISR = p.Replicas
			topic.Partitions = append(topic.Partitions, p)
		}
		all.Topics = append(all.Topics, topic)
	}
	embedded.Fake.ControlKey(kmsg.Metadata.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		embedded.Fake.KeepControl()
		all.SetVersion(req.GetVersion())
		return all, nil, true
	})
	c, err := kafka.New(kafka.Config{BootstrapServers: embedded.Bootstrap(), Timeout: time.Minute})
	if err != nil {
		b.Fatal(err)
	}
	defer c.Close()
	b.ReportAllocs()
	for b.Loop() {
		got, err := c.Partitions(b.Context())
		if err != nil || len(got) != topics*partitions {
			b.Fatalf("%d partitions, %v", len(got), err)
		}
	}
}
