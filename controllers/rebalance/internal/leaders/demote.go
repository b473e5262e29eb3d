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
// gives it back to (promotes) brokers that are no longer listed. If no leader can or has to change, it reports whether that
// goal is met.
func (l *reconciliation) demote(ctx context.Context, s *proposal.Snapshot) error {
	d := leadership.DecideDemotion(s, slices.Collect(maps.Keys(l.demoted)), l.record.Demoted)
	l.record.Demoted = d.Record
	l.record.Demotion = leadership.Status{}
	var failures, waits []string
	for _, op := range []placement.Operation{{Mode: placement.DemoteBrokers, Brokers: d.Demote}, {Mode: placement.PromoteBrokers, Brokers: d.Promote}} {
		if len(op.Brokers) == 0 {
			continue
		}
		c, err := l.planChange(s, op)
		if err != nil {
			return err
		}
		if len(c.plan.Steps) > 0 {
			l.begin(c)
			return nil
		}
		// Kafka is asked only once, without waiting for brokers with outdated metadata, because every reconciliation repeats
		// this check.
		verdict := l.env.Checker(l.policy)(ctx, goal.Of(c.plan))
		switch {
		case verdict.Answer == goal.Met:
			l.recordGoalMet(op)
		case c.waitsForReassignments:
			waits = append(waits, c.title+": "+describeWait(c.plan.LeftOut, verdict))
		default:
			failures = append(failures, c.title+": "+verdict.Why+describeLeftOut(c.plan.LeftOut))
		}
	}
	l.eventOnce(driver.ReasonLeadersNotChanged, strings.Join(failures, "; "))
	state := leadership.Incomplete
	if len(failures) == 0 {
		state = leadership.Waiting
	}
	if all := slices.Concat(failures, waits, d.Waits[:min(len(d.Waits), words.Few)]); len(all) > 0 {
		l.record.Demotion = leadership.Status{State: state, Message: strings.TrimPrefix(l.record.Demotion.Message+"; "+strings.Join(all, "; "), "; ")}
	}
	return nil
}

// planChange plans a demotion or a promotion. It uses measured traffic only if a complete measurement is at hand. It does not
// wait for a broker that is slow to answer, because that slowness may be the reason for the demotion.
func (l *reconciliation) planChange(s *proposal.Snapshot, op placement.Operation) (*change, error) {
	if m := l.measurements.Latest(l.cluster()); m != nil && m.Incomplete() == nil {
		s.SetTraffic(m)
	}
	plan, err := leadership.Reorder(s, op)
	if err != nil {
		return nil, err
	}
	closed, _ := l.policy.Closed() // the same error would already have prevented the snapshot
	title := "Demoting "
	if op.Mode == placement.PromoteBrokers {
		title = "Giving leaders back to "
	}
	return &change{mover: moves.Demotion, plan: plan, title: title + words.Brokers(op.Brokers, words.Few), waitsForReassignments: waitsForReassignments(plan, s, closed)}, nil
}

func (l *reconciliation) recordGoalMet(op placement.Operation) {
	switch op.Mode {
	case placement.DemoteBrokers:
		l.record.Demotion = leadership.Status{State: leadership.Demoted, Message: "no partition is led by " + words.Brokers(op.Brokers, words.Few)}
	case placement.PromoteBrokers:
		l.record.Demoted = brokerids.Without(l.record.Demoted, op.Brokers)
	}
}
