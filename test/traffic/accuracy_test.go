// Package traffic_test compares what Sluice measures and balances with the counters of real brokers.
package traffic_test

import (
	"context"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

// measuredTopics have three partitions, with 1, 2 and 3 parts of the traffic, on all three brokers.
var measuredTopics = map[string]map[string]string{
	"plain":      nil,
	"compressed": nil,
	"few-keys":   {"cleanup.policy": "compact", "segment.ms": "17000", "min.cleanable.dirty.ratio": "0.01"},
	"many-keys":  {"cleanup.policy": "compact", "segment.ms": "17000", "min.cleanable.dirty.ratio": "0.01"},
	"retained":   {"segment.ms": "20000", "retention.ms": "10000"},
	"tiered":     {"segment.ms": "20000", "local.retention.ms": "10000", "remote.storage.enable": "true"},
}

// withoutOptions is a user who lacks DESCRIBE_CONFIGS.
type withoutOptions struct{ traffic.Kafka }

func (withoutOptions) Storage(context.Context, []string) (map[string]observed.CompactionAndCompression, error) {
	return nil, nil
}

// accuracy is the cluster of TestEstimatesOfTrafficMatchTheBrokersCounters.
type accuracy struct {
	*testing.T
	cluster *kafka.Cluster
	client  *kafkaclient.Client
}

func (a accuracy) check(err error) {
	a.Helper()
	if err != nil {
		a.Fatal(err)
	}
}

func TestEstimatesOfTrafficMatchTheBrokersCounters(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Traffic)
	kafkatest.Require(t)
	a := accuracy{T: t}
	config, err := kafka.TieredStorage(t.Context(), kafka.DefaultVersion, t.TempDir(), t.Output())
	a.check(err)
	for _, name := range []string{"log.retention.check.interval.ms", "log.cleaner.backoff.ms", "log.initial.task.delay.ms", "log.segment.delete.delay.ms"} {
		config[name] = "2000"
	}
	config["auto.leader.rebalance.enable"] = "false"
	a.cluster = kafkatest.Start(t, kafka.Options{Brokers: 3, Counters: true, Heap: "384m", Config: config})
	a.client, err = kafkaclient.New(kafkaclient.Config{BootstrapServers: a.cluster.Bootstrap(), Timeout: kafkatest.Timeout})
	a.check(err)
	t.Cleanup(a.client.Close)
	a.load()

	first, before := a.partitions(), a.counters()
	results := map[string]chan observed.Value[*traffic.Measurement]{}
	for name, source := range map[string]traffic.Kafka{"all permissions": a.client, "DESCRIBE only": withoutOptions{a.client}} {
		result := make(chan observed.Value[*traffic.Measurement], 1)
		results[name] = result
		go func() { result <- observed.From(traffic.Measure(t.Context(), source, traffic.Options{})) }()
	}
	end := time.After(traffic.DefaultWindow)
	<-time.After(52 * time.Second)
	changed := a.changeLeaders(first)
	<-end
	after, last := a.counters(), a.partitions()
	a.expectRemovals()

	for name, result := range results {
		value := <-result
		a.check(value.Err())
		m, _ := value.Get()
		t.Logf("%s: %s, %v", name, m.Window.Length(), m.BlindSpots)
		if spot := m.Incomplete(); spot != nil {
			t.Errorf("%s: %s", name, spot.Message)
		}
		// A partition counts for each leader as long as that one led it.
		early := float64(changed.Sub(m.Window.From)) / float64(m.Window.Length())
		var in, out, copied [3]float64
		for i, p := range first {
			rate, now := m.Rates[p.Key()], last[i].Leader
			if p.Topic == "plain" && p.Leader == now {
				t.Errorf("the leader of %v has not changed", p.Key())
			}
			add := func(broker int32, share float64) {
				in[broker] += share * rate.In
				out[broker] += share * rate.Out
				copied[broker] += share * rate.In * float64(len(p.Replicas)-1)
			}
			add(p.Leader, early)
			add(now, 1-early)
		}
		for _, id := range a.cluster.Brokers() {
			from, to := before[id], after[id]
			compare := func(counter string, estimate float64, count int64) {
				counted := float64(count) / to.At.Sub(from.At).Seconds()
				off := 100 * (estimate/counted - 1)
				t.Logf("%s: broker %d %-25s counted %7.0f, estimated %7.0f: %+.1f %%", name, id, counter, counted, estimate, off)
				if count == 0 || math.Abs(off) > 5 {
					t.Error("that is not within 5 %")
				}
			}
			compare("BytesInPerSec", in[id], to.BytesIn-from.BytesIn)
			compare("BytesOutPerSec", out[id], to.BytesOut-from.BytesOut)
			compare("ReplicationBytesOutPerSec", copied[id], to.ReplicationOut-from.ReplicationOut)
		}
	}
}

