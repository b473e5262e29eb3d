package integration

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/test/kafka/kafkatest"
	"github.com/sluice-kafka/sluice/test/kafka/traffic"
	"github.com/sluice-kafka/sluice/test/suite"
)

// TestDrainingMovesReplicasOrLeadershipOffARealBroker has the executor and the command drain a broker of the same Kafka, one
// after the other.
func TestDrainingMovesReplicasOrLeadershipOffARealBroker(t *testing.T) {
	suite.Declare(t, suite.Nightly, suite.Rebalance)
	t.Parallel()
	r := startMoved(t, "")
	t.Run("by the executor", r.executorDrains)
	r.deleteAllTopics(t)
	t.Run("of its leadership", r.commandDemotes)
	r.deleteAllTopics(t)
	t.Run("of its leadership beside a copy", r.commandDemotesBesideACopy)
}

func TestRebalanceCommandDrainsARealBroker(t *testing.T) {
	suite.Declare(t, suite.Quick, suite.Rebalance)
	t.Parallel()
	startMoved(t, "").commandDrains(t)
}

// deleteAllTopics makes way for the next test.
func (r *moved) deleteAllTopics(t *testing.T) {
	t.Helper()
	admin := kadm.NewClient(r.raw)
	kafkatest.Eventually(t, func(ctx context.Context) error {
		// Ask each broker, because a broker keeps a topic until it has learned of the deletion.
		for _, id := range r.cluster.Brokers() {
			dirs, err := admin.DescribeBrokerLogDirs(ctx, id, nil)
			if err != nil {
				return err
			}
			var left []string
			dirs.EachPartition(func(p kadm.DescribedLogDirPartition) { left = append(left, p.Topic) })
			if slices.Sort(left); len(left) > 0 {
				_, err := admin.DeleteTopics(ctx, slices.Compact(left)...)
				return errors.Join(err, fmt.Errorf("broker %d still has %v", id, left))
			}
		}
		return nil
	})
}

// executorDrains drains a real broker, and stops a run half-way.
//
// How long the drain takes is logged beside the time that no order of moves can beat. The drain is so large that
// the fixed cost of a run hardly counts.
func (r *moved) executorDrains(t *testing.T) {
	const partitions = 9
	size := 48 << 20
	var lists [][]int32
	for id := range int32(partitions) {
		lists = append(lists, []int32{id % 3, (id + 1) % 3})
	}
	r.topic(t, "orders", lists...)
	r.topic(t, "busy", []int32{2, 0}, []int32{1, 2})
	r.fill(t, "orders", partitions, size)
	writes, err := traffic.Start(r.cluster.Bootstrap(), "busy")
	if err != nil {
		t.Fatal(err)
	}
	t.Run("a broker is drained", r.drainBroker)
	t.Run("a run is stopped", r.stopRun)
	if report, err := writes.Stop(t.Context()); err != nil || report.Lost > 0 {
		t.Errorf("%+v, %v", report, err)
	}
}

func (r *moved) drainBroker(t *testing.T) {
	r.cordon(t, "*")
	made := r.propose(t, placement.Operation{Mode: placement.RemoveBrokers, Brokers: []int32{2}})
	began := time.Now()
	const rate = 2_500_000
	got := r.until(t, executor.New(r.Client, made, clock.RealClock{}), executor.Settings{Throttle: rate}, ended)
	took := time.Since(began)
	least := time.Duration(float64(made.MaxBytesPerBroker()) / rate * float64(time.Second))
	t.Logf("moved %d MB in %s, which is %.2f times the %s that no order of moves can beat", made.Bytes()>>20, took.Round(time.Second), took.Seconds()/least.Seconds(), least.Round(time.Second))
	if got.State != executor.Done || got.Finished != len(made.Steps) {
		t.Errorf("%+v", got)
	}
	if took < least/2 {
		t.Errorf("it took %s: the throttle was not in force", took)
	}
	r.settled(t, "orders", func(p observed.Partition) bool { return !slices.Contains(p.Replicas, 2) && p.Leader == p.Replicas[0] })
	r.settled(t, "busy", func(p observed.Partition) bool { return !slices.Contains(p.Replicas, 2) })
	r.notThrottled(t, "orders", "busy")
	r.cordon(t, "")
}

