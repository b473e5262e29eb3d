package traffic

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Sampler measures the traffic of one cluster over a window that slides. It never waits by itself: call Sample whenever
// Next has come. Its methods must not be called concurrently.
type Sampler struct {
	kafka  Kafka
	clock  clock.Clock
	window time.Duration

	made, next time.Time
	// first and last are samples that succeeded, and surveyed the last that also read partitions and groups.
	first, last, surveyed time.Time
	periods               timeline
	pause                 time.Duration
	// inSpell reports that the next sample ends a spell, and missed that the last one lacked a log.
	inSpell, missed bool

	topics     map[string]*topic
	partitions map[observed.TopicPartition]*partition
	// led has all running brokers, with the partitions that they lead.
	led    map[int32][]*partition
	groups map[string]*group
	hidden []string
	// failed brokers did not show their logs when they were last asked, and those withoutGroups their groups.
	failed, withoutGroups map[int32]error
}

// NewSampler makes no request. A window that CheckWindow refuses becomes the nearest that it accepts.
func NewSampler(kafka Kafka, opts Options) *Sampler {
	if opts.Clock == nil {
		opts.Clock = clock.RealClock{}
	}
	now := opts.Clock.Now()
	return &Sampler{
		kafka: kafka, clock: opts.Clock, window: min(max(cmp.Or(opts.Window, DefaultWindow), MinWindow), MaxWindow),
		made: now, next: now, groups: map[string]*group{},
	}
}

// SetKafka replaces the client with another for the same cluster, and keeps the samples.
func (s *Sampler) SetKafka(kafka Kafka) { s.kafka = kafka }

// Next is when the next sample is due, also after one that failed.
func (s *Sampler) Next() time.Time { return s.next }

// Sample takes a sample. It fails only if the cluster as a whole does not answer, and a later one makes up for that.
// What single brokers, topics or groups do not show becomes a blind spot.
func (s *Sampler) Sample(ctx context.Context) error {
	if s.outdated() {
		*s = *NewSampler(s.kafka, Options{Window: s.window, Clock: s.clock})
	}
	began := s.clock.Now()
	if err := s.sample(ctx, began); err != nil {
		s.missed, s.next = true, s.clock.Now().Add(min(s.pause+step(s.window), slowestSurvey))
		return fmt.Errorf("measure traffic: %w", err)
	}
	wait := s.pause
	if s.inSpell = !s.inSpell; s.inSpell {
		wait = step(s.window)
	}
	// A slow cluster rests for as long as it has worked.
	s.next = began.Add(max(wait, 2*s.clock.Since(began)))
	if end := s.first.Add(s.window); s.last.Before(end) && end.Sub(s.next) < step(s.window)/2 {
		s.next = end
	}
	return nil
}

func (s *Sampler) sample(ctx context.Context, now time.Time) error {
	end := s.first.Add(s.window)
	completes := s.last.Before(end) && !now.Before(end)
	survey := s.missed || completes || now.Sub(s.surveyed) >= min(s.window/periods, slowestSurvey)-step(s.window)/2
	if survey {
		if err := s.surveyPartitions(ctx); err != nil {
			return err
		}
	}
	at := s.clock.Now()
	samples, err := s.sampleLogs(ctx)
	if err != nil {
		return err
	}
	if s.first.IsZero() {
		at = s.clock.Now() // however slow the answers are, they cover the first window
	}
	s.advance(at)
	s.addLogs(samples)
	if survey {
		s.surveyHidden(ctx, samples)
		s.surveyGroups(ctx)
		s.surveyed = at
	}
	return nil
}

// advance makes room for the step that ends with a sample.
func (s *Sampler) advance(at time.Time) {
	if s.first.IsZero() {
		s.first, s.last, s.periods[0] = at, at, at
	}
	full := s.last.Sub(s.periods[0]) >= s.window/periods
	if full {
		push(s.periods[:], s.last)
	}
	s.last = at
	now, tooOld := s.moment(at), at.Add(-s.window-patience)
	for _, p := range s.partitions {
		p.since = cmp.Or(p.since, now)
		if full {
			push(p.written[:], amount{})
		}
		if p.last.at.Before(tooOld) {
			p.last.at = time.Time{}
		}
	}
}

func (s *Sampler) addLogs(samples map[int32]brokerSample) {
	s.missed, s.failed = false, map[int32]error{}
	for broker, sample := range samples {
		if sample.err != nil {
			s.missed, s.failed[broker] = true, sample.err
		}
		for i, r := range sample.readings {
			if r.at.IsZero() {
				s.missed = true
				continue
			}
			p := s.led[broker][i]
			p.add(r, p.compacted())
		}
	}
}

func (s *Sampler) outdated() bool {
	return !s.last.IsZero() && s.clock.Since(s.last) > s.window+patience
}

func (s *Sampler) moment(t time.Time) moment { return moment(t.Sub(s.made).Milliseconds()) + 1 }

// Measurement returns the traffic of the window that ends with the last sample. It slides in parts, so it can be
// somewhat longer than was asked for. The result is nil until samples cover a window, and when none has succeeded for
// two minutes more than one. Each call computes it again.
func (s *Sampler) Measurement() *Measurement {
	latest := s.periods.covering(s.window, s.last)
	if latest == 0 || s.outdated() {
		return nil
	}
	m := &Measurement{Window: Window{From: s.periods[latest-1], To: s.last}, Rates: make(map[observed.TopicPartition]Rate, len(s.partitions))}
	from, to := s.moment(m.Window.From), s.moment(s.last)
	found := findings{}
	for name, p := range s.partitions {
		bytes, seconds, rough := p.total(latest, p.compacted())
		switch {
		case p.since == to:
			found.add(NewPartitions, name.Topic)
		case seconds < to.since(max(from, p.since)).Seconds()/2:
			found.add(UnmeasuredPartitions, fmt.Sprintf("%s-%d", name.Topic, name.Partition))
		default:
			m.Rates[name] = Rate{In: bytes / seconds}
			found.addPartition(p, bytes > 0, rough)
		}
	}
	s.addReaders(m.Rates, from, found)
	m.BlindSpots = s.blindSpots(found)
	return m
}

func (s *Sampler) addReaders(rates map[observed.TopicPartition]Rate, from moment, found findings) {
	for name, g := range s.groups {
		found.addGroup(name, g.err)
		for p, r := range g.readers {
			rate, measured := rates[p.name]
			if !measured || s.partitions[p.name] != p || !g.reads(r, from) {
				continue
			}
			rates[p.name] = Rate{In: rate.In, Out: rate.Out + rate.In}
			if r.lagged >= from {
				found.add(LaggingGroups, name)
			}
		}
	}
}
