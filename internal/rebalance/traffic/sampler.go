package traffic

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Sampler measures the traffic of one cluster over a sliding window. It has no timer, so call Sample at the time that
// Next returns. It is not safe for concurrent use.
type Sampler struct {
	kafka  Kafka
	clock  clock.Clock
	window time.Duration

	createdAt, nextSampleAt time.Time
	// firstSampleAt and lastSampleAt are the times of successful samples. metadataReadAt is the time of the last sample
	// that also refreshed the partitions and groups.
	firstSampleAt, lastSampleAt, metadataReadAt time.Time
	periods                                     timeline
	pause                                       time.Duration
	// pairStarted reports that the next sample is the second of a pair (see pauseBetweenPairs). lastSampleIncomplete
	// reports that the last sample failed or lacked a partition.
	pairStarted, lastSampleIncomplete bool

	topics     map[string]*topic
	partitions map[observed.TopicPartition]*partition
	// byLeader has all running brokers, with the partitions that they lead.
	byLeader     map[int32][]*partition
	groups       map[string]*group
	hiddenTopics []string
	// logErrors and groupErrors have the brokers whose last request for logs or for groups failed.
	logErrors, groupErrors map[int32]error
}

// NewSampler returns a Sampler without sending any request. The window is clamped to MinWindow and MaxWindow.
func NewSampler(kafka Kafka, opts Options) *Sampler {
	if opts.Clock == nil {
		opts.Clock = clock.RealClock{}
	}
	now := opts.Clock.Now()
	return &Sampler{
		kafka: kafka, clock: opts.Clock, window: min(max(cmp.Or(opts.Window, DefaultWindow), MinWindow), MaxWindow),
		createdAt: now, nextSampleAt: now, groups: map[string]*group{},
	}
}

// SetKafka replaces the client with another for the same cluster, and keeps the samples.
func (s *Sampler) SetKafka(kafka Kafka) { s.kafka = kafka }

// Next returns when the next sample is due, even if the last sample failed.
func (s *Sampler) Next() time.Time { return s.nextSampleAt }

// Sample takes a sample. It fails only if the cluster as a whole does not answer, and a later sample then covers the
// gap. Failures of individual brokers, topics or groups become blind spots.
func (s *Sampler) Sample(ctx context.Context) error {
	if s.outdated() {
		*s = *NewSampler(s.kafka, Options{Window: s.window, Clock: s.clock})
	}
	began := s.clock.Now()
	if err := s.sample(ctx, began); err != nil {
		s.lastSampleIncomplete = true
		s.nextSampleAt = s.clock.Now().Add(min(s.pause+pairInterval(s.window), maxRefreshInterval))
		return fmt.Errorf("measure traffic: %w", err)
	}
	wait := s.pause
	s.pairStarted = !s.pairStarted
	if s.pairStarted {
		wait = pairInterval(s.window)
	}
	// To limit the load on a slow cluster, wait at least as long as the sample took.
	s.nextSampleAt = began.Add(max(wait, 2*s.clock.Since(began)))
	end := s.firstSampleAt.Add(s.window)
	if s.lastSampleAt.Before(end) && end.Sub(s.nextSampleAt) < pairInterval(s.window)/2 {
		s.nextSampleAt = end
	}
	return nil
}

func (s *Sampler) sample(ctx context.Context, now time.Time) error {
	end := s.firstSampleAt.Add(s.window)
	completesWindow := s.lastSampleAt.Before(end) && !now.Before(end)
	refresh := s.lastSampleIncomplete || completesWindow || now.Sub(s.metadataReadAt) >= min(s.window/periods, maxRefreshInterval)-pairInterval(s.window)/2
	if refresh {
		if err := s.refreshPartitions(ctx); err != nil {
			return err
		}
	}
	at := s.clock.Now()
	samples, err := s.sampleLogs(ctx)
	if err != nil {
		return err
	}
	if s.firstSampleAt.IsZero() {
		at = s.clock.Now() // start the first window after the responses, so that slow ones still cover it
	}
	s.advance(at)
	s.addLogs(samples)
	if refresh {
		s.refreshHiddenTopics(ctx, samples)
		s.refreshGroups(ctx)
		s.metadataReadAt = at
	}
	return nil
}

