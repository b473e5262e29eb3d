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

// A sample is one reading of the offsets and sizes of all partitions. Samples are taken in pairs: two in quick succession,
// and then a pause. The short gap within a pair shows the size of the records, because retention rarely deletes data in it.
// Traffic is averaged over a window, which is divided into periods and slides by one period at a time. A blind spot is a
// note in the result that some traffic is missing or may be wrong.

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
	// periodStarts has the start times of the latest periods. pause is the time between two pairs of samples.
	periodStarts timeline
	pause        time.Duration
	// pairStarted reports that the next sample is the second of a pair (pauseBetweenPairs explains the pairs).
	// lastSampleIncomplete reports that the last sample failed or lacked a partition.
	pairStarted, lastSampleIncomplete bool

	topics     map[string]*topic
	partitions map[observed.TopicPartition]*partition
	// partitionsByLeader lists the partitions that each broker leads. Every running broker has an entry, even a broker that
	// leads nothing, so the keys are also the set of running brokers.
	partitionsByLeader map[int32][]*partition
	groups             map[string]*group
	hiddenTopics       []string
	// sampleErrByBroker and groupErrors have the brokers whose last request for logs or for groups failed.
	sampleErrByBroker, groupErrors map[int32]error
	// ignoredGroup is the name of one consumer group that was ignored because the limit maxGroups was reached. It is empty
	// if no group was ignored.
	ignoredGroup string

	registration observed.Registration
	racks        map[int32]string
	// selector is the replica.selector.class of the brokers.
	selector       observed.Value[string]
	selectorReadAt time.Time
	// followerMeters measures the followers that are new or catching up.
	followerMeters map[followerKey]*followerMeter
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
		createdAt: now, nextSampleAt: now, groups: map[string]*group{}, followerMeters: map[followerKey]*followerMeter{},
		deletedTopics: map[string]timestamp{},
	}
}

// SetKafka replaces the client with another for the same cluster, and keeps the samples.
func (s *Sampler) SetKafka(kafka Kafka) { s.kafka = kafka }

// Next returns when the next sample is due, even if the last sample failed.
func (s *Sampler) Next() time.Time { return s.nextSampleAt }

// Sample takes a sample. It fails only if the cluster as a whole does not answer, and a later sample then covers the
// gap. Failures of individual brokers, topics or groups become blind spots.
func (s *Sampler) Sample(ctx context.Context) error {
	if s.isLastSampleTooOld() {
		*s = *NewSampler(s.kafka, Options{Window: s.window, Clock: s.clock})
	}
	began := s.clock.Now()
	if err := s.sample(ctx, began); err != nil {
		s.lastSampleIncomplete = true
		s.nextSampleAt = s.clock.Now().Add(min(s.pause+gapWithinPair(s.window), maxRefreshInterval))
		return fmt.Errorf("measure traffic: %w", err)
	}
	wait := s.pause
	s.pairStarted = !s.pairStarted
	if s.pairStarted {
		wait = gapWithinPair(s.window)
	}
	// To limit the load on a slow cluster, wait at least as long as the sample took. If a broker failed, the sample was
	// probably slow because of that broker's timeout and not because of load, so the extra wait is capped.
	took := s.clock.Since(began)
	idleTime := took
	if len(s.sampleErrByBroker) > 0 {
		idleTime = min(took, gapWithinPair(s.window))
	}
	s.nextSampleAt = began.Add(max(wait, took+idleTime))
	// Take a sample exactly at the end of the first window, so that the first result is not late.
	firstWindowEnd := s.firstSampleAt.Add(s.window)
	if s.lastSampleAt.Before(firstWindowEnd) && firstWindowEnd.Sub(s.nextSampleAt) < gapWithinPair(s.window)/2 {
		s.nextSampleAt = firstWindowEnd
	}
	return nil
}

