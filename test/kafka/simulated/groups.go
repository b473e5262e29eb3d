package simulated

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"time"

	"github.com/sluice-kafka/sluice/internal/kafka/configdef"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Group is a group of consumers. It reads all partitions of its topics. It takes no bandwidth.
type Group struct {
	Topics []string
	// WithoutMembers means that the group only commits offsets, as consumers with manual partition assignment do.
	WithoutMembers bool
	// Behind is the share of all records that it has not read; 0 if it keeps up.
	Behind float64
	// Replays is the records per second at which it reads each partition from the start, until it has caught up.
	Replays float64
	// BlockedAt is the first offset of a transaction that stays open in each of its partitions, if it is not zero. The
	// group reads only committed records.
	BlockedAt int64
	// CommitsEvery is the time between its commits; zero if it commits at once.
	CommitsEvery time.Duration
	// Rack is the client.rack of its one member.
	Rack string
	// Share makes it a share group, whose offsets are reported only on request.
	Share bool
	// Denied groups are listed, but the user may not describe them.
	Denied bool
}

type group struct {
	Group
	// hash determines the group's coordinator.
	hash  uint32
	began time.Time
}

// Consume starts a consumer group, replacing any group with that name. A group without topics is deleted.
func (c *Cluster) Consume(name string, g Group) {
	c.lock()
	defer c.mu.Unlock()
	g.Topics = slices.Sorted(slices.Values(g.Topics))
	c.groups[name] = &group{g, crc32.ChecksumIEEE([]byte(name)), c.clock.Now()}
	if len(g.Topics) == 0 {
		delete(c.groups, name)
	}
}

// ListGroups asks a broker for the groups that it coordinates. They are spread over the brokers that are not fenced.
func (c *Cluster) ListGroups(ctx context.Context, id int32) ([]observed.ListedGroup, error) {
	return answer(ctx, c, "Groups", func() (out []observed.ListedGroup, _ error) {
		if _, err := c.running(id); err != nil {
			return nil, err
		}
		coordinators := slices.DeleteFunc(slices.Clone(c.brokers), func(b *broker) bool { return b.fenced })
		for name, g := range c.groups {
			if n := uint32(len(coordinators)); n > 0 && coordinators[g.hash%n].id == id {
				listed := observed.ListedGroup{Name: name, Type: "classic", HasMembers: !g.WithoutMembers}
				if g.Share {
					listed.Type = "share"
				}
				out = append(out, listed)
			}
		}
		slices.SortFunc(out, func(a, b observed.ListedGroup) int { return cmp.Compare(a.Name, b.Name) })
		return out, nil
	})
}

// DescribeGroups asks a broker for the members and commits of groups. It counts as one call for each.
func (c *Cluster) DescribeGroups(ctx context.Context, id int32, listed []observed.ListedGroup) []observed.Group {
	out := make([]observed.Group, len(listed))
	for i, l := range listed {
		g, err := answer(ctx, c, "DescribeGroup", func() (observed.Group, error) {
			if _, err := c.running(id); err != nil || c.groups[l.Name] == nil {
				return observed.Group{}, err
			}
			return c.describeGroup(l, c.groups[l.Name]), nil
		})
		g.Name, g.Err = l.Name, cmp.Or(err, g.Err)
		out[i] = g
	}
	return out
}

// StableOffsets asks a broker for the last stable offsets of the partitions that it leads.
func (c *Cluster) StableOffsets(ctx context.Context, id int32, partitions []observed.TopicPartition) (map[observed.TopicPartition]int64, error) {
	return answer(ctx, c, "StableOffsets", func() (map[observed.TopicPartition]int64, error) {
		if _, err := c.running(id); err != nil {
			return nil, err
		}
		out := map[observed.TopicPartition]int64{}
		for _, tp := range partitions {
			p, err := c.partition(tp.Topic, tp.Partition)
			if err != nil || p.leader != id {
				continue
			}
			out[tp] = p.topic.offset(p.acknowledged)
			for _, g := range c.groups {
				if g.BlockedAt > 0 && slices.Contains(g.Topics, tp.Topic) {
					out[tp] = min(out[tp], g.BlockedAt)
				}
			}
		}
		return out, nil
	})
}

// BrokerOptions returns the requested entries of Options.BrokerConfig.
func (c *Cluster) BrokerOptions(ctx context.Context, names []string) (map[string]string, error) {
	return answer(ctx, c, "BrokerOptions", func() (map[string]string, error) {
		configs := maps.Clone(c.opts.BrokerConfig)
		maps.DeleteFunc(configs, func(name, _ string) bool { return !slices.Contains(names, name) })
		return configs, nil
	})
}

// OptionsOfBrokers is BrokerOptions for brokers that all agree. Like Kafka, it also shows the configs that have their defaults.
func (c *Cluster) OptionsOfBrokers(ctx context.Context, names []string) (map[int32]observed.Value[map[string]string], error) {
	configs, err := c.BrokerOptions(ctx, names)
	if err != nil {
		return nil, err
	}
	shown := map[string]string{}
	for _, name := range names {
		if o, _ := configdef.Broker("4.3.2", name); o.Default != nil {
			shown[name] = *o.Default
		}
	}
	maps.Copy(shown, configs)
	return map[int32]observed.Value[map[string]string]{0: observed.Known(shown)}, nil
}

func (c *Cluster) describeGroup(listed observed.ListedGroup, g *group) observed.Group {
	name := listed.Name
	out := observed.Group{Name: name}
	if g.Denied {
		out.Err = fmt.Errorf("describe group %q: %w", name, Denied("DESCRIBE on the group and its topics"))
		return out
	}
	running := c.clock.Since(g.began)
	sinceCommit := running - running.Truncate(g.CommitsEvery)
	for _, topic := range g.Topics {
		t := c.topics[topic]
		if t == nil {
			continue
		}
		for _, p := range t.partitions {
			of := observed.TopicPartition{Topic: topic, Partition: p.id}
			end := max(0, t.offset(p.acknowledged-int64(float64(p.written)*sinceCommit.Seconds())))
			if g.Replays > 0 {
				end = min(end, int64(g.Replays*(running-sinceCommit).Seconds()))
			}
			if g.BlockedAt > 0 {
				end = min(end, g.BlockedAt)
			}
			if !g.WithoutMembers {
				out.Assigned = append(out.Assigned, of)
			}
			if !c.hidden[topic] && (!g.Share || listed.ShareOffsetsRequested) {
				out.Commits = append(out.Commits, observed.Commit{TopicPartition: of, Offset: end - int64(g.Behind*float64(end))})
			}
		}
	}
	if !g.WithoutMembers {
		out.Members = []observed.Member{{ClientID: name + "-1", Host: "127.0.0.1", Rack: g.Rack, Assigned: out.Assigned}}
	}
	return out
}
