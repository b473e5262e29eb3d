package traffic_test

import (
	"fmt"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/test/kafka/simulated"
)

// sampleFor calls each after every sample.
func (w *world) sampleFor(t *testing.T, s *traffic.Sampler, d time.Duration, each func()) {
	t.Helper()
	for end := w.Now().Add(d); w.Now().Before(end); w.pass(s.Next().Sub(w.Now())) {
		if err := s.Sample(t.Context()); err != nil {
			t.Fatal(err)
		}
		each()
	}
}

func TestConsumerGroupIsMeasuredEvenIfItCommitsRarely(t *testing.T) {
	for _, every := range []time.Duration{time.Minute, 90 * time.Second, 2 * time.Minute, 3 * time.Minute, 5 * time.Minute} {
		w := newWorld(nil)
		w.kafka.Consume("billing", simulated.Group{Topics: topics, WithoutMembers: true, CommitsEvery: every})
		s, history := traffic.NewSampler(w.kafka, traffic.Options{Clock: w}), traffic.History{}
		w.sampleFor(t, s, time.Hour, func() {
			if m := s.Measurement(); m != nil {
				if history.Add(m); m.Rates[orders].Out == 0 && message(m, traffic.RareCommits) == "" {
					t.Fatalf("every %s: missed in silence after %s", every, w.Since(began))
				}
			}
		})
		if out := history.Mean().Rates[orders].Out; out < 0.9*mb {
			t.Errorf("every %s: %.2f MB/s out, want 1", every, out/mb)
		}
		w.kafka.Consume("billing", simulated.Group{Topics: topics, WithoutMembers: true, CommitsEvery: time.Hour})
		w.sampleFor(t, s, 4*every, func() {})
		expect(t, s.Measurement(), 1, 0)
	}
}

func TestSamplerStaysCheapWhenManyConsumerGroupsAreUnused(t *testing.T) {
	const groups = 2000
	heap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	w := newWorld(nil)
	w.kafka.Create("events", slices.Repeat([][]int32{{2}}, 200))
	for i := range groups {
		w.kafka.Consume(fmt.Sprint("job-", i), simulated.Group{Topics: []string{"events"}, WithoutMembers: true})
	}
	before, s := heap(), traffic.NewSampler(w.kafka, traffic.Options{Clock: w})
	w.sampleFor(t, s, 3*time.Minute, func() {})
	if kept := (heap() - before) >> 20; kept > 8 || message(s.Measurement(), traffic.TooManyGroups) == "" {
		t.Errorf("the sampler keeps %d MiB, and has the blind spots %v", kept, s.Measurement().BlindSpots)
	}
	w.sampleFor(t, s, 30*time.Minute, func() {})
	asked := w.kafka.Calls()["DescribeGroup"]
	w.kafka.Consume("job-999", simulated.Group{Topics: topics, WithoutMembers: true})
	w.sampleFor(t, s, 20*time.Minute, func() {})
	if asked = w.kafka.Calls()["DescribeGroup"] - asked; asked > 3*groups || len(s.Measurement().BlindSpots) > 1 {
		t.Errorf("%d groups were described in 20 minutes, and the blind spots are %v", asked, s.Measurement().BlindSpots)
	}
	expect(t, s.Measurement(), 1, 2) // with the group that has woken up
}

func TestSamplerReportsWhenThereAreTooManyConsumerGroupsToTrack(t *testing.T) {
	w := newWorld(nil)
	w.kafka.Create("events", slices.Repeat([][]int32{{2}}, 1000))
	for i := range 501 {
		w.kafka.Consume(fmt.Sprint("app-", i), simulated.Group{Topics: []string{"events"}})
	}
	s := traffic.NewSampler(w.kafka, traffic.Options{Clock: w})
	w.sampleFor(t, s, 6*time.Second, func() {})
	if spots := s.Activity().BlindSpots; spots[0].Reason != traffic.TooManyGroups {
		t.Errorf("the blind spots are %v", spots)
	}
}

func TestConsumerThatCommitsEveryTenMinutesStillCountsAsOutgoingTraffic(t *testing.T) {
	w := newWorld(nil)
	w.kafka.Consume("billing", simulated.Group{Topics: topics, CommitsEvery: 10 * time.Minute})
	s := traffic.NewSampler(w.kafka, traffic.Options{Clock: w})
	for range 12 {
		w.sampleFor(t, s, 3*time.Minute, func() {})
		expect(t, s.Measurement(), 1, 1)
	}
}

func TestConsumerOffsetResetIsNotCountedAsBytesRead(t *testing.T) {
	w := newWorld(nil)
	s := traffic.NewSampler(w.kafka, traffic.Options{Clock: w})
	for _, g := range []simulated.Group{{Behind: 1}, {Behind: 1, WithoutMembers: true}, {WithoutMembers: true, CommitsEvery: time.Hour}} {
		g.Topics = topics
		w.kafka.Consume("billing", g)
		w.sampleFor(t, s, time.Minute, func() {})
	}
	reads := s.Activity().Partitions[0].Reads
	if len(reads) != 1 || reads[0].Bytes > 0 {
		t.Errorf("the reads are %+v", reads)
	}
}

func TestIdleConsumerGroupIsMeasuredAgainWhenItResumesCommitting(t *testing.T) {
	w := newWorld(nil)
	w.kafka.Consume("billing", simulated.Group{Topics: topics, WithoutMembers: true, CommitsEvery: 24 * time.Hour})
	s := traffic.NewSampler(w.kafka, traffic.Options{Clock: w})
	w.sampleFor(t, s, 2*time.Hour, func() {})
	if spots := s.Activity().BlindSpots; spots[0].Reason != traffic.IdleGroups {
		t.Errorf("the blind spots are %v", spots)
	}
	w.kafka.Consume("billing", simulated.Group{Topics: topics, WithoutMembers: true})
	w.sampleFor(t, s, 2*time.Minute, func() {})
	expect(t, s.Measurement(), 1, 1)
}
