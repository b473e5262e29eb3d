// Command encryption compares a Kafka cluster without and with TLS: it runs two clusters of three brokers
// with the operator, and Kafka's own performance tools against one and the other in turn. Clients,
// listeners and replication of the second one are encrypted.
//
// It fails if something does not work, never because of a figure.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/sluice-kafka/sluice/test/harness"
	"github.com/sluice-kafka/sluice/test/kafka"
)

// options of a run.
type options struct {
	// rounds are measured, after one that only warms up.
	rounds int
	// records of size bytes are written, and then read, in each round.
	records, size int
	// rate is how many records are written in a second when their latency is measured.
	rate int
}

func main() {
	o := options{}
	flag.IntVar(&o.rounds, "rounds", 5, "rounds to measure")
	flag.IntVar(&o.records, "records", 200_000, "records in each round")
	flag.IntVar(&o.size, "size", 1000, "bytes of a record")
	flag.IntVar(&o.rate, "rate", 1000, "records a second when latency is measured")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, o)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench encryption:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options) (err error) {
	if o.rounds < 1 || o.records < 1 || o.size < 1 || o.rate < 1 {
		return errors.New("all numbers must be at least 1")
	}
	if err := harness.Isolate(func() error { return prepare(ctx) }); err != nil {
		return err
	}
	s := &stage{}
	defer func() { err = errors.Join(err, s.stop()) }()
	if err := s.start(ctx); err != nil {
		return err
	}
	results, err := s.measure(ctx, o)
	if err != nil {
		return err
	}
	report(os.Stdout, o, results)
	return nil
}

// prepare builds and downloads everything in advance, because the isolated program has no network.
func prepare(ctx context.Context) error {
	if err := harness.PrepareNodes(ctx, os.Stderr); err != nil {
		return err
	}
	_, err := kafka.Image(ctx, kafka.DefaultVersion, os.Stderr)
	return err
}
