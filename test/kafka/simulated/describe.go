package simulated

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// ClusterID of every simulated cluster.
const ClusterID = "simulated-cluster-1234"

// DescribeCluster returns the registered brokers.
func (c *Cluster) DescribeCluster(ctx context.Context) (observed.Registration, error) {
	return answer(ctx, c, "DescribeCluster", func() (observed.Registration, error) {
		v, err := c.askSource(ctx, "DescribeCluster")
		if err != nil {
			return observed.Registration{}, err
		}
		if v.stuck {
			return c.listed(slices.Clone(v.registered)), nil
		}
		return c.listed(c.registrations()), nil
	})
}

func (c *Cluster) registrations() (out []observed.Broker) {
	for _, b := range c.brokers {
		out = append(out, observed.Broker{ID: b.id, Rack: b.rack, Fenced: b.fenced})
	}
	return out
}

// Features returns the features of the simulated release.
func (c *Cluster) Features(ctx context.Context) (observed.Features, error) {
	return answer(ctx, c, "Features", func() (observed.Features, error) {
		return features[c.opts.Release], nil
	})
}

// Partitions returns the partitions as the next broker in turn knows them, and the reassignments as the controller knows them.
func (c *Cluster) Partitions(ctx context.Context) ([]observed.Partition, error) {
	return answer(ctx, c, "Partitions", func() ([]observed.Partition, error) {
		v, err := c.askSource(ctx, "Partitions")
		if err == nil {
			err = c.forward()
		}
		if err != nil {
			return nil, err
		}
		out := slices.Clone(v.shown)
		var unknown []*partition
		for _, p := range c.moving {
			switch i, known := v.index[p]; {
			case !p.reassigning():
			case !known || c.hidden[p.topic.name]:
				unknown = append(unknown, p)
			default:
				out[i].Replicas, out[i].Adding, out[i].Removing = p.replicas, p.adding, p.removing
			}
		}
		if len(c.hidden) > 0 {
			out = slices.DeleteFunc(out, func(p observed.Partition) bool { return c.hidden[p.Topic] })
		}
		for _, p := range unknown {
			i, there := slices.BinarySearchFunc(out, p, func(o observed.Partition, p *partition) int {
				if order := strings.Compare(o.Topic, p.topic.name); order != 0 {
					return order
				}
				return int(o.ID - p.id)
			})
			if !there { // else the brokers know another topic of that name
				out = slices.Insert(out, i, observed.Partition{Topic: p.topic.name, ID: p.id, Leader: noLeader, MissingFromMetadata: true})
			}
			out[i].Replicas, out[i].Adding, out[i].Removing = p.replicas, p.adding, p.removing
		}
		return out, nil
	})
}

// Replicas asks a broker for its log directories with each replica in them.
func (c *Cluster) Replicas(ctx context.Context, id int32) ([]observed.LogDir, error) {
	return answer(ctx, c, "Replicas", func() ([]observed.LogDir, error) {
		b, err := c.running(id)
		if err != nil {
			return nil, err
		}
		out := make([]observed.LogDir, len(b.dirs))
		for i, d := range b.dirs {
			d.clean(c.at)
			if d.offline {
				out[i] = observed.LogDir{Path: d.path, Total: -1, Usable: -1, Offline: true}
				continue
			}
			out[i] = b.describe(d)
		}
		return out, nil
	})
}

// describe is ReplicaManager.describeLogDirs for a directory that is online. Only a future log has a lag: the lag of any other
// log is measured against their own high watermark, which is never beyond their end.
func (b *broker) describe(d *logDir) observed.LogDir {
	out := observed.LogDir{
		Path: d.path, Total: d.total, Usable: max(0, d.total-d.used), Cordoned: d.cordoned, Held: make([]observed.Replica, 0, d.replicas),
	}
	hold := func(p *partition, r observed.Replica) {
		r.Topic, r.Partition = p.topic.name, p.id
		out.Replicas, out.Bytes, out.Held = out.Replicas+1, out.Bytes+r.Bytes, append(out.Held, r)
	}
	for _, r := range b.held {
		if r.dir == d {
			hold(r.partition, observed.Replica{Bytes: r.size()})
		}
		if t := r.partition.topic; r.future != nil && r.future.dir == d {
			hold(r.partition, observed.Replica{Bytes: r.future.size(), Lag: t.offset(r.end) - t.offset(r.future.end), Future: true})
		}
	}
	for _, l := range d.leaving {
		hold(l.partition, observed.Replica{Bytes: l.bytes})
	}
	if len(d.leaving) > 0 {
		slices.SortFunc(out.Held, func(a, b observed.Replica) int { return compareNames(a.TopicPartition, b.TopicPartition) })
	}
	return out
}

