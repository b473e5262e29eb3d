package leaders

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/controllers/rebalance/internal/driver"
	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/leadership"
	"github.com/sluice-kafka/sluice/internal/rebalance/moves"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// demote makes the leaders match the annotation sluice.dev/demote: it takes leadership away from the listed brokers, and
// gives it back to (promotes) brokers that are no longer listed.
//
// Normally it begins a change of leaders. If the plan has nothing to change, it asks Kafka whether the brokers are already
// demoted or promoted, and puts the answer into l.record, the state in the leaders ConfigMap.
func (l *reconciliation) demote(ctx context.Context, snapshot *proposal.Snapshot) error {
	// Compare the brokers that the annotation lists with l.record.Demoted, the brokers that were demoted earlier and have not
	// got their leaders back.
	decision := leadership.DecideDemotion(snapshot, slices.Collect(maps.Keys(l.brokersToDemote)), l.record.Demoted)
	l.record.Demoted = decision.BrokersToRemember
	l.record.Demotion = leadership.Status{} // clears the state and message that the user sees
	var failures, waits []string
	for _, op := range []placement.Operation{
		{Mode: placement.DemoteBrokers, Brokers: decision.Demote},
		{Mode: placement.PromoteBrokers, Brokers: decision.Promote},
	} {
		if len(op.Brokers) == 0 {
			continue
		}
		c, err := l.planChange(snapshot, op)
		if err != nil {
			return err
		}
		if len(c.plan.Steps) > 0 {
			l.beginChange(c)
			return nil
		}
		// Kafka is asked only once, without waiting for brokers with outdated metadata, because every reconciliation repeats
		// this check.
		verdict := l.env.Checker(l.policy)(ctx, goal.Of(c.plan))
		switch {
		case verdict.Answer == goal.Met:
			l.recordGoalMet(op)
		case c.waitsForReassignments:
			waits = append(waits, c.messagePrefix+": "+describeWait(c.plan.LeftOut, verdict))
		default:
			failures = append(failures, c.messagePrefix+": "+verdict.Why+describeLeftOut(c.plan.LeftOut))
		}
	}
	l.eventOnce(driver.ReasonLeadersNotChanged, strings.Join(failures, "; "))
	state := leadership.Incomplete
	if len(failures) == 0 {
		state = leadership.Waiting
	}
	const maxBrokerMessages = words.DefaultListLimit
	if messages := slices.Concat(failures, waits, decision.Waits[:min(len(decision.Waits), maxBrokerMessages)]); len(messages) > 0 {
		l.record.Demotion = leadership.Status{State: state, Message: strings.TrimPrefix(l.record.Demotion.Message+"; "+strings.Join(messages, "; "), "; ")}
	}
	return nil
}

// planChange plans a demotion or a promotion. It uses measured traffic only if a complete measurement is at hand. It does not
// wait for a broker that is slow to answer, because that slowness may be the reason for the demotion.
func (l *reconciliation) planChange(snapshot *proposal.Snapshot, op placement.Operation) (*leaderChange, error) {
	if m := l.measurements.Latest(l.cluster()); m != nil && m.Incomplete() == nil {
		snapshot.SetTraffic(m)
	}
	plan, err := leadership.Reorder(snapshot, op)
	if err != nil {
		return nil, err
	}
	noNewReplicas, _ := l.policy.BrokersClosedToReplicas() // an error here would already have made taking the snapshot fail
	prefix := "Demoting "
	if op.Mode == placement.PromoteBrokers {
		prefix = "Giving leaders back to "
	}
	return &leaderChange{
		kind: moves.Demotion, plan: plan, messagePrefix: prefix + words.Brokers(op.Brokers, words.DefaultListLimit),
		waitsForReassignments: waitsForReassignments(plan, snapshot, noNewReplicas),
	}, nil
}

// recordGoalMet updates the stored state after a demotion or a promotion has succeeded.
func (l *reconciliation) recordGoalMet(op placement.Operation) {
	switch op.Mode {
	case placement.DemoteBrokers:
		l.record.Demotion = leadership.Status{State: leadership.Demoted, Message: "no partition is led by " + words.Brokers(op.Brokers, words.DefaultListLimit)}
	case placement.PromoteBrokers:
		l.record.Demoted = brokerids.Without(l.record.Demoted, op.Brokers)
	}
}
