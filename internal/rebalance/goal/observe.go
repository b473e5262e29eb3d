package goal

import (
	"context"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// Kafka has the calls that Check makes.
type Kafka interface {
	// DescribeCluster reads who is registered, fenced brokers included.
	DescribeCluster(ctx context.Context) (observed.Registration, error)
	// Partitions reads the partitions of all topics that the user may describe, sorted by topic and
	// ID, with the reassignments in flight.
	Partitions(ctx context.Context) ([]observed.Partition, error)
	// Replicas asks a broker for its log directories with each log in them, of hidden topics too.
	Replicas(ctx context.Context, broker int32) ([]observed.LogDir, error)
	// DefaultConfig reads what is set for all brokers, which includes the marks of demotions.
	DefaultConfig(ctx context.Context) (observed.Config, error)
	// HiddenTopics returns those of the names that the user may not describe, sorted.
	HiddenTopics(ctx context.Context, names []string) ([]string, error)
	// HiddenPattern names topics that would be hidden from the user; empty if none would.
	HiddenPattern(ctx context.Context) (string, error)
}

// cluster is what a goal is judged by.
type cluster struct {
	registration observed.Registration
	partitions   []observed.Partition
	// dirs are those of the brokers that run.
	dirs map[int32]observed.Value[[]observed.LogDir]
	// unlisted are topics that have logs or steps, and are not among the partitions, sorted. They are
	// hidden, or were just deleted or created.
	unlisted []string
	hidden   observed.Value[[]string]
	// hiddenPattern is only asked for if a broker that has to be empty or demoted is down.
	hiddenPattern observed.Value[string]
	// marks say which brokers the command has demoted.
	marks observed.Config
	// includes reports whether a topic is in the scope of the operation.
	includes func(topic string) bool
}

func observe(ctx context.Context, kafka Kafka, g Goal) (*cluster, error) {
	includes, err := g.Operation.Scope.TopicFilter()
	if err != nil {
		return nil, err
	}
	c := &cluster{hidden: observed.Known[[]string](nil), includes: includes}
	if c.partitions, err = kafka.Partitions(ctx); err != nil || g.Operation.Mode == placement.ChangeReplicas {
		return c, err
	}
	if c.registration, err = kafka.DescribeCluster(ctx); err != nil {
		return nil, err
	}
	c.registration = c.registration.WithStopped(c.partitions, slices.AppendSeq(slices.Clone(g.Operation.Brokers), maps.Keys(g.Operation.Disks))...)
	c.askBrokers(ctx, kafka)
	if len(g.Steps) > 0 {
		c.marks, _ = kafka.DefaultConfig(ctx) // without them the check is stricter
	}
	c.findUnlisted(g)
	if len(c.unlisted) > 0 {
		c.hidden = observed.From(kafka.HiddenTopics(ctx, c.unlisted))
	}
	if c.reliesOnMetadata(g.Operation) {
		c.hiddenPattern = observed.From(kafka.HiddenPattern(ctx))
	}
	return c, ctx.Err()
}

// reliesOnMetadata reports whether only the metadata can speak for a broker that has to hold or to lead nothing.
func (c *cluster) reliesOnMetadata(op placement.Operation) bool {
	if op.Mode == placement.DemoteBrokers {
		return slices.ContainsFunc(op.Brokers, func(id int32) bool { return !c.dirs[id].Known() })
	}
	emptied := slices.Collect(maps.Keys(op.Disks))
	if op.Mode == placement.RemoveBrokers {
		emptied = op.Brokers
	}
	return slices.ContainsFunc(emptied, func(id int32) bool { return !c.isRunning(id) })
}

func (c *cluster) askBrokers(ctx context.Context, kafka Kafka) {
	var running []int32
	for _, b := range c.registration.Brokers {
		if !b.Fenced {
			running = append(running, b.ID)
		}
	}
	c.dirs = observed.AskEach(running, func(id int32) observed.Value[[]observed.LogDir] { return observed.From(kafka.Replicas(ctx, id)) })
}

func (c *cluster) findUnlisted(g Goal) {
	topics := map[string]bool{}
	for _, answer := range c.dirs {
		dirs, _ := answer.Get()
		for i := range dirs {
			for _, log := range dirs[i].Held {
				topics[log.Topic] = true
			}
		}
	}
	for i := range g.Steps {
		topics[g.Steps[i].Topic] = true
	}
	for i := range c.partitions {
		if !c.partitions[i].Unlisted {
			delete(topics, c.partitions[i].Topic)
		}
	}
	c.unlisted = slices.Sorted(maps.Keys(topics))
}

// isRunning reports whether a broker is registered and not fenced.
func (c *cluster) isRunning(id int32) bool {
	_, asked := c.dirs[id]
	return asked
}

func (c *cluster) isHidden(topic string) bool {
	hidden, _ := c.hidden.Get()
	_, found := slices.BinarySearch(hidden, topic)
	return found
}

func (c *cluster) mayBeHidden(topic string) bool { return !c.hidden.Known() || c.isHidden(topic) }

// isAssigned reports whether Kafka shows a replica of a partition on a broker.
func (c *cluster) isAssigned(of observed.TopicPartition, broker int32) bool {
	p := observed.FindPartition(c.partitions, of)
	return p != nil && slices.Contains(p.Replicas, broker)
}
