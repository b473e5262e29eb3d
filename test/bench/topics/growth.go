package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sluice-kafka/sluice/test/bench/machine"
	"github.com/sluice-kafka/sluice/test/harness"
)

// measureGrowth compares the CPU time of resyncs with that of a second operator, which has fewer topics. The two take turns,
// because the speed of a shared machine changes by a quarter within minutes.
func (s *stage) measureGrowth(ctx context.Context, m *size) (err error) {
	small := &stage{options: s.options, out: s.out}
	defer func() { err = errors.Join(err, small.stop()) }()
	if err := small.start(ctx); err != nil {
		return err
	}
	if err := small.load(ctx, m.topics/growthFactor); err != nil {
		return err
	}
	// Like the larger operator, this operator must have listed its topics at startup and warmed up.
	if err := small.measureStart(ctx, &size{}); err != nil {
		return err
	}
	if _, err := small.resyncCPU(ctx, 1); err != nil {
		return err
	}
	return harness.Step(s.out, fmt.Sprintf("Resyncing %d and %d topics in turn", s.loaded, small.loaded), func() error {
		var ofLarge, ofSmall time.Duration
		for range resyncRounds * s.rounds {
			// Both compare as many topics in a round, so each has its share of garbage collections.
			before, errBefore := small.resyncCPU(ctx, growthFactor/2)
			large, errLarge := s.resyncCPU(ctx, 1)
			after, errAfter := small.resyncCPU(ctx, growthFactor/2)
			if err := errors.Join(errBefore, errLarge, errAfter); err != nil {
				return err
			}
			ofLarge, ofSmall = ofLarge+large, ofSmall+(before+after)/growthFactor
			fmt.Fprintf(s.out, "  processor time of one resync: %s and %s; load average %s\n",
				large.Round(time.Millisecond), ((before + after) / growthFactor).Round(time.Millisecond), machine.Load())
		}
		m.resyncGrowth = ofLarge.Seconds() / ofSmall.Seconds()
		return nil
	})
}

// resyncCPU returns the operator's CPU time for n resyncs. It reads the metrics once for all of them, since that takes time, too.
func (s *stage) resyncCPU(ctx context.Context, n int) (time.Duration, error) {
	before, err := s.counted(ctx)
	for i := 0; i < n && err == nil; i++ {
		_, err = s.resync(ctx)
	}
	if err != nil {
		return 0, err
	}
	after, err := s.counted(ctx)
	return after.cpu - before.cpu, err
}
