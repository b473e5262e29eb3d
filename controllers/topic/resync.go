package topic

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

// resync queues every KafkaTopic of the loop's Kafka cluster once per ResyncInterval, to correct drift. The load is spread
// evenly: with 300 topics, batches of 100 and an interval of 3 minutes, 100 topics are queued every minute. The first round
// begins only after firstResyncDelay, because the topics that exist at startup were queued when the watch delivered them.
func (l *loop) resync(ctx context.Context) {
	interval, size := l.controller.opts.ResyncInterval, l.controller.opts.MaxBatchSize
	if l.sleep(ctx, l.firstResyncDelay) != nil {
		return
	}
	for {
		chunks := slices.Collect(slices.Chunk(l.index.Keys(), size))
		if len(chunks) == 0 {
			chunks = [][]key{nil} // no topics: still wait for one interval
		}
		for _, chunk := range chunks {
			l.queue.Add(batch.PriorityResync, chunk...)
			if l.sleep(ctx, interval/time.Duration(len(chunks))) != nil {
				return
			}
		}
	}
}

// firstResyncDelay returns the delay of at most one interval for a loop that follows n earlier loops. A new leader starts all
// loops at once. Multiples of the golden ratio spread their resyncs evenly over the interval, however many loops there are.
func firstResyncDelay(n int, interval time.Duration) time.Duration {
	return interval - time.Duration(math.Mod(float64(n)*math.Phi, 1)*float64(interval))
}

// resyncAll queues all KafkaTopics of the cluster immediately, beginning with the deleted and the edited KafkaTopics. A
// KafkaTopic that is already queued keeps its place in the queue.
func (l *loop) resyncAll() {
	l.queue.AddAll(l.index.KeysByUrgency())
}
