package simulated

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
)

// Group is a group of consumers. It reads all partitions of its topics, and commits at once. It takes no bandwidth.
type Group struct {
	Topics []string
	// WithoutMembers only commits, as consumers do that choose their partitions themselves.
	WithoutMembers bool
	// Behind is the share of all records that it has not read; 0 if it keeps up.
	Behind float64
	// Denied groups are listed, but the user may not describe them.
	Denied bool
}

type group struct {
	Group
	// hash chooses its coordinator.
	hash uint32
}

// Consume has a group read from now on, in place of the one with that name. Without topics it is deleted.
func (c *Cluster) Consume(name string, g Group) {
	c.lock()
	defer c.mu.Unlock()
	g.Topics = slices.Sorted(slices.Values(g.Topics))
	c.groups[name] = &group{g, crc32.ChecksumIEEE([]byte(name))}
	if len(g.Topics) == 0 {
		delete(c.groups, name)
	}
}

// Groups asks a broker for the groups that it coordinates. They are spread over the brokers that are not fenced.
func (c *Cluster) Groups(ctx context.Context, id int32) ([]observed.Group, error) {
	return answer(ctx, c, "Groups", func() (out []observed.Group, _ error) {
		if _, err := c.running(id); err != nil {
			return nil, err
		}
		coordinators := slices.DeleteFunc(slices.Clone(c.brokers), func(b *broker) bool { return b.fenced })
		for name, g := range c.groups {
			if n := uint32(len(coordinators)); n > 0 && coordinators[g.hash%n].id == id {
				out = append(out, c.describeGroup(name, g))
			}
		}
		slices.SortFunc(out, func(a, b observed.Group) int { return cmp.Compare(a.Name, b.Name) })
		return out, nil
	})
}

func (c *Cluster) describeGroup(name string, g *group) observed.Group {
	out := observed.Group{Name: name}
	if g.Denied {
		out.Err = fmt.Errorf("describe group %q: %w", name, Denied("DESCRIBE on the group and its topics"))
		return out
	}
	for _, topic := range g.Topics {
		t := c.topics[topic]
		if t == nil {
			continue
		}
		for _, p := range t.partitions {
			of, end := observed.TopicPartition{Topic: topic, Partition: p.id}, t.offset(p.acknowledged)
			if !g.WithoutMembers {
				out.Assigned = append(out.Assigned, of)
			}
			if !c.hidden[topic] {
				out.Commits = append(out.Commits, observed.Commit{TopicPartition: of, Offset: end - int64(g.Behind*float64(end))})
			}
		}
	}
	return out
}
