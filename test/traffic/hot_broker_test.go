package traffic_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	kafkaclient "github.com/sluice-kafka/sluice/internal/kafka"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/kafka/traffic"
	"github.com/sluice-kafka/sluice/test/suite"
)

func TestRebalanceByTrafficSpreadsTheLoadOfABrokerThatHasAllTraffic(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Traffic)
	for name, factor := range map[string]int{"by other leaders": 3, "by copies": 1} {
		t.Run(name, func(t *testing.T) {
			s := startShell(t, kafka.DefaultVersion)
			load := s.heat(factor)
			if p := s.rebalance("--disk-limit=99%", "--dry-run"); len(p.Steps) > 0 {
				t.Fatalf("by sizes the cluster is not even: %+v", p.Steps)
			}
			if before := s.busiest(); before < 2.9 {
				t.Fatal("broker 0 does not have all traffic")
			}
			run := []string{"--disk-limit=99%", "--traffic", "--window=20s", "--yes"}
			p := s.rebalance(run...)
			if (p.Bytes() > 0) != (factor == 1) {
				t.Errorf("%d bytes are copied", p.Bytes())
			}
			if again := s.rebalance(run...); len(again.Steps) > 0 {
				t.Errorf("the second run moves %+v", again.Steps)
			}
			if s.busiest() > 1.1 {
				t.Error("that is more than 1.1")
			}
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
			defer cancel()
			report, err := load.Stop(ctx)
			if t.Logf("%+v", report); err != nil || report.Acknowledged == 0 || report.Lost > 0 {
				t.Errorf("records are missing: %v", err)
			}
		})
	}
}

func TestDemotedBrokerLeadsNoPartitionsAfterARestartUntilItIsPromoted(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Traffic)
	for _, version := range []string{kafka.DefaultVersion, kafka.KRaft3, kafka.ZooKeeper3} {
		t.Run(version, func(t *testing.T) {
			s := startShell(t, version)
			s.create("orders", slices.Repeat([][]int32{{0, 1, 2}, {1, 2, 0}, {2, 0, 1}}, 2))
			s.check(s.cluster.StopNode(t.Context(), 2))
			s.rebalance("--demote-brokers=2", "--yes")
			s.check(s.cluster.StartNode(t.Context(), 2))
			s.awaitSync("orders")
			kafkatest.Eventually(t, func(ctx context.Context) error {
				if config, err := s.client.BrokerConfig(ctx, 2); !config.Demotes(2) {
					return errors.Join(err, errors.New("the restarted broker does not show the mark"))
				}
				return nil
			})
			if b := s.rebalance("--leaders-only", "--yes").Brokers[2]; !b.Demoted || b.Before.Leaders+b.After.Leaders > 0 {
				t.Errorf("after its restart: %+v", b)
			}
			s.rebalance("--promote-brokers=2", "--yes")
			if b := s.rebalance("--leaders-only", "--dry-run").Brokers[2]; b.Demoted || b.Before.Leaders != 2 {
				t.Errorf("after its promotion: %+v", b)
			}
		})
	}
}

// shell runs the binary on three brokers.
type shell struct{ accuracy }

func startShell(t *testing.T, version string) shell {
	s := shell{accuracy{T: t}}
	s.cluster = kafkatest.Start(t, kafka.Options{Version: version, Brokers: 3, Counters: true, Config: map[string]string{"offsets.topic.num.partitions": "3"}})
	var err error
	s.client, err = kafkaclient.New(kafkaclient.Config{BootstrapServers: s.cluster.Bootstrap(), Timeout: kafkatest.Timeout, AllowKafka3: true})
	s.check(err)
	t.Cleanup(s.client.Close)
	return s
}

