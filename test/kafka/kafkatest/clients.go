package kafkatest

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Produce writes the records that next returns, ten times a second, until the test ends. Each record must name its partition.
func Produce(t *testing.T, bootstrap []string, next func() []*kgo.Record, opts ...kgo.Opt) {
	t.Helper()
	tick := time.Tick(100 * time.Millisecond)
	opts = append([]kgo.Opt{kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression())}, opts...)
	repeat(t, bootstrap, opts, func(ctx context.Context, c *kgo.Client) {
		<-tick
		for _, r := range next() {
			c.Produce(ctx, r, nil)
		}
	})
}

// Consume reads what the options say until the test ends.
func Consume(t *testing.T, bootstrap []string, opts ...kgo.Opt) {
	t.Helper()
	repeat(t, bootstrap, append(opts, kgo.FetchMaxWait(500*time.Millisecond)), func(ctx context.Context, c *kgo.Client) { c.PollFetches(ctx) })
}

// Replay is like Consume, but reads the given number of records a second.
func Replay(t *testing.T, bootstrap []string, perSecond int, opts ...kgo.Opt) {
	t.Helper()
	tick := time.Tick(100 * time.Millisecond)
	repeat(t, bootstrap, opts, func(ctx context.Context, c *kgo.Client) {
		<-tick
		for left := perSecond / 10; left > 0 && ctx.Err() == nil; {
			left -= c.PollRecords(ctx, left).NumRecords()
		}
	})
}

// JoinStreamsGroup sends the heartbeats of an application of Kafka Streams (KIP-1071) until the test ends. It reads
// nothing, and returns when it has its tasks.
func JoinStreamsGroup(t *testing.T, bootstrap []string, group, topic string) {
	t.Helper()
	join := kmsg.NewStreamsGroupHeartbeatRequest()
	join.Group, join.MemberID = group, "member"
	heartbeat := join
	join.ProcessID, join.RebalanceTimeoutMillis = new("process"), 60_000
	join.ActiveTasks, join.StandbyTasks, join.WarmupTasks = []kmsg.TaskIDs{}, []kmsg.TaskIDs{}, []kmsg.TaskIDs{}
	join.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{
		Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{SubtopologyID: "0", SourceTopics: []string{topic}}},
	}
	var assigned atomic.Bool
	next, tick := &join, time.Tick(500*time.Millisecond)
	repeat(t, bootstrap, nil, func(ctx context.Context, c *kgo.Client) {
		<-tick
		coordinator := kadm.NewClient(c).FindGroupCoordinators(ctx, group)[group].NodeID
		resp, err := next.RequestWith(ctx, c.Broker(int(coordinator)))
		if next = &join; err == nil && resp.ErrorCode == 0 {
			next, heartbeat.MemberEpoch = &heartbeat, resp.MemberEpoch
			assigned.CompareAndSwap(false, len(resp.ActiveTasks) > 0)
		}
	})
	Eventually(t, func(context.Context) error {
		if !assigned.Load() {
			return errors.New("the member of the Streams group has no task")
		}
		return nil
	})
}

func repeat(t *testing.T, bootstrap []string, opts []kgo.Opt, do func(context.Context, *kgo.Client)) {
	t.Helper()
	c, err := kgo.NewClient(append(opts, kgo.SeedBrokers(bootstrap...), kgo.MetadataMinAge(250*time.Millisecond))...)
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	t.Cleanup(func() { <-done })
	go func() {
		defer close(done)
		defer c.Close()
		for t.Context().Err() == nil {
			do(t.Context(), c)
		}
	}()
}
