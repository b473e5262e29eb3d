// Command traffic measures what the sampling of traffic costs a real broker, and Sluice with large clusters.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/sluice-kafka/sluice/test/bench/machine"
)

func main() {
	rounds := flag.Int("rounds", 3, "how often the real broker is sampled for two minutes; 0 leaves it out")
	growth := flag.Bool("growth", true, "sample fake clusters of 10,000 to 100,000 partitions")
	abandoned := flag.Int("abandoned", 10_000, "abandoned groups for the memory of sluice top; 0 leaves that out")
	sample := flag.String("sample", "", "used by the benchmark itself: sample the fake at this address")
	flag.Parse()
	if err := run(*rounds, *abandoned, *growth, *sample); err != nil {
		fmt.Fprintln(os.Stderr, "bench-traffic:", err)
		os.Exit(1)
	}
}

func run(rounds, abandoned int, growth bool, sample string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if sample != "" {
		return sampleFake(ctx, sample)
	}
	fmt.Println(machine.Describe())
	defer func() { fmt.Println("\nload:", machine.Load()) }()
	if growth {
		if err := measureGrowth(ctx); err != nil {
			return err
		}
	}
	if abandoned > 0 {
		if err := measureAbandoned(ctx, abandoned); err != nil {
			return err
		}
	}
	if rounds == 0 {
		return nil
	}
	return measureBroker(ctx, rounds)
}
