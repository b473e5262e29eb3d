// Command admission measures what admission costs under load: it starts a real
// API server, the chart and the operator under the chart's roles, stores 10,000
// topics, sends requests at a steady rate, and reads from the API server's own
// metrics how long each webhook took. Then it calls the webhooks itself, in turns with
// one that does nothing. No Kafka is needed.
//
// It fails if a request gets a wrong answer, never because of a figure.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"
)

// options of a run.
type options struct {
	topics   int
	rate     int
	duration time.Duration
	// calls of each webhook that are compared with those of the bare one.
	calls int
	// only names the phases to run. If it is empty, all phases run.
	only []string
	// profiles is a folder for profiles. If it is empty, no profiles are taken.
	profiles string
}

func (o options) runs(phase string) bool { return len(o.only) == 0 || slices.Contains(o.only, phase) }

// valid checks the options.
func (o options) valid() error {
	if o.topics < 1 || o.topics > 100_000 || o.rate < 1 || o.rate > 10_000 || o.duration < time.Second || o.duration > time.Hour || o.calls < 1 {
		return errors.New("want 1 to 100000 topics, 1 to 10000 requests a second, for 1s to 1h, and at least 1 call")
	}
	return nil
}

// serveBareFlag is the flag with which this program starts itself as the bare webhook.
const serveBareFlag = "serve-bare-webhook"

func main() {
	var opts options
	serveBare := flag.Bool(serveBareFlag, false, "only serve the webhook that does nothing; used by this program itself")
	flag.IntVar(&opts.topics, "topics", 10_000, "topics that the operator's cache holds")
	flag.IntVar(&opts.rate, "rate", 200, "requests a second")
	flag.DurationVar(&opts.duration, "duration", 30*time.Second, "how long each phase lasts")
	flag.IntVar(&opts.calls, "calls", 2000, "calls of each webhook that are compared with one that does nothing")
	flag.StringVar(&opts.profiles, "profiles", "", "folder to write profiles of the API server's and the operator's processor time to, which costs some of it")
	release := flag.String("release", "", "only compare idle memory and the topic webhook with the release in this folder, which make previous fills")
	only := flag.String("only", "", "phases to run, with commas between: mixed, topic-create, topic-update, kafka-create, kafka-update, pod-create, each of these with bare- before it, calls, policies and cel; all where empty")
	flag.Parse()
	if *serveBare {
		if err := serveBareWebhook(); err != nil {
			fmt.Fprintf(os.Stderr, "bench-admission: %v\n", err)
			os.Exit(1)
		}
		return
	}
	if *only != "" {
		opts.only = strings.Split(*only, ",")
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := opts.valid()
	switch {
	case err != nil:
	case *release != "":
		err = compareWithRelease(ctx, opts, *release)
	default:
		err = run(ctx, opts)
	}
	stop()
	if err != nil {
		fmt.Fprintf(os.Stderr, "bench-admission: %v\n", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, opts options) (err error) {
	b := &bench{options: opts, out: os.Stdout}
	defer func() { err = errors.Join(err, b.stop()) }()
	if err := b.start(ctx); err != nil {
		return err
	}
	if err := b.seed(ctx); err != nil {
		return err
	}
	r, err := b.measure(ctx)
	if err != nil {
		return err
	}
	r.print(b.out)
	if opts.runs(policiesPhase) {
		err = b.compareWithoutPolicies(ctx)
	}
	if err == nil && opts.runs(celPhase) {
		err = b.compareWithCEL(ctx)
	}
	return err
}
