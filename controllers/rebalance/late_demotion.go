package rebalance

import (
	"context"
	"slices"

	apiv1 "github.com/sluice-kafka/sluice/api/v1"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
	"github.com/sluice-kafka/sluice/internal/rebalance/kafkaannotations"
	"github.com/sluice-kafka/sluice/internal/rebalance/proposal"
)

// turnUnlessDemoted is turn for a proposal that may be older than the annotations of its Kafka. One that hands
// leadership to a broker that was demoted since then is out of date: it is stopped, and the rest is planned again.
func (r *runner) turnUnlessDemoted(ctx context.Context, kafka *apiv1.Kafka, t target, holder string, load func() (*proposal.Proposal, error),
	s executor.Settings,
) (executor.Progress, error) {
	// An unreadable annotation holds up the next plan, but not a run, which must be able to end.
	if demoted, _ := kafkaannotations.Demoted(kafka); len(demoted) > 0 && !s.Stop {
		run, err := r.run(ctx, t, holder, load)
		if err != nil {
			return executor.Progress{}, err
		}
		for i := range run.proposal.Brokers {
			if b := &run.proposal.Brokers[i]; b.Demoted {
				delete(demoted, b.ID) // the plan knew, and had no other choice
			}
		}
		run.outOfDate = run.outOfDate || slices.ContainsFunc(run.proposal.Steps, func(step proposal.Step) bool {
			return demoted[step.To[0]] && (step.From[0] != step.To[0] || slices.Equal(step.From, step.To))
		})
	}
	return r.turn(ctx, t, holder, load, s)
}
