package top

import (
	"context"
	"fmt"
	"io"

	tea "charm.land/bubbletea/v2"

	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// Live shows a continuously updated view of the traffic on a terminal until the user quits. It then prints the latest figures as
// a table, so that they stay on the screen.
func (c Command) Live(ctx context.Context, keys io.Reader) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	v := newView(c.Options)
	program := tea.NewProgram(v, tea.WithInput(keys), tea.WithOutput(c.Out), tea.WithoutSignalHandler(), tea.WithFPS(framesPerSecond))
	context.AfterFunc(ctx, program.Quit)
	samplingErr := make(chan error, 1)
	go func() {
		samplingErr <- c.keepSampling(ctx, func(s sample) { program.Send(s) })
		cancel()
	}()
	if _, err := program.Run(); err != nil {
		return fmt.Errorf("the live view cannot be shown: %w; --once prints a table instead", err)
	}
	select {
	case err := <-samplingErr:
		if err != nil {
			return err
		}
	default: // do not wait for the sampling goroutine, which may hang in a request
	}
	if v.report == nil {
		return nil
	}
	_, err := io.WriteString(c.Out, v.report.table(c.Options.Limit))
	return err
}

const framesPerSecond = 20

// keepSampling measures the traffic repeatedly until ctx is done, and passes each result to show. It returns an error only if
// the first measurement fails. Later errors are passed to show, so that the view displays them.
func (c Command) keepSampling(ctx context.Context, show func(sample)) error {
	// sampler.Sample reads the raw offsets and log sizes from Kafka. The observer turns those readings into a sample, which holds
	// the report that the view shows.
	o := c.newObserver()
	sampler := traffic.NewSampler(c.Kafka, traffic.Options{Window: c.Options.Window, Clock: o.Clock})
	err := c.checkFilters(ctx)
	if err == nil {
		err = sampler.Sample(ctx)
	}
	if err != nil && ctx.Err() == nil {
		return err
	}
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-o.Clock.After(sampler.Next().Sub(o.Clock.Now())):
		}
		if err := sampler.Sample(ctx); err != nil {
			show(sample{err: err})
		} else {
			show(o.buildSample(ctx, sampler))
		}
	}
}
