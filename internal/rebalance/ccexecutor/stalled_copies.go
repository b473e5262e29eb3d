package ccexecutor

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
)

// lagInterval is how often the lag of new replicas is measured. Each measurement reads the metadata of all partitions.
const lagInterval = 30 * time.Second

// copyTracker monitors the lag of the replicas that reassignments are adding. Cruise Control counts a replica only when
// its copy is complete, so its figures do not distinguish a large copy from a stalled one.
type copyTracker struct {
	measuredAt time.Time
	replicas   []replicaCopy
}

type replicaCopy struct {
	replica
	leader int32
	// lag is how many offsets the replica is behind its leader.
	lag  observed.Value[int64]
	gain executor.Gain
}

type replica struct {
	observed.TopicPartition
	broker int32
}

// stalled returns the number of new replicas that are not catching up, and one Wait for each cause.
func (c *copyTracker) stalled(ctx context.Context, kafka Kafka, now time.Time) (n int, waits []executor.Wait) {
	if now.Sub(c.measuredAt) >= lagInterval {
		c.measure(ctx, kafka, now)
	}
	for _, adding := range c.replicas {
		if !adding.gain.Stalled(c.measuredAt) {
			continue
		}
		n++
		wait := adding.wait()
		if i := slices.IndexFunc(waits, func(w executor.Wait) bool { return w.Reason == wait.Reason }); i >= 0 {
			waits[i].Partitions++
		} else {
			waits = append(waits, wait)
		}
	}
	return n, waits
}

func (c replicaCopy) wait() executor.Wait {
	reason := executor.Stalled
	why := "the partition may be written faster than it is copied; raise the throttle, or move fewer partitions at a time"
	switch {
	case c.leader < 0:
		reason = executor.NoLeader
		why = "the partition has no leader; start its brokers"
	case !c.lag.Known():
		reason = executor.BrokerDown
		why = c.lag.Err().Error() + "; check that broker and its disks"
	}
	return executor.Wait{Reason: reason, Partitions: 1, Message: fmt.Sprintf("%s-%d: the copy to broker %d does not gain: %s", c.Topic, c.Partition, c.broker, why)}
}

// measure updates the lag of the new replicas. If Kafka does not answer, it keeps the previous values and reports no
// error, because the task continues regardless.
func (c *copyTracker) measure(ctx context.Context, kafka Kafka, now time.Time) {
	cluster, err := Observe(ctx, kafka)
	if err != nil {
		return
	}
	before := make(map[replica]replicaCopy, len(c.replicas))
	for _, adding := range c.replicas {
		before[adding.replica] = adding
	}
	c.measuredAt = now
	c.replicas = cluster.addingReplicas()
	ends := cluster.endOffsets(ctx, kafka, c.replicas)
	for i := range c.replicas {
		adding := &c.replicas[i]
		adding.lag = ends.lag(adding)
		adding.gain = executor.NewGain(now)
		if last, seen := before[adding.replica]; seen {
			adding.gain = last.gain
		}
		if lag, known := adding.lag.Get(); known {
			adding.gain = adding.gain.After(now, lag, ends[adding.broker][adding.TopicPartition])
		}
	}
}

// addingReplicas returns the replicas that reassignments are adding and that are not in the ISR yet.
func (c Cluster) addingReplicas() (all []replicaCopy) {
	for i := range c.reassigning {
		p := &c.reassigning[i]
		for _, id := range p.Adding {
			if !slices.Contains(p.InSync, id) {
				all = append(all, replicaCopy{replica: replica{p.Key(), id}, leader: p.Leader})
			}
		}
	}
	return all
}

// endOffsets are the log end offsets of replicas, by broker.
type endOffsets map[int32]map[observed.TopicPartition]int64

func (c Cluster) endOffsets(ctx context.Context, kafka Kafka, replicas []replicaCopy) endOffsets {
	byBroker := map[int32][]observed.TopicPartition{}
	for _, adding := range replicas {
		byBroker[adding.broker] = append(byBroker[adding.broker], adding.TopicPartition)
		if !slices.Contains(byBroker[adding.leader], adding.TopicPartition) {
			byBroker[adding.leader] = append(byBroker[adding.leader], adding.TopicPartition)
		}
	}
	ends := endOffsets{}
	for _, b := range c.brokers {
		if !b.Fenced && len(byBroker[b.ID]) > 0 {
			ends[b.ID], _ = kafka.EndOffsets(ctx, b.ID, byBroker[b.ID]) // endOffsets.lag reports a missing answer
		}
	}
	return ends
}

func (e endOffsets) lag(c *replicaCopy) observed.Value[int64] {
	for _, id := range []int32{c.leader, c.broker} {
		if _, reported := e[id][c.TopicPartition]; !reported {
			return observed.From(int64(0), fmt.Errorf("broker %d does not report its replica", id))
		}
	}
	return observed.Known(e[c.leader][c.TopicPartition] - e[c.broker][c.TopicPartition])
}
