package main

import (
	"strings"
	"testing"

	"github.com/sluice-kafka/sluice/test/suite"
)

func TestBenchmarkFailsIfMemoryOrCPUTimeExceedsItsLimitAt100000Topics(t *testing.T) {
	suite.Declare(t, suite.Long, suite.Harness)
	of := func(topics int, mib int64, growth float64) size {
		return size{topics: topics, rss: mib << 20, resyncGrowth: growth}
	}
	small := of(10_000, 90, 0)
	for name, test := range map[string]struct {
		measured     []size
		only         []string
		want, missed string
	}{
		"memory at its limit":         {measured: []size{small, of(100_000, 300, 11)}, want: "at rest: met with 300"},
		"processor time at its limit": {measured: []size{small, of(100_000, 300, 15)}, want: "resync: met with 15"},
		"too much memory":             {measured: []size{small, of(100_000, 301, 11)}, missed: "at rest: missed with 301"},
		"too much processor time":     {measured: []size{small, of(100_000, 300, 16)}, missed: "resync: missed with 16"},
		"resyncs are not measured":    {measured: []size{small, of(100_000, 300, 0)}, only: []string{partMemory}, want: "resync: not checked"},
		"memory is not measured":      {measured: []size{small, of(100_000, 0, 11)}, only: []string{partResync}, want: "at rest: not checked"},
		"other sizes have no goals":   {measured: []size{small, of(50_000, 400, 20)}},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			err := results{options: options{only: test.only}, measured: test.measured}.checkGoals(&out)
			if (err != nil) != (test.missed != "") || err != nil && !strings.Contains(err.Error(), test.missed) {
				t.Errorf("error %v, want %q", err, test.missed)
			}
			if !strings.Contains(out.String(), test.want) {
				t.Errorf("printed %q, want %q", out.String(), test.want)
			}
		})
	}
}
