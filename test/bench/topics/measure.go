package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/sluice-kafka/sluice/test/bench/machine"
	"github.com/sluice-kafka/sluice/test/harness"
)

// size is what was measured with a number of topics.
type size struct {
	topics int
	kafka  string
	// real reports that Kafka was real brokers.
	real bool
	// start is how long the operator took from its start to ready, and resynced
	// until it had reconciled all topics then.
	start, resynced time.Duration
	// rss in bytes, after a garbage collection.
	rss int64
	// loadPeak and startPeak are the highest RSS in bytes until all topics were created, and
	// until the restarted operator had reconciled them.
	loadPeak, startPeak int64
	// resyncCPU is the operator's CPU time for each resync.
	resyncCPU []time.Duration
	// resyncGrowth is the CPU time of a resync, divided by that of a resync of a tenth of the topics. It is 0 if that was not
	// measured.
	resyncGrowth float64
	// resync and bareResync are the times of each round of a resync that finds nothing to do.
	resync, bareResync []time.Duration
	// adminCalls, writes and logLines of one resync.
	adminCalls, writes, logLines float64
	lives, bareLives             []lives
	// alone and during are how long each change took to reach Kafka, with nothing
	// beside it and during a resync of all topics.
	alone, during []time.Duration
	// loads are the load averages at each part's start.
	loads map[string]string
}

func (s *stage) measure(ctx context.Context, n int) (size, error) {
	m := size{topics: n, kafka: s.kafka.String(), real: s.real, loads: map[string]string{}}
	if err := s.load(ctx, n); err != nil {
		return m, fmt.Errorf("loading: %w", err)
	}
	var err error
	if m.loadPeak, err = machine.PeakRSS(s.operator.PID()); err != nil {
		return m, err
	}
	for _, part := range []struct {
		name, what string
		measure    func(context.Context, *size) error
	}{
		{partStart, "Starting the operator again", s.measureStart},
		{partResync, "Resyncing all topics, in turn with the bare calls", s.measureResyncs},
		{partMemory, "Waiting for the operator's lowest memory", s.measureMemory},
		{partChange, fmt.Sprintf("Changing %d topics one after the other, alone and during a resync", s.changes), s.measureChanges},
		{partLives, fmt.Sprintf("Creating, changing and deleting %d topics, in turn with a bare loop", s.batch), s.measureLives},
	} {
		if !s.measures(part.name) {
			continue
		}
		m.loads[part.name] = machine.Load()
		err := harness.Step(s.out, fmt.Sprintf("[%d topics] %s", n, part.what), func() error { return part.measure(ctx, &m) })
		if err != nil {
			return m, fmt.Errorf("%s: %w", part.name, err)
		}
	}
	if n == largeSize && !s.real && s.measures(partResync) {
		err = s.measureGrowth(ctx, &m)
	}
	return m, err
}

func (s *stage) measureStart(ctx context.Context, m *size) error {
	if err := s.operator.Stop(); err != nil {
		return err
	}
	start := time.Now()
	if err := s.startOperator(ctx); err != nil {
		return err
	}
	m.start = time.Since(start)
	// The operator may not be the leader yet, or may not have begun to resync.
	err := s.until(ctx, func(q standing) bool { return q.Topics == s.loaded && q.Waiting == 0 && q.InFlight == 0 })
	m.resynced = time.Since(start)
	if err := errors.Join(err, s.rest(ctx)); err != nil {
		return err
	}
	m.startPeak, err = machine.PeakRSS(s.operator.PID())
	return err
}

// resyncRounds is the factor by which resyncs are measured more often than the slower operations.
const resyncRounds = 3

func (s *stage) measureResyncs(ctx context.Context, m *size) error {
	if err := s.profileResyncs(ctx, m.topics); err != nil {
		return err
	}
	for round := range resyncRounds*s.rounds + 1 {
		bare, err := s.bareResync(ctx, s.loaded)
		if err != nil {
			return err
		}
		before, err := s.counted(ctx)
		if err != nil {
			return err
		}
		resync, err := s.resync(ctx)
		if err != nil {
			return err
		}
		after, err := s.counted(ctx)
		if err != nil {
			return err
		}
		if round == 0 {
			continue // both warm up
		}
		m.resync, m.bareResync = append(m.resync, resync), append(m.bareResync, bare)
		fmt.Fprintf(s.out, "  bare: %s, operator: %s; load average %s\n", bare.Round(time.Millisecond), resync.Round(time.Millisecond), machine.Load())
		m.resyncCPU = append(m.resyncCPU, after.cpu-before.cpu)
		m.adminCalls = max(m.adminCalls, after.adminCalls-before.adminCalls)
		m.writes = max(m.writes, after.writes-before.writes)
		m.logLines = max(m.logLines, after.logLines-before.logLines)
	}
	return nil
}

