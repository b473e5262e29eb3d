package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/test/bench/machine"
)

// idleTime is how long both operators rest before their memory is read. It includes the garbage collection that Go runs every
// two minutes.
const idleTime = 150 * time.Second

// compareWithRelease runs this checkout and an earlier release side by side, each with its own API server. It compares the
// memory of the idle operators, and then calls their topic webhooks in turns.
func compareWithRelease(ctx context.Context, opts options, folder string) (err error) {
	current, release := &bench{options: opts, out: os.Stdout}, &bench{options: opts, out: os.Stdout, release: folder}
	defer func() { err = errors.Join(err, current.stop(), release.stop()) }()
	if err := errors.Join(current.start(ctx), release.start(ctx)); err != nil {
		return err
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(idleTime):
	}
	fmt.Printf("\n%s, load %s\nEach line has this checkout, the release, and their ratio.\n", machine.Describe(), machine.Load())
	if err := compareMemory("resident memory when idle", machine.RSS, current, release); err != nil {
		return err
	}
	if err := compareMemory("the same without mapped files", machine.AnonymousRSS, current, release); err != nil {
		return err
	}
	if err := errors.Join(current.seed(ctx), release.seed(ctx)); err != nil {
		return err
	}
	return compareTopicWebhooks(ctx, current, release)
}

func compareMemory(name string, read func(pid int) (int64, error), current, release *bench) error {
	ours, ourErr := read(current.operator.PID())
	theirs, theirErr := read(release.operator.PID())
	if err := errors.Join(ourErr, theirErr); err != nil {
		return err
	}
	fmt.Printf("%s: %.1f MiB, %.1f MiB, %.2f\n", name, mib(float64(ours)), mib(float64(theirs)), float64(ours)/float64(theirs))
	return nil
}

func compareTopicWebhooks(ctx context.Context, current, release *bench) error {
	reviews, err := current.reviews(ctx)
	ours, ourErr := current.endpoint(ctx, "kafkatopics.sluice.dev")
	theirs, theirErr := release.endpoint(ctx, "kafkatopics.sluice.dev")
	if err := errors.Join(err, ourErr, theirErr); err != nil {
		return err
	}
	for _, r := range slices.DeleteFunc(reviews, func(r review) bool { return r.webhook != "kafkatopics" }) {
		c := comparison{name: r.name}
		if err := c.measure(ctx, current.calls, ours.call, theirs.call, r.body); err != nil {
			return err
		}
		for _, q := range []float64{0.5, 0.99} {
			fmt.Printf("%s, p%.0f: %s, %s, %.2f\n", c.name, 100*q, ms(quantile(c.ours, q).Seconds()), ms(quantile(c.bare, q).Seconds()), c.ratio(q))
		}
	}
	return nil
}
