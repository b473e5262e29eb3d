package rebalance

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// marked are the brokers whose marks an operation sets or removes.
func marked(op placement.Operation) (brokers []int32, demoted bool) {
	if !op.Mode.OnlyReorders() {
		return nil, false
	}
	return brokerids.Union(op.Brokers), op.Mode == placement.DemoteBrokers
}

// changesMarks reports whether an operation writes to Kafka even without steps.
func changesMarks(s *proposal.Snapshot, op placement.Operation) bool {
	brokers, demoted := marked(op)
	return slices.ContainsFunc(s.Brokers, func(b proposal.BrokerSnapshot) bool { return slices.Contains(brokers, b.ID) && b.Demoted != demoted })
}

func checkDemotion(s *proposal.Snapshot, op placement.Operation) error {
	mayLead := func(b proposal.BrokerSnapshot) bool {
		return !b.Fenced && !b.Demoted && !slices.Contains(op.Brokers, b.ID) && !op.Scope.ExcludesBroker(b.ID)
	}
	if op.Mode == placement.DemoteBrokers && !slices.ContainsFunc(s.Brokers, mayLead) {
		return errors.New("--demote-brokers leaves no running broker that may lead: demote fewer, or first start or promote another one")
	}
	return nil
}

// mark records a demotion or its end in Kafka. That comes before the steps, so that no other plan takes them
// back. It returns when all brokers that answer show it: the next plan asks them.
func (c *Command) mark(ctx context.Context, op placement.Operation) error {
	brokers, demoted := marked(op)
	if len(brokers) == 0 || c.Options.Stop || c.marksShow(ctx, brokers, demoted) {
		return nil
	}
	if err := c.Kafka.MarkDemoted(ctx, brokers, demoted); err != nil {
		return err
	}
	if demoted {
		c.say("Later plans give no leadership to %s until you run --promote-brokers=%s, even if this run is stopped or rolled back.", words.Brokers(brokers, words.All), words.Join(brokers, ","))
	} else {
		c.say("The demotion of %s has ended: later plans may put leaders there, whatever comes of this run.", words.Brokers(brokers, words.All))
	}
	for began := c.Clock.Now(); !c.marksShow(ctx, brokers, demoted); {
		if c.Clock.Since(began) > goal.SettleTimeout || !c.pause(ctx, goal.RecheckInterval) {
			return fmt.Errorf("not all brokers show the change of the option %s; run the same command again", observed.DemotionMark(brokers[0]))
		}
	}
	return nil
}

func (c *Command) marksShow(ctx context.Context, brokers []int32, demoted bool) bool {
	registration, _ := c.Kafka.DescribeCluster(ctx) // without it no broker answers
	asked := slices.DeleteFunc(slices.Clone(registration.Brokers), func(b observed.Broker) bool {
		return b.Fenced || demoted && slices.Contains(brokers, b.ID) // it may be demoted for being slow
	})
	answered := false
	for _, answer := range observed.AskEach(asked, func(b observed.Broker) observed.Value[observed.Config] {
		return observed.From(c.Kafka.BrokerConfig(ctx, b.ID))
	}) {
		config, known := answer.Get()
		if known && slices.ContainsFunc(brokers, func(id int32) bool { return config.Demotes(id) != demoted }) {
			return false
		}
		answered = answered || known
	}
	return answered
}

// onlyChangesLeaders reports whether the command copies nothing. It then runs beside other moves, and ignores throttles.
func (c *Command) onlyChangesLeaders() bool {
	if c.given != nil {
		return c.given.Reviewed != nil && c.given.Reviewed.OnlyChangesLeaders()
	}
	return c.Options.Operation.Mode.OnlyReorders() && !c.Options.Stop
}
