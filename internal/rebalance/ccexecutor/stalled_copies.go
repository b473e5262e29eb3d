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

// replicaCopy is a new replica that is being copied from its leader.
type replicaCopy struct {
	replica
	leader int32
	// lag is how many offsets the replica is behind its leader.
	lag     observed.Value[int64]
	catchUp executor.CatchUpTracker
}

type replica struct {
	observed.TopicPartition
	broker int32
}

// findStalledCopies returns the number of new replicas that are not catching up, and one Wait for each cause.
func (c *copyTracker) findStalledCopies(ctx context.Context, kafka Kafka, now time.Time) (n int, waits []executor.Wait) {
	if now.Sub(c.measuredAt) >= lagInterval {
		c.measure(ctx, kafka, now)
	}
	for _, newReplica := range c.replicas {
		if !newReplica.catchUp.Stalled(c.measuredAt) {
			continue
		}
		n++
		wait := newReplica.explainStall()
		if i := slices.IndexFunc(waits, func(w executor.Wait) bool { return w.Reason == wait.Reason }); i >= 0 {
			waits[i].Partitions++
		} else {
			waits = append(waits, wait)
		}
	}
	return n, waits
}

func (c replicaCopy) explainStall() executor.Wait {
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
	return executor.Wait{Reason: reason, Partitions: 1, Message: fmt.Sprintf("%s-%d: the new replica on broker %d is not catching up: %s", c.Topic, c.Partition, c.broker, why)}
}

// measure updates the lag of the new replicas. If Kafka does not answer, it keeps the previous values and reports no
// error, because the task continues regardless.
func (c *copyTracker) measure(ctx context.Context, kafka Kafka, now time.Time) {
	cluster, err := Observe(ctx, kafka)
	if err != nil {
		return
	}
	previous := make(map[replica]replicaCopy, len(c.replicas))
	for _, newReplica := range c.replicas {
		previous[newReplica.replica] = newReplica
	}
	c.measuredAt = now
	c.replicas = cluster.addingReplicas()
	ends := cluster.endOffsets(ctx, kafka, c.replicas)
	for i := range c.replicas {
		newReplica := &c.replicas[i]
		newReplica.lag = ends.lag(newReplica)
		newReplica.catchUp = executor.NewCatchUpTracker(now)
		if last, seen := previous[newReplica.replica]; seen {
			newReplica.catchUp = last.catchUp
		}
		if lag, known := newReplica.lag.Get(); known {
			newReplica.catchUp = newReplica.catchUp.WithReading(now, lag, ends[newReplica.broker][newReplica.TopicPartition])
		}
	}
}

// addingReplicas returns the replicas that reassignments are adding and that are not in the ISR yet.
func (c Cluster) addingReplicas() (copies []replicaCopy) {
	for i := range c.reassigning {
		p := &c.reassigning[i]
		for _, id := range p.Adding {
			if !slices.Contains(p.InSync, id) {
				copies = append(copies, replicaCopy{replica: replica{p.Key(), id}, leader: p.Leader})
			}
		}
	}
	return copies
}

// endOffsets are the log end offsets of replicas, by broker.
type endOffsets map[int32]map[observed.TopicPartition]int64

func (c Cluster) endOffsets(ctx context.Context, kafka Kafka, replicas []replicaCopy) endOffsets {
	byBroker := map[int32][]observed.TopicPartition{}
	for _, newReplica := range replicas {
		byBroker[newReplica.broker] = append(byBroker[newReplica.broker], newReplica.TopicPartition)
		if !slices.Contains(byBroker[newReplica.leader], newReplica.TopicPartition) {
			byBroker[newReplica.leader] = append(byBroker[newReplica.leader], newReplica.TopicPartition)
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
