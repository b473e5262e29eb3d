package integration

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/suite"
)

const (
	// brokersAreEmpty is the message after which people stop a broker.
	brokersAreEmpty = "No replica is left"
	commandPassword = "command-secret"
)

// TestRebalanceCommandReportsProblemsAndCleansUpOnRealKafka runs the binary where a rebalance could claim too much, never end, or
// leave something behind.
func TestRebalanceCommandReportsProblemsAndCleansUpOnRealKafka(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Rebalance, suite.StartsFirst)
	t.Parallel()
	r := startMovedOn(t, kafkatest.Start(t, kafka.Options{
		Brokers:   4,
		LogDirs:   2,
		Listeners: []kafka.Listener{{Name: "LOGIN", Mechanisms: []string{"PLAIN"}}},
		Users:     map[string]string{"mover": commandPassword, "reader": commandPassword},
		Authorize: true,
		Config: map[string]string{
			"log.retention.check.interval.ms": "500", "log.initial.task.delay.ms": "500", "log.segment.delete.delay.ms": "1000",
			// A broker notices a broken directory when it writes this file.
			"replica.high.watermark.checkpoint.interval.ms": "500",
		},
	}))
	for _, test := range []struct {
		name string
		run  func(*commandLine, *testing.T)
	}{
		{"a hidden topic keeps a broker from being empty", (*commandLine).hiddenTopic},
		{"a missing permission ends the run and is named", (*commandLine).readOnlyUser},
		{"a replaced pool leads each topic evenly", (*commandLine).replacedPool},
		{"a partition that is written faster than the throttle arrives", (*commandLine).busyPartition},
		{"a second run refuses", (*commandLine).secondRun},
		{"an interrupt cleans up although nobody reads the output", (*commandLine).brokenPipe},
		{"throttles of a killed run are removed without its plan", (*commandLine).lostPlan},
		{"a stopped plan leaves the throttles of Kafka's tool alone", (*commandLine).foreignThrottle},
		{"the printed commands speed up and cancel the moves of a killed run", (*commandLine).orphanedMoves},
		{"the printed command removes the rates of a broker that died", (*commandLine).deadBrokersRates},
		{"the printed commands roll back despite a minimum ISR and a deleted topic", (*commandLine).obstructedRollback},
		{"Kafka's tool runs an exported plan", (*commandLine).exportedPlan},
		{"a plan of Kafka's tool runs and is rolled back", (*commandLine).generatedPlan},
		{"a file with a mistake is refused", (*commandLine).mistakenPlans},
		{"the replication factor of the offsets topic is raised and rolled back", (*commandLine).raisedFactor},
		{"a removal replaces a throttled reassignment to a running broker", (*commandLine).replacedCrawl},
		{"a removal replaces a reassignment to a dead broker and names an offline partition", (*commandLine).lostBroker},
		// This subtest is last, because the log directory stays offline.
		{"a removal repairs the replicas of a failed log directory", (*commandLine).failedLogDir},
	} {
		t.Run(test.name, func(t *testing.T) { test.run(r.commandLine(t), t) })
		r.deleteAllTopics(t)
	}
}

func (c *commandLine) hiddenTopic(t *testing.T) {
	c.topic(t, "shown", []int32{3, 0}, []int32{1, 3})
	c.topic(t, "payroll", []int32{3})
	c.moved.fill(t, "payroll", 1, 1<<20)
	c.logIn(t, "mover")
	c.allow(t, "mover", kadm.NewACLs().Clusters().Operations(kadm.OpDescribe, kadm.OpAlter, kadm.OpDescribeConfigs, kadm.OpAlterConfigs))
	c.allow(t, "mover", kadm.NewACLs().Topics("*").Operations(kadm.OpDescribeConfigs, kadm.OpAlterConfigs))
	c.allow(t, "mover", kadm.NewACLs().Topics("shown").Operations(kadm.OpDescribe))

	out, code := c.run(t, nil, "--remove-brokers", "3", "--yes")
	if code != 1 || !says(out, "DESCRIBE", "payroll") || says(out, brokersAreEmpty) {
		t.Errorf("while the topic is hidden: exit code %d\n%s", code, out)
	}
	c.settled(t, "payroll", isOn(3))

	c.allow(t, "mover", kadm.NewACLs().Topics("*").Operations(kadm.OpDescribe))
	out, code = c.run(t, nil, "--remove-brokers", "3", "--yes")
	c.emptied(t, out, code, 3)
	c.atRest(t, "shown", "payroll")
}