func compareNames(a, b observed.TopicPartition) int {
	return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}

// EndOffsets asks a broker how far its replicas reach, in records. A hidden topic fails the call.
func (c *Cluster) EndOffsets(ctx context.Context, id int32, partitions []observed.TopicPartition) (map[observed.TopicPartition]int64, error) {
	return c.offsets(ctx, "EndOffsets", id, partitions, func(r *replica) int64 { return r.end })
}

// StartOffsets is EndOffsets for the first record that each replica has.
func (c *Cluster) StartOffsets(ctx context.Context, id int32, partitions []observed.TopicPartition) (map[observed.TopicPartition]int64, error) {
	return c.offsets(ctx, "StartOffsets", id, partitions, func(r *replica) int64 { return r.start })
}

func (c *Cluster) offsets(ctx context.Context, call string, id int32, partitions []observed.TopicPartition, position func(*replica) int64) (map[observed.TopicPartition]int64, error) {
	if len(partitions) == 0 {
		return map[observed.TopicPartition]int64{}, nil
	}
	return answer(ctx, c, call, func() (map[observed.TopicPartition]int64, error) {
		if _, err := c.running(id); err != nil {
			return nil, err
		}
		out := make(map[observed.TopicPartition]int64, len(partitions))
		for _, tp := range partitions {
			if err := c.authorize(tp.Topic, "DESCRIBE"); err != nil {
				return nil, err
			}
			if p, err := c.partition(tp.Topic, tp.Partition); err == nil {
				if r := p.on(id); r.runs() {
					out[tp] = p.topic.offset(position(r))
				}
			}
		}
		return out, nil
	})
}

// ListedPartitions is Partitions without the reassignments, and needs no controller.
func (c *Cluster) ListedPartitions(ctx context.Context) ([]observed.Partition, error) {
	return answer(ctx, c, "ListedPartitions", func() ([]observed.Partition, error) {
		v, err := c.askSource(ctx, "ListedPartitions")
		if err != nil {
			return nil, err
		}
		return slices.DeleteFunc(slices.Clone(v.shown), func(p observed.Partition) bool { return c.hidden[p.Topic] }), nil
	})
}

// EligibleLeaders returns the eligible leader replicas as the controller knows them.
func (c *Cluster) EligibleLeaders(ctx context.Context, topics []string) (map[observed.TopicPartition][]int32, error) {
	return answer(ctx, c, "EligibleLeaders", func() (map[observed.TopicPartition][]int32, error) {
		if c.opts.Release == ZooKeeper3 {
			return nil, errNotOffered
		}
		out := map[observed.TopicPartition][]int32{}
		for _, name := range topics {
			if c.topics[name] == nil || c.hidden[name] {
				continue
			}
			for _, p := range c.topics[name].partitions {
				eligible := slices.Concat(p.inSync, p.eligible)
				if len(eligible) == 0 {
					eligible = []int32{p.lastLeader}
				}
				if p.leader == noLeader {
					out[observed.TopicPartition{Topic: name, Partition: p.id}] = eligible
				}
			}
		}
		return out, nil
	})
}

// BrokerConfig returns only the config for cordons and the marks of demotions.
func (c *Cluster) BrokerConfig(ctx context.Context, id int32) (observed.Config, error) {
	return answer(ctx, c, "BrokerConfig", func() (observed.Config, error) {
		b, err := c.running(id)
		if err != nil {
			return nil, err
		}
		var cordoned []string
		for _, d := range b.dirs {
			if d.cordoned {
				cordoned = append(cordoned, d.path)
			}
		}
		value := strings.Join(cordoned, ",")
		return c.withMarks(observed.Config{observed.CordonedLogDirs: {Value: value, Synonyms: []observed.ConfigSynonym{
			{Name: observed.CordonedLogDirs, Value: value, Source: observed.SourceBroker},
		}}}), nil
	})
}

// TopicPartitions is Partitions for some topics.
func (c *Cluster) TopicPartitions(ctx context.Context, topics []string) (map[string]observed.Value[observed.Topic], error) {
	out := map[string]observed.Value[observed.Topic]{}
	if len(topics) == 0 {
		return out, nil
	}
	all, err := c.Partitions(ctx)
	if err != nil {
		return nil, err
	}
	c.lock()
	defer c.mu.Unlock()
	for _, name := range topics {
		if err := c.authorize(name, "DESCRIBE"); err != nil {
			out[name] = observed.Unknown[observed.Topic](err)
			continue
		}
		var t observed.Topic
		for _, p := range all {
			if p.Topic == name {
				t.ID, t.Partitions = p.TopicID, append(t.Partitions, p)
			}
		}
		if len(t.Partitions) > 0 {
			out[name] = observed.Known(t)
		}
	}
	return out, nil
}