// counts are what the operator did so far.
type counts struct {
	adminCalls, writes, logLines float64
	cpu                          time.Duration
}

func (s *stage) counted(ctx context.Context) (c counts, err error) {
	read, err := s.operator.Metrics(ctx)
	if err != nil {
		return c, err
	}
	raw, err := os.ReadFile(s.operator.Log)
	if err != nil {
		return c, err
	}
	return counts{
		adminCalls: read.Sum(metricAdminCalls), writes: read.Sum(metricWrites),
		cpu:      time.Duration(read.Sum("process_cpu_seconds_total") * float64(time.Second)),
		logLines: float64(strings.Count(string(raw), "\n")),
	}, nil
}

func (s *stage) measureMemory(ctx context.Context, m *size) (err error) {
	if m.rss, err = machine.RestingRSS(ctx, s.operator, s.memoryWait); err != nil {
		return err
	}
	return s.writeProfile(ctx, fmt.Sprintf("heap-%d.pprof", m.topics), "/debug/pprof/heap")
}

func (s *stage) measureChanges(ctx context.Context, m *size) (err error) {
	for range s.changes {
		took, err := s.changeOne(ctx)
		if err != nil {
			return err
		}
		m.alone = append(m.alone, took)
	}
	if err := s.rest(ctx); err != nil {
		return err
	}
	during, stop := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() { ended <- s.resyncWithoutPause(during) }()
	for len(m.during) < s.changes && err == nil {
		var took time.Duration
		took, err = s.changeOne(ctx)
		m.during = append(m.during, took)
	}
	stop()
	return errors.Join(err, <-ended, s.rest(ctx))
}

// resyncWithoutPause begins a resync of all topics whenever another has ended.
func (s *stage) resyncWithoutPause(ctx context.Context) error {
	for ctx.Err() == nil {
		if _, err := s.resync(ctx); err != nil && ctx.Err() == nil {
			return err
		}
	}
	return nil
}

// changeOne changes a config of a topic and returns how long that took to reach Kafka.
func (s *stage) changeOne(ctx context.Context) (time.Duration, error) {
	s.injected++
	// Pick a different topic each time, spread over the whole set.
	n, value := s.injected*7919%s.loaded, retention+s.injected
	t, want := seeded(n), fmt.Sprint(value)
	start := time.Now()
	if err := s.kube.Patch(ctx, t, client.RawPatch(types.MergePatchType, retentionPatch(value))); err != nil {
		return 0, fmt.Errorf("changing topic %s: %w", t.Name, err)
	}
	bound, stop := context.WithTimeoutCause(ctx, patience, fmt.Errorf("topic %s: its change did not reach Kafka within %s", t.Name, patience))
	defer stop()
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for reached := false; ; {
		err := bareConfigs(bound, s.raw, []string{*t.Spec.TopicName}, []string{"retention.ms"}, func(_, have string) { reached = have == want })
		if err != nil {
			return 0, err
		}
		if reached {
			return time.Since(start), nil
		}
		select {
		case <-tick.C:
		case <-bound.Done():
			return 0, context.Cause(bound)
		}
	}
}

func (s *stage) measureLives(ctx context.Context, m *size) error {
	for i := range s.rounds {
		round := fmt.Sprintf("round-%d-%d", m.topics, i)
		l, err := s.live(ctx, bare, &bareLoop{kafka: s.raw, kube: s.kube}, round)
		if err != nil {
			return fmt.Errorf("the bare loop: %w", err)
		}
		m.bareLives = append(m.bareLives, l)
		s.printLives("bare", l)
		if l, err = s.live(ctx, ours, operatorWorks{}, round); err != nil {
			return err
		}
		m.lives = append(m.lives, l)
		s.printLives("operator", l)
	}
	return nil
}

func (s *stage) printLives(who string, l lives) {
	fmt.Fprintf(s.out, "  %s: created in %s, changed in %s, deleted in %s; load average %s\n", who,
		l.create.Round(time.Millisecond), l.change.Round(time.Millisecond), l.remove.Round(time.Millisecond), machine.Load())
}
