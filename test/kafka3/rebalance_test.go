package kafka3

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/replicationfactor"
	"github.com/sluice-kafka/sluice/test/kafka"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/kafka/traffic"
	"github.com/sluice-kafka/sluice/test/suite"
)

// bound is a timeout that catches a hanging step, and is long enough for a slow machine.
const bound = 10 * time.Minute

var topics = []string{"orders", "events"}

// TestReplicasMoveUnderLoadOnKafka3WithKRaftOrZooKeeper uses the built command, and the engine of the topic controller.
func TestReplicasMoveUnderLoadOnKafka3WithKRaftOrZooKeeper(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Rebalance)
	options := kafka.Options{Brokers: 4, Racks: []string{"a", "b", "c", "c"}, Config: map[string]string{"min.insync.replicas": "2"}}
	onBoth(t, options, func(t *testing.T, c *cluster, _ bool) {
		c.fill(t, "orders", slices.Repeat([][]int32{{0, 1, 2}, {1, 3, 0}, {2, 0, 1}, {3, 1, 0}}, 2))
		c.fill(t, "events", [][]int32{{0, 1}, {1, 2}, {2, 0}, {0, 3}})
		load, err := traffic.Start(c.nodes.Bootstrap(), topics...)
		if err != nil {
			t.Fatal(err)
		}
		// The factor is raised first, so that all partitions stay writable beside a stopped broker.
		for _, step := range []struct {
			name string
			run  func(*testing.T)
		}{
			{"a broker is emptied", c.emptied}, {"it is filled again", c.filled}, {"a factor is raised", c.raised}, {"a stopped broker is removed", c.stoppedRemoved},
		} {
			before := load.Acknowledged()
			if !t.Run(step.name, step.run) {
				break
			}
			if c.wantNoThrottle(t); load.Acknowledged() == before {
				t.Errorf("no record was acknowledged while %s", step.name)
			}
		}
		ctx, cancel := context.WithTimeout(t.Context(), bound)
		defer cancel()
		report, err := load.Stop(ctx)
		if t.Logf("%+v", report); err != nil || report.Lost > 0 {
			t.Errorf("%d acknowledged records are lost: %v", report.Lost, err)
		}
	})
}

