package goal

import (
	"context"
	"maps"
	"slices"

	"github.com/sluice-kafka/sluice/internal/kafka/metadata"
	"github.com/sluice-kafka/sluice/internal/kafka/observed"
	"github.com/sluice-kafka/sluice/internal/rebalance/placement"
)

// Kafka has the calls that Check makes.
type Kafka interface {
	metadata.Kafka
	metadata.LogReader
	// DefaultConfig reads what is set for all brokers, which includes the marks of demotions.
	DefaultConfig(ctx context.Context) (observed.Config, error)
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
	view, err := metadata.Read(ctx, kafka)
	if err != nil {
		return nil, err
	}
	if c.partitions, err = view.Current(); err != nil || g.Operation.Mode == placement.ChangeReplicas {
		return c, err
	}
	c.registration = view.Registration.WithStopped(c.partitions, slices.AppendSeq(slices.Clone(g.Operation.Brokers), maps.Keys(g.Operation.Disks))...)
	var expected []string
	for i := range g.Steps {
		expected = append(expected, g.Steps[i].Topic)
	}
	logs := view.ReadLogs(ctx, kafka, metadata.LogOptions{Expected: expected})
	c.dirs, c.unlisted, c.hidden = logs.Dirs, logs.Unlisted, logs.Hidden
	if len(g.Steps) > 0 {
		c.marks, _ = kafka.DefaultConfig(ctx) // without them the check is stricter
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