func (c *commandLine) readOnlyUser(t *testing.T) {
	c.topic(t, "readable", []int32{3, 0})
	c.moved.fill(t, "readable", 1, 1<<20)
	c.logIn(t, "reader")
	c.allow(t, "reader", kadm.NewACLs().Clusters().Topics("*").Operations(kadm.OpDescribe, kadm.OpDescribeConfigs))

	out, code := c.run(t, nil, "--remove-brokers", "3", "--yes")
	if code != 2 || !says(out, "ALTER") || says(out, brokersAreEmpty) {
		t.Errorf("exit code %d\n%s", code, out)
	}
	c.settled(t, "readable", isOn(3))
	c.atRest(t, "readable")
}

func (c *commandLine) replacedPool(t *testing.T) {
	topics := []struct {
		name                     string
		partitions, factor, size int
	}{{"large", 12, 2, 2 << 20}, {"small", 12, 2, 128 << 10}, {"single", 7, 1, 512 << 10}, {"empty", 8, 2, 0}}
	for _, topic := range topics {
		var lists [][]int32
		for id := range int32(topic.partitions) {
			lists = append(lists, []int32{id % 2, (id + 1) % 2}[:topic.factor])
		}
		c.topic(t, topic.name, lists...)
		c.moved.fill(t, topic.name, int32(topic.partitions), topic.size)
	}

	out, code := c.run(t, nil, "--remove-brokers", "0,1", "--yes")
	c.emptied(t, out, code, 0, 1)
	for _, topic := range topics {
		c.atRest(t, topic.name)
		// Kafka returns to the preferred leaders, so only these keep a topic even.
		c.settled(t, topic.name, func(p observed.Partition) bool { return p.Leader >= 2 && p.Leader == p.Replicas[0] })
		leads := map[int32]int{}
		for _, p := range c.partitions(t) {
			if p.Topic == topic.name {
				leads[p.Leader]++
			}
		}
		t.Logf("leaders of %s by broker: %v", topic.name, leads)
		if most := (topic.partitions+1)/2 + 1; max(leads[2], leads[3]) > most || leads[2]+leads[3] != topic.partitions {
			t.Errorf("leaders of %s by broker: %v, want at most %d on each of 2 and 3", topic.name, leads, most)
		}
	}
}

// busyPartition moves a log whose size says nothing about its writes, because retention deletes as much as is written.
func (c *commandLine) busyPartition(t *testing.T) {
	const retention = 24 << 20
	admin := kadm.NewClient(c.raw)
	c.topic(t, "clicks", []int32{3})
	altered, err := admin.AlterTopicConfigs(t.Context(), []kadm.AlterConfig{
		{Name: "retention.bytes", Value: kadm.StringPtr(strconv.Itoa(retention))},
		{Name: "segment.bytes", Value: kadm.StringPtr(strconv.Itoa(1 << 20))},
	}, "clicks")
	if err != nil || altered[0].Err != nil {
		t.Fatal(altered, err)
	}
	c.moved.fill(t, "clicks", 1, retention)
	stop := c.write(t, "clicks", 2_000_000)
	kafkatest.Eventually(t, func(ctx context.Context) error {
		starts, err := admin.ListStartOffsets(ctx, "clicks")
		if start, _ := starts.Lookup("clicks", 0); err != nil || start.Offset <= 0 {
			return errors.Join(err, errors.New("retention has deleted nothing"))
		}
		return nil
	})

	out, code := c.run(t, nil, "--remove-brokers", "3", "--throttle", "1MB", "--yes")
	rate := stop()
	t.Logf("the producer wrote %.1f MB/s", rate/1e6)
	if rate <= 1e6 {
		t.Error("the producer was not faster than the throttle")
	}
	c.emptied(t, out, code, 3)
	c.atRest(t, "clicks")
}

