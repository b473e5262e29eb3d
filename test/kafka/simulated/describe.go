package simulated

import (
	"context"
	"slices"
	"strings"

	"github.com/sluice-kafka/sluice/internal/observed"
)

// ClusterID of every simulated cluster.
const ClusterID = "simulated-cluster-1234"

// DescribeCluster reads who is registered.
func (c *Cluster) DescribeCluster(ctx context.Context) (observed.Registration, error) {
	return answer(ctx, c, "DescribeCluster", func() (observed.Registration, error) {
		r := observed.Registration{ClusterID: ClusterID}
		for _, b := range c.brokers {
			r.Brokers = append(r.Brokers, observed.Broker{ID: b.id, Rack: b.rack, Fenced: b.fenced})
		}
		return r, nil
	})
}

// Features are those of Kafka 4.3.
func (c *Cluster) Features(ctx context.Context) (observed.Features, error) {
	return answer(ctx, c, "Features", func() (observed.Features, error) {
		return observed.Features{MetadataVersion: "4.3-IV0", MetadataLevel: 30}, nil
	})
}

// Partitions are as the brokers know them, and those that are being reassigned as the
// controller does.
func (c *Cluster) Partitions(ctx context.Context) ([]observed.Partition, error) {
	return answer(ctx, c, "Partitions", func() ([]observed.Partition, error) {
		c.metadata.hear(c.at)
		out := slices.Clone(c.metadata.views)
		var unknown []*partition
		for _, p := range c.moving {
			switch {
			case !p.reassigning():
			case p.view == nil || c.hidden[p.topic.name]:
				unknown = append(unknown, p)
			default:
				out[p.index].Replicas, out[p.index].Adding, out[p.index].Removing = p.replicas, p.adding, p.removing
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
				out = slices.Insert(out, i, observed.Partition{Topic: p.topic.name, ID: p.id, Leader: noLeader})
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
			out[i] = observed.LogDir{
				Path: d.path, Total: d.total, Usable: max(0, d.total-d.used), Cordoned: d.cordoned, Held: make([]observed.Replica, 0, d.replicas),
			}
			for _, r := range b.held {
				if r.dir == d {
					hold(&out[i], r, r.bytes, r.lag(), false)
				}
				if r.future == d {
					hold(&out[i], r, r.futureBytes, r.bytes-r.futureBytes, true)
				}
			}
		}
		return out, nil
	})
}

// EndOffsets asks a broker how far its replicas reach.
func (c *Cluster) EndOffsets(ctx context.Context, id int32, partitions []observed.TopicPartition) (map[observed.TopicPartition]int64, error) {
	if len(partitions) == 0 {
		return map[observed.TopicPartition]int64{}, nil
	}
	return answer(ctx, c, "EndOffsets", func() (map[observed.TopicPartition]int64, error) {
		if _, err := c.running(id); err != nil {
			return nil, err
		}
		out := make(map[observed.TopicPartition]int64, len(partitions))
		for _, tp := range partitions {
			if p, err := c.partition(tp.Topic, tp.Partition); err == nil {
				if r := p.on(id); r.runs() {
					out[tp] = r.bytes
				}
			}
		}
		return out, nil
	})
}

// Quorum has one controller, which is never behind.
func (c *Cluster) Quorum(ctx context.Context) (observed.Quorum, error) {
	return answer(ctx, c, "Quorum", func() (observed.Quorum, error) {
		return observed.Quorum{Leader: 1000, Voters: []observed.Voter{{ID: 1000, LogEndOffset: 1, LastCaughtUp: c.at, LastFetch: c.at}}}, nil
	})
}

// BrokerConfig has the option for cordons alone.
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
		return observed.Config{observed.CordonedLogDirs: {Value: value, Synonyms: []observed.ConfigSynonym{
			{Name: observed.CordonedLogDirs, Value: value, Source: observed.SourceBroker},
		}}}, nil
	})
}

func hold(d *observed.LogDir, r *replica, bytes, lag int64, future bool) {
	d.Replicas++
	d.Bytes += bytes
	tp := observed.TopicPartition{Topic: r.partition.topic.name, Partition: r.partition.id}
	d.Held = append(d.Held, observed.Replica{TopicPartition: tp, Bytes: bytes, Lag: lag, Future: future})
}

// lag is by how much a replica is behind what is acknowledged.
func (r *replica) lag() int64 {
	if !r.partition.active {
		return 0
	}
	return max(0, r.partition.acknowledged()-r.bytes)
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
