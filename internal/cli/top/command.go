// Package top implements `sluice top`. It measures a cluster's traffic, and lists the busiest brokers, topics, partitions and
// consumer groups, once or in a live view.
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

// Formats are the values of --output.
var Formats = []string{FormatTable, FormatJSON}

// Options are the flags of the command.
type Options struct {
	// Window is the length of time over which the traffic is measured and averaged.
	Window time.Duration
	// Limit is how many topics, partitions and groups are listed; all if zero.
	Limit  int
	Output string
	// Broker and Topic, if set, limit the report to one broker or one topic.
	Broker     *int32
	Topic      string
	Connection words.Connection
}

// scope returns the part of the cluster that --broker and --topic select. Without these flags, it returns the zero value.
func (o Options) scope() scope {
	selection := scope{topic: o.Topic}
	if o.Broker != nil {
		selection.broker = idText(*o.Broker)
	}
	return selection
}

// Validate returns an error if the flags are invalid.
func (o Options) Validate() error {
	switch err := traffic.CheckWindow(o.Window); {
	case err != nil:
		return fmt.Errorf("--window=%w", err)
	case o.Limit < 0:
		return fmt.Errorf("--limit=%d is negative: give a number of rows, or 0 for all", o.Limit)
	}
	return nil
}

// ErrStopped means that the context was canceled before the sampling window was over.
var ErrStopped = errors.New("stopped before the window was over: for a faster result, choose a shorter window, such as --window 10s")

// Kafka is the part of the Kafka client that the command needs. All of its methods are read-only.
type Kafka interface {
	traffic.Kafka
	traffic.LastStableOffsetReader
	DefaultConfig(ctx context.Context) (observed.Config, error)
}

// Command is one run of `sluice top`.
type Command struct {
	Kafka   Kafka
	Options Options
	// Out receives the result, and Err receives progress messages.
	Out, Err io.Writer
	// Clock defaults to the system clock.
	Clock clock.Clock
}

// Run measures for one window, and prints the result.
func (c Command) Run(ctx context.Context) error {
	c.printProgress("Measuring traffic for %s. Ctrl-C stops.", c.Options.Window)
	measured, err := c.measure(ctx)
	switch {
	case ctx.Err() != nil:
		return ErrStopped
	case err != nil:
		return err
	}
	r := measured.report(c.Options.scope())
	if c.Options.Output == FormatJSON {
		return words.WriteJSON(c.Out, r.withRowLimit(c.Options.Limit), "  ")
	}
	_, err = io.WriteString(c.Out, r.table(c.Options.Limit))
	return err
}

func (c Command) measure(ctx context.Context) (sample, error) {
	if err := c.checkFilters(ctx); err != nil {
		return sample{}, err
	}
	sampler, err := traffic.SampleWindow(ctx, c.Kafka,
		traffic.Options{Window: c.Options.Window, Clock: c.Clock, Progress: traffic.SayProgress(c.Options.Window, c.printProgress)})
	if err != nil {
		return sample{}, err
	}
	// The sampler holds only raw readings, such as offsets and log sizes. Turn them into a report with rates and a main finding.
	return c.newObserver().buildSample(ctx, sampler), nil
}

// checkFilters returns an error if --broker or --topic names something that does not exist. A typo would otherwise look like an
// idle cluster.
func (c Command) checkFilters(ctx context.Context) error {
	selection := c.Options.scope()
	if selection == (scope{}) {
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
	case !slices.ContainsFunc(registration.WithStopped(partitions).Brokers, func(b observed.Broker) bool { return selection.hasBroker(b.ID) }):
		return fmt.Errorf("--broker=%s: the cluster has no such broker: leave the flag out to list all", selection.broker)
	case selection.topic != "" && observed.FindPartition(partitions, observed.TopicPartition{Topic: selection.topic}) == nil:
		return fmt.Errorf("--topic=%s: there is no such topic, or the user may not describe it: check its spelling", words.Command(selection.topic))
	}
	return nil
}

func (c Command) printProgress(format string, args ...any) {
	fmt.Fprint(c.Err, proposal.Wrap(fmt.Sprintf(format, args...), proposal.Width))
}
