package reconcile

import (
	"context"
	"errors"

	"github.com/sluice-kafka/sluice/internal/kafka"
)

// This file adds partitions to existing topics. A workItem holds the state of one KafkaTopic ("resource") in the current batch.

// addPartitions raises the partition count of the batch's topics that have fewer partitions than their KafkaTopics ask for.
func (r *reconciliation) addPartitions(ctx context.Context) {
	items := r.selectManaged(func(w *workItem) bool { return w.plan.GrowTo > 0 })
	for _, w := range r.requestPartitions(ctx, items, r.kafka.CreatePartitions) {
		r.log(ctx, w, "Added partitions", "from", w.observed.Partitions, "to", w.plan.GrowTo)
		// Remember the new count, because brokers may show the old count for a while.
		w.recentWrites.At, w.recentWrites.Deleted, w.recentWrites.ID, w.recentWrites.Partitions =
			r.config.Clock.Now(), false, w.observed.ID, w.plan.GrowTo
		w.observed.Partitions = w.plan.GrowTo
		r.saveRecentWrites(w)
	}
}

// requestPartitions asks Kafka for the planned partition counts, and returns the items whose requests were
// accepted. call either adds the partitions or only validates the request.
func (r *reconciliation) requestPartitions(ctx context.Context, items []*workItem,
	call func(context.Context, []kafka.PartitionGrowth) (map[string]error, error)) []*workItem {
	if len(items) == 0 {
		return nil
	}
	totals := make([]kafka.PartitionGrowth, len(items))
	for i, w := range items {
		totals[i] = kafka.PartitionGrowth{Name: w.name, Total: w.plan.GrowTo}
	}
	answers, err := call(ctx, totals)
	answers, ok := r.topicErrors(ctx, items, "adding partitions to", answers, err)
	if !ok {
		return nil
	}
	var accepted []*workItem
	for _, w := range items {
		switch err := answers[w.name]; {
		case err == nil:
			accepted = append(accepted, w)
		case errors.Is(err, kafka.ErrInvalidPartitions):
			// Kafka also returns this error if the topic already has the requested partitions, which happens if it was
			// described by a broker that lags behind. The error is therefore only remembered here. It is reported if the next
			// description still shows the same partition count.
			w.recentWrites.PartitionCountAtRefusal, w.recentWrites.AddPartitionsError = w.observed.Partitions, err.Error()
			r.saveRecentWrites(w)
			w.scheduleRetryAndContinue(err) // the remaining steps of this batch, such as the status write, still run for w
		// New partitions need replicas too, so Kafka answers INVALID_REPLICATION_FACTOR while too few brokers are running.
		case kafka.IsRetriable(err), errors.Is(err, kafka.ErrUnknownTopic), r.isTemporaryReplicationFactorError(ctx, w, err):
			w.scheduleRetryAndContinue(err)
		default:
			w.faults.partitions = r.explainRefusal(ctx, w, err)
		}
	}
	return accepted
}

// hasUnconfirmedPartitionRefusal reports whether Kafka refused new partitions in this batch, and it is not known yet whether
// the refusal is real or was caused by an outdated description.
func (w *workItem) hasUnconfirmedPartitionRefusal() bool {
	return w.plan.GrowTo > 0 && w.recentWrites.AddPartitionsError != ""
}
