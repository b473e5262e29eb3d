package rebalance

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// findLeftoverThrottles returns the throttles that an earlier rebalance has left behind, for example because it was killed.
//
// A leftover replication throttle can be recognized by the lists of throttled replicas in the topic configs. The throttle for
// moves between log directories is only a rate in the broker config, which an administrator may have set on purpose. That rate
// therefore counts as a leftover only on the brokers that --remove-disks names.
func (c *Command) findLeftoverThrottles(s *proposal.Snapshot) executor.Leftovers {
	throttles := executor.FindLeftoverThrottles(s)
	for id := range c.Options.Operation.Disks {
		if logDirRate := s.Throttles.Rates[id].WithinBroker; logDirRate != nil {
			rates := throttles.Rates[id]
			rates.WithinBroker = logDirRate
			throttles.Rates[id] = rates
		}
	}
	return throttles
}

// warnAboutLeftoverThrottles warns of leftover throttles, without removing them.
func (c *Command) warnAboutLeftoverThrottles(s *proposal.Snapshot) {
	if throttles := c.findLeftoverThrottles(s); !throttles.None() {
		c.warn([]string{fmt.Sprintf("an earlier rebalance seems to have left throttles behind: %s. They stay, unless you run this command with --stop in place of --yes or --dry-run", &throttles)})
	}
}

// removeLeftoverThrottles implements --stop if there is no saved plan to stop. It removes the leftover throttles, and succeeds
// once Kafka no longer reports them.
func (c *Command) removeLeftoverThrottles(ctx context.Context, file planFile) error {
	s, err := c.observeUnlessOthersMoveReplicas(ctx)
	if err != nil {
		return err
	}
	c.Console.Stream.setSuccessOutcome(outcomeStopped)
	throttles := c.findLeftoverThrottles(s)
	if throttles.None() {
		text := fmt.Sprintf("nothing to stop: there is no plan in %s, and no rebalance has left throttled replicas behind", file.path)
		// A broker that was down at the end of a rebalance still has its rates, which look just like an administrator's.
		for _, id := range slices.Sorted(maps.Keys(s.Throttles.Rates)) {
			pairs, names := describeRates(s.Throttles.Rates[id])
			text += fmt.Sprintf("\nBroker %d has%s. Unless that is intended, run:\n    %s", id, pairs,
				c.Options.Connection.KafkaTool("kafka-configs.sh", "--alter", "--broker", fmt.Sprint(id), "--delete-config", words.Join(names, ",")))
		}
		return errors.New(text)
	}
	c.say("There is no plan in %s. Removing %s.", file.path, &throttles)
	for _, id := range slices.Sorted(maps.Keys(throttles.Rates)) {
		pairs, _ := describeRates(throttles.Rates[id])
		c.say("Throttle rates of broker %d before the removal:%s.", id, pairs)
	}
	if err := throttles.Remove(ctx, c.Kafka, s.Throttles.Rates); err != nil {
		return err
	}
	for began := c.Clock.Now(); ; {
		if s, err = c.observe(ctx); err != nil {
			return err
		}
		if throttles = c.findLeftoverThrottles(s); throttles.None() {
			c.say("The throttles are removed.")
			c.Console.Stream.setMessage("The throttles that were left behind are removed.")
			return nil
		}
		if c.Clock.Since(began) >= goal.SettleTimeout || !c.pause(ctx, goal.RecheckInterval) {
			c.sayResult("Kafka still shows %s. Run the same command again, or remove them with kafka-configs.sh.", &throttles)
			return ErrIncomplete
		}
	}
}

// describeRates formats a broker's throttle rates as name=value pairs, so that the user can restore a rate that was set on
// purpose. It also returns the names alone.
func describeRates(r observed.ThrottleRates) (text string, names []string) {
	for _, config := range []struct {
		name string
		rate *int64
	}{{"leader.replication.throttled.rate", r.Leader}, {"follower.replication.throttled.rate", r.Follower}, {"replica.alter.log.dirs.io.max.bytes.per.second", r.WithinBroker}} {
		if config.rate != nil {
			text += fmt.Sprintf(" %s=%d", config.name, *config.rate)
			names = append(names, config.name)
		}
	}
	return text, names
}
