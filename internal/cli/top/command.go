// Package top is `sluice top`: it measures a cluster's traffic, and lists the busiest brokers, topics, partitions
// and consumer groups, once or in a live view.
package top

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"k8s.io/utils/clock"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
	"github.com/sluice-kafka/sluice/internal/words"
)

// Formats of the output.
const (
	FormatTable = "table"
	FormatJSON  = "json"
)

// Formats are all of them.
var Formats = []string{FormatTable, FormatJSON}

// Options are the flags.
type Options struct {
	Window time.Duration
	// Limit is how many topics, partitions and groups are listed; all if zero.
	Limit  int
	Output string
	// Broker and Topic select a part of the traffic, if they are set.
	Broker *int32
	Topic  string
	// Program and Connection begin and end the commands that a verdict suggests.
	Program, Connection []string
}

func (o Options) scope() scope {
	in := scope{topic: o.Topic}
	if o.Broker != nil {
		in.broker = idText(*o.Broker)
	}
	return in
}

// Validate returns why the flags are invalid.
func (o Options) Validate() error {
	switch err := traffic.CheckWindow(o.Window); {
	case err != nil:
		return fmt.Errorf("--window=%w", err)
	case o.Limit < 0:
		return fmt.Errorf("--limit=%d is negative: give a number of rows, or 0 for all", o.Limit)
	}
	return nil
}

// ErrStopped means that the context ended before the window.
var ErrStopped = errors.New("stopped before the window was over: a shorter one, such as --window 10s, answers sooner")

// Kafka has the requests of the command. All of them are read-only.
type Kafka interface {
	traffic.Kafka
	traffic.StableOffsetReader
	DefaultConfig(ctx context.Context) (observed.Config, error)
}

// Command is one run.
type Command struct {
	Kafka   Kafka
	Options Options
	// Out gets the result, and Err what the command waits for.
	Out, Err io.Writer
	// Clock is the system's if nil.
	Clock clock.Clock
}

// Run measures for one window, and prints the result.
func (c Command) Run(ctx context.Context) error {
	c.say("Measuring traffic for %s. Ctrl-C stops.", c.Options.Window)
	measured, err := c.measure(ctx)
	switch {
	case ctx.Err() != nil:
		return ErrStopped
	case err != nil:
		return err
	}
	r := measured.report(c.Options.scope())
	if c.Options.Output == FormatJSON {
		return words.WriteJSON(c.Out, r.limited(c.Options.Limit), "  ")
	}
	_, err = io.WriteString(c.Out, r.table(c.Options.Limit))
	return err
}

func (c Command) measure(ctx context.Context) (sample, error) {
	if err := c.checkFilters(ctx); err != nil {
		return sample{}, err
	}
	s, err := traffic.SampleWindow(ctx, c.Kafka, traffic.Options{Window: c.Options.Window, Clock: c.Clock, Progress: traffic.SayProgress(c.Options.Window, c.say)})
	if err != nil {
		return sample{}, err
	}
	return c.newObserver().observe(ctx, s), nil
}

// checkFilters keeps a mistyped filter from looking like an idle cluster.
func (c Command) checkFilters(ctx context.Context) error {
	in := c.Options.scope()
	if in == (scope{}) {
		return nil
	}
	partitions, err := c.Kafka.Partitions(ctx)
	if err != nil {
		return err
	}
	registration, err := c.Kafka.DescribeCluster(ctx)
	switch {
	case err != nil:
		return err
	case !slices.ContainsFunc(registration.WithStopped(partitions).Brokers, func(b observed.Broker) bool { return in.hasBroker(b.ID) }):
		return fmt.Errorf("--broker=%s: the cluster has no such broker: leave the flag out to list all", in.broker)
	case in.topic != "" && observed.FindPartition(partitions, observed.TopicPartition{Topic: in.topic}) == nil:
		return fmt.Errorf("--topic=%s: there is no such topic, or the user may not describe it: check its spelling", words.Command(in.topic))
	}
	return nil
}

func (c Command) say(format string, args ...any) {
	fmt.Fprint(c.Err, proposal.Wrap(fmt.Sprintf(format, args...), proposal.Width))
}
