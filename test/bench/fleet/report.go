package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/sluice-kafka/sluice/test/bench/machine"
)

// The goals.
const (
	// maxSlowdown is how many times as long something may take beside hanging clusters.
	maxSlowdown = 1.5
	// maxMedianInterval adds the duration of a check and its jitter to checkInterval.
	maxMedianInterval = checkInterval + 5*time.Second
	// maxRequests is for a minute and a cluster at rest.
	maxRequests = 5
	// maxCPUGrowth is how many times faster than the fleet the CPU time may grow.
	maxCPUGrowth = 1.2
)

func mib(bytes int64) float64 { return float64(bytes) / (1 << 20) }

func newTable(out io.Writer) *tabwriter.Writer {
	fmt.Fprintln(out)
	return tabwriter.NewWriter(out, 0, 0, 3, ' ', 0)
}

func printCosts(out io.Writer, fleets []*fleet) {
	table := newTable(out)
	row := func(what, format string, value func(*fleet) float64) {
		fmt.Fprint(table, what)
		for _, f := range fleets {
			fmt.Fprintf(table, "\t"+format, value(f))
		}
		fmt.Fprintln(table)
	}
	row("clusters", "%.0f", func(f *fleet) float64 { return float64(f.size) })
	row("time until all are checked after a restart", "%.1f s", func(f *fleet) float64 { return f.cost.allChecked.Seconds() })
	row("CPU time at the start", "%.2f s", func(f *fleet) float64 { return f.cost.startCPU.Seconds() })
	row("CPU time a minute at rest", "%.2f s", func(f *fleet) float64 { return f.cost.restCPU.Seconds() })
	row("peak memory", "%.0f MiB", func(f *fleet) float64 { return mib(f.cost.peakMemory) })
	row("open connections to Kafka", "%.0f", func(f *fleet) float64 { return float64(f.cost.connections) })
	row("metric series", "%.0f", func(f *fleet) float64 { return float64(f.cost.series) })
	row("API requests a minute for each cluster at rest", "%.2f", func(f *fleet) float64 { return f.cost.totalRequests() })
	requests := map[string]float64{}
	for _, f := range fleets {
		maps.Copy(requests, f.cost.requests)
	}
	for _, kind := range slices.SortedFunc(maps.Keys(requests), func(a, b string) int {
		return cmp.Or(cmp.Compare(requests[b], requests[a]), cmp.Compare(a, b))
	}) {
		row("  "+kind, "%.3f", func(f *fleet) float64 { return f.cost.requests[kind] })
	}
	_ = table.Flush()
}

// comparison is one measurement without and with hanging clusters.
type comparison struct {
	what          string
	without, with times
	hasGoal       bool
}

func (f *fleet) comparisons() []comparison {
	a, b := f.withoutHanging, f.withHanging
	return []comparison{
		{"first check after the restart", a.firstCheck, b.firstCheck, false},
		{"report of an offline partition", a.offlineReport, b.offlineReport, true},
		{"drain until the broker is empty", a.brokerEmpty, b.brokerEmpty, true},
		{"drain until RebalanceFinished", a.drainFinished, b.drainFinished, true},
		{"interval between checks", a.betweenChecks, b.betweenChecks, true},
	}
}

// ratio is infinite if either measurement has run out of patience, so that it misses every goal.
func ratio(with, without time.Duration) float64 {
	if with == never || without == never {
		return math.Inf(1)
	}
	return float64(with) / float64(without)
}

func (t times) String() string {
	seconds := func(d time.Duration) string {
		if d == never {
			return "timed out"
		}
		return fmt.Sprintf("%.1f s", d.Seconds())
	}
	return fmt.Sprintf("%s (%s)", seconds(t.median()), seconds(t.slowest()))
}

func printDelays(out io.Writer, fleets []*fleet) {
	for _, f := range fleets {
		table, a, b := newTable(out), f.withoutHanging, f.withHanging
		fmt.Fprintf(table, "%d clusters, samples of %d: median (slowest)\tnone hangs\ta quarter hang\tratio\n", f.size, len(a.offlineReport))
		for _, c := range f.comparisons() {
			fmt.Fprintf(table, "%s\t%s\t%s\t%.2f (%.2f)\n", c.what, c.without, c.with,
				ratio(c.with.median(), c.without.median()), ratio(c.with.slowest(), c.without.slowest()))
		}
		fmt.Fprintf(table, "API requests a minute since the restart, healthy cluster\t%.1f\t%.1f\n", a.healthyRequests, b.healthyRequests)
		fmt.Fprintf(table, "API requests a minute since the restart, hanging cluster\t\t%.1f\n", b.hangingRequests)
		fmt.Fprintf(table, "peak memory\t%.0f MiB\t%.0f MiB\n", mib(a.peakMemory), mib(b.peakMemory))
		fmt.Fprintf(table, "open connections to Kafka\t%d\t%d\n", a.connections, b.connections)
		fmt.Fprintf(table, "metric series\t%d\t%d\n", a.series, b.series)
		_ = table.Flush()
	}
}

// checkGoals prints the goals of the parts that were measured, and fails if one is missed. The fleets are sorted by size.
func checkGoals(out io.Writer, o options, fleets []*fleet) error {
	table, missed := newTable(out), false
	fmt.Fprintln(table, "goal\tresult\tat most")
	check := func(f *fleet, what string, value, limit float64) {
		verdict := "met"
		if isMet := value <= limit; !isMet {
			verdict, missed = "MISSED", true
		}
		fmt.Fprintf(table, "%d clusters: %s\t%.2f\t%.4g\t%s\n", f.size, what, value, limit, verdict)
	}
	for _, f := range fleets {
		if !o.measures(partHanging) {
			break
		}
		for _, c := range f.comparisons() {
			if c.hasGoal {
				check(f, c.what+", ratio of the medians", ratio(c.with.median(), c.without.median()), maxSlowdown)
				check(f, c.what+", ratio of the slowest", ratio(c.with.slowest(), c.without.slowest()), maxSlowdown)
			}
		}
		check(f, "median seconds between checks beside hanging clusters", f.withHanging.betweenChecks.median().Seconds(), maxMedianInterval.Seconds())
	}
	small, large := fleets[0], fleets[len(fleets)-1]
	peak := max(large.cost.peakMemory, large.withoutHanging.peakMemory, large.withHanging.peakMemory)
	check(large, "peak memory in MiB", mib(peak), mib(large.memoryLimit))
	if o.measures(partRest) {
		check(large, "API requests a minute for each cluster at rest", large.cost.totalRequests(), maxRequests)
	}
	if o.measures(partRest) && small != large {
		limit := maxCPUGrowth * float64(large.size) / float64(small.size)
		check(large, fmt.Sprintf("CPU time at the start, ratio to %d clusters", small.size), ratio(large.cost.startCPU, small.cost.startCPU), limit)
		check(large, fmt.Sprintf("CPU time at rest, ratio to %d clusters", small.size), ratio(large.cost.restCPU, small.cost.restCPU), limit)
	}
	_ = table.Flush()
	fmt.Fprintf(out, "\n%s, load %s\n", machine.Describe(), machine.Load())
	if missed {
		return errors.New("a goal was missed")
	}
	return nil
}
