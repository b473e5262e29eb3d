package integration

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/cli/check"
	"github.com/sluice-kafka/sluice/internal/cluster/health"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestCheckCommandPredictsTheOutagesOfRealBrokers compares what `sluice check` predicts with what real brokers do.
func TestCheckCommandPredictsTheOutagesOfRealBrokers(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Health)
	t.Parallel()
	r := startMovedOn(t, kafkatest.Start(t, kafka.Options{
		Brokers: 4, Racks: []string{"a", "b", "c", "c"},
		Listeners: []kafka.Listener{{Name: "LOGIN", Mechanisms: []string{"PLAIN"}}},
		Users:     map[string]string{"reader": commandPassword},
		Authorize: true,
	}))
	t.Run("a hidden topic does not pass", func(t *testing.T) { r.commandLine(t).checkHiddenTopic(t) })
	r.deleteAllTopics(t)
	t.Run("outages are as predicted", func(t *testing.T) { r.commandLine(t).checkPredictions(t) })
}

func (c *commandLine) checkHiddenTopic(t *testing.T) {
	c.topic(t, "shown", []int32{0, 1, 2})
	c.topic(t, "payroll", []int32{0, 1, 3})
	c.moved.fill(t, "payroll", 1, 1<<10)
	c.logIn(t, "reader")
	c.allow(t, "reader", kadm.NewACLs().Clusters().Topics("shown").Operations(kadm.OpDescribe))
	c.allow(t, "reader", kadm.NewACLs().Topics("*").Operations(kadm.OpDescribeConfigs))
	if result, code := c.check(t, "--without-brokers", "3"); code != 3 || !slices.Equal(problem(result, health.HiddenTopics).Topics, []string{"payroll"}) {
		t.Errorf("while the topic is hidden: exit code %d", code)
	}
	if _, code := c.check(t); code == 0 {
		t.Error("the whole cluster passes while a topic is hidden")
	}
	c.allow(t, "reader", kadm.NewACLs().Topics("*").Operations(kadm.OpDescribe))
	if _, code := c.check(t, "--without-brokers", "3"); code != 0 {
		t.Errorf("with the documented permissions: exit code %d", code)
	}
}

func (c *commandLine) checkPredictions(t *testing.T) {
	for factor := 1; factor <= 3; factor++ {
		for minISR := 1; minISR <= 3; minISR++ {
			name := fmt.Sprintf("factor%d-min%d", factor, minISR)
			c.topic(t, name, []int32{0, 1, 2}[:factor], []int32{1, 2, 3}[:factor], []int32{2, 3, 0}[:factor], []int32{3, 0, 1}[:factor])
			c.setTopicConfig(t, name, "min.insync.replicas", fmt.Sprint(minISR))
		}
	}
	c.keepBrokerOneBehind(t)

	// The rack is predicted while all of its brokers run.
	withoutBroker, brokerCode := c.check(t, "--without-brokers", "3")
	withoutRack, rackCode := c.check(t, "--without-rack", "c")
	if brokerCode != 1 || rackCode != 1 {
		t.Fatalf("exit codes %d and %d", brokerCode, rackCode)
	}
	c.stop(t, 3)
	c.compareWithWrites(t, withoutBroker.SimulatedOutages[0])
	c.stop(t, 2)
	c.compareWithWrites(t, withoutRack.SimulatedOutages[0])
}

// keepBrokerOneBehind throttles broker 1 so much that it lags in one topic, and never finishes the copies of two others.
func (c *commandLine) keepBrokerOneBehind(t *testing.T) {
	t.Helper()
	topics := map[string][]int32{"lagging": {0, 3, 1}, "moving": {0, 3}, "moving-single": {3}}
	for name, replicas := range topics {
		c.topic(t, name, replicas)
		c.setTopicConfig(t, name, "min.insync.replicas", "2")
		c.setTopicConfig(t, name, "leader.replication.throttled.replicas", "*")
	}
	rate := int64(1)
	for _, leader := range []int32{0, 3} {
		if err := c.SetThrottleRates(t.Context(), leader, observed.ThrottleRates{Leader: &rate}); err != nil {
			t.Fatal(err)
		}
		c.waitForThrottle(t, "lagging", leader)
	}
	c.stop(t, 1)
	for name := range topics {
		c.moved.fill(t, name, 1, 32<<20)
	}
	c.start(t, 1)
	if _, err := c.Reassign(t.Context(), map[string]map[int32][]int32{"moving": {0: {0, 1}}, "moving-single": {0: {1}}}); err != nil {
		t.Fatal(err)
	}
	c.onEveryBroker(t, func(p observed.Partition) bool {
		if _, throttled := topics[p.Topic]; throttled {
			return slices.Contains(p.Replicas, 1) && !slices.Contains(p.InSync, 1)
		}
		return p.Leader >= 0 && len(p.InSync) == len(p.Replicas)
	})
	// For replica.lag.time.max.ms after a follower was last caught up, the high watermark waits for it even outside the ISR
	// (shouldWaitForReplicaToJoinIsr in Kafka's Partition.scala). Writes time out until one arrives after that time.
	partitions := c.partitions(t)
	lagging, _ := observed.SearchPartition(partitions, observed.TopicPartition{Topic: "lagging"})
	kafkatest.Eventually(t, func(ctx context.Context) error { return c.writeOnce(ctx, partitions[lagging]) })
	// The reassignment has lifted the cap on the minimum, before any broker stops.
	result, _ := c.check(t)
	_, refusing := c.writeToEveryPartition(t)
	if got := problem(result, health.UnderMinISR).Partitions.Names(math.MaxInt); !slices.Equal(got, refusing) {
		t.Errorf("reported below the minimum: %v, refusing writes: %v", got, refusing)
	}
}

