package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	testingclock "k8s.io/utils/clock/testing"

	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/test/bench/machine"
)

// measureGrowth serves fake clusters. Another process samples each, so that its time and memory are its own.
func measureGrowth(ctx context.Context) error {
	fmt.Println("\nSluice, on a fake with three brokers and three replicas:")
	fmt.Println("partitions   processor ms for a sample  µs for a partition  % of a core  MiB kept  MiB at most")
	for _, partitions := range []int{10_000, 30_000, 100_000} {
		if err := serveFake(ctx, partitions/topicPartitions); err != nil {
			return err
		}
	}
	return nil
}

func serveFake(ctx context.Context, topics int) error {
	names := make([]string, topics)
	for i := range names {
		names[i] = topicName(i)
	}
	fake, err := kfake.NewCluster(kfake.NumBrokers(3), kfake.SeedTopics(topicPartitions, names...))
	if err != nil {
		return err
	}
	defer fake.Close()
	c, err := kgo.NewClient(kgo.SeedBrokers(fake.ListenAddrs()...))
	if err != nil {
		return err
	}
	defer c.Close()
	if err := commit(ctx, c, topics); err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, self, "-sample", fake.ListenAddrs()[0])
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	return cmd.Run()
}

// hurried is a clock on which each wait ends immediately. If every is set, each wait advances the clock by that duration.
type hurried struct {
	*testingclock.FakeClock
	every time.Duration
}

func (h hurried) After(d time.Duration) <-chan time.Time {
	d = cmp.Or(h.every, d)
	defer h.Step(d)
	return h.FakeClock.After(d)
}

// sampleFake first does the same for each size: a sample a minute, which also reads partitions and groups. Then it keeps
// to the sampler's own times for the default window.
func sampleFake(ctx context.Context, address string) error {
	const window, samples = 10 * time.Minute, 11
	var kept runtime.MemStats
	m, err := measure(ctx, address, traffic.Options{
		Window: window, Clock: hurried{testingclock.NewFakeClock(time.Now()), time.Minute},
		Progress: func(left time.Duration, _ error) {
			if left == time.Minute {
				runtime.GC()
				runtime.ReadMemStats(&kept)
			}
		},
	})
	if err != nil {
		return err
	}
	first := processorSeconds()
	if _, err := measure(ctx, address, traffic.Options{Clock: hurried{testingclock.NewFakeClock(time.Now()), 0}}); err != nil {
		return err
	}
	peak, err := machine.PeakRSS(os.Getpid())
	fmt.Printf("%10d %27.0f %19.1f %12.2f %9d %12d\n", len(m.Rates), first/samples*1e3, first/samples*1e6/float64(len(m.Rates)),
		100*(processorSeconds()-first)/traffic.DefaultWindow.Seconds(), kept.HeapAlloc>>20, peak>>20)
	return err
}

func processorSeconds() float64 {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // it fails only for other arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()).Seconds()
}
