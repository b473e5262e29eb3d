package top

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Client is the part of the Kafka client that Impatient needs.
type Client interface {
	Kafka
	ListedPartitions(ctx context.Context) ([]observed.Partition, error)
}

// Impatient returns a client with which a frozen broker delays one sample, and not each.
func Impatient(c Client) Kafka { return &impatient{Client: c} }

type impatient struct {
	Client
	// silent has the error of each broker that is being asked in the background until it answers.
	silent sync.Map
	// listing is how long the last list of the partitions took.
	listing atomic.Int64
}

// DescribeCluster implements traffic.Kafka.
func (c *impatient) DescribeCluster(ctx context.Context) (observed.Registration, error) {
	return firstAnswer(ctx, c.patience(), c.Client.DescribeCluster)
}

// Partitions implements traffic.Kafka. It leaves out the reassignments, which would depend on the controller.
func (c *impatient) Partitions(ctx context.Context) ([]observed.Partition, error) {
	return firstAnswer(ctx, c.patience(), func(ctx context.Context) ([]observed.Partition, error) {
		began := time.Now()
		partitions, err := c.ListedPartitions(ctx)
		if err == nil {
			c.listing.Store(int64(time.Since(began)))
		}
		return partitions, err
	})
}

// Storage implements traffic.Kafka.
func (c *impatient) Storage(ctx context.Context, topics []string) (map[string]observed.Storage, error) {
	return firstAnswer(ctx, c.patience(), func(ctx context.Context) (map[string]observed.Storage, error) { return c.Client.Storage(ctx, topics) })
}

// DefaultConfig implements Kafka.
func (c *impatient) DefaultConfig(ctx context.Context) (observed.Config, error) {
	return firstAnswer(ctx, c.patience(), c.Client.DefaultConfig)
}

// patience is longer where answers are slow anyway, because asking twice would only add to the load.
func (c *impatient) patience() time.Duration {
	return max(time.Second, 3*time.Duration(c.listing.Load()))
}

// firstAnswer repeats a request that any broker can answer while it is still waiting. The client asks brokers in turn.
func firstAnswer[T any](ctx context.Context, patience time.Duration, ask func(context.Context) (T, error)) (T, error) {
	const attempts = 3
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make(chan observed.Value[T], attempts)
	for asked := 0; ; asked++ {
		if asked < attempts {
			go func() { answers <- observed.From(ask(ctx)) }()
		}
		select {
		case answer := <-answers:
			value, _ := answer.Get()
			return value, answer.Err()
		case <-time.After(patience):
		}
	}
}

// EndOffsets implements traffic.Kafka. It is a sample's first request to a broker, and no other follows if it fails.
func (c *impatient) EndOffsets(ctx context.Context, broker int32, partitions []observed.TopicPartition) (map[observed.TopicPartition]int64, error) {
	if err, silent := c.silent.Load(broker); silent {
		return nil, err.(error)
	}
	began := time.Now()
	ends, err := c.Client.EndOffsets(ctx, broker, partitions)
	return ends, c.notice(ctx, broker, began, err)
}

// Replicas implements traffic.Kafka.
func (c *impatient) Replicas(ctx context.Context, broker int32) ([]observed.LogDir, error) {
	began := time.Now()
	dirs, err := c.Client.Replicas(ctx, broker)
	return dirs, c.notice(ctx, broker, began, err)
}

// notice leaves a broker that has failed slowly out of the samples, until it answers or fails quickly.
func (c *impatient) notice(ctx context.Context, broker int32, began time.Time, err error) error {
	if err == nil || time.Since(began) < time.Second {
		c.silent.Delete(broker)
		return err
	}
	c.silent.Store(broker, err)
	go func() { _, _ = c.Replicas(ctx, broker) }() // which comes here again
	return err
}