// create places the leaders in turn from a broker on, so that each run has the same shares of each kind of topic.
func (a accuracy) create(name string, first int32) {
	c, err := kgo.NewClient(kgo.SeedBrokers(a.cluster.Bootstrap()...))
	a.check(err)
	defer c.Close()
	topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: -1, ReplicationFactor: -1}
	for p := range int32(3) {
		replicas := []int32{(first + p) % 3, (first + p + 1) % 3, (first + p + 2) % 3}
		topic.ReplicaAssignment = append(topic.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: p, Replicas: replicas})
	}
	for option, value := range measuredTopics[name] {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: option, Value: &value})
	}
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics = append(req.Topics, topic)
	resp, err := req.RequestWith(a.Context(), c)
	a.check(err)
	a.check(kerr.ErrorForCode(resp.Topics[0].ErrorCode))
}

// load returns when all groups read.
func (a accuracy) load() {
	for i, name := range slices.Sorted(maps.Keys(measuredTopics)) {
		a.create(name, int32(i))
		keys, codec := 50, kgo.NoCompression()
		switch name {
		case "many-keys":
			keys = 20_000
		case "compressed":
			codec = kgo.Lz4Compression()
		}
		kafkatest.Produce(a.T, a.cluster.Bootstrap(), func() (records []*kgo.Record) {
			for range 10 + rand.IntN(11) {
				value := make([]byte, 200+rand.IntN(601))
				for i := range len(value) / 2 {
					value[i] = byte(rand.Int())
				}
				records = append(records, &kgo.Record{
					Topic: name, Partition: []int32{0, 1, 1, 2, 2, 2}[rand.IntN(6)], Key: fmt.Append(nil, rand.IntN(keys)), Value: value,
				})
			}
			return records
		}, kgo.ProducerBatchCompression(codec))
	}
	groups := [][]kgo.Opt{
		{kgo.ConsumerGroup("classic"), kgo.ConsumeTopics("plain", "compressed", "few-keys", "retained")},
		{kgo.ConsumerGroup("new-protocol"), kgo.ServerSideBalancer(), kgo.ConsumeTopics("plain", "many-keys", "tiered")},
		{kgo.ConsumerGroup("third"), kgo.ConsumeTopics("plain")},
	}
	for _, opts := range groups {
		kafkatest.Consume(a.T, a.cluster.Bootstrap(), opts...)
	}
	kafkatest.Eventually(a.T, func(ctx context.Context) error {
		commits := 0
		for _, id := range a.cluster.Brokers() {
			shown, err := kafkatest.Groups(ctx, a.client, id)
			if err != nil {
				return err
			}
			for _, g := range shown {
				commits += len(g.Commits)
			}
		}
		if commits != 24 {
			return fmt.Errorf("the groups have committed %d of 24 partitions", commits)
		}
		return nil
	})
}

// changeLeaders gives all partitions of three topics another leader, and returns the time of the change.
func (a accuracy) changeLeaders(partitions []observed.Partition) (at time.Time) {
	lists := map[string]map[int32][]int32{"plain": {}, "few-keys": {}, "retained": {}}
	var names []observed.TopicPartition
	for _, p := range partitions {
		if lists[p.Topic] != nil {
			lists[p.Topic][p.ID], names = slices.Concat(p.Replicas[1:], p.Replicas[:1]), append(names, p.Key())
		}
	}
	_, err := a.client.Reassign(a.Context(), lists)
	a.check(err)
	elected, err := a.client.ElectLeaders(a.Context(), names)
	a.check(err)
	for _, err := range elected {
		a.check(err)
	}
	return time.Now()
}

// expectRemovals makes sure that compaction, retention and tiering have worked.
func (a accuracy) expectRemovals() {
	dirs, err := a.client.Replicas(a.Context(), 0)
	a.check(err)
	size := func(topic string) float64 {
		r, _ := observed.FindReplica(dirs, observed.TopicPartition{Topic: topic, Partition: 2}, false)
		return float64(r.Bytes)
	}
	for topic, most := range map[string]float64{"few-keys": 0.6, "many-keys": 0.97, "retained": 0.6, "tiered": 0.6} {
		if share := size(topic) / size("plain"); share > most {
			a.Errorf("%s has %.2f of the size of a log that keeps everything", topic, share)
		}
	}
}

func (a accuracy) partitions() []observed.Partition {
	partitions, err := a.client.Partitions(a.Context())
	a.check(err)
	return partitions
}

func (a accuracy) counters() map[int32]kafka.Counters {
	counters, err := a.cluster.Counters(a.Context())
	a.check(err)
	return counters
}
