package reconcile

import (
	"context"
	"errors"

	"github.com/sluice-kafka/sluice/internal/kafka"
)

// addPartitions raises the partition count of the batch's topics that have fewer partitions than their KafkaTopics ask for.
func (r *reconciliation) addPartitions(ctx context.Context) {
	works := r.selectManaged(func(w *work) bool { return w.plan.GrowTo > 0 })
	for _, w := range r.requestPartitions(ctx, works, r.kafka.CreatePartitions) {
		r.log(ctx, w, "Added partitions", "from", w.observed.Partitions, "to", w.plan.GrowTo)
		// Remember the new count, because brokers may show the old count for a while.
		w.recentWrites.At, w.recentWrites.Deleted, w.recentWrites.ID, w.recentWrites.Partitions =
			r.config.Clock.Now(), false, w.observed.ID, w.plan.GrowTo
		w.observed.Partitions = w.plan.GrowTo
		r.saveRecentWrites(w)
	}
}

// requestPartitions asks Kafka for the planned partition counts, and returns the elements of works whose requests were
// accepted. call either adds the partitions or only validates the request.
func (r *reconciliation) requestPartitions(ctx context.Context, works []*work,
	call func(context.Context, []kafka.PartitionGrowth) (map[string]error, error)) []*work {
	if len(works) == 0 {
		return nil
	}
	totals := make([]kafka.PartitionGrowth, len(works))
	for i, w := range works {
		totals[i] = kafka.PartitionGrowth{Name: w.name, Total: w.plan.GrowTo}
	}
	answers, err := call(ctx, totals)
	answers, ok := r.topicErrors(ctx, works, "adding partitions to", answers, err)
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
			w.recentWrites.GrowthRefused, w.recentWrites.GrowthError = w.observed.Partitions, err.Error()
			r.saveRecentWrites(w)
			w.continueAndRetry(err)
		case kafka.IsRetriable(err), errors.Is(err, kafka.ErrUnknownTopic), r.factorMayFitSoon(ctx, w, err):
			w.continueAndRetry(err)
		default:
			w.faults.partitions = r.explainRefusal(ctx, w, err)
		}
	}
	return accepted
}

// hasUnconfirmedPartitionRefusal reports whether Kafka refused new partitions in this batch, and it is not known yet whether
// the refusal is real or was caused by an outdated description.
func (w *work) hasUnconfirmedPartitionRefusal() bool {
	return w.plan.GrowTo > 0 && w.recentWrites.GrowthError != ""
}
