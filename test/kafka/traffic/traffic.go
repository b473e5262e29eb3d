// Package traffic writes records to a Kafka cluster without pause and reports
// afterwards whether any acknowledged one is gone.
package traffic

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// interval between two records of a topic.
const interval = 5 * time.Millisecond

// Traffic is a stream of records that is produced until Stop is called.
type Traffic struct {
	connect []kgo.Opt
	topics  []string
	client  *kgo.Client
	cancel  context.CancelFunc
	done    sync.WaitGroup

	acknowledged, failed atomic.Int64
	mu                   sync.Mutex
	written              map[string]map[int64]bool // numbers acknowledged, by topic
	worst                time.Duration
	worstAt              time.Time
	lastErr              error
}

// Start writes to each topic, with acks=all, until Stop.
func Start(bootstrap []string, topics ...string) (*Traffic, error) {
	return StartWith([]kgo.Opt{kgo.SeedBrokers(bootstrap...)}, topics...)
}

// StartWith is Start for clusters that need more than addresses to connect. The options may set a linger.
func StartWith(connect []kgo.Opt, topics ...string) (*Traffic, error) {
	client, err := kgo.NewClient(append(slices.Concat([]kgo.Opt{kgo.ProducerLinger(0)}, connect),
		kgo.RequiredAcks(kgo.AllISRAcks()),
		kgo.MetadataMinAge(200*time.Millisecond),
		// A record that Kafka does not take in that time is not acknowledged, and
		// counts as refused.
		kgo.RecordDeliveryTimeout(30*time.Second),
	)...)
	if err != nil {
		return nil, fmt.Errorf("making a producer: %w", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	t := &Traffic{connect: connect, topics: topics, client: client, cancel: cancel, written: map[string]map[int64]bool{}}
	for _, topic := range topics {
		t.written[topic] = map[int64]bool{}
		t.done.Go(func() { t.write(ctx, topic) })
	}
	return t, nil
}

func (t *Traffic) write(ctx context.Context, topic string) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for n := int64(0); ; n++ {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		start := time.Now()
		record := &kgo.Record{Topic: topic, Key: strconv.AppendInt(nil, n, 10), Value: make([]byte, 200)}
		// Do not use ctx here, because Stop waits for the records that are still in flight.
		t.client.Produce(context.Background(), record, func(_ *kgo.Record, err error) { t.answered(topic, n, time.Since(start), err) })
	}
}

func (t *Traffic) answered(topic string, n int64, took time.Duration, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if err != nil {
		t.failed.Add(1)
		t.lastErr = err
		return
	}
	t.acknowledged.Add(1)
	t.written[topic][n] = true
	if took > t.worst {
		t.worst, t.worstAt = took, time.Now()
	}
}

// Acknowledged returns how many records have been acknowledged so far.
func (t *Traffic) Acknowledged() int64 { return t.acknowledged.Load() }

// Report is the result of the traffic.
type Report struct {
	// Acknowledged counts the acknowledged records, and Refused counts the records that Kafka did not accept within 30 s.
	Acknowledged, Refused int64
	// Lost counts the acknowledged records that are missing from Kafka.
	Lost int64
	// Worst is the longest time that an acknowledgement took, and WorstAt when it came.
	Worst   time.Duration
	WorstAt time.Time
	// Refusal is the error of the last refused record, or nil.
	Refusal error
}

// Stop ends the writing, waits for what is under way, and looks for every
// acknowledged record. ctx bounds it.
func (t *Traffic) Stop(ctx context.Context) (Report, error) {
	t.cancel()
	t.done.Wait()
	if err := t.client.Flush(ctx); err != nil {
		return Report{}, fmt.Errorf("waiting for the last acknowledgements: %w", err)
	}
	t.client.Close()
	return t.Verify(ctx)
}

// Verify looks for every record that was acknowledged up to now. The writing goes on.
func (t *Traffic) Verify(ctx context.Context) (Report, error) {
	t.mu.Lock()
	r := Report{Acknowledged: t.acknowledged.Load(), Refused: t.failed.Load(), Worst: t.worst, WorstAt: t.worstAt, Refusal: t.lastErr}
	written := map[string][]int64{}
	for topic, numbers := range t.written {
		written[topic] = slices.Collect(maps.Keys(numbers))
	}
	t.mu.Unlock()
	for _, topic := range t.topics {
		there, err := read(ctx, t.connect, topic)
		if err != nil {
			return r, err
		}
		for _, n := range written[topic] {
			if !there[n] {
				r.Lost++
			}
		}
	}
	return r, nil
}

// read returns the numbers of all records in a topic.
func read(ctx context.Context, connect []kgo.Opt, topic string) (map[int64]bool, error) {
	client, err := kgo.NewClient(append(slices.Clone(connect), kgo.ConsumeTopics(topic),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))...)
	if err != nil {
		return nil, fmt.Errorf("making a consumer: %w", err)
	}
	defer client.Close()
	ends, err := kadm.NewClient(client).ListEndOffsets(ctx, topic)
	if err == nil {
		err = ends.Error()
	}
	if err != nil {
		return nil, fmt.Errorf("asking where topic %s ends: %w", topic, err)
	}
	left := map[int32]int64{}
	ends.Each(func(o kadm.ListedOffset) {
		if o.Offset > 0 {
			left[o.Partition] = o.Offset
		}
	})
	there := map[int64]bool{}
	for len(left) > 0 {
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil {
			return nil, fmt.Errorf("reading topic %s: %w", topic, context.Cause(ctx))
		}
		fetches.EachRecord(func(r *kgo.Record) {
			if n, err := strconv.ParseInt(string(r.Key), 10, 64); err == nil {
				there[n] = true
			}
			if r.Offset+1 >= left[r.Partition] {
				delete(left, r.Partition)
			}
		})
	}
	return there, nil
}