func (c *commandLine) secondRun(t *testing.T) {
	c.topic(t, "first", []int32{3})
	c.topic(t, "second", []int32{2})
	c.moved.fill(t, "first", 1, 24<<20)

	out, code := c.run(t, func(*os.Process) error {
		c.waitForCopies(t)
		c.waitForThrottle(t, "first", 3)
		if out, code := c.commandLine(t).run(t, nil, "--remove-brokers", "2", "--yes"); code != 2 || !says(out, "already being moved") {
			t.Errorf("the second run: exit code %d\n%s", code, out)
		}
		c.waitForThrottle(t, "first", 3)
		return nil
	}, "--remove-brokers", "3", "--exclude-brokers", "2", "--throttle", "1MB", "--yes") // the second run would replace a copy to broker 2
	c.emptied(t, out, code, 3)
	if !says(out, "The moves have ended: 1 of 1 partition moved") || says(out, "Stop") {
		t.Errorf("the first run was disturbed:\n%s", out)
	}
	c.settled(t, "second", isOn(2))
	c.atRest(t, "first", "second")
}

// brokenPipe is `sluice rebalance 2>&1 | tee log`: Ctrl-C ends tee, too.
func (c *commandLine) brokenPipe(t *testing.T) {
	c.topic(t, "piped", []int32{0, 3})
	c.moved.fill(t, "piped", 1, 48<<20)
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	cmd := c.command(ctx, "--remove-brokers", "3", "--throttle", "1MB", "--yes")
	cmd.Stdout, cmd.Stderr = writer, writer
	if err := errors.Join(cmd.Start(), writer.Close()); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	var reading sync.WaitGroup
	reading.Go(func() { _, _ = io.Copy(&out, reader) }) // fails when the reader is closed
	c.waitForCopies(t)
	c.waitForThrottle(t, "piped", 0)

	if err := reader.Close(); err != nil {
		t.Fatal(err)
	}
	reading.Wait()
	if err := cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait() // the exit code says it
	t.Logf("%s, after:\n%s", cmd.ProcessState, &out)
	if cmd.ProcessState.ExitCode() != 1 {
		t.Fatalf("%s, want exit code 1", cmd.ProcessState)
	}
	c.atRest(t, "piped")
	c.settled(t, "piped", func(p observed.Partition) bool { return slices.Equal(p.Replicas, []int32{0, 3}) })
}

func (c *commandLine) lostPlan(t *testing.T) {
	c.topic(t, "orphan", []int32{3})
	c.moved.fill(t, "orphan", 1, 16<<20)
	args := []string{"--remove-brokers", "3", "--throttle", "1MB", "--yes"}
	c.run(t, func(p *os.Process) error {
		c.waitForCopies(t)
		return p.Kill()
	}, args...)
	plans, err := filepath.Glob(filepath.Join(c.dir, "*.plan"))
	if err != nil || len(plans) != 1 {
		t.Fatalf("plan files: %v, %v", plans, err)
	}
	if err := os.Remove(plans[0]); err != nil {
		t.Fatal(err)
	}
	c.settled(t, "orphan", func(p observed.Partition) bool { return !slices.Contains(p.Replicas, 3) })
	c.waitForThrottle(t, "orphan", 3)

	if out, _ := c.run(t, nil, args...); !says(out, "hrottle", "orphan", "--stop") {
		t.Errorf("the throttles are not named:\n%s", out)
	}
	if out, code := c.run(t, nil, "--stop"); code != 0 {
		t.Fatalf("--stop: exit code %d\n%s", code, out)
	}
	c.atRest(t, "orphan")
}

// says reports whether the output has all phrases, wherever its lines are wrapped.
func says(out string, phrases ...string) bool {
	out = strings.Join(strings.Fields(out), " ")
	return !slices.ContainsFunc(phrases, func(phrase string) bool { return !strings.Contains(out, phrase) })
}

func isOn(broker int32) func(observed.Partition) bool {
	return func(p observed.Partition) bool { return slices.Contains(p.Replicas, broker) }
}

