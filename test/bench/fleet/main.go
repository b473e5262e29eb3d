// Command fleet measures one operator that serves many Kafka clusters beside Strimzi. Each fleet has a real API server, the
// operator as a process of its own with the chart's defaults, and fake Kafkas. docs/explanation/performance.md describes the method.
//
// It fails if something does not work, or if a goal is missed. This is a short run:
//
//	make bench-fleet BENCH_FLEET_FLAGS='-sizes 20 -only rest -rest 1m'
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/sluice-kafka/sluice/test/bench/machine"
	"github.com/sluice-kafka/sluice/test/harness"
)

// The parts of the benchmark.
const (
	partRest    = "rest"
	partHanging = "hanging"
	partSizing  = "sizing"
)

// The limits of a fleet's size. The smallest fleet has room for the samples, and the largest needs about 15,000 open files.
const minClusters, maxClusters = 8, 1000

// options of a run.
type options struct {
	// sizes are the numbers of clusters, ascending.
	sizes []int
	parts []string
	// topics is the number of KafkaTopics in each cluster.
	topics int
	// start is how long after a restart the operator counts as starting, and rest is the length of the window that follows.
	start, rest time.Duration
	// patience bounds the wait for something that is timed.
	patience time.Duration
	// operator is the path of the binary, keep is a folder for logs, and profiles is a folder for profiles. Each may be empty.
	operator, keep, profiles string
}

func parse(args []string) (o options, err error) {
	flags := flag.NewFlagSet("bench-fleet", flag.ContinueOnError)
	sizes := flags.String("sizes", "50,500", "numbers of clusters, with commas between; the fleets run side by side")
	only := flags.String("only", partRest+","+partHanging, "parts to measure, with commas between: rest (the cost at the start and at rest), "+
		"hanging (the delay beside hanging clusters), or sizing alone (the memory for each cluster, partition and KafkaTopic)")
	flags.IntVar(&o.topics, "topics", 20, "KafkaTopics in each cluster")
	flags.DurationVar(&o.start, "start", 75*time.Second, "how long after a restart the operator counts as starting")
	flags.DurationVar(&o.rest, "rest", 5*time.Minute, "how long the operator is measured at rest; a shorter window misses work that recurs rarely")
	flags.DurationVar(&o.patience, "patience", 3*time.Minute, "how long to wait for a check, a report or a drain")
	flags.StringVar(&o.operator, "operator", "", "path of the sluice binary to measure, instead of one built from this checkout")
	flags.StringVar(&o.keep, "keep", "", "folder in which to keep the logs of the operators and the audit logs")
	flags.StringVar(&o.profiles, "profiles", "", "folder for profiles of the operator at rest; sets the chart's debug.enabled")
	if err := flags.Parse(args); err != nil {
		return o, err
	}
	for text := range strings.SplitSeq(*sizes, ",") {
		n, err := strconv.Atoi(strings.TrimSpace(text))
		if err != nil || n < minClusters {
			return o, fmt.Errorf("-sizes has %q: want numbers of at least %d", text, minClusters)
		}
		o.sizes = append(o.sizes, n)
	}
	slices.Sort(o.sizes)
	o.parts = strings.Split(*only, ",")
	total := 0
	for _, n := range o.sizes {
		total += n
	}
	switch {
	case total > maxClusters:
		return o, fmt.Errorf("-sizes: want at most %d clusters in all", maxClusters)
	case *only != partSizing && slices.ContainsFunc(o.parts, func(p string) bool { return p != partRest && p != partHanging }):
		return o, errors.New("-only: want rest, hanging or both, or sizing alone")
	case o.topics < 1 || o.topics > 1000:
		return o, errors.New("-topics: want 1 to 1000")
	case o.start <= 0 || o.rest <= 0 || o.patience <= 0:
		return o, errors.New("-start, -rest and -patience must be positive")
	}
	return o, nil
}

func (o options) measures(part string) bool { return slices.Contains(o.parts, part) }

func main() {
	o, err := parse(os.Args[1:])
	if errors.Is(err, flag.ErrHelp) {
		return
	}
	if err == nil {
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		err = run(ctx, o)
		stop()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench-fleet:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options) (err error) {
	// In a network of its own, every fake broker can have its own loopback address with the same port, as pods do.
	if err := harness.Isolate(func() error { return prepare(ctx, o) }); err != nil {
		return err
	}
	if o.operator == "" {
		if o.operator, err = harness.Binary(ctx); err != nil {
			return err
		}
	}
	fmt.Printf("%s, load %s\n", machine.Describe(), machine.Load())
	ctx, abort := context.WithCancelCause(ctx)
	defer func() {
		err = errors.Join(context.Cause(ctx), err)
		abort(nil)
	}()
	if o.measures(partSizing) {
		return measureSizing(ctx, o, abort)
	}
	var fleets []*fleet
	defer func() {
		for _, f := range fleets {
			err = errors.Join(err, f.stop())
		}
	}()
	for i, size := range o.sizes {
		fleets = append(fleets, &fleet{options: o, abort: abort, number: i, size: size})
	}
	if err := measure(ctx, o, fleets); err != nil {
		return err
	}
	return checkGoals(os.Stdout, o, fleets)
}

// measure takes the fleets through each step together. That halves the run, and their CPU times come from the same conditions.
func measure(ctx context.Context, o options, fleets []*fleet) error {
	if err := together(ctx, "Creating the clusters", fleets, (*fleet).create); err != nil {
		return err
	}
	if o.measures(partRest) {
		if err := together(ctx, "Measuring the start and the rest", fleets, (*fleet).measureCost); err != nil {
			return err
		}
		printCosts(os.Stdout, fleets)
	}
	if o.measures(partHanging) {
		if err := together(ctx, "Measuring without hanging clusters", fleets, (*fleet).measureWithoutHanging); err != nil {
			return err
		}
		if err := together(ctx, "Measuring while a quarter of the clusters hang", fleets, (*fleet).measureWithHanging); err != nil {
			return err
		}
		printDelays(os.Stdout, fleets)
	}
	return nil
}

func together(ctx context.Context, what string, fleets []*fleet, step func(*fleet, context.Context) error) error {
	return harness.Step(os.Stderr, what, func() error {
		g, ctx := errgroup.WithContext(ctx)
		for _, f := range fleets {
			g.Go(func() error {
				if err := step(f, ctx); err != nil {
					return fmt.Errorf("with %d clusters: %w", f.size, err)
				}
				return nil
			})
		}
		return g.Wait()
	})
}

// prepare builds and downloads everything in advance, because the isolated program has no network.
func prepare(ctx context.Context, o options) (err error) {
	if o.operator == "" {
		_, err = harness.Binary(ctx)
	} else {
		_, err = os.Stat(o.operator)
	}
	if err != nil {
		return err
	}
	_, err = harness.Programs(ctx, os.Stderr, harness.Etcd, harness.KubeAPIServer, harness.HelmCommand)
	return err
}
