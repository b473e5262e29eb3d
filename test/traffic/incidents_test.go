package traffic_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/sluice-kafka/sluice/internal/cli/top"
	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

// incident is a scene on three brokers in the racks a, b and c. Each leads a partition of the topic orders, with 100 kB/s.
// All records have a kilobyte.
type incident struct {
	accuracy
	raw   *kgo.Client
	admin *kadm.Client
}

func startIncidents(t *testing.T) incident {
	i := connectIncidents(t, kafka.Options{Brokers: 3, Racks: []string{"a", "b", "c"}, Counters: true, Config: map[string]string{
		"replica.selector.class": "org.apache.kafka.common.replica.RackAwareReplicaSelector", "group.initial.rebalance.delay.ms": "0", "auto.leader.rebalance.enable": "false",
	}})
	i.check(kafka.CreateAssigned(t.Context(), i.cluster.Bootstrap(), "orders", [][]int32{{0, 1}, {1, 2}, {2, 0}}))
	for partition := range int32(3) {
		i.write("orders", partition, 100)
	}
	i.consume("billing", "orders")
	return i
}

// connectIncidents starts brokers without any topic.
func connectIncidents(t *testing.T, opts kafka.Options) incident {
	i := incident{accuracy: accuracy{T: t, cluster: kafkatest.Start(t, opts)}}
	var err error
	i.client, err = kafkaclient.New(kafkaclient.Config{BootstrapServers: i.cluster.Bootstrap(), Timeout: kafkatest.Timeout})
	i.check(err)
	t.Cleanup(i.client.Close)
	i.raw, err = kgo.NewClient(kgo.SeedBrokers(i.cluster.Bootstrap()...), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.ProducerBatchMaxBytes(16<<10), kgo.MetadataMinAge(100*time.Millisecond), kgo.UnknownTopicRetries(-1))
	i.check(err)
	t.Cleanup(i.raw.Close)
	i.admin = kadm.NewClient(i.raw)
	return i
}

func records(topic string, partition int32, n int) []*kgo.Record {
	all, value := make([]*kgo.Record, n), make([]byte, 1000)
	for i := range all {
		all[i] = &kgo.Record{Topic: topic, Partition: partition, Value: value}
	}
	return all
}

// topic creates a partition with the given number of megabytes, until the scene ends.
func (i incident) topic(name string, megabytes int, replicas ...int32) {
	i.check(kafka.CreateAssigned(i.Context(), i.cluster.Bootstrap(), name, [][]int32{replicas}))
	i.Cleanup(func() {
		_, err := i.admin.DeleteTopic(context.WithoutCancel(i.Context()), name)
		i.check(err)
	})
	i.fill(name, megabytes)
}

func (i incident) fill(topic string, megabytes int) {
	i.check(i.raw.ProduceSync(i.Context(), records(topic, 0, 1000*megabytes+1)...).FirstErr())
}

func (i incident) write(topic string, partition int32, perSecond int) {
	kafkatest.Produce(i.T, i.cluster.Bootstrap(), func() []*kgo.Record { return records(topic, partition, perSecond/10) })
}

func member(group, topic string, opts ...kgo.Opt) []kgo.Opt {
	return append(opts, kgo.ConsumerGroup(group), kgo.ClientID(group+"-1"), kgo.ConsumeTopics(topic))
}

func (i incident) consume(group, topic string, opts ...kgo.Opt) {
	kafkatest.Consume(i.T, i.cluster.Bootstrap(), member(group, topic, opts...)...)
	i.awaitCommit(group)
}

func (i incident) replay(group, topic string, perSecond int) {
	kafkatest.Replay(i.T, i.cluster.Bootstrap(), perSecond, member(group, topic)...)
	i.awaitCommit(group)
}

func (i incident) awaitCommit(group string) {
	kafkatest.Eventually(i.T, func(ctx context.Context) error {
		offsets, err := i.admin.FetchOffsets(ctx, group)
		if len(offsets) == 0 {
			return errors.Join(err, fmt.Errorf("%s has not committed", group))
		}
		return err
	})
}

// throttle limits what a leader sends to the replicas of a topic that are not in sync, to 2 MB/s.
func (i incident) throttle(topic string, leader int32) {
	_, err := i.admin.AlterTopicConfigs(i.Context(), []kadm.AlterConfig{{Name: "leader.replication.throttled.replicas", Value: new("*")}}, topic)
	i.check(errors.Join(err, i.client.SetThrottleRates(i.Context(), leader, observed.ThrottleRates{Leader: new(int64(2_000_000))})))
}

