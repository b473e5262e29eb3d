// Command plan runs the planner on cluster models and prints its figures beside those
// of Cruise Control, then how long the executor takes to remove brokers.
package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/test/bench/machine"
)

func main() {
	folder := flag.String("models", "test/bench/plan/models", "folder with models, and Cruise Control's results.json")
	flag.Parse()
	if err := run(*folder); err != nil {
		fmt.Fprintln(os.Stderr, "bench-plan:", err)
		os.Exit(1)
	}
}

func run(folder string) error {
	paths, err := files(folder)
	if err != nil {
		return err
	}
	references := map[string]*reference{}
	if err := read(filepath.Join(folder, "results.json"), &references); err != nil && !os.IsNotExist(err) {
		return err
	}
	fmt.Printf("%s; load %s\n\n", machine.Describe(), machine.Load())
	printHeader()
	var sum summary
	var traffic trafficSummary
	for _, path := range paths {
		m, err := readModel(path)
		if err != nil {
			return err
		}
		ref := references[m.Name]
		r, err := measure(m, m.operation(ref))
		if err != nil {
			return fmt.Errorf("planning %s: %w", path, err)
		}
		if m.hasTraffic() {
			traffic.add(m, r, ref)
		} else {
			sum.add(m.Name, r, ref)
		}
	}
	peak, err := peakMiB()
	if err != nil {
		return err
	}
	sum.print(peak)
	traffic.print()
	return drains(paths)
}

// measured is a plan in figures, with its CPU time and what it allocated.
type measured struct {
	figures
	seconds, mib float64
	leftOut      int
	// again are the partitions that change if the result is planned once more.
	again int
}

// measure plans several times, as short runs vary, and keeps the least time.
func measure(m *model, op placement.Operation) (measured, error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var out measured
	var result placement.Plan
	for runs, spent := 0, 0.0; runs < 3 || runs < 100 && spent < 2; runs++ {
		result = placement.Plan{}
		runtime.GC()
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		start, err := processorTime()
		if err != nil {
			return out, err
		}
		if result, err = placement.Make(m.Brokers, m.Partitions, op); err != nil {
			return out, err
		}
		end, err := processorTime()
		if err != nil {
			return out, err
		}
		runtime.ReadMemStats(&after)
		took := (end - start).Seconds()
		if runs == 0 || took < out.seconds {
			out.seconds = took
		}
		out.mib = float64(after.TotalAlloc-before.TotalAlloc) / (1 << 20)
		spent += took
	}
	again, err := placement.Make(m.Brokers, m.apply(result), op)
	out.figures, out.leftOut, out.again = m.judge(result), len(result.LeftOut), len(again.Assignments)
	return out, err
}

// processorTime returns the CPU time of this thread, because Cruise Control's figure is the CPU time of its planning thread.
func processorTime() (time.Duration, error) {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t); err != nil {
		return 0, fmt.Errorf("reading the processor time: %w", err)
	}
	return time.Duration(t.Nano()), nil
}

// peakMiB is the most memory of this process that was resident.
func peakMiB() (float64, error) {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		return 0, fmt.Errorf("reading what the process has used: %w", err)
	}
	peak := float64(u.Maxrss) / (1 << 10) // in KiB, but on macOS in bytes
	if runtime.GOOS == "darwin" {
		peak /= 1 << 10
	}
	return peak, nil
}
