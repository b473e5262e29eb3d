package reconcile_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/go-logr/logr"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/controllers/topic/connection"
	"github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

// steady is a Kafka that describes every topic as matching its resource.
type steady struct {
	connection.Admin
	topics  map[string]kafka.TopicDescription
	configs map[string]kafka.TopicConfig
}

func (s steady) DescribeTopics(context.Context, []string) (map[string]kafka.TopicDescription, error) {
	return s.topics, nil
}

func (s steady) Close() {}

func (s steady) DescribeTopicConfigs(context.Context, []string, ...string) (map[string]kafka.TopicConfig, error) {
	return s.configs, nil
}

// BenchmarkResync measures a batch that finds no drift, excluding the time of Kafka and its client.
func BenchmarkResync(b *testing.B) {
	const n = 1000
	kafkaSide := steady{topics: map[string]kafka.TopicDescription{}, configs: map[string]kafka.TopicConfig{}}
	e := newEnv(b)
	for i := range n {
		name := fmt.Sprintf("orders-%d", i)
		kt := aTopic(name, partitions(3), replicas(1), config("retention.ms", "604800000"), config("segment.bytes", "1073741824"), config("min.insync.replicas", "1"))
		kt.Status = apiv1.KafkaTopicStatus{
			ObservedGeneration: 1, TopicName: name, TopicID: "id", Partitions: 3, Replicas: 1,
			Conditions: []apiv1.Condition{{Type: apiv1.ConditionReady, Status: "True"}},
		}
		kt.Finalizers = []string{apiv1.FinalizerTopic}
		e.index.Put(kt, false)
		d := kafka.TopicDescription{ID: "id"}
		for p := range int32(3) {
			d.Partitions = append(d.Partitions, kafka.Partition{ID: p, Replicas: []int32{p}})
		}
		kafkaSide.topics[name] = d
		entries := map[string]kafka.ConfigEntry{
			"retention.ms":        {Value: "604800000", Type: kafka.ConfigTypeLong, Dynamic: true},
			"segment.bytes":       {Value: "1073741824", Type: kafka.ConfigTypeInt, Dynamic: true},
			"min.insync.replicas": {Value: "1", Type: kafka.ConfigTypeInt, Dynamic: true},
		}
		for o := range 31 { // as many as Kafka has
			entries[fmt.Sprintf("option.%d", o)] = kafka.ConfigEntry{Value: "1", Type: kafka.ConfigTypeLong}
		}
		kafkaSide.configs[name] = kafka.TopicConfig{Entries: entries}
	}
	e.admin, e.ctx = kafkaSide, logr.NewContext(b.Context(), logr.Discard())
	keys := e.index.KeysByUrgency()
	b.ReportAllocs()
	for b.Loop() {
		e.queue.Add(batch.PriorityResync, keys...)
		next, err := e.queue.Next(e.ctx, batch.Window{MaxSize: n})
		if err != nil {
			b.Fatal(err)
		}
		e.reconcile(next)
		e.queue.Done(next)
	}
	if w := e.TakeWrites(); len(w) > 0 {
		b.Errorf("%d writes, the first %s", len(w), w[0])
	}
}