// fill creates a topic with two megabytes in each partition.
func (c *cluster) fill(t *testing.T, topic string, replicas [][]int32) {
	t.Helper()
	if err := c.create(t.Context(), topic, replicas...); err != nil {
		t.Fatal(err)
	}
	producer, err := kgo.NewClient(kgo.SeedBrokers(c.nodes.Bootstrap()...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.UnknownTopicRetries(-1), kgo.MetadataMinAge(200*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	var records []*kgo.Record
	for i := range 20 * len(replicas) {
		records = append(records, &kgo.Record{Topic: topic, Partition: int32(i % len(replicas)), Value: make([]byte, 100_000)})
	}
	ctx, cancel := context.WithTimeout(t.Context(), bound)
	defer cancel()
	if err := producer.ProduceSync(ctx, records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

// rebalance runs the command, and wants an exit code and parts of its output.
func (c *cluster) rebalance(t *testing.T, args string, code int, parts ...string) {
	t.Helper()
	binary, err := filepath.Abs("../../bin/sluice")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), bound)
	defer cancel()
	cmd := exec.CommandContext(ctx, binary, append([]string{"rebalance", "--bootstrap-server", strings.Join(c.nodes.Bootstrap(), ",")}, strings.Fields(args)...)...)
	cmd.Dir = t.TempDir()
	output, err := cmd.CombinedOutput()
	t.Logf("sluice rebalance %s\n%s", args, output)
	if cmd.ProcessState.ExitCode() != code {
		t.Fatalf("want exit code %d: %v", code, err)
	}
	for _, part := range parts {
		if !strings.Contains(strings.Join(strings.Fields(string(output)), " "), part) {
			t.Errorf("the output lacks %q", part)
		}
	}
}

// await waits until all replicas are in sync, none is moving, and the partitions are as desired.
func (c *cluster) await(t *testing.T, desired func([]observed.Partition) bool) {
	t.Helper()
	kafkatest.Eventually(t, func(ctx context.Context) error {
		all, err := c.Partitions(ctx)
		unsettled := func(p observed.Partition) bool { return p.Reassigning() || len(p.InSync) < len(p.Replicas) }
		if err == nil && (len(all) == 0 || slices.ContainsFunc(all, unsettled) || !desired(all)) {
			err = fmt.Errorf("the partitions are %+v", all)
		}
		return err
	})
}

// on counts the replicas of a broker.
func on(broker int32, all []observed.Partition) (n int) {
	for _, p := range all {
		if slices.Contains(p.Replicas, broker) {
			n++
		}
	}
	return n
}

func (c *cluster) emptied(t *testing.T) {
	c.rebalance(t, "--remove-brokers 3 --throttle 2MB --yes", 0, "No replica is left")
	if dirs, err := c.Replicas(t.Context(), 3); err != nil || dirs[0].Replicas > 0 {
		t.Errorf("broker 3 has %+v: %v", dirs, err)
	}
	c.await(t, func(all []observed.Partition) bool { return on(3, all) == 0 })
}

func (c *cluster) filled(t *testing.T) {
	c.rebalance(t, "--add-brokers 3 --yes", 0, "hold their share")
	c.await(t, func(all []observed.Partition) bool { return on(3, all) >= 3 })
}

func (c *cluster) raised(t *testing.T) {
	engine := replicationfactor.New(c, replicationfactor.Options{})
	started, err := engine.ChangeReplicas(t.Context(), map[string]int16{"events": 3})
	if err := errors.Join(err, started["events"].Err); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), bound)
	defer cancel()
	for {
		again, err1 := engine.Turn(ctx, false)
		progress, err2 := engine.PollReplicas(ctx, map[string]string{"events": started["events"].Session})
		if err := errors.Join(err1, err2); err != nil {
			t.Fatalf("%v; %+v", err, progress)
		}
		if again == 0 && progress["events"].State == replicationfactor.Done {
			break
		}
		select {
		case <-time.After(max(again, time.Second)):
		case <-ctx.Done():
			t.Fatalf("it does not end: %+v", progress)
		}
	}
	c.await(t, func(all []observed.Partition) bool {
		return !slices.ContainsFunc(all, func(p observed.Partition) bool { return len(p.Replicas) != 3 })
	})
}

func (c *cluster) stoppedRemoved(t *testing.T) {
	c.stop(t, 3)
	c.rebalance(t, "--remove-brokers 3 --yes", 0, "No rack is known for broker 3", "broker 3 is down", "No replica is left")
	c.await(t, func(all []observed.Partition) bool { return on(3, all) == 0 })
	// Now it looks like a mistyped ID.
	c.rebalance(t, "--remove-brokers 3 --yes", 2, "broker 3 does not run")
	c.start(t, 3) // only the broker itself shows its throttle
}

// wantNoThrottle does not wait: a run only ends once the brokers show that the throttles are gone.
func (c *cluster) wantNoThrottle(t *testing.T) {
	t.Helper()
	for _, id := range c.nodes.Brokers() {
		if rates, err := c.ThrottleRates(t.Context(), id); err != nil || rates != (observed.ThrottleRates{}) {
			t.Errorf("broker %d has the rates %+v: %v", id, rates, err)
		}
	}
	kafkatest.Eventually(t, func(ctx context.Context) error { // any broker answers
		configs, err := c.DescribeTopicConfigs(ctx, topics)
		for _, topic := range topics {
			err = errors.Join(err, configs[topic].Err)
			for option, entry := range configs[topic].Entries {
				if entry.Dynamic {
					err = errors.Join(err, fmt.Errorf("topic %s has %s=%s", topic, option, entry.Value))
				}
			}
		}
		return err
	})
}
