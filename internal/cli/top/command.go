// Package top is `sluice top`: it measures a cluster's traffic, and lists the busiest brokers, topics and partitions.
package top

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"k8s.io/utils/clock"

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
	// Limit is how many topics and partitions are listed; all if zero.
	Limit  int
	Output string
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

// Command is one run.
type Command struct {
	Kafka   traffic.Kafka
	Options Options
	// Out gets the result, and Err what the command waits for.
	Out, Err io.Writer
	// Clock is the system's if nil.
	Clock clock.Clock
}

// Run measures for one window, and prints the result.
func (c Command) Run(ctx context.Context) error {
	c.say("Measuring traffic for %s. Ctrl-C stops.", c.Options.Window)
	r, err := c.measure(ctx)
	switch {
	case ctx.Err() != nil:
		return ErrStopped
	case err != nil:
		return err
	case c.Options.Output == FormatJSON:
		return words.WriteJSON(c.Out, r, "  ")
	}
	_, err = io.WriteString(c.Out, r.table())
	return err
}

func (c Command) measure(ctx context.Context) (*Report, error) {
	m, err := traffic.Measure(ctx, c.Kafka, traffic.Options{Window: c.Options.Window, Clock: c.Clock, Progress: traffic.SayProgress(c.Options.Window, c.say)})
	if err != nil {
		return nil, err
	}
	registration, err := c.Kafka.DescribeCluster(ctx)
	if err != nil {
		return nil, err
	}
	partitions, err := c.Kafka.Partitions(ctx)
	if err != nil {
		return nil, err
	}
	return newReport(registration.WithStopped(partitions), partitions, m, c.Options.Limit), nil
}

func (c Command) say(format string, args ...any) {
	fmt.Fprint(c.Err, proposal.Wrap(fmt.Sprintf(format, args...), proposal.Width))
}
