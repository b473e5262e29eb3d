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

// marked returns the brokers whose demotion mark an operation changes, and whether it sets the mark or removes it. A demotion
// mark is a cluster-wide Kafka config which tells later plans to give a broker no leaders. --demote-brokers sets the mark, and
// --promote-brokers removes it.
func marked(op placement.Operation) (brokers []int32, demoted bool) {
	if !op.Mode.OnlyReorders() {
		return nil, false
	}
	return brokerids.Union(op.Brokers), op.Mode == placement.DemoteBrokers
}

// changesMarks reports whether an operation would set or remove a demotion mark. It then changes Kafka, and needs confirmation,
// even if its plan has no steps.
func changesMarks(s *proposal.Snapshot, op placement.Operation) bool {
	brokers, demoted := marked(op)
	return slices.ContainsFunc(s.Brokers, func(b proposal.BrokerSnapshot) bool { return slices.Contains(brokers, b.ID) && b.Demoted != demoted })
}

// checkDemotion refuses a demotion that would leave no running broker that may lead partitions.
func checkDemotion(s *proposal.Snapshot, op placement.Operation) error {
	mayLead := func(b proposal.BrokerSnapshot) bool {
		return !b.Fenced && !b.Demoted && !slices.Contains(op.Brokers, b.ID) && !op.Scope.ExcludesBroker(b.ID)
	}
	if op.Mode == placement.DemoteBrokers && !slices.ContainsFunc(s.Brokers, mayLead) {
		return errors.New("--demote-brokers leaves no running broker that may lead: demote fewer, or first start or promote another one")
	}
	return nil
}

// mark sets or removes the demotion marks of an operation in Kafka. It runs before any leader is changed, so that no other plan
// undoes the changes. It waits until all responding brokers report the new marks, because the next plan reads the marks from
// them.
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

// marksShow reports whether the demotion marks of the given brokers have the desired state on all responding brokers. It returns
// false if no broker responds.
func (c *Command) marksShow(ctx context.Context, brokers []int32, demoted bool) bool {
	registration, _ := c.Kafka.DescribeCluster(ctx) // after an error, no broker is asked, and the result is false
	asked := slices.DeleteFunc(slices.Clone(registration.Brokers), func(b observed.Broker) bool {
		return b.Fenced || demoted && slices.Contains(brokers, b.ID) // skip a demoted broker, which may be slow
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

// onlyChangesLeaders reports whether the command only changes leaders, and copies no data. Such a command may run while other
// reassignments are in flight, and ignores throttles.
func (c *Command) onlyChangesLeaders() bool {
	if c.given != nil {
		return c.given.Reviewed != nil && c.given.Reviewed.OnlyChangesLeaders()
	}
	return c.Options.Operation.Mode.OnlyReorders() && !c.Options.Stop
}
