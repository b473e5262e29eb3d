package simulated

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// The folder of a future log has the name of its partition, a unique ID and "-future"
// (LocalLog.logFutureDirName).
const (
	futureSuffix = len(".") + 32 + len("-future")
	maxFileName  = 255
)

// AlterReplicaLogDirs assigns replicas of a broker to log directories.
func (c *Cluster) AlterReplicaLogDirs(ctx context.Context, id int32, dirs map[observed.TopicPartition]string) (map[observed.TopicPartition]error, error) {
	if len(dirs) == 0 {
		return map[observed.TopicPartition]error{}, nil
	}
	return answer(ctx, c, "AlterReplicaLogDirs", func() (map[observed.TopicPartition]error, error) {
		b, err := c.running(id)
		if err != nil {
			return nil, err
		}
		out := make(map[observed.TopicPartition]error, len(dirs))
		for _, tp := range slices.SortedFunc(maps.Keys(dirs), compareNames) {
			out[tp] = c.alterLogDir(b, tp, dirs[tp])
		}
		return out, nil
	})
}

// alterLogDir is ReplicaManager.alterReplicaLogDirs. The broker notes the directory of a
// replica that it does not have, until it restarts.
func (c *Cluster) alterLogDir(b *broker, tp observed.TopicPartition, path string) error {
	i := slices.IndexFunc(b.dirs, func(d *logDir) bool { return d.path == path })
	switch {
	case len(partitionName(tp.Topic, tp.Partition))+futureSuffix > maxFileName:
		return kafkaError(kerr.InvalidTopicException, "the name of the topic is too long for a move between log directories")
	case i < 0:
		return kafkaError(kerr.LogDirNotFound, fmt.Sprintf("broker %d has no log directory %s", b.id, path))
	case b.dirs[i].offline:
		return kafkaError(kerr.KafkaStorageError, fmt.Sprintf("log directory %s is offline", path))
	case b.dirs[i].cordoned:
		return kafkaError(kerr.InvalidReplicaAssignment, fmt.Sprintf("log directory %s is cordoned", path))
	}
	dir := b.dirs[i]
	var r *replica
	if p, err := c.partition(tp.Topic, tp.Partition); err == nil {
		r = p.on(b.id)
	}
	if r == nil {
		b.chosen[partitionName(tp.Topic, tp.Partition)] = dir
		return nil
	}
	return c.moveWithin(r, dir)
}

// moveWithin starts, keeps or cancels the copy of a replica to another directory.
func (c *Cluster) moveWithin(r *replica, dir *logDir) error {
	if r.future != nil && r.future.dir != dir {
		c.cancelFuture(r)
	}
	if r.dir == dir || r.future != nil {
		return nil
	}
	// LogManager.getOrCreateLog makes no copy while any directory is offline, because that directory may already hold a copy.
	if slices.ContainsFunc(r.broker.dirs, func(d *logDir) bool { return d.offline }) {
		return kafkaError(kerr.KafkaStorageError, fmt.Sprintf("broker %d has log directories that are offline", r.broker.id))
	}
	r.future = &log{dir: dir}
	dir.replicas++
	c.within = append(c.within, r)
	return nil
}

func (c *Cluster) cancelFuture(r *replica) {
	if r.future != nil {
		c.endMove(r, r.future)
	}
}

// endMove deletes one of the two logs of a replica. Retention then resumes for the replica.
func (c *Cluster) endMove(r *replica, deleted *log) {
	deleted.dir.discard(deleted.size(), c.at)
	deleted.dir.replicas--
	if deleted != r.future {
		r.log = *r.future
	}
	r.future = nil
	c.within = slices.DeleteFunc(c.within, func(other *replica) bool { return other == r })
	if r.broker.copying[r.thread()] == r {
		delete(r.broker.copying, r.thread())
	}
	c.activate(r.partition)
}

// thread returns the thread that copies a replica within its broker. A broker has one thread for each log directory
// (AbstractFetcherManager.getFetcherId).
func (r *replica) thread() int {
	var hash int32 // String.hashCode of Java
	for _, char := range r.partition.topic.name {
		hash = 31*hash + char
	}
	n := int(31*hash + r.partition.id)
	return max(n, -n) % len(r.broker.dirs)
}

func (r *replica) copiesWithin() bool { return r.runs() && r.future != nil && !r.future.dir.offline }

// copiedWithin returns the replicas that are being copied. Each thread finishes one replica, and then takes the first by name
// (LocalLeaderEndPoint.selectPartitionToFetch): the other replicas make no progress meanwhile.
func (c *Cluster) copiedWithin() (out []*replica) {
	slices.SortStableFunc(c.within, func(a, b *replica) int { return comparePartitions(a.partition, b.partition) })
	for _, r := range c.within {
		thread := r.thread()
		if r.copiesWithin() && !r.broker.copying[thread].copiesWithin() {
			r.broker.copying[thread] = r
		}
		if r.copiesWithin() && r.broker.copying[thread] == r {
			out = append(out, r)
		}
	}
	return out
}

// copyWithin moves the bytes of a tick between the log directories of brokers. What is written
// meanwhile counts against the throttle, too, and a cordon ends no copy (ReplicaAlterLogDirsThread).
func (c *Cluster) copyWithin(d time.Duration) {
	for _, r := range c.within {
		r.broker.disk.set(min(r.broker.rates.withinBroker(), r.broker.bandwidth), d)
	}
	// A thread that ends one copy goes on with the next in the same tick.
	for ended := len(c.within) > 0; ended; {
		copied := c.copiedWithin()
		flows := make([]flow, len(copied))
		for i, r := range copied {
			r.future.expire(r.start, c.at)
			flows[i] = flow{to: r.future, lacks: float64(r.end - r.future.end), limits: [4]*limit{&r.broker.disk}}
		}
		share(flows)
		for i := range flows {
			flows[i].to.grow(int64(flows[i].gets))
		}
		c.failDirs()
		ended = false
		for _, r := range copied {
			if r.copiesWithin() && r.future.end >= r.end {
				c.endMove(r, &r.log)
				ended = true
			}
		}
	}
}