// advance moves the window to the time of a new sample. It starts a new period if the current one is complete, and
// discards log states that are too old to compare with.
func (s *Sampler) advance(at time.Time) {
	if s.firstSampleAt.IsZero() {
		s.firstSampleAt = at
		s.lastSampleAt = at
		s.periods[0] = at
	}
	periodComplete := s.lastSampleAt.Sub(s.periods[0]) >= s.window/periods
	if periodComplete {
		pushFront(s.periods[:], s.lastSampleAt)
	}
	s.lastSampleAt = at
	now := s.timestamp(at)
	tooOld := at.Add(-s.window - sampleGracePeriod)
	for _, p := range s.partitions {
		p.firstSampledAt = cmp.Or(p.firstSampledAt, now)
		if periodComplete {
			pushFront(p.written[:], logGrowth{})
		}
		if p.last.at.Before(tooOld) {
			p.last.at = time.Time{}
		}
	}
}

func (s *Sampler) addLogs(samples map[int32]brokerSample) {
	s.lastSampleIncomplete = false
	s.logErrors = map[int32]error{}
	for broker, sample := range samples {
		if sample.err != nil {
			s.lastSampleIncomplete = true
			s.logErrors[broker] = sample.err
		}
		for i, r := range sample.logs {
			if r.at.IsZero() {
				s.lastSampleIncomplete = true
				continue
			}
			p := s.byLeader[broker][i]
			p.add(r, p.compacted())
		}
	}
}

func (s *Sampler) outdated() bool {
	return !s.lastSampleAt.IsZero() && s.clock.Since(s.lastSampleAt) > s.window+sampleGracePeriod
}

func (s *Sampler) timestamp(t time.Time) timestamp {
	return timestamp(t.Sub(s.createdAt).Milliseconds()) + 1
}

// Measurement computes the traffic of the window that ends with the last sample. The window slides by whole periods, so
// it can be somewhat longer than requested. The result is nil until the samples cover a window, and when the last
// successful sample is older than one window plus two minutes.
func (s *Sampler) Measurement() *Measurement {
	latest := s.periods.covering(s.window, s.lastSampleAt)
	if latest == 0 || s.outdated() {
		return nil
	}
	m := &Measurement{Window: Window{From: s.periods[latest-1], To: s.lastSampleAt}, Rates: make(map[observed.TopicPartition]Rate, len(s.partitions))}
	from := s.timestamp(m.Window.From)
	to := s.timestamp(s.lastSampleAt)
	found := blindSpotNames{}
	for name, p := range s.partitions {
		bytes, seconds, sizeUnknown := p.total(latest, p.compacted())
		switch {
		case p.firstSampledAt == to:
			found.add(NewPartitions, name.Topic)
		case seconds < to.since(max(from, p.firstSampledAt)).Seconds()/2:
			found.add(UnmeasuredPartitions, fmt.Sprintf("%s-%d", name.Topic, name.Partition))
		default:
			m.Rates[name] = Rate{In: bytes / seconds}
			found.addPartition(p, bytes > 0, sizeUnknown)
		}
	}
	s.addBytesOut(m.Rates, from, found)
	m.BlindSpots = s.blindSpots(found)
	return m
}

// addBytesOut adds the bytes in of each partition to its bytes out, once for each group that consumes the partition.
func (s *Sampler) addBytesOut(rates map[observed.TopicPartition]Rate, from timestamp, found blindSpotNames) {
	for name, g := range s.groups {
		found.addGroup(name, g.err)
		for p, r := range g.partitions {
			rate, measured := rates[p.name]
			if !measured || s.partitions[p.name] != p || !g.isConsuming(r, from) {
				continue
			}
			rates[p.name] = Rate{In: rate.In, Out: rate.Out + rate.In}
			if r.laggedAt >= from {
				found.add(LaggingGroups, name)
			}
		}
	}
}
