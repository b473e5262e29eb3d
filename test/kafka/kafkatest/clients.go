package kafkatest

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Produce writes the records that next returns, ten times a second, until the test ends. They name their partitions.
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
