package reconcile

import (
	"context"
	"errors"

	"github.com/sluice-kafka/sluice/internal/kafka"
)

func (r *reconciliation) addPartitions(ctx context.Context) {
	works := r.changes(func(w *work) bool { return w.plan.GrowTo > 0 })
	for _, w := range r.grow(ctx, works, r.kafka.CreatePartitions) {
		r.log(ctx, w, "Added partitions", "from", w.observed.Partitions, "to", w.plan.GrowTo)
		w.memory.At, w.memory.Deleted, w.memory.ID, w.memory.Partitions = r.config.Clock.Now(), false, w.observed.ID, w.plan.GrowTo
		w.observed.Partitions = w.plan.GrowTo
		r.remember(w)
	}
}

// grow makes a call that adds or validates partitions, and returns the work items that Kafka accepted.
func (r *reconciliation) grow(ctx context.Context, works []*work, call func(context.Context, []kafka.PartitionGrowth) (map[string]error, error)) []*work {
	if len(works) == 0 {
		return nil
	}
	totals := make([]kafka.PartitionGrowth, len(works))
	for i, w := range works {
		totals[i] = kafka.PartitionGrowth{Name: w.name, Total: w.plan.GrowTo}
	}
	answers, err := call(ctx, totals)
	answers, ok := r.answers(ctx, works, "adding partitions to", answers, err)
	if !ok {
		return nil
	}
	var accepted []*work
	for _, w := range works {
		switch err := answers[w.name]; {
		case err == nil:
			accepted = append(accepted, w)
		case errors.Is(err, kafka.ErrInvalidPartitions):
			// Kafka also returns this error if the topic already has the requested partitions, which happens if it was
			// described by a broker that lags behind. The error is therefore only remembered here. It is reported if the next
			// description still shows the same partition count.
			w.memory.GrowthRefused, w.memory.GrowthError = w.observed.Partitions, err.Error()
			r.remember(w)
			w.postpone(err)
		case kafka.IsRetriable(err), errors.Is(err, kafka.ErrUnknownTopic), r.factorMayFitSoon(ctx, w, err):
			w.postpone(err)
		default:
			w.faults.partitions = r.refusal(ctx, w, err)
		}
	}
	return accepted
}

// partitionsUnclear reports whether Kafka refused new partitions in this batch, and it is not known yet whether the refusal is
// real or was caused by an outdated description.
func (w *work) partitionsUnclear() bool { return w.plan.GrowTo > 0 && w.memory.GrowthError != "" }
