package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
)

// Goals for many topics on the embedded Kafka.
const (
	largeSize = 100_000
	// maxRestingMiB leaves room below the chart's limit of 512 MiB.
	maxRestingMiB = 300
	// maxResyncGrowth is how many times the CPU time a resync may take with growthFactor times the topics.
	// It allows for garbage collection, whose cost grows faster than the number of topics.
	growthFactor    = 10
	maxResyncGrowth = 15
)

// checkGoals prints whether largeSize meets its goals, if it was measured, and fails if one is missed.
func (r results) checkGoals(out io.Writer) error {
	large, measured := r.embedded(largeSize)
	if !measured {
		return nil
	}
	var missed []error
	fmt.Fprintln(out)
	for _, g := range []struct {
		what, needs  string
		known        bool
		value, limit float64
	}{
		{"MiB at rest", "the part " + partMemory, r.measures(partMemory), float64(large.rss) / (1 << 20), maxRestingMiB},
		{
			fmt.Sprintf("times the processor time of %d topics for a resync", largeSize/growthFactor),
			"the part " + partResync, r.measures(partResync), large.resyncGrowth, maxResyncGrowth,
		},
	} {
		goal := fmt.Sprintf("goal for %d topics, at most %s %s", largeSize, short(g.limit), g.what)
		switch {
		case !g.known:
			fmt.Fprintf(out, "%s: not checked, it needs %s\n", goal, g.needs)
		case g.value <= g.limit:
			fmt.Fprintf(out, "%s: met with %s\n", goal, short(g.value))
		default:
			missed = append(missed, fmt.Errorf("%s: missed with %s", goal, short(g.value)))
		}
	}
	return errors.Join(missed...)
}

// embedded returns what was measured with a number of topics on the embedded Kafka.
func (r results) embedded(topics int) (size, bool) {
	i := slices.IndexFunc(r.measured, func(m size) bool { return m.topics == topics && !m.real })
	if i < 0 {
		return size{}, false
	}
	return r.measured[i], true
}
