package rebalance

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/brokerids"
	"github.com/sluice-kafka/sluice/internal/rebalance/goal"
	"github.com/sluice-kafka/sluice/internal/rebalance/leadership"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
	"github.com/sluice-kafka/sluice/internal/words"
)

// demote begins the change that the annotation needs, or else reports whether its goal is met.
func (l *leaders) demote(ctx context.Context, s *proposal.Snapshot) error {
	d := leadership.DecideDemotion(s, slices.Collect(maps.Keys(l.demoted)), l.kept.Demoted)
	l.kept.Demoted, l.kept.Demotion = d.Record, leadership.Status{}
	var unmet []string
	for _, op := range []placement.Operation{{Mode: placement.DemoteBrokers, Brokers: d.Demote}, {Mode: placement.PromoteBrokers, Brokers: d.Promote}} {
		if len(op.Brokers) == 0 {
			continue
		}
		why, err := l.handOver(ctx, s, op)
		if err != nil || l.attempts.change != nil {
			return err
		}
		if why != "" {
			unmet = append(unmet, why)
		}
	}
	l.eventOnce(reasonLeadersNotChanged, strings.Join(unmet, "; "))
	state := leadership.Incomplete
	if len(unmet) == 0 {
		state = leadership.Waiting
	}
	if all := slices.Concat(unmet, d.Waits[:min(len(d.Waits), words.Few)]); len(all) > 0 {
		l.kept.Demotion = leadership.Status{State: state, Message: strings.TrimPrefix(l.kept.Demotion.Message+"; "+strings.Join(all, "; "), "; ")}
	}
	return nil
}

// handOver begins a demotion or promotion. If that has no steps, it returns why the goal is not met all the same.
func (l *leaders) handOver(ctx context.Context, s *proposal.Snapshot, op placement.Operation) (unmet string, err error) {
	why := "Demoting " + words.Brokers(op.Brokers, words.Few)
	if op.Mode == placement.PromoteBrokers {
		why = "Giving leaders back to " + words.Brokers(op.Brokers, words.Few)
	}
	p, err := l.reorder(s, op)
	if err == nil && len(p.Steps) > 0 {
		if s, err = l.lock(ctx); err == nil {
			p, err = l.reorder(s, op)
		}
	}
	if err != nil {
		return "", err
	}
	if len(p.Steps) > 0 {
		l.begin(p, why)
		return "", nil
	}
	if v := l.runner.check(ctx, l.target(), goal.Of(p)); v.Answer != goal.Met {
		return why + ": " + v.Why + leftOut(p), nil
	}
	l.reached(op)
	return "", nil
}

// reorder uses the traffic if it happens to be known.
func (l *leaders) reorder(s *proposal.Snapshot, op placement.Operation) (*proposal.Proposal, error) {
	if m := l.opts.measurements.latest(l.target()); m != nil && m.Incomplete() == nil {
		s.SetTraffic(m)
	}
	return leadership.Reorder(s, op)
}

// reached records that the goal of an operation is met.
func (l *leaders) reached(op placement.Operation) {
	switch op.Mode {
	case placement.DemoteBrokers:
		l.kept.Demotion = leadership.Status{State: leadership.Demoted, Message: "no partition is led by " + words.Brokers(op.Brokers, words.Few)}
	case placement.PromoteBrokers:
		l.kept.Demoted = brokerids.Without(l.kept.Demoted, op.Brokers)
	}
}
