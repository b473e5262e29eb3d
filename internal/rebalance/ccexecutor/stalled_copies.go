package ccexecutor

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/executor"
)

// lagInterval is how often the copies are measured, which reads all partitions.
const lagInterval = 30 * time.Second

// copies follows the replicas that are being copied between brokers. Cruise Control's own figures cannot tell a
// large copy from one that stands still: it counts a replica only when it is complete.
type copies struct {
	measured time.Time
	all      []replicaCopy
}

type replicaCopy struct {
	replica
	leader int32
	// lag is how many records it is behind its leader.
	lag  observed.Value[int64]
	gain executor.Gain
}

type replica struct {
	observed.TopicPartition
	broker int32
}

// stalled returns the number of copies that gain nothing, and a wait for each cause.
func (c *copies) stalled(ctx context.Context, kafka Kafka, now time.Time) (n int, waits []executor.Wait) {
	if now.Sub(c.measured) >= lagInterval {
		c.measure(ctx, kafka, now)
	}
	for _, one := range c.all {
		if !one.gain.Stalled(c.measured) {
			continue
		}
		n++
		wait := one.wait()
		if i := slices.IndexFunc(waits, func(w executor.Wait) bool { return w.Reason == wait.Reason }); i >= 0 {
			waits[i].Partitions++
		} else {
			waits = append(waits, wait)
		}
	}
	return n, waits
}

func (c replicaCopy) wait() executor.Wait {
	reason, why := executor.Stalled, "the partition may be written faster than it is copied; raise the throttle, or move fewer partitions at a time"
	switch {
	case c.leader < 0:
		reason, why = executor.NoLeader, "the partition has no leader; start its brokers"
	case !c.lag.Known():
		reason, why = executor.BrokerDown, c.lag.Err().Error()+"; check that broker and its disks"
	}
	return executor.Wait{Reason: reason, Partitions: 1, Message: fmt.Sprintf("%s-%d: the copy to broker %d does not gain: %s", c.Topic, c.Partition, c.broker, why)}
}

// measure keeps what is known if Kafka does not answer: Cruise Control goes on without Sluice.
func (c *copies) measure(ctx context.Context, kafka Kafka, now time.Time) {
	cluster, err := Observe(ctx, kafka)
	if err != nil {
		return
	}
	before := make(map[replica]replicaCopy, len(c.all))
	for _, one := range c.all {
		before[one.replica] = one
	}
	c.measured, c.all = now, cluster.copies()
	ends := cluster.endOffsets(ctx, kafka, c.all)
	for i := range c.all {
		one := &c.all[i]
		one.lag, one.gain = ends.lag(one), executor.NewGain(now)
		if last, seen := before[one.replica]; seen {
			one.gain = last.gain
		}
		if lag, known := one.lag.Get(); known {
			one.gain = one.gain.After(now, lag, ends[one.broker][one.TopicPartition])
		}
	}
}

// copies are the added replicas that are not in sync yet.
func (c Cluster) copies() (all []replicaCopy) {
	for i := range c.inFlight {
		p := &c.inFlight[i]
		for _, id := range p.Adding {
			if !slices.Contains(p.InSync, id) {
				all = append(all, replicaCopy{replica: replica{p.Key(), id}, leader: p.Leader})
			}
		}
	}
	return all
}

// endOffsets are those that the brokers have reported.
type endOffsets map[int32]map[observed.TopicPartition]int64

func (c Cluster) endOffsets(ctx context.Context, kafka Kafka, of []replicaCopy) endOffsets {
	asked := map[int32][]observed.TopicPartition{}
	for _, one := range of {
		asked[one.broker] = append(asked[one.broker], one.TopicPartition)
		if !slices.Contains(asked[one.leader], one.TopicPartition) {
			asked[one.leader] = append(asked[one.leader], one.TopicPartition)
		}
	}
	ends := endOffsets{}
	for _, b := range c.brokers {
		if !b.Fenced && len(asked[b.ID]) > 0 {
			ends[b.ID], _ = kafka.EndOffsets(ctx, b.ID, asked[b.ID]) // lag names a broker that reports nothing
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
