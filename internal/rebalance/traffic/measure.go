package traffic

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Kafka is what measuring asks of a cluster. All of it only reads.
type Kafka interface {
	DescribeCluster(ctx context.Context) (observed.Registration, error)
	Partitions(ctx context.Context) ([]observed.Partition, error)
	HiddenTopics(ctx context.Context, names []string) ([]string, error)
	Storage(ctx context.Context, topics []string) (map[string]observed.Storage, error)
	Replicas(ctx context.Context, broker int32) ([]observed.LogDir, error)
	StartOffsets(ctx context.Context, broker int32, partitions []observed.TopicPartition) (map[observed.TopicPartition]int64, error)
	EndOffsets(ctx context.Context, broker int32, partitions []observed.TopicPartition) (map[observed.TopicPartition]int64, error)
	Groups(ctx context.Context, broker int32) ([]observed.Group, error)
}

// The length of a window.
const (
	DefaultWindow = 2 * time.Minute
	MinWindow     = 5 * time.Second
	MaxWindow     = 24 * time.Hour
)

// patience is how long after the end of a window a sample may still complete it.
const patience = 2 * time.Minute

// CheckWindow refuses a length that cannot be measured. The caller adds the name of its flag or field.
func CheckWindow(window time.Duration) error {
	if window < MinWindow || window > MaxWindow {
		return fmt.Errorf("%s is out of range: give a time from 5s to 24h, such as 2m", window)
	}
	return nil
}

// Options of Measure and of a Sampler.
type Options struct {
	// Window is DefaultWindow if zero.
	Window time.Duration
	// Clock is the system's if nil. Measure waits with its After.
	Clock clock.Clock
	// Progress, if set, is called by Measure before each wait, with what is left of the window and the error of the
	// last sample.
	Progress func(left time.Duration, err error)
}

// SayProgress returns a Progress that says now and then what is left, and once for each outage that samples fail.
func SayProgress(window time.Duration, say func(format string, args ...any)) func(time.Duration, error) {
	said, every, failing := window, max(30*time.Second, window/20), false
	return func(left time.Duration, err error) {
		if err != nil && !failing {
			say("Waiting for Kafka: %s.", words.Printable(err.Error()))
		}
		if failing = err != nil; said-left >= every {
			said = left
			say("%s left.", left.Round(time.Second))
		}
	}
}

// Measure samples a cluster for one window. It fails at once if the first sample does. Later ones may fail, if one
// succeeds within two minutes after the window.
func Measure(ctx context.Context, kafka Kafka, opts Options) (*Measurement, error) {
	if err := CheckWindow(cmp.Or(opts.Window, DefaultWindow)); err != nil {
		return nil, fmt.Errorf("measure traffic: the window %w", err)
	}
	s := NewSampler(kafka, opts)
	err := s.Sample(ctx)
	if err != nil {
		return nil, err
	}
	for end := s.first.Add(s.window); ; err = s.Sample(ctx) {
		if m := s.Measurement(); m != nil && ctx.Err() == nil {
			return m, nil
		}
		now := s.clock.Now()
		switch {
		case ctx.Err() != nil:
			return nil, fmt.Errorf("measure traffic: %w", ctx.Err())
		case now.Sub(end) > patience:
			return nil, cmp.Or(err, errors.New("measure traffic: no sample was taken for longer than the window: try again"))
		case opts.Progress != nil:
			opts.Progress(max(0, end.Sub(now)), err)
		}
		if wait := s.Next().Sub(now); wait > 0 {
			select {
			case <-ctx.Done():
			case <-s.clock.After(wait):
			}
		}
	}
}