func TestTopMatchesBrokerMetricsWhenSluiceTopIsRunDuringIncidents(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Traffic)
	i := startIncidents(t)
	for _, scene := range []struct {
		name  string
		stage func(incident)
	}{
		{"a replay", func(i incident) {
			i.topic("archive", 150, 1)
			i.replay("backfill", "archive", 2500)
		}},
		{"a catch-up", func(i incident) {
			i.topic("backlog", 80, 2, 0)
			i.write("backlog", 0, 100)
			i.replay("late", "backlog", 1000)
		}},
		{"a throttled copy", func(i incident) {
			i.topic("big", 150, 0)
			i.write("big", 0, 200)
			i.throttle("big", 0)
			_, err := i.client.Reassign(i.Context(), map[string]map[int32][]int32{"big": {0: {0, 2}}})
			i.check(err)
		}},
		{"a Streams group", func(i incident) {
			i.topic("words", 0, 1)
			i.write("words", 0, 500)
			kafkatest.Consume(i.T, i.cluster.Bootstrap(), kgo.ConsumeTopics("words"))
			kafkatest.JoinStreamsGroup(i.T, i.cluster.Bootstrap(), "word-count", "words")
		}},
		{"a commit once a minute", func(i incident) {
			i.topic("sink", 0, 2)
			i.write("sink", 0, 500)
			i.consume("connector", "sink", kgo.AutoCommitInterval(time.Minute))
		}},
		{"a paused member", func(i incident) {
			i.topic("jobs", 50, 0)
			i.write("jobs", 0, 500)
			i.check(i.admin.CommitAllOffsets(i.Context(), "paused", kadm.Offsets{"jobs": {0: {Topic: "jobs", LeaderEpoch: -1}}}))
			i.replay("paused", "jobs", 0)
		}},
		{"fetch from a follower", func(i incident) {
			i.topic("prices", 0, 0, 2)
			i.write("prices", 0, 300)
			i.consume("near", "prices", kgo.Rack("c"))
			i.consume("nearer", "prices", kgo.Rack("c"), kgo.ServerSideBalancer())
		}},
		{"a returning broker", func(i incident) {
			i.topic("missed", 0, 0, 2)
			i.throttle("missed", 0)
			i.check(i.cluster.StopNode(i.Context(), 2))
			i.fill("missed", 150)
			i.check(i.cluster.StartNode(i.Context(), 2))
		}},
	} {
		t.Run(scene.name, func(t *testing.T) {
			in := i
			in.T = t
			scene.stage(in)
			in.compareWithTop()
		})
	}
}

// runTop returns the counters at the two ends of the report's window. A throttled replica fetches in bursts, so even
// the time that the command takes to start would make a difference.
func (i incident) runTop() (report top.Report, before, after map[int32]kafka.Counters) {
	done := make(chan error, 1)
	go func() {
		out, err := exec.CommandContext(i.Context(), "../../bin/sluice", "top", "--bootstrap-server", i.cluster.Bootstrap()[0], "-o", "json").Output()
		done <- errors.Join(err, json.Unmarshal(out, &report))
	}()
	var series []map[int32]kafka.Counters
	for tick := time.Tick(50 * time.Millisecond); len(done) == 0; <-tick {
		series = append(series, i.counters())
	}
	i.check(<-done)
	nearest := func(t time.Time) map[int32]kafka.Counters {
		return slices.MinFunc(series, func(a, b map[int32]kafka.Counters) int {
			return cmp.Compare(a[0].At.Sub(t).Abs(), b[0].At.Sub(t).Abs())
		})
	}
	before, after = nearest(report.Window.From), nearest(report.Window.To)
	i.Logf("the window began %s after the command", report.Window.From.Sub(series[0][0].At))
	return report, before, after
}

// compareWithTop requires the right busiest broker, and each broker within 10% unless its row is marked.
func (i incident) compareWithTop() {
	report, before, after := i.runTop()
	i.Log(report.Verdict.Message, report.Verdict.Command)
	var totals []float64
	for _, b := range report.Brokers {
		from, to := before[b.ID], after[b.ID]
		in := float64(to.BytesIn+to.ReplicationIn-from.BytesIn-from.ReplicationIn) / to.At.Sub(from.At).Seconds()
		out := float64(to.BytesOut+to.ReplicationOut-from.BytesOut-from.ReplicationOut) / to.At.Sub(from.At).Seconds()
		const floor = 10_000 // bytes a second, below which commits alone make a difference
		offIn, offOut := 100*(b.In-in)/max(in, floor), 100*(b.Out-out)/max(out, floor)
		i.Logf("broker %d: in %7.0f, %+5.1f%%; out %7.0f, %+5.1f%% %v", b.ID, in, offIn, out, offOut, b.Marks)
		if totals = append(totals, in+out); max(math.Abs(offIn), math.Abs(offOut)) > 10 && len(b.Marks) == 0 {
			i.Error("that is not within 10%, and not marked")
		}
	}
	if slices.Max(totals) != totals[0] {
		i.Error("the busiest broker is not the first")
	}
}