// rebalance wants the command to succeed, and returns its plan.
func (s shell) rebalance(args ...string) *proposal.Proposal {
	s.Helper()
	binary, err := harness.Binary(s.Context())
	s.check(err)
	ctx, cancel := context.WithTimeout(s.Context(), 10*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, binary, append([]string{"rebalance", "-o", "jsonl", "--bootstrap-server", strings.Join(s.cluster.Bootstrap(), ",")}, args...)...)
	cmd.Dir, cmd.Stderr = s.TempDir(), s.Output()
	s.Log("sluice rebalance", args)
	out, err := cmd.Output()
	s.check(err)
	var first struct{ Plan *proposal.Proposal }
	s.check(json.NewDecoder(strings.NewReader(string(out))).Decode(&first))
	return first.Plan
}

func (s shell) create(topic string, lists [][]int32) {
	s.check(kafka.CreateAssigned(s.Context(), s.cluster.Bootstrap(), topic, lists))
	s.awaitSync(topic)
}

func (s shell) awaitSync(topic string) {
	kafkatest.Eventually(s.T, func(ctx context.Context) error {
		all, err := s.client.Partitions(ctx)
		all = slices.DeleteFunc(all, func(p observed.Partition) bool { return p.Topic != topic })
		if len(all) == 0 || slices.ContainsFunc(all, func(p observed.Partition) bool { return len(p.InSync) < len(p.Replicas) }) {
			return errors.Join(err, fmt.Errorf("not in sync: %+v", all))
		}
		return nil
	})
}

// heat spreads a topic evenly, with the same bytes in each partition. Then only the partitions that broker 0 leads are written
// and read, some three times as much as others.
func (s shell) heat(factor int) *traffic.Traffic {
	const partitions = 36
	var lists [][]int32
	var records []*kgo.Record
	var turns []int
	filler := make([]byte, 64<<10)
	for id := range int32(partitions) {
		lists = append(lists, []int32{id % 3, (id + 1) % 3, (id + 2) % 3}[:factor])
		for range 32 {
			records = append(records, &kgo.Record{Topic: "orders", Partition: id, Value: filler})
		}
		if id%3 == 0 {
			turns = append(turns, slices.Repeat([]int{int(id)}, 1+int(id)/3%3)...)
		}
	}
	s.create("orders", lists)
	seeds, plain := kgo.SeedBrokers(s.cluster.Bootstrap()...), kgo.ProducerBatchCompression(kgo.NoCompression())
	producer, err := kgo.NewClient(seeds, plain, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	s.check(err)
	defer producer.Close()
	s.check(producer.ProduceSync(s.Context(), records...).FirstErr())
	kafkatest.Consume(s.T, s.cluster.Bootstrap(), kgo.ConsumerGroup("shop"), kgo.ConsumeTopics("orders"), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))
	load, err := traffic.StartWith([]kgo.Opt{seeds, plain, kgo.RecordPartitioner(kgo.BasicConsistentPartitioner(func(string) func(*kgo.Record, int) int {
		n := 0
		return func(*kgo.Record, int) int { n++; return turns[n%len(turns)] }
	}))}, "orders")
	s.check(err)
	return load
}

// busiest is the highest ratio to the mean that the brokers count, while a megabyte is read.
func (s shell) busiest() (most float64) {
	from := s.counters()
	var counted map[string][]float64
	sum := func(of []float64) float64 { return of[0] + of[1] + of[2] }
	kafkatest.Eventually(s.T, func(context.Context) error {
		counted = map[string][]float64{}
		for id, to := range s.counters() {
			in, out := to.BytesIn-from[id].BytesIn, to.BytesOut-from[id].BytesOut
			for name, bytes := range map[string]int64{
				"from producers": in, "to consumers": out,
				"in": in + to.ReplicationIn - from[id].ReplicationIn, "out": out + to.ReplicationOut - from[id].ReplicationOut,
			} {
				counted[name] = append(counted[name], float64(bytes))
			}
		}
		if read := sum(counted["to consumers"]); read < 1e6 {
			return fmt.Errorf("%.0f bytes were read", read)
		}
		return nil
	})
	for name, bytes := range counted {
		times := 3 * slices.Max(bytes) / sum(bytes)
		s.Logf("bytes %s: the busiest broker counts %.3f times the mean", name, times)
		most = max(most, times)
	}
	return most
}
