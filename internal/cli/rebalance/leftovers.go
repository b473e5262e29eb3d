package rebalance

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// leftovers are the throttles of a rebalance that died. A rate for moves between log directories comes without
// entries that would tell it from a standing one: it only counts for the brokers of --remove-disks.
func (c *Command) leftovers(s *proposal.Snapshot) executor.Leftovers {
	left := executor.FindLeftovers(s)
	for id := range c.Options.Operation.Disks {
		if within := s.Throttles.Rates[id].WithinBroker; within != nil {
			rates := left.Rates[id]
			rates.WithinBroker = within
			left.Rates[id] = rates
		}
	}
	return left
}

func (c *Command) nameLeftovers(s *proposal.Snapshot) {
	if left := c.leftovers(s); !left.None() {
		c.warn([]string{fmt.Sprintf("an earlier rebalance seems to have left throttles behind: %s. They stay, unless you run this command with --stop in place of --yes or --dry-run", &left)})
	}
}

// removeLeftovers is --stop without a plan. It succeeds once Kafka shows that they are gone.
func (c *Command) removeLeftovers(ctx context.Context, file planFile) error {
	s, err := c.observeAlone(ctx)
	if err != nil {
		return err
	}
	c.Console.Stream.noteSuccess(outcomeStopped)
	left := c.leftovers(s)
	if left.None() {
		return fmt.Errorf("nothing to stop: there is no plan in %s, and no rebalance has left throttles behind", file.path)
	}
	c.say("There is no plan in %s. Removing %s.", file.path, &left)
	for _, id := range slices.Sorted(maps.Keys(left.Rates)) {
		c.say("Broker %d had%s.", id, describeRates(left.Rates[id]))
	}
	if err := left.Remove(ctx, c.Kafka, s.Throttles.Rates); err != nil {
		return err
	}
	for began := c.Clock.Now(); ; {
		if s, err = c.observe(ctx); err != nil {
			return err
		}
		if left = c.leftovers(s); left.None() {
			c.say("They are removed.")
			c.Console.Stream.noteMessage("The throttles that were left behind are removed.")
			return nil
		}
		if c.Clock.Since(began) >= goal.SettleTimeout || !c.pause(ctx, goal.RecheckInterval) {
			c.sayResult("Kafka still shows %s. Run the same command again, or remove them with kafka-configs.sh.", &left)
			return ErrIncomplete
		}
	}
}

// describeRates names the options, so that a desired one can be set again.
func describeRates(r observed.ThrottleRates) (text string) {
	for _, option := range []struct {
		name string
		rate *int64
	}{{"leader.replication.throttled.rate", r.Leader}, {"follower.replication.throttled.rate", r.Follower}, {"replica.alter.log.dirs.io.max.bytes.per.second", r.WithinBroker}} {
		if option.rate != nil {
			text += fmt.Sprintf(" %s=%d", option.name, *option.rate)
		}
	}
	return text
}
