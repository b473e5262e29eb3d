package topic

import (
	"context"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/topic/batch"
)

// resync queues every topic once per interval, in batch-sized chunks that are spread evenly over the interval. The first round
// begins only after one interval, because the topics that exist at startup were queued when the watch delivered them.
func (l *loop) resync(ctx context.Context) {
	interval, size := l.c.opts.ResyncInterval, l.c.opts.MaxBatchSize
	if l.sleep(ctx, interval) != nil {
		return
	}
	for {
		all := slices.Collect(slices.Chunk(l.index.Keys(), size))
		if len(all) == 0 {
			all = [][]key{nil} // no topics: still wait for one interval
		}
		for _, slice := range all {
			l.queue.Add(batch.Resync, slice...)
			if l.sleep(ctx, interval/time.Duration(len(all))) != nil {
				return
			}
		}
	}
}

// resyncAll queues all resources immediately, the most urgent first. Those that are already queued
// keep their place.
func (l *loop) resyncAll() {
	l.queue.AddAll(l.index.KeysByUrgency())
}
