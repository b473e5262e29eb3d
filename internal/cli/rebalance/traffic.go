package rebalance

import (
	"cmp"
	"context"
	"fmt"

	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/rebalance/traffic"
)

// observeForPlan returns the snapshot of the cluster to plan from. With --traffic, it first measures the traffic, but only once
// per command: later plans reuse the measurement. Measuring takes a while, so mistakes such as an unknown broker ID are refused
// before it starts.
func (c *Command) observeForPlan(ctx context.Context) (*proposal.Snapshot, error) {
	s, err := c.observeUnlessOthersMoveReplicas(ctx)
	if err != nil || !c.Options.Traffic || c.measuredTraffic != nil {
		return s, err
	}
	if err := checkOperation(s, c.Options.Operation); err != nil {
		return nil, err
	}
	if !c.Options.DryRun && !c.Options.Yes && !c.Console.Interactive {
		return nil, errCannotAsk
	}
	if c.measuredTraffic, err = c.measureTraffic(ctx); err != nil {
		return nil, err
	}
	return c.observeUnlessOthersMoveReplicas(ctx)
}

func (c *Command) measureTraffic(ctx context.Context) (*traffic.Measurement, error) {
	window := cmp.Or(c.Options.Window, traffic.DefaultWindow)
	c.say("Measuring traffic for %s; --window sets that time.", window)
	m, err := traffic.Measure(ctx, c.Kafka, traffic.Options{Window: window, Clock: c.Clock, Progress: traffic.SayProgress(window, c.say)})
	switch {
	case ctx.Err() != nil:
		c.sayResult("Nothing was moved.")
		return nil, errStopped
	case err != nil:
		return nil, err
	case c.Options.Yes && m.Incomplete() != nil:
		// A broker that was too busy to answer would look idle, and the plan would give it even more traffic. With --yes, nobody
		// reviews the plan, so refuse it.
		return nil, fmt.Errorf("the measurement is incomplete, so nothing was moved. %s Try again, leave out --traffic, or review the plan without --yes", m.Incomplete().Message)
	}
	return m, nil
}
