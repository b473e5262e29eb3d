package simulated

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Reassign starts reassignments of partitions.
func (c *Cluster) Reassign(ctx context.Context, replicas map[string]map[int32][]int32) (map[string]map[int32]error, error) {
	return c.reassignAll(ctx, replicas, c.reassign)
}

// Reorder is like Reassign, with the flag that forbids another replication factor. Kafka 3 does not know that flag.
func (c *Cluster) Reorder(ctx context.Context, replicas map[string]map[int32][]int32) (map[string]map[int32]error, error) {
	return c.reassignAll(ctx, replicas, func(topic string, id int32, list []int32) error {
		if p, err := c.partition(topic, id); err == nil && c.opts.Release == Kafka4 && len(list) != len(p.replicas)-len(p.removing) {
			return kafkaError(kerr.InvalidReplicationFactor, "the replication factor is changed")
		}
		return c.reassign(topic, id, list)
	})
}

func (c *Cluster) reassignAll(ctx context.Context, replicas map[string]map[int32][]int32, one func(string, int32, []int32) error) (map[string]map[int32]error, error) {
	if len(replicas) == 0 {
		return map[string]map[int32]error{}, nil
	}
	return answer(ctx, c, "Reassign", func() (map[string]map[int32]error, error) {
		out := make(map[string]map[int32]error, len(replicas))
		for _, topic := range slices.Sorted(maps.Keys(replicas)) {
			out[topic] = make(map[int32]error, len(replicas[topic]))
			for _, id := range slices.Sorted(maps.Keys(replicas[topic])) {
				out[topic][id] = one(topic, id, replicas[topic][id])
			}
		}
		return out, nil
	})
}

func (c *Cluster) partition(topic string, id int32) (*partition, error) {
	t := c.topics[topic]
	if t == nil || id < 0 || int(id) >= len(t.partitions) {
		return nil, kafkaError(kerr.UnknownTopicOrPartition, fmt.Sprintf("there is no partition %s-%d", topic, id))
	}
	return t.partitions[id], nil
}

// reassign is ReplicationControlManager.changePartitionReassignment. Replacing a reassignment in flight does not start cleanly:
// if the new reassignment adds or removes no replicas, the old list of adding or removing replicas stays, and the reassignment
// may never end.
func (c *Cluster) reassign(topic string, id int32, list []int32) error {
	p, err := c.partition(topic, id)
	if err != nil {
		return err
	}
	if c.opts.Release == ZooKeeper3 {
		return c.reassignWithZooKeeper(p, list)
	}
	if err := c.check(list); err != nil {
		return err
	}
	to := p.assignment()
	if adding := without(list, p.replicas); len(adding) > 0 {
		slices.Sort(adding)
		to.adding = adding
	}
	removing := without(p.replicas, list)
	slices.Sort(removing)
	if len(removing) > 0 {
		to.removing = removing
	}
	to.replicas = slices.Concat(list, removing)
	if !slices.Equal(to.replicas, p.replicas) || !slices.Equal(to.adding, p.adding) || !slices.Equal(to.removing, p.removing) {
		c.changeByCall("a reassignment", p, to)
	}
	return nil
}

// check is validateManualPartitionAssignment: from 4.3.2 on it refuses an assignment that names a cordoned broker, even if that
// broker has the replica already.
func (c *Cluster) check(list []int32) error {
	refused := func(format string, args ...any) error {
		return kafkaError(kerr.InvalidReplicaAssignment, "the manual partition assignment "+fmt.Sprintf(format, args...))
	}
	if len(list) == 0 {
		return refused("includes an empty replica list")
	}
	for i, id := range list {
		b := c.broker(id)
		switch {
		case b == nil:
			return refused("includes broker %d, but no such broker is registered", id)
		case b.cordoned() && !c.opts.AcceptsCordoned:
			return refused("includes broker %d, but all its log directories are cordoned", id)
		case slices.Contains(list[:i], id):
			return refused("includes broker %d more than once", id)
		}
	}
	return nil
}

// CancelReassignments cancels reassignments in flight.
func (c *Cluster) CancelReassignments(ctx context.Context, partitions []observed.TopicPartition) (map[observed.TopicPartition]error, error) {
	return forEach(ctx, c, "CancelReassignments", partitions, c.cancel)
}

// cancel is PartitionReassignmentRevert: the replicas that would have been removed stay, but move to the end of the assignment.
// All added replicas are dropped, whether in sync or not, and regardless of min.insync.replicas.
func (c *Cluster) cancel(p *partition) error {
	if !p.reassigning() {
		return nil
	}
	to := assignment{replicas: without(p.replicas, p.adding), inSync: without(p.inSync, p.adding)}
	if len(to.inSync) == 0 {
		if !p.topic.config.UncleanElection && c.opts.Release != ZooKeeper3 {
			return kafkaError(kerr.InvalidReplicaAssignment, fmt.Sprintf("unable to revert %s: it would require an unclean leader election", p.name()))
		}
		to.inSync = to.replicas[:1]
	}
	c.changeByCall("a cancellation", p, to)
	return nil
}

// ElectLeaders runs preferred leader elections.
func (c *Cluster) ElectLeaders(ctx context.Context, partitions []observed.TopicPartition) (map[observed.TopicPartition]error, error) {
	return forEach(ctx, c, "ElectLeaders", partitions, func(p *partition) error {
		if p.leader == p.replicas[0] {
			return nil
		}
		c.change(p, p.assignment(), true)
		if p.leader != p.replicas[0] {
			return kafkaError(kerr.PreferredLeaderNotAvailable, fmt.Sprintf("broker %d is not in sync with %s", p.replicas[0], p.name()))
		}
		return nil
	})
}

// forEach changes partitions one by one and answers for each.
func forEach(ctx context.Context, c *Cluster, name string, partitions []observed.TopicPartition, change func(*partition) error) (map[observed.TopicPartition]error, error) {
	if len(partitions) == 0 {
		return map[observed.TopicPartition]error{}, nil
	}
	return answer(ctx, c, name, func() (map[observed.TopicPartition]error, error) {
		out := make(map[observed.TopicPartition]error, len(partitions))
		for _, tp := range partitions {
			p, err := c.partition(tp.Topic, tp.Partition)
			if err == nil {
				err = change(p)
			}
			out[tp] = err
		}
		return out, nil
	})
}
