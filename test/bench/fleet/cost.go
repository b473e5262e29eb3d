package main

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/sluice-kafka/sluice/test/bench/machine"
)

// cost is what the operator uses for a fleet in which nothing happens.
type cost struct {
	// allChecked is the time from the restart until every cluster has had a health check.
	allChecked time.Duration
	// startCPU is the CPU time of the start, and restCPU that of a minute at rest.
	startCPU, restCPU time.Duration
	// requests has the API requests of a minute at rest for each cluster, by verb and resource. The requests that belong to no
	// cluster, such as those for the leader's Lease, are shared among the clusters.
	requests map[string]float64
	footprint
}

// footprint is what the operator holds at the end of a measurement.
type footprint struct {
	connections, series int
	// peakMemory is the highest resident memory since the restart, in bytes.
	peakMemory int64
}

func (c cost) totalRequests() (total float64) {
	for _, n := range c.requests {
		total += n
	}
	return total
}

// measureCost restarts the operator, and leaves it alone. Reports and drains are timed after other restarts, because they cost
// the same in every fleet, and would hide how the cost grows.
func (f *fleet) measureCost(ctx context.Context) error {
	startedAt, err := f.restart(ctx)
	if err != nil {
		return err
	}
	if f.cost.allChecked, err = f.awaitStart(ctx, startedAt); err != nil {
		return err
	}
	if f.cost.startCPU, err = machine.CPUTime(f.process.PID()); err != nil {
		return err
	}
	from := time.Now()
	if err := pauseUntil(ctx, from.Add(f.rest)); err != nil {
		return err
	}
	total, err := machine.CPUTime(f.process.PID())
	if err != nil {
		return err
	}
	f.cost.restCPU = time.Duration(float64(total-f.cost.startCPU) / f.rest.Minutes())
	calls, err := f.plane.CallsBetween(from, from.Add(f.rest))
	if err != nil {
		return err
	}
	f.cost.requests = map[string]float64{}
	for _, c := range calls {
		f.cost.requests[c.Verb+" "+c.Resource] += 1 / f.rest.Minutes() / float64(f.size)
	}
	if f.cost.footprint, err = f.readFootprint(ctx); err != nil {
		return err
	}
	return f.writeProfiles(ctx)
}

// awaitStart waits until the start is over, which is not before every cluster has been checked. It returns how long these checks took.
func (f *fleet) awaitStart(ctx context.Context, startedAt time.Time) (allChecked time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, f.start+setupTimeout)
	defer cancel()
	for _, k := range f.clusters {
		if err := awaitCheck(ctx, k, startedAt); err != nil {
			return 0, fmt.Errorf("waiting for the first check of the cluster in %s: %w", k.namespace, err)
		}
		allChecked = max(allChecked, k.checksSince(startedAt)[0].Sub(startedAt))
	}
	return allChecked, pauseUntil(ctx, startedAt.Add(f.start))
}

// pollInterval is how often the state of a fake Kafka is read.
const pollInterval = 50 * time.Millisecond

func awaitCheck(ctx context.Context, k *fakeKafka, after time.Time) error {
	return wait.PollUntilContextCancel(ctx, pollInterval, true, func(context.Context) (bool, error) { return len(k.checksSince(after)) > 0, nil })
}

// readFootprint scrapes the metrics before it reads the memory, so that the peak includes a scrape.
func (f *fleet) readFootprint(ctx context.Context) (p footprint, err error) {
	for _, k := range f.clusters {
		p.connections += int(k.openConnections.Load())
	}
	metrics, err := f.process.Ask(ctx, http.MethodGet, "/metrics")
	if err != nil {
		return p, err
	}
	for line := range bytes.Lines(metrics) {
		if line[0] != '#' {
			p.series++
		}
	}
	p.peakMemory, err = machine.PeakRSS(f.process.PID())
	return p, err
}

func (f *fleet) writeProfiles(ctx context.Context) error {
	if f.profiles == "" {
		return nil
	}
	if err := os.MkdirAll(f.profiles, 0o755); err != nil {
		return err
	}
	for name, path := range map[string]string{
		"heap.pprof": "/debug/pprof/heap?gc=1", "goroutines.pprof": "/debug/pprof/goroutine", "cpu.pprof": "/debug/pprof/profile?seconds=30",
		"metrics.txt": "/metrics",
	} {
		raw, err := f.process.Ask(ctx, http.MethodGet, path)
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(f.profiles, fmt.Sprintf("%d-%s", f.size, name)), raw, 0o644); err != nil {
			return err
		}
	}
	return nil
}