// stopRun fills the broker again, and stops when the first bytes have arrived.
func (r *moved) stopRun(t *testing.T) {
	made := r.propose(t, placement.Operation{Mode: placement.AddBrokers, Brokers: []int32{2}})
	stop := false
	got := r.execute(t, made, func(p executor.Progress) executor.Settings {
		stop = stop || p.Copied > 0
		return executor.Settings{Throttle: 1_000_000, Stop: stop}
	})
	if got.State != executor.Stopped {
		t.Errorf("%+v", got)
	}
	before := map[int32][]int32{}
	for _, s := range made.Steps {
		if s.Topic == "orders" {
			before[s.Partition] = s.From
		}
	}
	r.settled(t, "orders", func(p observed.Partition) bool { return before[p.ID] == nil || slices.Equal(p.Replicas, before[p.ID]) })
	r.notThrottled(t, "orders", "busy")
}

// fill writes the given number of bytes to each partition. Its batches are small: a follower fetches a megabyte at a time, and
// the part of a batch at its end counts for the throttle, too.
func (r *moved) fill(t *testing.T, topic string, partitions int32, size int) {
	t.Helper()
	c, err := kgo.NewClient(kgo.SeedBrokers(r.cluster.Bootstrap()...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerBatchMaxBytes(64<<10))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	random := rand.New(rand.NewPCG(1, 1))
	value := bytes.Repeat([]byte{byte(random.Uint32())}, 60<<10)
	var records []*kgo.Record
	for id := range partitions {
		for range size / len(value) {
			records = append(records, &kgo.Record{Topic: topic, Partition: id, Value: value})
		}
	}
	if err := c.ProduceSync(t.Context(), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

func (r *moved) propose(t *testing.T, op placement.Operation) *proposal.Proposal {
	t.Helper()
	seen, err := proposal.Observe(t.Context(), r.Client, proposal.ObserveOptions{})
	if err != nil {
		t.Fatal(err)
	}
	op.DiskLimit = 0.93 // the disk of the machine may be fuller than is good for a broker
	made, err := proposal.Make(seen, op)
	if err != nil {
		t.Fatal(err)
	}
	if len(made.Steps) == 0 {
		t.Fatalf("nothing to do: %+v", made)
	}
	return made
}

// execute carries a proposal out. Each turn is taken by a new executor, as if the operator
// were restarted all the time.
func (r *moved) execute(t *testing.T, p *proposal.Proposal, settings func(executor.Progress) executor.Settings) (got executor.Progress) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for {
		next, err := executor.New(r.Client, p, clock.RealClock{}).Turn(ctx, settings(got))
		if err != nil {
			t.Fatal(err)
		}
		if got = next; got.State != executor.Running {
			return got
		}
		select {
		case <-ctx.Done():
			t.Fatalf("it does not end: %+v", got)
		case <-time.After(min(got.Again, 2*time.Second)):
		}
	}
}

// notThrottled waits until the brokers show no throttle: they learn of a change after the
// controller has answered.
func (r *moved) notThrottled(t *testing.T, topics ...string) {
	t.Helper()
	kafkatest.Eventually(t, func(ctx context.Context) error {
		lists, err := r.ThrottledReplicas(ctx, topics)
		if err != nil {
			return err
		}
		for topic, list := range lists {
			if l, seen := list.Get(); !seen || len(l.Leaders)+len(l.Followers) > 0 {
				return fmt.Errorf("topic %s is throttled: %+v", topic, list)
			}
		}
		for _, id := range r.cluster.Brokers() {
			if rates, err := r.ThrottleRates(ctx, id); err != nil || rates != (observed.ThrottleRates{}) {
				return errors.Join(err, fmt.Errorf("broker %d is throttled: %+v", id, rates))
			}
		}
		return nil
	})
}