// sample reads the logs of all brokers. It also refreshes the partitions and consumer groups about once per period, after
// an incomplete sample, and at the end of the first window.
func (s *Sampler) sample(ctx context.Context, now time.Time) error {
	firstWindowEnd := s.firstSampleAt.Add(s.window)
	completesWindow := s.lastSampleAt.Before(firstWindowEnd) && !now.Before(firstWindowEnd)
	refreshDue := s.lastSampleIncomplete || completesWindow ||
		now.Sub(s.metadataReadAt) >= min(s.window/periodsPerWindow, maxRefreshInterval)-gapWithinPair(s.window)/2
	if refreshDue {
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
	s.advanceWindow(at)
	s.addLogs(samples)
	s.recordFollowerGrowth(samples)
	if refreshDue {
		s.refreshHiddenTopics(ctx, samples)
		s.refreshGroups(ctx)
		s.metadataReadAt = at
	} else {
		s.describeGroupsThatMayLag(ctx)
	}
	return nil
}

// advanceWindow moves the window to the time of a new sample. It starts a new period if the current one is complete, and
// discards log states that are too old to compare with.
func (s *Sampler) advanceWindow(at time.Time) {
	if s.firstSampleAt.IsZero() {
		s.firstSampleAt = at
		s.lastSampleAt = at
		s.periodStarts[0] = at
	}
	if s.lastSampleAt.Sub(s.periodStarts[0]) >= s.window/periodsPerWindow {
		s.startPeriod()
	}
	s.lastSampleAt = at
	now := s.timestamp(at)
	tooOld := at.Add(-s.window - sampleGracePeriod)
	for _, p := range s.partitions {
		p.firstSampledAt = cmp.Or(p.firstSampledAt, now)
		if p.lastLogState.at.Before(tooOld) {
			p.lastLogState.at = time.Time{}
		}
	}
}

func (s *Sampler) startPeriod() {
	pushFront(s.periodStarts[:], s.lastSampleAt)
	for _, p := range s.partitions {
		pushFront(p.written[:], logGrowth{})
		pushFront(p.recordCounts[:], 0)
	}
	for _, c := range s.followerMeters {
		pushFront(c.fetched[:], 0)
	}
	for _, g := range s.groups {
		for _, r := range g.partitions {
			if r.commitHistory != nil {
				pushFront(r.commitHistory.offsetsAdvanced[:], 0)
				pushFront(r.commitHistory.advanceSeconds[:], 0)
			}
		}
	}
}

func (s *Sampler) addLogs(samples map[int32]brokerSample) {
	s.lastSampleIncomplete = false
	s.sampleErrByBroker = map[int32]error{}
	for broker, sample := range samples {
		if sample.err != nil {
			s.lastSampleIncomplete = true
			s.sampleErrByBroker[broker] = sample.err
		}
		for i, state := range sample.logs {
			if state.at.IsZero() {
				s.lastSampleIncomplete = true
				continue
			}
			p := s.partitionsByLeader[broker][i]
			p.add(state, p.isCompacted())
		}
	}
}

func (s *Sampler) isLastSampleTooOld() bool {
	return !s.lastSampleAt.IsZero() && s.clock.Since(s.lastSampleAt) > s.window+sampleGracePeriod
}

func (s *Sampler) timestamp(t time.Time) timestamp {
	return timestamp(t.Sub(s.createdAt).Milliseconds()) + 1
}

func (s *Sampler) coversWindow() bool {
	return s.periodStarts.periodsCovering(s.window, s.lastSampleAt) > 0 && !s.isLastSampleTooOld()
}

// currentWindow returns the window that ends with the last sample, both as times and as the Sampler's timestamps. The
// window slides by whole periods, so it can be somewhat longer than requested. It is shorter until enough samples have been
// taken.
func (s *Sampler) currentWindow() (Window, windowSpan) {
	periodCount := s.periodStarts.periodsCovering(s.window, s.lastSampleAt)
	if periodCount == 0 {
		periodCount = len(slices.DeleteFunc(slices.Clone(s.periodStarts[:]), time.Time.IsZero))
	}
	w := Window{From: s.periodStarts[periodCount-1], To: s.lastSampleAt}
	return w, windowSpan{s.timestamp(w.From), s.timestamp(w.To), periodCount}
}

// writtenIn returns what producers wrote to the partition, and the reason of a blind spot if that is unknown or may be
// wrong. It also adds the topic or partition to blindSpots, which collects the affected names for each reason.
func (p *partition) writtenIn(w windowSpan, blindSpots affectedNamesByReason) (written throughput, reason string) {
	bytes, seconds, sizeUnknown := p.totalWritten(w.periods, p.isCompacted())
	switch {
	case p.firstSampledAt == w.to:
		blindSpots.add(NewPartitions, p.name.Topic)
		return throughput{}, NewPartitions
	case seconds == 0 || seconds < w.to.since(max(w.from, p.firstSampledAt)).Seconds()/2:
		blindSpots.add(UnmeasuredPartitions, fmt.Sprintf("%s-%d", p.name.Topic, p.name.Partition))
		return throughput{}, UnmeasuredPartitions
	case sizeUnknown:
		reason = UnknownRecordSize
	}
	blindSpots.addIfWriteRateIsUncertain(p, bytes > 0, sizeUnknown)
	return throughput{bytes / seconds, sum(p.recordCounts[:w.periods]) / seconds}, reason
}

// isRateKnown takes the blind spot reason that writtenIn returned, and reports whether the write rate was measured. Two
// reasons mean that there is no rate at all. Any other reason only means that the rate may be inaccurate.
func isRateKnown(reason string) bool {
	return reason != NewPartitions && reason != UnmeasuredPartitions
}
