// Command run runs the tests of one of the Makefile's test targets, from the root of the repository. Unit tests go through
// go test and its cache, and each test on real parts gets a process of its own. CONTRIBUTING.md describes the flags under
// the names of the Makefile's variables.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"syscall"
	"time"

	"github.com/sluice-kafka/sluice/test/suite"
)

type options struct {
	selection
	jobs                        int
	race, shuffle, resume, list bool
	fuzzTime                    time.Duration
	gotestsum                   string
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:], os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func parseFlags(args []string) (options, error) {
	var o options
	flags := flag.NewFlagSet("run", flag.ContinueOnError)
	target := flags.String("target", "test", "target of the Makefile")
	subjects := flags.String("subject", "", "comma-separated subjects")
	shard := flags.String("shard", "", "part of the tests, such as 1/2")
	pattern := flags.String("run", "", "pattern of tests and scenes, as for go test")
	flags.IntVar(&o.jobs, "jobs", defaultJobs(), "number of tests that run at a time")
	flags.BoolVar(&o.race, "race", false, "run unit tests with the race detector")
	flags.BoolVar(&o.shuffle, "shuffle", false, "run unit tests in random order, which Go never caches")
	flags.BoolVar(&o.resume, "resume", false, "keep the results that this commit already has")
	flags.BoolVar(&o.list, "list", false, "print the selected tests instead of running them")
	flags.DurationVar(&o.fuzzTime, "fuzztime", time.Minute, "time for each fuzz target")
	flags.StringVar(&o.gotestsum, "gotestsum", "gotestsum", "path of gotestsum, which summarizes the unit tests")
	err := flags.Parse(args)
	switch {
	case err != nil:
	case o.jobs < 1:
		err = errors.New("JOBS must be 1 or more")
	default:
		o.selection, err = parseSelection(*target, *subjects, *shard, *pattern)
	}
	return o, err
}

// defaultJobs exceeds the cores, because tests on real parts mostly wait. Its upper limit is for memory.
func defaultJobs() int { return min(runtime.NumCPU()+2, 6) }

func run(ctx context.Context, args []string, out io.Writer) error {
	o, err := parseFlags(args)
	if err != nil {
		return err
	}
	all, err := suite.Find(os.DirFS("."))
	if err != nil {
		return err
	}
	tests := o.pick(all)
	if len(tests) == 0 {
		return fmt.Errorf("make %s has no such test: add LIST=1 to make test-all or make search to see each test's level and subject", o.target)
	}
	if o.list {
		for _, t := range tests {
			fmt.Fprintf(out, "%-8s %-14s %s\n", t.Level, t.Subject, title(t))
		}
		return nil
	}
	results, err := openResults(ctx, o)
	if err != nil {
		return err
	}
	start := time.Now()
	pending, err := results.begin(tests, o.resume)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "Running %d of %d tests and packages. The logs are in %s.\n", len(pending), len(tests), results.dir)
	r := &runner{options: o, results: results, out: out}
	err = r.runAll(ctx, pending)
	if err := errors.Join(err, results.summarize(out, tests, time.Since(start))); err != nil {
		return err
	}
	if o.isEverything() {
		return r.show(r.command(ctx, ".", "go", "run", "./test/permissions", results.callsDir()))
	}
	return nil
}
