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

// Kafka has the requests that a measurement needs. All of them are read-only.
type Kafka interface {
	DescribeCluster(ctx context.Context) (observed.Registration, error)
	Partitions(ctx context.Context) ([]observed.Partition, error)
	HiddenTopics(ctx context.Context, names []string) ([]string, error)
	// Storage returns the topic configs that affect the size of a topic's logs: compaction and compression.
	Storage(ctx context.Context, topics []string) (map[string]observed.CompactionAndCompression, error)
	// Replicas returns a broker's log directories, each with the replicas in it and their sizes.
	Replicas(ctx context.Context, broker int32) ([]observed.LogDir, error)
	StartOffsets(ctx context.Context, broker int32, partitions []observed.TopicPartition) (map[observed.TopicPartition]int64, error)
	EndOffsets(ctx context.Context, broker int32, partitions []observed.TopicPartition) (map[observed.TopicPartition]int64, error)
	BrokerOptions(ctx context.Context, names []string) (map[string]string, error)
	observed.GroupReader
}

// These are the default and the limits for the window, the time span over which traffic is averaged.
const (
	DefaultWindow = 2 * time.Minute
	MinWindow     = 5 * time.Second
	MaxWindow     = 24 * time.Hour
)

// sampleGracePeriod is how long Measure keeps trying after the end of the window, if the sample that should complete the
// window fails.
const sampleGracePeriod = 2 * time.Minute

// CheckWindow returns an error if a window is too short or too long. The caller prefixes the error with the name of its
// flag or field.
func CheckWindow(window time.Duration) error {
	if window < MinWindow || window > MaxWindow {
		return fmt.Errorf("%s is out of range: give a time from 5s to 24h, such as 2m", window)
	}
	return nil
}

// Options configure Measure and a Sampler.
type Options struct {
	// Window is the time span over which traffic is averaged. Zero means DefaultWindow.
	Window time.Duration
	// Clock is used to read the time and to wait. The default is the system clock.
	Clock clock.Clock
	// Progress, if set, is called by Measure before each wait, with the remaining time of the window and the error of
	// the last sample.
	Progress func(left time.Duration, err error)
}

// SayProgress returns a function for Options.Progress that periodically prints the remaining time, and prints one error
// for each outage.
func SayProgress(window time.Duration, printf func(format string, args ...any)) func(time.Duration, error) {
	lastReported := window
	interval := max(30*time.Second, window/20)
	failing := false
	return func(remaining time.Duration, err error) {
		if err != nil && !failing {
			printf("Waiting for Kafka: %s.", words.Printable(err.Error()))
		}
		failing = err != nil
		if lastReported-remaining >= interval {
			lastReported = remaining
			printf("%s left.", remaining.Round(time.Second))
		}
	}
}

// Measure measures the traffic of a cluster. It blocks for the length of the window, and meanwhile takes samples: readings
// of the partitions' offsets and sizes. It fails at once if the first sample fails. Later samples may fail, as long as one
// succeeds within two minutes after the end of the window.
func Measure(ctx context.Context, kafka Kafka, opts Options) (*Measurement, error) {
	s, err := SampleWindow(ctx, kafka, opts)
	if err != nil {
		return nil, err
	}
	return s.Measurement(), nil
}

// SampleWindow samples a cluster for one window like Measure, but returns the Sampler. The caller can then continue to
// sample, or call Sampler.Activity, which also includes temporary traffic such as replicas that catch up.
func SampleWindow(ctx context.Context, kafka Kafka, opts Options) (*Sampler, error) {
	if err := CheckWindow(cmp.Or(opts.Window, DefaultWindow)); err != nil {
		return nil, fmt.Errorf("measure traffic: the window %w", err)
	}
	s := NewSampler(kafka, opts)
	err := s.Sample(ctx)
	if err != nil {
		return nil, err
	}
	for end := s.firstSampleAt.Add(s.window); ; err = s.Sample(ctx) {
		if s.coversWindow() && ctx.Err() == nil {
			return s, nil
		}
		now := s.clock.Now()
		switch {
		case ctx.Err() != nil:
			return nil, fmt.Errorf("measure traffic: %w", ctx.Err())
		case now.Sub(end) > sampleGracePeriod:
			return nil, cmp.Or(err, errors.New("measure traffic: sampling was interrupted for longer than the window: try again"))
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