func (c *commandLine) compareWithWrites(t *testing.T, predicted health.Outage) {
	t.Helper()
	c.onEveryBroker(t, func(p observed.Partition) bool {
		return p.Leader < 0 || !slices.ContainsFunc(p.InSync, func(id int32) bool { return slices.Contains(predicted.Brokers, id) })
	})
	offline, refusing := c.writeToEveryPartition(t)
	t.Logf("without %v, %d partitions are offline and %d refuse writes", predicted.Brokers, len(offline), len(refusing))
	if want := predicted.Offline.Names(math.MaxInt); len(want) == 0 || !slices.Equal(offline, want) {
		t.Errorf("offline: %v\npredicted: %v", offline, want)
	}
	if want := predicted.BelowMinISR.Names(math.MaxInt); !slices.Contains(want, "lagging-0") || !slices.Equal(refusing, want) {
		t.Errorf("refusing writes: %v\npredicted: %v", refusing, want)
	}
}

// writeToEveryPartition sends one record with acks=all to the leader of each partition, and does not retry.
func (c *commandLine) writeToEveryPartition(t *testing.T) (offline, refusing []string) {
	t.Helper()
	for _, p := range c.partitions(t) {
		name := fmt.Sprintf("%s-%d", p.Topic, p.ID)
		if p.Leader < 0 {
			offline = append(offline, name)
			continue
		}
		switch err := c.writeOnce(t.Context(), p); {
		case errors.Is(err, kerr.NotEnoughReplicas):
			refusing = append(refusing, name)
		case err != nil:
			t.Errorf("%s: %v", name, err)
		}
	}
	return offline, refusing
}

// writeOnce returns the leader's own answer, which a producer would hide behind its retries.
func (c *commandLine) writeOnce(ctx context.Context, p observed.Partition) error {
	record := kmsg.Record{Value: []byte("probe")}
	record.Length = int32(len(record.AppendTo(nil)) - 1)
	now := time.Now().UnixMilli()
	batch := kmsg.RecordBatch{
		PartitionLeaderEpoch: -1, Magic: 2, FirstTimestamp: now, MaxTimestamp: now, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1,
		NumRecords: 1, Records: record.AppendTo(nil),
	}
	const afterLength, afterCRC = 12, 21
	encoded := batch.AppendTo(nil)
	batch.Length = int32(len(encoded) - afterLength)
	batch.CRC = int32(crc32.Checksum(encoded[afterCRC:], crc32.MakeTable(crc32.Castagnoli)))
	id, err := base64.RawURLEncoding.DecodeString(p.TopicID)
	if err != nil {
		return err
	}
	req := kmsg.NewPtrProduceRequest()
	req.Acks = -1
	req.Topics = []kmsg.ProduceRequestTopic{{
		Topic: p.Topic, TopicID: [16]byte(id), Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: p.ID, Records: batch.AppendTo(nil)}},
	}}
	resp, err := req.RequestWith(ctx, c.raw.Broker(int(p.Leader)))
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
}

func (c *commandLine) onEveryBroker(t *testing.T, wanted func(observed.Partition) bool) {
	t.Helper()
	kafkatest.Eventually(t, func(ctx context.Context) error { return kafkatest.EveryBrokerShows(ctx, c.raw, wanted) })
}

// setTopicConfig waits until every broker shows the value.
func (c *commandLine) setTopicConfig(t *testing.T, topic, name, value string) {
	t.Helper()
	c.setTopicConfigOn(t, topic, name, value, c.cluster.Brokers()...)
}

func (c *commandLine) setTopicConfigOn(t *testing.T, topic, name, value string, running ...int32) {
	t.Helper()
	if _, err := kadm.NewClient(c.raw).AlterTopicConfigs(t.Context(), []kadm.AlterConfig{{Name: name, Value: &value}}, topic); err != nil {
		t.Fatal(err)
	}
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic, ConfigNames: []string{name}}}
	for _, id := range running {
		kafkatest.Eventually(t, func(ctx context.Context) error {
			resp, err := req.RequestWith(ctx, c.raw.Broker(int(id)))
			if err == nil && (len(resp.Resources[0].Configs) != 1 || *resp.Resources[0].Configs[0].Value != value) {
				err = fmt.Errorf("broker %d does not show %s=%s for %s", id, name, value, topic)
			}
			return err
		})
	}
}

// check runs `sluice check`, and returns its result and exit code.
func (c *commandLine) check(t *testing.T, args ...string) (result check.Result, code int) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), c.binary, slices.Concat([]string{"check", "-o", "json"}, c.connection, args)...)
	cmd.Dir = c.dir
	began := time.Now()
	out, _ := cmd.CombinedOutput() // the exit code says it
	t.Logf("sluice check %s: %s after %s\n%s", strings.Join(args, " "), cmd.ProcessState, time.Since(began), out)
	if err := json.Unmarshal(out, &result); err != nil {
		t.Fatal(err)
	}
	return result, cmd.ProcessState.ExitCode()
}

// problem returns the zero value if the result has no problem of that kind.
func problem(result check.Result, kind health.Kind) check.Problem {
	for _, p := range slices.Concat(result.Broken, result.Risks, result.Unknown, result.Notices) {
		if p.Kind == kind {
			return p
		}
	}
	return check.Problem{}
}
