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

// leftovers returns the throttles that an earlier rebalance has left behind, for example because it was killed.
//
// A leftover replication throttle can be recognized by the throttled replicas in the topic configs. The throttle for moves
// between log directories has no such list, and so looks like a throttle that an administrator has set on purpose. It therefore
// counts as a leftover only on the brokers that --remove-disks names.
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

// nameLeftovers warns of leftover throttles, without removing them.
func (c *Command) nameLeftovers(s *proposal.Snapshot) {
	if left := c.leftovers(s); !left.None() {
		c.warn([]string{fmt.Sprintf("an earlier rebalance seems to have left throttles behind: %s. They stay, unless you run this command with --stop in place of --yes or --dry-run", &left)})
	}
}

// removeLeftovers implements --stop if there is no saved plan to stop. It removes the leftover throttles, and succeeds once Kafka
// no longer reports them.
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

// describeRates formats a broker's throttle rates as name=value pairs, so that the user can restore a rate that was set on
// purpose.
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