// emptied fails unless the command has reported success, and the brokers show no log. They are asked
// only once: people stop a broker as soon as the command ends.
func (c *commandLine) emptied(t *testing.T, out string, code int, brokers ...int32) {
	t.Helper()
	if code != 0 || !says(out, brokersAreEmpty) {
		t.Fatalf("exit code %d\n%s", code, out)
	}
	for _, id := range brokers {
		dirs, err := kadm.NewClient(c.raw).DescribeBrokerLogDirs(t.Context(), id, nil)
		if err != nil {
			t.Fatal(err)
		}
		dirs.EachPartition(func(p kadm.DescribedLogDirPartition) {
			t.Errorf("broker %d still has %s-%d", id, p.Topic, p.Partition)
		})
	}
}

// waitForThrottle waits until the leader of a topic's only partition is throttled.
func (c *commandLine) waitForThrottle(t *testing.T, topic string, leader int32) {
	t.Helper()
	kafkatest.Eventually(t, func(ctx context.Context) error {
		lists, err := c.ThrottledReplicas(ctx, []string{topic})
		if list, _ := lists[topic].Get(); err != nil || len(list.Leaders)+len(list.Followers) == 0 {
			return errors.Join(err, fmt.Errorf("topic %s is not throttled", topic))
		}
		if rates, err := c.ThrottleRates(ctx, leader); err != nil || rates == (observed.ThrottleRates{}) {
			return errors.Join(err, fmt.Errorf("broker %d is not throttled", leader))
		}
		return nil
	})
}

// logIn has the command connect as a user who needs ACLs.
func (c *commandLine) logIn(t *testing.T, user string) {
	t.Helper()
	properties := fmt.Sprintf("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n"+
		"sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=%q password=%q;\n", user, commandPassword)
	if err := os.WriteFile(filepath.Join(c.dir, "client.properties"), []byte(properties), 0o600); err != nil {
		t.Fatal(err)
	}
	c.connection = []string{"--bootstrap-server", strings.Join(c.cluster.At("LOGIN"), ","), "--command-config", "client.properties"}
}

// allow creates ACLs, and waits until every broker has them.
func (c *commandLine) allow(t *testing.T, user string, acls *kadm.ACLBuilder) {
	t.Helper()
	created, err := kadm.NewClient(c.raw).CreateACLs(t.Context(), acls.Allow("User:"+user).AllowHosts("*").ResourcePatternType(kadm.ACLPatternLiteral))
	if err != nil {
		t.Fatal(err)
	}
	for _, acl := range created {
		if acl.Err != nil {
			t.Fatal(acl.Err)
		}
		req := kmsg.NewPtrDescribeACLsRequest()
		req.ResourceType, req.ResourceName, req.ResourcePatternType = acl.Type, &acl.Name, acl.Pattern
		req.Principal, req.Operation, req.PermissionType = &acl.Principal, acl.Operation, acl.Permission
		for _, id := range c.cluster.Brokers() {
			kafkatest.Eventually(t, func(ctx context.Context) error {
				resp, err := req.RequestWith(ctx, c.raw.Broker(int(id)))
				if err == nil && len(resp.Resources) == 0 {
					return errors.Join(kerr.ErrorForCode(resp.ErrorCode), fmt.Errorf("broker %d does not have %+v", id, acl))
				}
				return err
			})
		}
	}
}

// write produces the given number of bytes a second to a topic. Stop returns how many a second Kafka has acknowledged.
func (c *commandLine) write(t *testing.T, topic string, rate float64) (stop func() float64) {
	t.Helper()
	producer, err := kgo.NewClient(kgo.SeedBrokers(c.cluster.Bootstrap()...), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerBatchMaxBytes(64<<10))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(producer.Close)
	ctx, cancel := context.WithCancel(t.Context())
	value := make([]byte, 50_000)
	began, written := time.Now(), 0
	var writing sync.WaitGroup
	writing.Go(func() {
		for tick := time.Tick(25 * time.Millisecond); ctx.Err() == nil; <-tick {
			// The producer catches up on missed records, so that a busy machine does not lower the rate.
			var due []*kgo.Record
			for range (int(rate*time.Since(began).Seconds()) - written) / len(value) {
				due = append(due, &kgo.Record{Topic: topic, Value: value})
			}
			for _, result := range producer.ProduceSync(ctx, due...) {
				if result.Err == nil {
					written += len(value)
				}
			}
		}
	})
	return func() float64 {
		cancel()
		writing.Wait()
		return float64(written) / time.Since(began).Seconds()
	}
}
