package traffic

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Samples are taken in pairs: two samples in quick succession, and then a pause. The window is divided into periods, and
// slides by one period at a time. A blind spot is a note in the result that some traffic is missing or may be wrong.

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
	// pairStarted reports that the next sample is the second of a pair (pauseBetweenPairs explains the pairs).
	// lastSampleIncomplete reports that the last sample failed or lacked a partition.
	pairStarted, lastSampleIncomplete bool

	topics     map[string]*topic
	partitions map[observed.TopicPartition]*partition
	// byLeader has all running brokers, with the partitions that they lead.
	byLeader     map[int32][]*partition
	groups       map[string]*group
	hiddenTopics []string
	// logErrors and groupErrors have the brokers whose last request for logs or for groups failed.
	logErrors, groupErrors map[int32]error
	// untrackedGroup is the name of a group that was ignored because the limit maxGroups was reached. It is empty if none
	// was.
	untrackedGroup string

	registration observed.Registration
	racks        map[int32]string
	// selector is the replica.selector.class of the brokers.
	selector       observed.Value[string]
	selectorReadAt time.Time
	copies         map[replica]*replicaCopy
	// deletedTopics has the time at which each topic with recent traffic was found missing.
	deletedTopics map[string]timestamp
}

// NewSampler returns a Sampler without sending any request. The window is clamped to MinWindow and MaxWindow.
func NewSampler(kafka Kafka, opts Options) *Sampler {
	if opts.Clock == nil {
		opts.Clock = clock.RealClock{}
	}
	now := opts.Clock.Now()
	return &Sampler{
		kafka: kafka, clock: opts.Clock, window: min(max(cmp.Or(opts.Window, DefaultWindow), MinWindow), MaxWindow),
		createdAt: now, nextSampleAt: now, groups: map[string]*group{}, copies: map[replica]*replicaCopy{}, deletedTopics: map[string]timestamp{},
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
	// To limit the load on a slow cluster, wait at least as long as the sample took. If a broker failed, the sample was
	// probably slow because of that broker's timeout and not because of load, so the extra wait is capped.
	took := s.clock.Since(began)
	rest := took
	if len(s.logErrors) > 0 {
		rest = min(took, pairInterval(s.window))
	}
	s.nextSampleAt = began.Add(max(wait, took+rest))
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
		at = s.clock.Now() // Start the first window after the responses, so that even a slow broker's samples span it.
	}
	s.advance(at)
	s.addLogs(samples)
	s.addCopies(samples)
	if refresh {
		s.refreshHiddenTopics(ctx, samples)
		s.refreshGroups(ctx)
		s.metadataReadAt = at
	} else {
		s.followGroupsBehind(ctx)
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
	if s.lastSampleAt.Sub(s.periods[0]) >= s.window/periods {
		s.startPeriod()
	}
	s.lastSampleAt = at
	now := s.timestamp(at)
	tooOld := at.Add(-s.window - sampleGracePeriod)
	for _, p := range s.partitions {
		p.firstSampledAt = cmp.Or(p.firstSampledAt, now)
		if p.last.at.Before(tooOld) {
			p.last.at = time.Time{}
		}
	}
}

func (s *Sampler) startPeriod() {
	pushFront(s.periods[:], s.lastSampleAt)
	for _, p := range s.partitions {
		pushFront(p.written[:], logGrowth{})
		pushFront(p.records[:], 0)
	}
	for _, c := range s.copies {
		pushFront(c.fetched[:], 0)
	}
	for _, g := range s.groups {
		for _, r := range g.partitions {
			if r.progress != nil {
				pushFront(r.progress.offsets[:], 0)
				pushFront(r.progress.seconds[:], 0)
			}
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

func (s *Sampler) coversWindow() bool {
	return s.periods.covering(s.window, s.lastSampleAt) > 0 && !s.outdated()
}

// currentWindow returns the window that ends with the last sample, both as times and as the Sampler's timestamps. The
// window slides by whole periods, so it can be somewhat longer than requested. It is shorter until enough samples have been
// taken.
func (s *Sampler) currentWindow() (Window, span) {
	latest := s.periods.covering(s.window, s.lastSampleAt)
	if latest == 0 {
		latest = len(slices.DeleteFunc(slices.Clone(s.periods[:]), time.Time.IsZero))
	}
	w := Window{From: s.periods[latest-1], To: s.lastSampleAt}
	return w, span{s.timestamp(w.From), s.timestamp(w.To), latest}
}

// writtenIn returns what producers wrote to the partition, and the reason of a blind spot if that is unknown or may be wrong.
func (p *partition) writtenIn(w span, found blindSpotNames) (written flow, doubt string) {
	bytes, seconds, sizeUnknown := p.total(w.periods, p.compacted())
	switch {
	case p.firstSampledAt == w.to:
		found.add(NewPartitions, p.name.Topic)
		return flow{}, NewPartitions
	case seconds == 0 || seconds < w.to.since(max(w.from, p.firstSampledAt)).Seconds()/2:
		found.add(UnmeasuredPartitions, fmt.Sprintf("%s-%d", p.name.Topic, p.name.Partition))
		return flow{}, UnmeasuredPartitions
	case sizeUnknown:
		doubt = UnknownRecordSize
	}
	found.addPartition(p, bytes > 0, sizeUnknown)
	return flow{bytes / seconds, sum(p.records[:w.periods]) / seconds}, doubt
}

func isMeasured(doubt string) bool { return doubt != NewPartitions && doubt != UnmeasuredPartitions }
